/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/load.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/slot/quote.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/attach.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/major.h"
#include "libjaco/model/recipe/recipe.h"

#define POLL_MS     1
#define READ_BYTES  65536
#define HEAD_BYTES  (256 * 1024) /* the start of a dump, which has its settings */
#define SHUTDOWN_S  120 /* at least, for a server to write what it has in memory */
#define KILLED      137 /* exit status of a command whose container ends */
#define KILLED_MS   5000 /* until the engine has reported that end, with the reason */
#define NO_LISTENER 3   /* exit status of await_script */

/* On empty volumes, the entry point of a database image first runs a temporary server, which
 * listens at most on a loopback address.  So wait for a listener on all addresses.  A service that
 * never has one is ready $1 seconds after its entry point script has ended, or after $2 seconds. */
static const char await_script[] =
	"listens() { for f in /proc/net/tcp /proc/net/tcp6; do [ -r $f ] || continue\n"
	"  while read -r _ at _ state _; do case $state/${at%:*} in\n"
	"    0A/*[!0]*) ;; 0A/*) return 0 ;; esac; done <$f; done; return 1; }\n"
	"prepares() { for f in /proc/[0-9]*/comm; do read -r name <$f || continue\n"
	"  case $name in *entry*|*.sh) return 0 ;; bash|sh|dash|ash) [ $f != /proc/$$/comm ] &&\n"
	"    grep -qa 'entry[p]oint' ${f%comm}cmdline && return 0 ;; esac; done; return 1; }\n"
	"quiet=0 all=0\n"
	"until listens; do\n"
	"  if prepares; then quiet=0; elif [ $((quiet += 1)) -gt $1 ]; then exit 3; fi\n"
	"  [ $((all += 1)) -le $2 ] || exit 3\n"
	"  sleep 1\n"
	"done 2>/dev/null\n"
	"[ $all = 0 ] || sleep 1";

/* Flush the data, and fail unless it went to places that are kept.  Each argument is a letter and a
 * path: k is kept, a is an anonymous volume, f a foreign directory.  A lone a: k needs files. */
static const char place_script[] =
	"for p; do case $p in k*) sync -f \"${p#?}\" 2>/dev/null ;; esac; done\n"
	"command -v find >/dev/null || exit 0\n"
	"has() { [ -d \"$1\" ] &&\n"
	"  [ \"$(find \"$@\" -type f -print 2>/dev/null | head -n 1)\" ]; }\n"
	"fail() { echo \"$*\" >&2; exit 1; }\n"
	"lost=\n"
	"for p; do d=${p#?}; case $p in\n"
	"  a) lost=${lost:-its container} ;;\n"
	"  a*) ! has \"$d\" || lost=$d ;;\n"
	"  f*) ! has \"$d\" || fail \"the database writes to $d, which cannot be replaced\" ;;\n"
	"esac; done\n"
	"[ \"$lost\" ] || exit 0\n"
	"for p; do case $p in\n"
	"  k*) ! has \"${p#?}\" -path \"$lost\" -prune -o || exit 0 ;;\n"
	"esac; done\n"
	"fail \"the data went to $lost, and to no volume or directory of the service\"";

enum load_step {
	LOAD_START,
	LOAD_INSPECT,
	LOAD_AWAIT,
	LOAD_HEAD, /* of the dump is read */
	LOAD_CONFIGURE,
	LOAD_RESTART,
	LOAD_LOAD,
	LOAD_CHECK,
	LOAD_PLACES,
	LOAD_STOP,
	LOAD_END,
};

struct load {
	struct jaco_life life;
	struct runtimed *rt;
	const char *deployment;
	struct jaco_arena arena;
	const char *configure, *load, *check;
	bool is_kept, may_omit, has_summary, is_replay, is_offline;
	const char *omitted; /* what the load could not make; NULL: nothing */
	const char *user;    /* of the commands; NULL: the container's */
	enum load_step step;
	struct once *once; /* the database; NULL: it has exited */
	struct engine_attach *attach;
	struct engine_call *call;
	struct jaco_strings places; /* arguments of place_script */
	bool has_risks;             /* some of them are not kept */
	bool is_server;             /* it listens on a port */
	int grace_s;
	int fd;
	uint64_t bytes;
	bool is_read;
	struct jaco_buf head; /* for both configure and load */
	struct jaco_io io;
	struct jaco_timer room, killed;
	char log[LAST_OUTPUT_BYTES];   /* last stderr lines of the database */
	char words[LAST_OUTPUT_BYTES]; /* last stderr lines of the command */
	char found[LAST_OUTPUT_BYTES]; /* last line of the check, or last error of the load */
	bool is_new_line;
	load_done_fn *done;
	void *ctx;
};

