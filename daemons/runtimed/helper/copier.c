/* SPDX-License-Identifier: Apache-2.0
 *
 * copier.c - creates the container, uploads the program, attaches to it, and starts it. */
#include "daemons/runtimed/helper/copier.h"

#include <limits.h>
#include <link.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "daemons/runtimed/helper/helper.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/engine/attach.h"
#include "libjaco/engine/create/tar.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/life.h"
#include "libjaco/io/proc.h"

#define FILE_MAX (32U << 20)
#define POLL_MS  20

TAILQ_HEAD(copiers, copier);

struct copier {
	struct jaco_life life;
	TAILQ_ENTRY(copier) entry;
	struct runtimed *rt;
	struct helper helper;
	const char *program;
	struct jaco_strings volumes; /* in the engine, which it mounts */
	struct jaco_arena arena;
	struct jaco_timer poll; /* until earlier helpers are gone */
	struct engine_attach *attach;
	struct jaco_buf errors;
	char line[256];
	size_t n_line;
	const struct copier_ops *ops; /* NULL: ended; only the removal is pending */
	void *ctx;
};

/* --- removal --- */

static void copier_on_over(struct jaco_life *life)
{
	struct copier *copier = JACO_CONTAINER_OF(life, struct copier, life);

	jaco_arena_fini(&copier->arena);
	jaco_buf_fini(&copier->errors);
	jaco_free(copier);
}

void copier_forget(struct copier *copier)
{
	TAILQ_REMOVE(copier->rt->parts.copier, copier, entry);
	engine_attach_cancel(copier->attach);
	helper_cancel(&copier->helper);
	jaco_life_end(&copier->life);
}

static void copier_on_removed(void *ctx, const struct jaco_err *err)
{
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot remove container, trying again later",
				 err);
	copier_forget(ctx);
}

void copier_end(struct copier *copier)
{
	if (!copier)
		return;
	copier->ops = NULL;
	jaco_timer_disarm(&copier->poll);
	engine_attach_cancel(copier->attach);
	copier->attach = NULL;
	helper_remove(&copier->helper, copier_on_removed, copier);
}

/* --- the running program --- */

static void copier_split_lines(struct copier *copier, const char *text, size_t n)
{
	for (size_t i = 0; i < n && copier->ops; i++) {
		if (text[i] == '\n') {
			copier->line[copier->n_line] = '\0';
			copier->n_line = 0;
			copier->ops->on_line(copier->ctx, copier->line);
		} else if (copier->n_line + 1 < sizeof(copier->line)) {
			copier->line[copier->n_line++] = text[i];
		}
	}
}

static void copier_on_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct copier *copier = ctx;

	if (is_stderr)
		jaco_buf_add(&copier->errors, data, n);
	else if (copier->ops->on_line)
		copier_split_lines(copier, data, n);
	else
		copier->ops->on_output(copier->ctx, data, n);
}

static void copier_on_exit(void *ctx, int status, const struct jaco_err *err)
{
	struct copier *copier = ctx;
	struct jaco_err why = JACO_ERR_INIT;
	const char *text = jaco_buf_str(&copier->errors);

	copier->attach = NULL;
	if (copier->helper.call && !err && !*text)
		return; /* the start has failed, and its reply has the reason */
	if (*text)
		jaco_err_set(&why, JACO_CONTAINER_EXITED, "%.*s", (int)strcspn(text, "\n"), text);
	else
		jaco_err_set(&why, JACO_UNAVAILABLE, "%s exited with status %d", copier->program,
			     status);
	jaco_str_make_utf8(why.text); /* it may name any file */
	copier->ops->on_failure(copier->ctx, err && !*text ? err : &why);
}

static void copier_on_started(void *ctx, const struct jaco_err *err)
{
	struct copier *copier = ctx;

	copier->helper.call = NULL;
	if (err || !copier->attach) {
		engine_attach_cancel(copier->attach);
		copier_on_exit(copier, 0, err);
	} else if (copier->ops->on_start) {
		copier->ops->on_start(copier->ctx);
	}
}

