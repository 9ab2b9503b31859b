/* SPDX-License-Identifier: Apache-2.0
 *
 * sshd.c - reads Port, ListenAddress and Include of sshd_config(5), and ListenStream of
 * ssh.socket. */
#include "libjaco/daemon/sshd.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/netmatch.h"

#define DEFAULT_PORT 22
#define FILE_BYTES   (1u << 20)
#define FILES_MAX    64 /* ends files that include each other */
#define SEPARATORS   " \t\r=\""

struct sshd_reader {
	const char *root;
	unsigned n_files;
	uint16_t ports[JACO_SSHD_MAX];
	size_t n_ports;
	struct jaco_sshd addresses; /* port 0: every Port */
	struct jaco_sshd *out;
};

static void sshd_add(struct jaco_sshd *sshd, struct jaco_addr addr, uint16_t port)
{
	jaco_addr_set_port(&addr, port);
	if (sshd->n < JACO_SSHD_MAX)
		sshd->v[sshd->n++] = addr;
}

static bool sshd_is_wildcard(const struct jaco_netmatch_ip *ip)
{
	static const struct jaco_netmatch_ip any6;
	struct jaco_netmatch_ip any4 = jaco_netmatch_ip_of_v4(0);

	return memcmp(ip, &any4, sizeof(*ip)) == 0 || memcmp(ip, &any6, sizeof(*ip)) == 0;
}

/* "host", "host:22", "::1" or "[::1]:22".  A host name counts as all addresses. */
static void sshd_add_address(struct jaco_sshd *sshd, char *text)
{
	char *colon = strrchr(text, ':'), bracketed[JACO_ADDR_TEXT_BYTES];
	struct jaco_addr addr, any = jaco_addr_ipv4(0, 0);
	struct jaco_netmatch_ip ip;
	uint64_t port = 0;

	if (colon && (colon == strchr(text, ':') || colon[-1] == ']') &&
	    jaco_str_to_u64(colon + 1, UINT16_MAX, &port))
		*colon = '\0';
	(void)jaco_str_format(bracketed, sizeof(bracketed),
			      strchr(text, ':') && *text != '[' ? "[%s]:1" : "%s:1", text);
	if (jaco_addr_parse(&addr, bracketed, 0, NULL) < 0)
		addr = any;
	ip = jaco_netmatch_ip_of(&addr.sa);
	sshd_add(sshd, sshd_is_wildcard(&ip) ? any : addr, (uint16_t)port);
}

static void sshd_read_files(struct sshd_reader *reader, const char *pattern);

static void sshd_read_line(struct sshd_reader *reader, char *line)
{
	char *rest = NULL;
	const char *key = strtok_r(line, SEPARATORS, &rest);
	char *value = key ? strtok_r(NULL, SEPARATORS, &rest) : NULL;
	uint64_t port = 0;

	if (!value)
		return;
	(void)jaco_str_to_u64(value, UINT16_MAX, &port);
	if (jaco_str_eq_nocase(key, "Port") && port && reader->n_ports < JACO_SSHD_MAX)
		reader->ports[reader->n_ports++] = (uint16_t)port;
	else if (jaco_str_eq_nocase(key, "ListenAddress"))
		sshd_add_address(&reader->addresses, value);
	else if (jaco_str_eq(key, "ListenStream") && port)
		sshd_add(reader->out, jaco_addr_ipv4(0, 0), (uint16_t)port);
	else if (jaco_str_eq(key, "ListenStream"))
		sshd_add_address(reader->out, value);
	else if (jaco_str_eq_nocase(key, "Include"))
		for (; value && *value != '#'; value = strtok_r(NULL, SEPARATORS, &rest))
			sshd_read_files(reader, value);
}

static void sshd_read_text(struct sshd_reader *reader, char *text)
{
	while (text)
		sshd_read_line(reader, strsep(&text, "\n"));
}

/* Unreadable files are skipped: cloud-init writes one with mode 0600, and it sets no port. */
static void sshd_read_files(struct sshd_reader *reader, const char *pattern)
{
	glob_t found = {.gl_pathc = 0};
	char path[PATH_MAX];

	if (!jaco_str_format(path, sizeof(path), "%s%s%s", reader->root,
			     *pattern == '/' ? "" : "/etc/ssh/", pattern))
		return;
	(void)glob(path, 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc && reader->n_files++ < FILES_MAX; i++) {
		jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
		struct jaco_err ignored = JACO_ERR_INIT;

		if (jaco_fs_read(found.gl_pathv[i], FILE_BYTES, &text, &ignored) >= 0)
			sshd_read_text(reader, text.data);
	}
	globfree(&found);
}

void jaco_sshd_parse(const char *root, char *config, struct jaco_sshd *out)
{
	struct sshd_reader reader = {.root = root, .out = out};

	sshd_read_text(&reader, config);
	if (reader.n_ports == 0)
		reader.ports[reader.n_ports++] = DEFAULT_PORT;
	if (reader.addresses.n == 0)
		sshd_add(&reader.addresses, jaco_addr_ipv4(0, 0), 0);
	for (size_t i = 0; i < reader.addresses.n; i++) {
		const struct jaco_addr *addr = &reader.addresses.v[i];
		uint16_t own = jaco_addr_port(addr);

		for (size_t k = 0; k < (own ? 1 : reader.n_ports); k++)
			sshd_add(out, *addr, own ? own : reader.ports[k]);
	}
}

void jaco_sshd_read(const char *root, struct jaco_sshd *out)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct sshd_reader units = {.root = root, .out = out};
	struct jaco_err err = JACO_ERR_INIT;
	char path[PATH_MAX];

	out->n = 0;
	(void)jaco_str_format(path, sizeof(path), "%s/etc/ssh/sshd_config", root);
	if (jaco_fs_read(path, FILE_BYTES, &text, &err) < 0 && err.sys_errno == ENOENT)
		return;
	jaco_sshd_parse(root, text.data, out);
	sshd_read_files(&units, "/etc/systemd/system/ssh.socket");
	sshd_read_files(&units, "/etc/systemd/system/ssh.socket.d/*.conf");
}

bool jaco_sshd_conflicts(const struct jaco_sshd *sshd, const struct jaco_addr *addr)
{
	struct jaco_netmatch_ip ip = jaco_netmatch_ip_of(&addr->sa);

	for (size_t i = 0; i < sshd->n; i++) {
		struct jaco_netmatch_ip own = jaco_netmatch_ip_of(&sshd->v[i].sa);

		if (jaco_addr_port(&sshd->v[i]) != jaco_addr_port(addr))
			continue;
		if (sshd_is_wildcard(&own) || memcmp(&own, &ip, sizeof(ip)) == 0 ||
		    (sshd_is_wildcard(&ip) && sshd->v[i].sa.sa_family == addr->sa.sa_family))
			return true;
	}
	return false;
}
