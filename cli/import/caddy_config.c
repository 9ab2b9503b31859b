/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/caddy_config.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "cli/import/import.h"
#include "cli/import/import_compare.h"
#include "cli/stream/tar.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/manifest/yaml/read.h"

#define PROC_FILE_MAX (2u << 20)
#define SLACK_MS      1000 /* an archive has whole seconds */

static json_t *caddy_config_parse(const char *data, size_t n, struct jaco_err *err)
{
	json_t *config = json_loadb(data, n, 0, NULL);

	if (!config)
		jaco_err_set(err, JACO_PARSE_FAILED, "its configuration is not valid JSON");
	return config;
}

static json_t *caddy_config_refuse_size(struct jaco_err *err)
{
	jaco_err_set(err, JACO_LIMIT_EXCEEDED, "its configuration has more than %u MiB as JSON",
		     CADDY_CONFIG_MAX >> 20);
	return NULL;
}

static const char *caddy_config_getenv(struct jaco_strings env, const char *name)
{
	for (size_t i = 0; i < env.n; i++)
		if (jaco_str_starts(env.items[i], name) && env.items[i][strlen(name)] == '=' &&
		    env.items[i][strlen(name) + 1])
			return env.items[i] + strlen(name) + 1;
	return NULL;
}

/* https://caddyserver.com/docs/conventions#configuration-directory */
static const char *caddy_config_find_saved(struct cli *cli, struct jaco_strings env)
{
	const char *base = caddy_config_getenv(env, "XDG_CONFIG_HOME");
	const char *home = caddy_config_getenv(env, "HOME");

	return base ? jaco_arena_printf(&cli->arena, "%s/caddy/autosave.json", base)
		    : jaco_arena_printf(&cli->arena, "%s/.config/caddy/autosave.json",
					home ? home : "/root");
}

/* --- in a container --- */

static struct jaco_strings caddy_config_list(struct cli *cli, const json_t *array)
{
	struct jaco_strings list = {.n = 0};

	for (size_t i = 0; i < json_array_size(array); i++)
		if (json_is_string(json_array_get(array, i)))
			jaco_strings_add(&cli->arena, &list,
					 json_string_value(json_array_get(array, i)));
	return list;
}

static bool caddy_config_runs_caddy(const json_t *container)
{
	const char *path = import_text(container, "Path");

	return jaco_str_eq(path, "caddy") || jaco_str_ends(path, "/caddy");
}

bool caddy_config_is_caddy(const json_t *container)
{
	const json_t *env = import_get(container, "Config/Env");

	for (size_t i = 0; i < json_array_size(env); i++)
		if (json_is_string(json_array_get(env, i)) &&
		    jaco_str_starts(json_string_value(json_array_get(env, i)), "CADDY_VERSION="))
			return true;
	return caddy_config_runs_caddy(container) ||
	       strstr(import_text(container, "Config/Image"), "caddy");
}

/* Returns its exit status, or -LIMIT_EXCEEDED.  Caddy's warnings are of no use here. */
static int caddy_config_capture(const char *const *argv, struct jaco_buf *out)
{
	jaco_auto(jaco_fd) int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	const struct jaco_proc_options options = {.argv = argv, .in_fd = null, .err_fd = null};

	return jaco_proc_run(&options, out, &JACO_ERR_INIT);
}

struct caddy_archive {
	const char *data;
	size_t n;
};

static int caddy_config_on_read(void *ctx, void *out, size_t n, struct jaco_err *err)
{
	struct caddy_archive *rest = ctx;

	if (n > rest->n)
		return jaco_err_set(err, JACO_PARSE_FAILED, "the archive is cut off");
	memcpy(out, rest->data, n);
	rest->data += n;
	rest->n -= n;
	return 0;
}

/* The JSON file @path, unless it is older than @since_ms.  The image needs no program for this. */
static json_t *caddy_config_copy(struct cli *cli, const char *engine, const json_t *container,
				 const char *path, int64_t since_ms, struct jaco_err *err)
{
	const char *source =
		jaco_arena_printf(&cli->arena, "%s:%s", import_container_name(container), path);
	jaco_auto(jaco_buf) struct jaco_buf archive = JACO_BUF_SECRET(CADDY_CONFIG_MAX);
	int rc = caddy_config_capture((const char *const[]){engine, "cp", source, "-", NULL},
				      &archive);
	struct caddy_archive rest = {archive.data, archive.n};
	struct tar_reader reader = {.read = caddy_config_on_read, .ctx = &rest};

	if (rc == -JACO_LIMIT_EXCEEDED)
		return caddy_config_refuse_size(err);
	if (rc == 0 && tar_next(&reader, &JACO_ERR_INIT) > 0 && reader.entry.size <= rest.n &&
	    reader.entry.mtime_s >= (since_ms - SLACK_MS) / 1000)
		return caddy_config_parse(rest.data, reader.entry.size, err);
	jaco_err_set(err, JACO_UNAVAILABLE, "it has not written %.200s since its start", path);
	return NULL;
}

/* The value of @option, or of its short form, in the arguments of caddy run; or NULL. */
static const char *caddy_config_find_option(struct jaco_strings args, const char *option,
					    const char *letter)
{
	for (size_t i = 0; i < args.n; i++) {
		if (jaco_str_eq(args.items[i], option) || jaco_str_eq(args.items[i], letter))
			return i + 1 < args.n ? args.items[i + 1] : "";
		if (jaco_str_starts(args.items[i], option) && args.items[i][strlen(option)] == '=')
			return args.items[i] + strlen(option) + 1;
	}
	return NULL;
}