static void copier_on_attached(void *ctx)
{
	struct copier *copier = ctx;

	copier->helper.call = engine_container_start(copier->rt->engine, copier->helper.name,
						     copier_on_started, copier);
}

void copier_write(struct copier *copier, const void *data, size_t n)
{
	if (copier->attach)
		engine_attach_write(copier->attach, data, n);
}

bool copier_has_room(const struct copier *copier)
{
	return copier->attach && engine_attach_has_room(copier->attach);
}

void copier_pause(struct copier *copier, bool on)
{
	if (copier->attach)
		engine_attach_pause(copier->attach, on);
}

/* --- the files of the program --- */

struct copier_files {
	const char *loader, *libc;
};

static int copier_on_library(struct dl_phdr_info *info, size_t size, void *ctx)
{
	struct copier_files *files = ctx;

	if (info->dlpi_addr == getauxval(AT_BASE))
		files->loader = info->dlpi_name;
	if (jaco_str_ends(info->dlpi_name, "/libc.so.6"))
		files->libc = info->dlpi_name;
	return 0;
}

static int copier_pack_file(struct jaco_buf *tar, const char *name, const char *path,
			    struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf content = JACO_BUF_INIT;

	if (jaco_fs_read(path, FILE_MAX, &content, err) < 0)
		return jaco_err_pass(err);
	(void)tar_add(tar, name, 0755, 0, 0, content.data, content.n);
	return 0;
}

/* The program @name is installed beside runtimed, and uses the same C library. */
static int copier_pack(struct jaco_buf *tar, const char *name, struct jaco_err *err)
{
	struct copier_files files = {.loader = NULL};
	char self[PATH_MAX] = "", program[PATH_MAX];
	const char *slash =
		readlink("/proc/self/exe", self, sizeof(self) - 1) > 0 ? strrchr(self, '/') : NULL;

	(void)dl_iterate_phdr(copier_on_library, &files);
	if (!slash || !files.loader || !files.libc)
		return jaco_err_set(err, JACO_INTERNAL, "cannot locate %s and its libraries", name);
	(void)jaco_str_format(program, sizeof(program), "%.*s/%s", (int)(slash - self), self, name);
	if (copier_pack_file(tar, "ld.so", files.loader, err) < 0 ||
	    copier_pack_file(tar, "libc.so.6", files.libc, err) < 0 ||
	    copier_pack_file(tar, name, program, err) < 0)
		return jaco_err_pass(err);
	tar_end(tar);
	return 0;
}

/* --- setup --- */

static void copier_on_uploaded(void *ctx, const struct jaco_err *err)
{
	static const struct engine_attach_ops ops = {.on_output = copier_on_output,
						     .on_start = copier_on_attached,
						     .on_end = copier_on_exit};
	struct copier *copier = ctx;

	copier->helper.call = NULL;
	if (err)
		copier->ops->on_failure(copier->ctx, err);
	else
		copier->attach = engine_attach_container(copier->rt->engine, copier->helper.name,
							 false, &ops, copier);
}

static void copier_on_created(void *ctx, const struct jaco_err *failure)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct copier *copier = ctx;

	if (failure || copier_pack(&tar, copier->program, &err) < 0)
		copier->ops->on_failure(copier->ctx, failure ? failure : &err);
	else
		copier->helper.call = engine_container_put(copier->rt->engine, copier->helper.name,
							   &tar, copier_on_uploaded, copier);
}

/* A helper that is being removed may still write to the same volumes. */
static void copier_on_poll(struct jaco_timer *timer, void *ctx)
{
	struct copier *copier = ctx;
	const struct copier *other;

	TAILQ_FOREACH(other, copier->rt->parts.copier, entry) {
		if (!other->ops) {
			jaco_timer_arm(timer, POLL_MS);
			return;
		}
	}
	helper_create(&copier->helper, copier_on_created, copier);
}