static void load_on_over(struct jaco_life *life)
{
	struct load *load = JACO_CONTAINER_OF(life, struct load, life);

	jaco_fd_close(&load->fd);
	jaco_buf_fini(&load->head);
	jaco_arena_fini(&load->arena);
	jaco_free(load);
}

static void load_stop_all(struct load *load)
{
	load->step = LOAD_END;
	engine_attach_cancel(load->attach);
	engine_cancel(load->call);
	once_end(load->once);
	load->attach = NULL;
	load->call = NULL;
	load->once = NULL;
	jaco_io_stop(&load->io);
	jaco_timer_disarm(&load->room);
	jaco_timer_disarm(&load->killed);
}

void load_end(struct load *load)
{
	if (!load || jaco_life_is_over(&load->life))
		return;
	load_stop_all(load);
	jaco_life_end(&load->life);
}

static void load_finish(struct load *load, const char *problem)
{
	char found[LAST_OUTPUT_BYTES] = "";

	load_stop_all(load);
	if (load->check || load->has_summary)
		quote_add(load->rt, load->deployment, found, load->found, strlen(load->found));
	load->done(load->ctx, problem,
		   load->omitted ? jaco_arena_printf(&load->arena, "%s; %s", found, load->omitted)
				 : found);
}

static void load_fail_status(struct load *load, const char *what, int status, const char *words)
{
	load_finish(load, jaco_arena_printf(&load->arena, "%s exited with status %d%s%s", what,
					    status, *words ? ": " : "", words));
}

/* --- commands --- */

static void load_keep_last_line(struct load *load, const char *text, size_t n)
{
	size_t length = strlen(load->found);

	for (size_t i = 0; i < n; i++) {
		if (text[i] == '\n' || text[i] == '\0') {
			load->is_new_line = true;
			continue;
		}
		if (load->is_new_line)
			length = 0;
		load->is_new_line = false;
		if (length + 1 < sizeof(load->found))
			load->found[length++] = text[i];
	}
	load->found[length] = '\0';
}

static void load_on_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct load *load = ctx;

	if (is_stderr)
		quote_add(load->rt, load->deployment, load->words, data, n);
	if (load->is_replay
		    ? !is_stderr
		    : load->step == (is_stderr || load->has_summary ? LOAD_LOAD : LOAD_CHECK))
		load_keep_last_line(load, data, n);
}

static void load_on_start(void *ctx)
{
	struct load *load = ctx;

	if (load->head.n > 0 && load->step <= LOAD_LOAD)
		engine_attach_write(load->attach, load->head.data, load->head.n);
	if (load->step == LOAD_LOAD && !load->is_read)
		jaco_io_set(&load->io, JACO_IO_READ);
	else
		engine_attach_finish(load->attach);
}

static void load_advance(struct load *load);

/* The line is longer than last_output_add() keeps, and names objects of the dump. */
static void load_note_omitted(struct load *load)
{
	char *text = jaco_arena_strdup(&load->arena, load->found);

	quote_mask(load->rt, load->deployment, text);
	last_output_sanitize(text);
	load->omitted = text;
	if (load->may_omit)
		load_advance(load);
	else
		load_finish(load, text);
}

static void load_restart(struct load *load)
{
	load->step = LOAD_RESTART;
	once_restart(load->once, SHUTDOWN_S);
}