/* exec has the user, the directory and the environment of the container's own command. */
static json_t *caddy_config_adapt(struct cli *cli, const char *engine, const json_t *container,
				  struct jaco_strings args, struct jaco_err *err)
{
	const char *path = caddy_config_find_option(args, "--config", "-c");
	const char *adapter = caddy_config_find_option(args, "--adapter", "-a");
	const char *env_file = caddy_config_find_option(args, "--envfile", NULL);
	const char *const argv[] = {engine,
				    "exec",
				    import_container_name(container),
				    import_text(container, "Path"),
				    "adapt",
				    "--config",
				    path ? path : "Caddyfile",
				    "--adapter",
				    adapter ? adapter : "caddyfile",
				    env_file ? "--envfile" : NULL,
				    env_file,
				    NULL};
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(CADDY_CONFIG_MAX);
	int rc;

	if (path && *path == '/' && !adapter && jaco_str_ends(path, ".json"))
		return caddy_config_copy(cli, engine, container, path, 0, err);
	rc = caddy_config_capture(argv, &text);
	if (rc == -JACO_LIMIT_EXCEEDED)
		return caddy_config_refuse_size(err);
	if (rc == 0)
		return caddy_config_parse(text.data, text.n, err);
	jaco_err_set(err, JACO_UNAVAILABLE, "it saves no configuration, and caddy adapt fails");
	return NULL;
}

json_t *caddy_config_of_container(struct cli *cli, const char *engine, const json_t *container,
				  struct jaco_err *err)
{
	struct jaco_strings args = caddy_config_list(cli, json_object_get(container, "Args"));
	const char *saved = caddy_config_find_saved(
		cli, caddy_config_list(cli, import_get(container, "Config/Env")));
	int64_t started_ms = INT64_MAX;
	json_t *config;

	(void)jaco_rfc3339_parse(import_text(container, "State/StartedAt"), &started_ms);
	config = caddy_config_copy(cli, engine, container, saved, started_ms, err);
	/* A script in front of Caddy may set variables, and --resume ignores the file. */
	if (config || err->code == JACO_LIMIT_EXCEEDED || !caddy_config_runs_caddy(container) ||
	    !import_is_up(container) || args.n == 0 || !jaco_str_eq(args.items[0], "run") ||
	    caddy_config_find_option(args, "--resume", "-r"))
		return config;
	jaco_err_clear(err);
	return caddy_config_adapt(cli, engine, container, args, err);
}

/* --- on this machine --- */

static bool caddy_config_read_proc(struct cli *cli, pid_t pid, const char *name,
				   struct jaco_buf *out)
{
	return jaco_fs_read(jaco_arena_printf(&cli->arena, "/proc/%d/%s", (int)pid, name),
			    PROC_FILE_MAX, out, &JACO_ERR_INIT) >= 0;
}

/* Field 22 of proc_pid_stat(5); the second one may contain anything. */
static int64_t caddy_config_read_start_ms(struct cli *cli, pid_t pid)
{
	jaco_auto(jaco_buf) struct jaco_buf stat = JACO_BUF_INIT;
	const char *at = caddy_config_read_proc(cli, pid, "stat", &stat)
				 ? strrchr(jaco_buf_str(&stat), ')')
				 : NULL;
	long long ticks;

	for (int field = 2; at && field < 22; field++)
		at = strchr(at + 1, ' ');
	if (!at || sscanf(at, "%lld", &ticks) != 1)
		return INT64_MAX;
	return jaco_time_boot_ms() + ticks * 1000 / sysconf(_SC_CLK_TCK);
}

/* Caddy's user owns these directories, so a link must not lead out of what Caddy sees. */
static int caddy_config_open_saved(struct cli *cli, pid_t pid, const char *path)
{
	struct open_how how = {.flags = O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC,
			       .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
	jaco_auto(jaco_fd) int root =
		open(jaco_arena_printf(&cli->arena, "/proc/%d/root", (int)pid), O_PATH | O_CLOEXEC);

	return (int)syscall(SYS_openat2, root, path, &how, sizeof(how));
}

json_t *caddy_config_of_process(struct cli *cli, pid_t pid, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf environment = JACO_BUF_SECRET(0);
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	jaco_auto(jaco_fd) int fd = -1;
	struct jaco_strings env = {.n = 0};
	const char *path;
	struct stat st;

	if (caddy_config_read_proc(cli, pid, "environ", &environment))
		for (size_t at = 0; at < environment.n; at += strlen(environment.data + at) + 1)
			jaco_strings_add(&cli->arena, &env, jaco_buf_str(&environment) + at);
	path = caddy_config_find_saved(cli, env);
	fd = caddy_config_open_saved(cli, pid, path);
	if (fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode) ||
	    st.st_mtime < (caddy_config_read_start_ms(cli, pid) - SLACK_MS) / 1000) {
		jaco_err_set(err, JACO_UNAVAILABLE, "it has not written %.200s since its start",
			     path);
		return NULL;
	}
	if (st.st_size > CADDY_CONFIG_MAX)
		return caddy_config_refuse_size(err);
	if (jaco_fs_read(jaco_arena_printf(&cli->arena, "/proc/self/fd/%d", fd), CADDY_CONFIG_MAX,
			 &text, err) < 0)
		return NULL;
	return caddy_config_parse(text.data, text.n, err);
}
