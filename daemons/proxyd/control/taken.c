/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/control/taken.h"

#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

#define FILE_MAX (256u * 1024)

static bool taken_is_same_port(const struct jaco_addr *a, const struct jaco_addr *b)
{
	return a->sa.sa_family == b->sa.sa_family && jaco_addr_port(a) == jaco_addr_port(b);
}

bool taken_has(const struct taken *taken, const struct jaco_addr *addr)
{
	for (size_t i = 0; i < taken->n; i++)
		if (taken->v[i].n == addr->n && memcmp(&taken->v[i].sa, &addr->sa, addr->n) == 0)
			return true;
	return false;
}

bool taken_has_port(const struct taken *taken, const struct jaco_addr *addr)
{
	for (size_t i = 0; i < taken->n; i++)
		if (taken_is_same_port(&taken->v[i], addr))
			return true;
	return false;
}

void taken_add(struct taken *taken, const struct jaco_addr *addr)
{
	if (taken_has(taken, addr))
		return;
	*JACO_APPEND(taken->v, taken->n, taken->cap) = *addr;
	taken->is_changed = true;
}

void taken_widen(struct taken *taken, const struct jaco_addr *addr)
{
	for (size_t i = taken->n; i-- > 0;)
		if (taken_is_same_port(&taken->v[i], addr))
			taken->v[i] = taken->v[--taken->n];
	taken_add(taken, addr);
}

/* A socket with SO_REUSEADDR that does not listen keeps no server from binding: socket(7). */
bool taken_is_in_use(const struct jaco_addr *addr)
{
	jaco_auto(jaco_fd) int fd = socket(addr->sa.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int on = 1;

	if (fd < 0)
		return false;
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof(on));
	if (addr->sa.sa_family == AF_INET6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on));
	return bind(fd, &addr->sa, addr->n) < 0 && errno == EADDRINUSE;
}

void taken_clear(struct taken *taken)
{
	jaco_free(taken->v);
	*taken = (struct taken){.is_changed = true};
}

static void taken_make_path(const char *state_dir, char out[static PATH_MAX])
{
	(void)jaco_str_format(out, PATH_MAX, "%s/port-taken", state_dir);
}

void taken_load(struct taken *taken, const char *state_dir)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_addr addr;
	char path[PATH_MAX], *rest;

	taken_make_path(state_dir, path);
	if (jaco_fs_read(path, FILE_MAX, &text, NULL) < 0 || text.n == 0)
		return;
	rest = (char *)jaco_buf_str(&text);
	for (const char *line; (line = strsep(&rest, "\n"));)
		if (jaco_addr_parse(&addr, line, 0, NULL) >= 0)
			taken_add(taken, &addr);
	taken->is_changed = false;
}

void taken_save(struct taken *taken, const char *state_dir, bool needs_unit)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	char path[PATH_MAX], address[JACO_ADDR_TEXT_BYTES];
	struct jaco_err err = JACO_ERR_INIT;

	taken_make_path(state_dir, path);
	if (taken->n == 0 && needs_unit) {
		(void)unlink(path);
		return;
	}
	if (!taken->is_changed && access(path, F_OK) == 0)
		return;
	for (size_t i = 0; i < taken->n; i++) {
		jaco_addr_render(address, &taken->v[i]);
		jaco_buf_printf(&text, "%s\n", address);
	}
	if (jaco_fs_replace(path, jaco_buf_str(&text), text.n, 0600, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_DEBUG, "cannot record that a port is taken", &err);
	else
		taken->is_changed = false;
}