/* Without SYS_ADMIN, the kernel hides the attributes named trusted.*.  A sender also needs it and
 * LEASE for copy/watch.h. */
static json_t *copier_list_capabilities(const struct copier_spec *spec)
{
	if (spec->is_watchdog)
		return json_pack("[ss]", "DAC_OVERRIDE", "KILL");
	if (spec->is_freezer)
		return json_pack("[ss]", "DAC_OVERRIDE", "SYS_PTRACE");
	if (spec->is_sender && !spec->writes_to)
		return json_pack("[sss]", "DAC_OVERRIDE", "SYS_ADMIN", "LEASE");
	return json_pack("[ssssssss*]", "DAC_OVERRIDE", "SYS_ADMIN", "CHOWN", "FOWNER", "FSETID",
			 "MKNOD", "SETFCAP", spec->is_sender ? "LEASE" : NULL);
}

/* The default profiles of AppArmor and SELinux protect containers that have other ones. */
static void copier_share_processes(json_t *host)
{
	json_out_str(host, "PidMode", "host");
	json_out_str(host, "UsernsMode", "host");
	json_object_set_new(host, "SecurityOpt",
			    json_pack("[ss]", "label=disable", "apparmor=unconfined"));
}

/* The engine creates a missing directory.  SELinux would keep the container from one, whose labels
 * must not change. */
static void copier_add_mount(struct copier *copier, json_t *host, const char *place, size_t index,
			     bool is_read_only)
{
	const char *target = jaco_arena_printf(&copier->arena, "/volumes/%zu", index);

	if (*place == '/') {
		json_array_append_new(
			json_object_get(host, "Binds"),
			json_sprintf("%s:%s:%s", place, target, is_read_only ? "ro" : "rw"));
		json_object_set_new(host, "SecurityOpt", json_pack("[s]", "label=disable"));
		return;
	}
	copier->volumes.items[copier->volumes.n++] = jaco_arena_strdup(&copier->arena, place);
	(void)helper_mount(&copier->helper, place, target, is_read_only);
}

static void copier_write_request(struct copier *copier, const struct copier_spec *spec)
{
	const char *role = spec->task ? spec->task : spec->is_sender ? "send" : "receive";
	json_t *command = json_pack("[ssss+ss*]", "/ld.so", "--library-path", "/", "/",
				    copier->program, spec->is_watchdog ? "/volumes/0" : role,
				    spec->is_watchdog ? NULL : "/volumes");
	json_t *host = helper_describe(&copier->helper, ENGINE_EMPTY_IMAGE, copier->rt->cluster_id);

	json_object_update_new(host, json_pack("{s:[], s:[s], s:o, s:{s:s}}", "Binds", "CapDrop",
					       "ALL", "CapAdd", copier_list_capabilities(spec),
					       "LogConfig", "Type", "none"));
	copier->volumes.items = jaco_arena_alloc_n(&copier->arena, spec->n_volumes + 1,
						   sizeof(*copier->volumes.items));
	for (size_t i = 0; i < spec->n_volumes; i++)
		copier_add_mount(copier, host, spec->volumes[i], i, spec->is_sender);
	if (spec->writes_to)
		json_object_set_new(host, "VolumesFrom", json_pack("[s]", spec->writes_to));
	for (size_t i = 0; i < spec->args.n; i++)
		json_array_append_new(command, json_string(spec->args.items[i]));
	/* Without SIGKILL, it would delay the engine's shutdown. */
	json_object_update_new(copier->helper.request,
			       json_pack("{s:o, s:b, s:b, s:b, s:s}", "Cmd", command, "OpenStdin",
					 true, "StdinOnce", true, "AttachStdin", true, "StopSignal",
					 "SIGKILL"));
	if (spec->is_watchdog && jaco_proc_is_protected()) /* or else the start would fail */
		json_object_set_new(host, "OomScoreAdj", json_integer(JACO_PROC_OOM_SCORE));
	if (spec->is_freezer || spec->is_watchdog)
		copier_share_processes(host);
	else if (spec->has_host_users)
		json_out_str(host, "UsernsMode", "host");
}