static void load_on_end(void *ctx, int status, const struct jaco_err *err)
{
	struct load *load = ctx;

	load->attach = NULL;
	if (load->step == LOAD_AWAIT)
		load->is_server = status != NO_LISTENER;
	if (err)
		load_finish(load, err->text);
	else if (status == KILLED && load->step == LOAD_AWAIT)
		jaco_timer_arm(&load->killed, KILLED_MS);
	else if (status == 0 || load->step == LOAD_AWAIT)
		load_advance(load);
	else if (load->step == LOAD_CONFIGURE && status == JACO_RECIPE_RESTART)
		load_restart(load);
	else if (load->is_replay && *load->words)
		load_finish(load, load->words);
	else if (load->step == LOAD_LOAD && status == JACO_RECIPE_PARTLY)
		load_note_omitted(load);
	else if (load->step == LOAD_PLACES)
		load_finish(load, *load->words ? load->words : "cannot list the loaded files");
	else
		load_fail_status(load, load->step == LOAD_CHECK ? "check" : "load", status,
				 load->words);
}

static const struct engine_attach_ops command_ops = {
	.on_output = load_on_output, .on_start = load_on_start, .on_end = load_on_end};

/* @args may be NULL. */
static void load_run(struct load *load, enum load_step step, const char *script,
		     const struct jaco_strings *args)
{
	struct jaco_strings argv = {.n = 0}, env = {.n = 0};
	const char *container = once_container(load->once);

	if (!container) {
		load_finish(load,
			    jaco_arena_printf(&load->arena, "the temporary database has exited%s%s",
					      *load->log ? ": " : "", load->log));
		return;
	}
	jaco_strings_add(&load->arena, &argv, "/bin/sh");
	jaco_strings_add(&load->arena, &argv, "-c");
	jaco_strings_add(&load->arena, &argv, script);
	if (args)
		jaco_strings_add(&load->arena, &argv, "sh");
	for (size_t i = 0; args && i < args->n; i++)
		jaco_strings_add(&load->arena, &argv, args->items[i]);
	load->step = step;
	load->words[0] = '\0';
	if (step == LOAD_CHECK)
		load->found[0] = '\0';
	load->attach = engine_attach(
		load->rt->engine, container,
		&(struct engine_attach_spec){.command = &argv, .env = &env, .user = load->user},
		&command_ops, load);
}

static void load_on_stopped(void *ctx, const struct jaco_err *err)
{
	struct load *load = ctx;

	load->call = NULL;
	load_finish(load, err ? err->text : "");
}

static void load_shut_down(struct load *load)
{
	const char *container = once_container(load->once);

	load->step = LOAD_STOP;
	if (!load->is_kept)
		load_finish(load, "");
	else if (!container)
		load_finish(load, "the temporary database has exited");
	else if (load->is_offline) /* it is empty, and must not save that over the loaded files */
		load->call = engine_container_signal(load->rt->engine, container, "SIGKILL",
						     load_on_stopped, load);
	else
		load->call = engine_container_stop(
			load->rt->engine, container,
			load->is_server ? JACO_MAX(load->grace_s, SHUTDOWN_S) : -1, load_on_stopped,
			load);
}

/* The files are unpacked, and that command has printed their owner and their directory. */
static void load_replay(struct load *load)
{
	size_t n = strcspn(load->found, " ");
	const char *directory = jaco_arena_strdup(&load->arena, load->found + n + !!load->found[n]);

	load->user = jaco_arena_strndup(&load->arena, load->found, n);
	load_run(load, LOAD_CHECK, load->check,
		 &(struct jaco_strings){.items = &directory, .n = 1});
	load->user = NULL;
}

static void load_read_head(struct load *load)
{
	load->step = LOAD_HEAD;
	jaco_io_set(&load->io, JACO_IO_READ);
}

/* The load is over once its command has exited and the whole dump was read. */
static void load_advance(struct load *load)
{
	if (load->attach || (load->step == LOAD_LOAD && !load->is_read))
		return;
	if (load->step == LOAD_AWAIT && load->configure)
		load_read_head(load);
	else if (load->step == LOAD_HEAD)
		load_run(load, LOAD_CONFIGURE, load->configure, NULL);
	else if (load->step < LOAD_LOAD)
		load_run(load, LOAD_LOAD, load->load, NULL);
	else if (load->step == LOAD_LOAD && load->is_replay)
		load_replay(load);
	else if (load->step < LOAD_CHECK && load->check)
		load_run(load, LOAD_CHECK, load->check, NULL);
	else if (load->step < LOAD_PLACES && (load->has_risks || load->is_kept))
		load_run(load, LOAD_PLACES, place_script, &load->places);
	else
		load_shut_down(load);
}

