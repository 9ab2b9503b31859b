/* SPDX-License-Identifier: Apache-2.0
 *
 * sshd.c - reads Port, ListenAddress and Include of sshd_config(5), and ListenStream of
 * ssh.socket. */
#include "libjaco/daemon/sshd.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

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
	bool is_incomplete; /* a file could not be read */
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

	if (!value && jaco_str_eq(key, "ListenStream"))
		reader->out->n = reader->out->n_known = 0;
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

static void sshd_read_file(struct sshd_reader *reader, const char *path)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_fs_read(path, FILE_BYTES, &text, &err) >= 0)
		sshd_read_text(reader, text.data);
	else if (err.sys_errno != ENOENT)
		reader->is_incomplete = true;
}

static int sshd_is_glob_error(const char *path, int number)
{
	(void)path;
	return number != ENOENT && number != ENOTDIR;
}

/* Add the files that match @dir/@pattern to @found. */
static void sshd_glob(struct sshd_reader *reader, const char *dir, const char *pattern,
		      glob_t *found)
{
	int flags = found->gl_pathc ? GLOB_APPEND : 0;
	char path[PATH_MAX];

	if (!jaco_str_format(path, sizeof(path), "%s%s%s", reader->root, dir, pattern) ||
	    glob(path, flags, sshd_is_glob_error, found) == GLOB_ABORTED)
		reader->is_incomplete = true;
}

static void sshd_read_files(struct sshd_reader *reader, const char *pattern)
{
	glob_t found = {.gl_pathc = 0};

	sshd_glob(reader, *pattern == '/' ? "" : "/etc/ssh/", pattern, &found);
	for (size_t i = 0; i < found.gl_pathc && reader->n_files++ < FILES_MAX; i++)
		sshd_read_file(reader, found.gl_pathv[i]);
	globfree(&found);
}

/* Combine the ports and the addresses of sshd_config.  @fallback: the port if it has none, or 0. */
static void sshd_combine(struct sshd_reader *reader, uint16_t fallback)
{
	if (reader->n_ports == 0 && fallback)
		reader->ports[reader->n_ports++] = fallback;
	if (reader->addresses.n == 0)
		sshd_add(&reader->addresses, jaco_addr_ipv4(0, 0), 0);
	for (size_t i = 0; i < reader->addresses.n; i++) {
		const struct jaco_addr *addr = &reader->addresses.v[i];
		uint16_t own = jaco_addr_port(addr);

		for (size_t k = 0; k < (own ? 1 : reader->n_ports); k++)
			sshd_add(reader->out, *addr, own ? own : reader->ports[k]);
	}
}

void jaco_sshd_parse(const char *root, char *config, struct jaco_sshd *out)
{
	struct sshd_reader reader = {.root = root, .out = out};

	sshd_read_text(&reader, config);
	sshd_combine(&reader, DEFAULT_PORT);
	out->n_known = reader.is_incomplete ? 0 : out->n;
}

static bool sshd_has_file(const char *root, const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	return jaco_str_format(path, sizeof(path), "%s%s", root, name) && lstat(path, &st) == 0;
}

/* As systemd does: in the order of their names, and of equal names only the first. */
static void sshd_read_units(struct sshd_reader *reader, const char *pattern)
{
	static const char *const dirs[] = {"/etc/systemd/system/", "/run/systemd/system/",
					   "/run/systemd/generator/", "/usr/lib/systemd/system/",
					   "/lib/systemd/system/"};
	glob_t found = {.gl_pathc = 0};
	const char *last = "";

	for (size_t i = 0; i < JACO_ARRAY_SIZE(dirs); i++)
		sshd_glob(reader, dirs[i], pattern, &found);
	while (reader->n_files++ < FILES_MAX) {
		const char *next = NULL, *next_name = NULL;

		for (size_t i = 0; i < found.gl_pathc; i++) {
			const char *name = strrchr(found.gl_pathv[i], '/');

			if (!name || strcmp(name, last) <= 0 ||
			    (next_name && strcmp(name, next_name) >= 0))
				continue;
			next = found.gl_pathv[i];
			next_name = name;
		}
		if (!next_name)
			break;
		sshd_read_file(reader, next);
		last = next_name;
	}
	globfree(&found);
}

static void sshd_read_socket(const char *root, struct jaco_sshd *out)
{
	struct sshd_reader reader = {.root = root, .out = out};

	if (!sshd_has_file(root, "/etc/systemd/system/sockets.target.wants/ssh.socket"))
		return;
	sshd_read_units(&reader, "ssh.socket");
	sshd_read_units(&reader, "ssh.socket.d/*.conf");
	out->n_known = reader.is_incomplete ? 0 : out->n;
}

void jaco_sshd_read(const char *root, struct jaco_sshd *out)
{
	struct sshd_reader reader = {.root = root, .out = out};
	char path[PATH_MAX];
	bool has_socket;

	out->n = out->n_known = 0;
	/* The configuration remains when the package is removed. */
	if (!sshd_has_file(root, "/usr/sbin/sshd") && !sshd_has_file(root, "/usr/bin/sshd") &&
	    !sshd_has_file(root, "/usr/local/sbin/sshd"))
		return;
	sshd_read_socket(root, out);
	has_socket = out->n > 0;
	(void)jaco_str_format(path, sizeof(path), "%s/etc/ssh/sshd_config", root);
	sshd_read_file(&reader, path);
	if (!reader.is_incomplete && !sshd_has_file(root, "/etc/ssh/sshd_config"))
		return;
	/* The socket decides, but Ubuntu copies these ports to it at the next daemon-reload. */
	sshd_combine(&reader, has_socket ? 0 : DEFAULT_PORT);
	if (!has_socket && !reader.is_incomplete)
		out->n_known = out->n;
}

bool jaco_sshd_conflicts(const struct jaco_sshd *sshd, const struct jaco_addr *addr)
{
	struct jaco_netmatch_ip ip = jaco_netmatch_ip_of(&addr->sa);

	for (size_t i = 0; i < sshd->n_known; i++) {
		struct jaco_netmatch_ip own = jaco_netmatch_ip_of(&sshd->v[i].sa);

		if (jaco_addr_port(&sshd->v[i]) != jaco_addr_port(addr))
			continue;
		if (sshd_is_wildcard(&own) || memcmp(&own, &ip, sizeof(ip)) == 0 ||
		    (sshd_is_wildcard(&ip) && sshd->v[i].sa.sa_family == addr->sa.sa_family))
			return true;
	}
	return false;
}