static struct copier *copier_new(struct runtimed *rt)
{
	struct copier *copier = jaco_alloc(sizeof(*copier));

	copier->rt = rt;
	copier->helper.engine = rt->engine;
	copier->errors = JACO_BUF_BOUND(4096);
	TAILQ_INSERT_TAIL(rt->parts.copier, copier, entry);
	jaco_life_begin(&copier->life, rt->loop, copier_on_over);
	jaco_life_timer(&copier->life, &copier->poll, copier_on_poll, copier);
	return copier;
}

struct copier *copier_begin(struct runtimed *rt, const struct copier_spec *spec,
			    const struct copier_ops *ops, void *ctx)
{
	struct copier *copier = copier_new(rt);
	char hex[13];

	jaco_random_hex(hex, 6);
	(void)jaco_str_format(copier->helper.name, sizeof(copier->helper.name), "%s%s",
			      spec->is_watchdog ? COPIER_WATCHDOG : COPIER_PREFIX, hex);
	copier->program = spec->is_watchdog ? "jaco-watchdog" : "jaco-copy";
	copier->ops = ops;
	copier->ctx = ctx;
	copier_write_request(copier, spec);
	jaco_timer_arm(&copier->poll, 0);
	return copier;
}

bool copier_needs_host_users(const struct runtimed *rt, const char *deployment,
			     const struct wire_operation_volume *volumes, size_t n)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(rt->view, deployment);

	for (size_t i = 0; record && i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];

		for (size_t k = 0; service->host_users && k < n; k++)
			if (wire_strs_has(&service->volumes, volumes[k].from) ||
			    wire_strs_has(&service->directories, volumes[k].from))
				return true;
	}
	return false;
}

bool copier_has_volume(const struct runtimed *rt, const char *name)
{
	const struct copier *copier;

	TAILQ_FOREACH(copier, rt->parts.copier, entry)
		for (size_t i = 0; i < copier->volumes.n; i++)
			if (jaco_str_eq(copier->volumes.items[i], name))
				return true;
	return false;
}

void copier_name_volume(struct jaco_err *err, const struct wire_operation_volume *volumes, size_t n)
{
	char text[sizeof(err->text)], number[4];
	size_t digits = strspn(err->text, "0123456789");
	uint64_t index;

	if (!strchr("/: ", err->text[digits]) ||
	    !jaco_str_format(number, sizeof(number), "%.*s", (int)digits, err->text) ||
	    !jaco_str_to_u64(number, UINT8_MAX, &index) || index >= n)
		return;
	(void)jaco_str_format(text, sizeof(text), "%s%s", volumes[index].name, err->text + digits);
	memcpy(err->text, text, sizeof(text));
	jaco_str_make_utf8(err->text);
}

void copier_on_listed(struct runtimed *rt, const struct engine_container *c)
{
	struct copier *copier;

	if (!jaco_str_starts(c->name, COPIER_PREFIX))
		return;
	TAILQ_FOREACH(copier, rt->parts.copier, entry)
		if (jaco_str_eq(copier->helper.name, c->name))
			return;
	copier = copier_new(rt);
	(void)jaco_str_copy(copier->helper.name, sizeof(copier->helper.name), c->name);
	copier_end(copier);
}

static void copier_fini(struct runtimed *rt)
{
	while (!TAILQ_EMPTY(rt->parts.copier))
		copier_forget(TAILQ_FIRST(rt->parts.copier));
}

static void copier_open(struct runtimed *rt)
{
	TAILQ_INIT(rt->parts.copier);
}

const struct part copier_part = {
	.size = sizeof(struct copiers), .open = copier_open, .close = copier_fini};