static void load_on_killed(struct jaco_timer *timer, void *ctx)
{
	load_advance(ctx);
}

/* --- the dump --- */

static void load_on_dump(struct jaco_io *io, unsigned events, void *ctx)
{
	struct load *load = ctx;
	char data[READ_BYTES];
	ssize_t n;

	if (load->attach && !engine_attach_has_room(load->attach)) {
		jaco_io_set(&load->io, 0);
		jaco_timer_arm(&load->room, POLL_MS);
		return;
	}
	n = read(load->fd, data, sizeof(data));
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n > 0) {
		load->bytes += (uint64_t)n;
		if (load->attach)
			engine_attach_write(load->attach, data, (size_t)n);
		if (load->step != LOAD_HEAD)
			return;
		jaco_buf_add(&load->head, data, (size_t)n);
		if (load->head.n >= HEAD_BYTES) {
			jaco_io_set(&load->io, 0);
			load_advance(load);
		}
		return;
	}
	jaco_io_stop(&load->io);
	load->is_read = true;
	if (load->attach)
		engine_attach_finish(load->attach);
	else
		load_advance(load);
}

static void load_on_room(struct jaco_timer *timer, void *ctx)
{
	jaco_io_set(&((struct load *)ctx)->io, JACO_IO_READ);
}

/* --- the database --- */

static void load_on_db_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct load *load = ctx;

	if (is_stderr)
		quote_add(load->rt, load->deployment, load->log, data, n);
}

static void load_on_db_end(void *ctx, int status, const struct jaco_err *err)
{
	struct load *load = ctx;

	load->once = NULL;
	if (load->step == LOAD_STOP)
		return;
	if (err)
		load_finish(load, jaco_arena_printf(&load->arena,
						    "the temporary database did not start: %s",
						    err->text));
	else
		load_fail_status(load, "the temporary database", status, load->log);
}

static const struct engine_attach_ops database_ops = {.on_output = load_on_db_output,
						      .on_end = load_on_db_end};

static void load_add_place(struct load *load, char letter, const char *path)
{
	load->has_risks |= letter != 'k';
	jaco_strings_add(&load->arena, &load->places,
			 jaco_arena_printf(&load->arena, "%c%s", letter, path));
}

static void load_add_mount(struct load *load, const struct jaco_service *service,
			   const struct jaco_mount *mount)
{
	switch (once_mount_role(load->once, service, mount)) {
	case JACO_MOUNTS_DATA:
		load_add_place(load, 'k', mount->target);
		if (mount->type == JACO_MOUNT_BIND) /* an empty directory replaces nothing */
			load_add_place(load, 'a', "");
		break;
	case JACO_MOUNTS_ANONYMOUS:
		load_add_place(load, 'a', mount->target);
		break;
	case JACO_MOUNTS_FOREIGN:
		load_add_place(load, 'f', mount->target);
		break;
	case JACO_MOUNTS_INPUT:
	case JACO_MOUNTS_SCRATCH:
		break;
	}
}

/* A volume of the image is anonymous, unless the service mounts something there. */
static void load_add_image_volume(struct load *load, const struct jaco_service *service,
				  const char *path)
{
	struct jaco_mount mount = {.type = JACO_MOUNT_VOLUME};
	size_t n = strlen(path);

	while (n > 1 && path[n - 1] == '/')
		n--;
	mount.target = jaco_arena_strndup(&load->arena, path, n);
	if (JACO_FIND(service->mounts, service->n_mounts, .target, mount.target))
		return;
	load_add_mount(load, service, &mount);
}

/* The service as its manifest has it; NULL if its revision is gone. */
static const struct jaco_service *load_find_service(const struct load *load, struct jaco_err *err)
{
	const struct slot *slot = once_slot(load->once);
	const struct jaco_manifest *manifest = slot->spec ? slot->spec->manifest : NULL;
	const struct jaco_service *service =
		manifest ? jaco_manifest_service(manifest, slot->service_name) : NULL;

	if (!service)
		jaco_err_set(err, JACO_UNKNOWN_SERVICE, "the service was removed");
	return service && jaco_mounts_check_load(manifest, service, err) >= 0 ? service : NULL;
}

static void load_on_image(void *ctx, const struct engine_image *image, const struct jaco_err *why)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct load *load = ctx;
	const struct jaco_service *service = load_find_service(load, &err);
	const char *patience[] = {"0", "10"};

	load->call = NULL;
	if (why || !service) {
		load_finish(load, why ? why->text : err.text);
		return;
	}
	service = jaco_major_fit_image(service, service, image->postgres.data, &load->arena);
	for (size_t i = 0; i < service->n_mounts; i++)
		load_add_mount(load, service, &service->mounts[i]);
	for (size_t i = 0; i < image->n_volumes; i++)
		load_add_image_volume(load, service, image->volumes[i]);
	load->grace_s = (int)JACO_MIN(service->stop_grace_ms.value / 1000, INT64_C(86400));
	if (load->is_replay) {
		load_run(load, LOAD_LOAD, load->load, NULL);
		return;
	}
	if (image->has_ports || service->default_probe_port) {
		patience[0] = "30";
		patience[1] = "600";
	}
	load_run(load, LOAD_AWAIT, await_script,
		 &(struct jaco_strings){.items = patience, .n = JACO_ARRAY_SIZE(patience)});
}

void load_check(struct load *load)
{
	struct jaco_err err = JACO_ERR_INIT;
	const struct slot *slot;

	if (load->step == LOAD_RESTART && once_container(load->once))
		load_advance(load);
	if (load->step != LOAD_START)
		return;
	slot = once_slot(load->once);
	if (once_is_stuck(load->once, &err)) {
		once_end(load->once);
		load_on_db_end(load, 0, &err);
	} else if (once_container(load->once) && slot->c.image_id[0]) {
		load->step = LOAD_INSPECT;
		load->call = engine_image_inspect(load->rt->engine, slot->c.image_id, load_on_image,
						  load);
	}
}

struct load_progress load_progress(const struct load *load)
{
	return (struct load_progress){
		.bytes = load->bytes,
		.is_read = load->is_read,
		.is_checking = load->step > LOAD_LOAD,
		.waits_for = load->step == LOAD_START && *once_waits_for(load->once)
				     ? once_waits_for(load->once)
			     : load->step < LOAD_HEAD ? "the temporary database is starting"
						      : ""};
}

static const char *load_copy_command(struct load *load, const char *command)
{
	return command ? jaco_arena_strdup(&load->arena, command) : NULL;
}

struct load *load_begin(const struct load_spec *spec, int take_fd, load_done_fn *done, void *ctx)
{
	struct load *load = jaco_alloc(sizeof(*load));

	load->rt = spec->of->rt;
	load->deployment = jaco_arena_strdup(&load->arena, spec->of->deployment);
	load->fd = take_fd;
	load->configure = load_copy_command(load, spec->commands->configure);
	load->load = load_copy_command(load, spec->commands->load);
	load->check = load_copy_command(load, spec->commands->check);
	load->is_kept = spec->places != NULL;
	load->is_offline =
		spec->commands->recipe && jaco_recipe_find_type(spec->commands->recipe)->is_offline;
	load->may_omit = spec->may_omit;
	load->has_summary = spec->has_summary;
	load->done = done;
	load->ctx = ctx;
	jaco_life_begin(&load->life, load->rt->loop, load_on_over);
	jaco_life_watch(&load->life, &load->io, load->fd, 0, load_on_dump, load);
	jaco_life_timer(&load->life, &load->room, load_on_room, load);
	jaco_life_timer(&load->life, &load->killed, load_on_killed, load);
	load->once = once_begin(spec->of, &(struct engine_attach_spec){.command = NULL},
				&database_ops, load);
	if (spec->replay) {
		load->is_replay = true;
		load->load = jaco_arena_printf(&load->arena, "action=unpack %s", spec->replay);
		load->check = jaco_arena_printf(&load->arena, "action=replay %s", spec->replay);
		once_be_idle_offline(load->once);
	}
	if (spec->places) {
		once_replace_mounts(load->once, spec->places);
		once_be_patient(load->once);
	}
	return load;
}
