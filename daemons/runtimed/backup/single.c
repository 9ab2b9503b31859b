/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/single.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "daemons/runtimed/backup/restic.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/slot/quote.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/attach.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/recipe/aside.h"
#include "libjaco/rules/operation.h"

#define POLL_MS    1
#define RETRY_MS   1000
#define VERDICT_MS 2000   /* a step fails before it is known that its server is being stopped */
#define AWAIT_MS   300000 /* for the server, in phase fill */
#define STOPS_MAX  5      /* of the server, during the load */
#define READ_BYTES 65536
#define OUTPUT_MAX 4096

/* One step of the script. */
struct single_command {
	struct single *single;
	struct engine_attach *attach; /* NULL: it is not running */
	char words[LAST_OUTPUT_BYTES];
};

struct single {
	struct jaco_life life;
	struct jaco_arena arena;
	struct fill *fill;
	struct jaco_single steps;
	const char *first; /* prepare, exchange or discard */
	void (*then)(struct single *single);
	int64_t since_ms; /* of the wait for the server */
	char container[sizeof((struct engine_container){}.id)];
	struct single_command command;
	struct jaco_buf output;
	struct jaco_timer retry, verdict;
	const char *problem;
	unsigned n_stops;

	/* The dump comes from restic's pipe, or from a file on the server. */
	struct restic restic;
	struct single_command reader;
	bool is_file, is_loading, is_read;
	int fd;
	struct jaco_io io;
	struct jaco_timer room;
	struct jaco_aside aside;
	struct jaco_buf sql;
};

static void single_on_over(struct jaco_life *life)
{
	struct single *single = JACO_CONTAINER_OF(life, struct single, life);

	jaco_aside_fini(&single->aside);
	jaco_buf_fini(&single->output);
	jaco_buf_fini(&single->sql);
	jaco_arena_fini(&single->arena);
	jaco_free(single);
}

static void single_close_pipe(struct single *single)
{
	jaco_io_stop(&single->io);
	jaco_fd_close(&single->fd);
}

static void single_stop(struct single *single)
{
	engine_attach_cancel(single->command.attach);
	engine_attach_cancel(single->reader.attach);
	single->command.attach = single->reader.attach = NULL;
	restic_stop(&single->restic);
	single_close_pipe(single);
	jaco_timer_disarm(&single->room);
	jaco_timer_disarm(&single->verdict);
	single->is_loading = false;
}

static void single_wait(struct single *single, const char *why)
{
	(void)jaco_str_copy(single->fill->waits_for, sizeof(single->fill->waits_for), why);
}

static void single_fail(struct single *single, const char *problem)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_CONTAINER_EXITED, "%s", problem);
	single_stop(single);
	single->fill->done(single->fill, &err);
}

/* --- the steps --- */

static const struct slot *single_find_server(const struct fill *fill)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &fill->rt->slots, entry)
		if (!slot->is_once && slot->intent == PLAN_RUN && slot->has_container &&
		    slot->c.state == ENGINE_RUNNING && !slot->is_exit_expected &&
		    jaco_str_eq(slot->deployment, fill->record->deployment) &&
		    jaco_str_eq(slot->service_name, fill->record->service))
			return slot;
	return NULL;
}

static void single_retry(struct single *single, const char *why)
{
	single_wait(single, why);
	single->since_ms = runtimed_now(single->fill->rt);
	jaco_timer_arm(&single->retry, RETRY_MS);
}

/* A load that may have crashed the server must not be repeated. */
static void single_on_verdict(struct jaco_timer *timer, void *ctx)
{
	struct single *single = ctx;
	const struct slot *slot = slot_find_container(single->fill->rt, single->container);

	if ((!slot || slot->intent != PLAN_RUN || slot->is_exit_expected ||
	     slot->c.state == ENGINE_PAUSED) &&
	    ++single->n_stops < STOPS_MAX)
		single_retry(single, "the database was stopped");
	else
		single_fail(single, single->problem);
}

/* An exchange that has not refused may be half done. */
static void single_on_failure(struct single_command *command, int status,
			      const struct jaco_err *err)
{
	struct single *single = command->single;

	single->problem =
		err ? jaco_arena_strdup(&single->arena, err->text)
		: *command->words
			? command->words
			: jaco_arena_printf(&single->arena, "a step exited with status %d", status);
	single_stop(single);
	if (!err && status == JACO_SINGLE_REFUSED) {
		single_fail(single, single->problem);
	} else if (jaco_str_eq(single->first, "prepare")) {
		jaco_timer_arm(&single->verdict, VERDICT_MS);
	} else {
		single->steps.is_repeated = true;
		single_retry(single, single->problem);
	}
}

static void single_on_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct single_command *command = ctx;
	const struct fill *fill = command->single->fill;

	if (is_stderr)
		quote_add(fill->rt, fill->record->deployment, command->words, data, n);
	else
		jaco_buf_add(&command->single->output, data, n);
}

static void single_on_start(void *ctx)
{
	engine_attach_finish(((struct single_command *)ctx)->attach);
}

static void single_on_end(void *ctx, int status, const struct jaco_err *err)
{
	struct single_command *command = ctx;

	command->attach = NULL;
	if (err || status != 0)
		single_on_failure(command, status, err);
	else
		command->single->then(command->single);
}

static void single_run(struct single_command *command, const char *step,
		       const struct engine_attach_ops *ops)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct single *single = command->single;
	struct jaco_strings argv = jaco_single_command(&single->steps, step, &arena), env = {};

	command->words[0] = '\0';
	jaco_buf_reset(&single->output);
	command->attach = engine_attach(single->fill->rt->engine, single->container,
					&(struct engine_attach_spec){.command = &argv, .env = &env},
					ops, command);
}

/* The rest of the line of the last step's output that begins with @word; or NULL. */
static const char *single_find_line(struct single *single, const char *word)
{
	for (const char *at = jaco_buf_str(&single->output); *at; at += strspn(at, "\n")) {
		size_t n = strcspn(at, "\n");

		if (jaco_str_starts(at, word))
			return jaco_arena_strndup(&single->arena, at + strlen(word),
						  n - strlen(word));
		at += n;
	}
	return NULL;
}

static void single_succeed(struct single *single)
{
	const char *omitted = single_find_line(single, "omitted ");
	struct fill *fill = single->fill;

	if (omitted) {
		jaco_auto(jaco_buf) struct jaco_buf masked = JACO_BUF_INIT;

		(void)jaco_str_copy(fill->result, sizeof(fill->result),
				    quote_copy(fill->rt, fill->record->deployment, omitted,
					       strlen(omitted), &masked));
		last_output_sanitize(fill->result);
	}
	fill->keeps = single_find_line(single, "kept") != NULL;
	single_stop(single);
	fill->done(fill, NULL);
}

/* --- the dump --- */

static void single_read(struct single *single);

static void single_set_reading(struct single *single, bool is_on)
{
	if (single->reader.attach)
		engine_attach_pause(single->reader.attach, !is_on);
	else if (single->fd >= 0)
		jaco_io_set(&single->io, is_on ? JACO_IO_READ : 0);
}

static void single_on_room(struct jaco_timer *timer, void *ctx)
{
	struct single *single = ctx;
	bool has_room = engine_attach_has_room(single->command.attach);

	single_set_reading(single, has_room);
	if (!has_room)
		jaco_timer_arm(timer, POLL_MS);
}

static void single_flush(struct single *single)
{
	if (single->is_loading && single->sql.n > 0) {
		engine_attach_write(single->command.attach, single->sql.data, single->sql.n);
		single_on_room(&single->room, single);
	}
	jaco_buf_reset(&single->sql);
}

static void single_feed(struct single *single, const void *data, size_t n)
{
	single->fill->bytes += single->is_loading ? n : 0;
	jaco_aside_feed(&single->aside, data, n, &single->sql);
	single_flush(single);
}

static void single_on_load_start(void *ctx)
{
	struct single *single = ((struct single_command *)ctx)->single;

	single->is_loading = true;
	single_read(single);
}

static void single_explain_dump(struct single *single, const struct jaco_err *why)
{
	const struct wire_operation *record = single->fill->record;
	char *names = jaco_arena_printf(&single->arena, "%.300s",
					jaco_buf_str(&single->aside.section.names));

	last_output_sanitize(names);
	single_fail(
		single,
		why->code == JACO_PATH_NOT_FOUND
			? jaco_arena_printf(&single->arena,
					    "backup %s has only these databases: %s. For older "
					    "ones, run: jaco backup list %s/%s",
					    single->fill->snapshot, names, record->deployment,
					    record->part)
			: jaco_arena_printf(&single->arena,
					    "%s. Run `jaco backup restore %s/%s --as NAME`, and "
					    "copy the data from there",
					    why->text, record->deployment, record->part));
}

/* Only the exit status of its writer tells a complete dump from one that was cut off. */
static void single_conclude(struct single *single)
{
	static const struct engine_attach_ops ops = {.on_output = single_on_output,
						     .on_start = single_on_load_start,
						     .on_end = single_on_end};
	struct jaco_err err = JACO_ERR_INIT;

	if (!single->is_read || single->fd >= 0)
		return;
	if (jaco_aside_finish(&single->aside, &single->sql, &err) < 0) {
		single_explain_dump(single, &err);
		return;
	}
	single_flush(single);
	if (single->is_loading) {
		engine_attach_finish(single->command.attach);
		return;
	}
	single->then = single_succeed;
	single_run(&single->command, "load", &ops);
}

static void single_on_pipe(struct jaco_io *io, unsigned events, void *ctx)
{
	struct single *single = ctx;
	char data[READ_BYTES];
	ssize_t n = read(single->fd, data, sizeof(data));

	if (n > 0) {
		single_feed(single, data, (size_t)n);
	} else if (n == 0 || (errno != EAGAIN && errno != EINTR)) {
		single_close_pipe(single);
		single_conclude(single);
	}
}

static void single_on_found(struct fill *fill)
{
	struct single *single = fill->state;

	single->fd = restic_open_dump(&single->restic);
	if (single->fd < 0)
		single_fail(single, jaco_arena_printf(&single->arena, "cannot read the dump: %s",
						      strerror(errno)));
	else
		jaco_life_watch(&single->life, &single->io, single->fd, JACO_IO_READ,
				single_on_pipe, single);
}

static void single_on_fetched(struct fill *fill, int status, const char *words)
{
	struct single *single = fill->state;

	single->is_read = true;
	if (status != 0)
		single_fail(single, words);
	else if (single->restic.is_files)
		single_explain_dump(
			single, &(struct jaco_err){.code = JACO_VALIDATION_FAILED,
						   .text = "this backup has files, not a dump"});
	else
		single_conclude(single);
}

static void single_on_file(void *ctx, bool is_stderr, const void *data, size_t n)
{
	if (is_stderr)
		single_on_output(ctx, true, data, n);
	else
		single_feed(((struct single_command *)ctx)->single, data, n);
}

static void single_on_file_end(void *ctx, int status, const struct jaco_err *err)
{
	struct single_command *reader = ctx;

	reader->attach = NULL;
	reader->single->is_read = true;
	if (err || status != 0)
		single_on_failure(reader, status, err);
	else
		single_conclude(reader->single);
}

static void single_read(struct single *single)
{
	static const struct engine_attach_ops ops = {.on_output = single_on_file,
						     .on_start = single_on_start,
						     .on_end = single_on_file_end};
	struct fill *fill = single->fill;

	jaco_aside_fini(&single->aside);
	jaco_aside_init(&single->aside, jaco_str_eq(single->steps.recipe, "postgres"),
			single->steps.database,
			jaco_single_name_aside(&single->steps, &single->arena));
	single->is_read = false;
	fill->bytes = 0;
	if (single->is_file)
		single_run(&single->reader, "read", &ops);
	else
		restic_run(&single->restic, "fetch",
			   (const char *const[]){*fill->snapshot ? fill->snapshot : "latest", NULL},
			   NULL);
}

static void single_on_prepared(struct single *single)
{
	single->is_file = single_find_line(single, "file") != NULL;
	if (single_find_line(single, "server")) {
		single_succeed(single);
		return;
	}
	single->fill->result[0] = '\0';
	single_read(single);
}

/* --- the source --- */

static void single_on_retry(struct jaco_timer *timer, void *ctx)
{
	static const struct engine_attach_ops ops = {.on_output = single_on_output,
						     .on_start = single_on_start,
						     .on_end = single_on_end};
	struct single *single = ctx;
	const struct slot *server = single_find_server(single->fill);
	bool is_filling = jaco_str_eq(single->first, "prepare");

	if (server) {
		(void)jaco_str_copy(single->container, sizeof(single->container), server->c.id);
		single->then = is_filling ? single_on_prepared : single_succeed;
		single_run(&single->command, single->first, &ops);
	} else if (is_filling && runtimed_now(single->fill->rt) - single->since_ms > AWAIT_MS) {
		single_fail(single, "the database has not started within 5 minutes");
	} else {
		single_wait(single, "the database is not running");
		jaco_timer_arm(timer, RETRY_MS);
	}
}

/* A step that finds its work done cannot tell what the record already has. */
static void single_begin(struct fill *fill, const char *first)
{
	const struct wire_operation *record = fill->record;
	struct single *single = jaco_alloc(sizeof(*single));

	*single = (struct single){
		.fill = fill,
		.steps = jaco_operation_read_single(record),
		.first = first,
		.since_ms = runtimed_now(fill->rt),
		.command.single = single,
		.output = JACO_BUF_BOUND(OUTPUT_MAX),
		.restic = {.fill = fill, .on_found = single_on_found, .on_end = single_on_fetched},
		.reader.single = single,
		.fd = -1};
	single->steps.is_repeated = fill->is_inherited;
	fill->state = single;
	fill->copied = record->copied;
	(void)jaco_str_copy(fill->snapshot, sizeof(fill->snapshot),
			    record->snapshot ? record->snapshot : "");
	(void)jaco_str_copy(fill->result, sizeof(fill->result),
			    record->result ? record->result : "");
	jaco_life_begin(&single->life, fill->rt->loop, single_on_over);
	jaco_life_timer(&single->life, &single->retry, single_on_retry, single);
	jaco_life_timer(&single->life, &single->verdict, single_on_verdict, single);
	jaco_life_timer(&single->life, &single->room, single_on_room, single);
	jaco_timer_arm(&single->retry, 0);
}

static void single_fill(struct fill *fill)
{
	single_begin(fill, "prepare");
}

static void single_exchange(struct fill *fill)
{
	single_begin(fill, "exchange");
}

static void single_discard(struct fill *fill)
{
	single_begin(fill, "discard");
}

/* The other databases need the reserve of that disk. */
static void single_check_room(struct single *single)
{
	const struct slot *server = single_find_server(single->fill);
	const struct jaco_mount *mount =
		server && server->service ? jaco_mounts_find_only_data(server->service) : NULL;
	struct jaco_err err = JACO_ERR_INIT;

	if (disk_check_copy(single->fill->rt,
			    mount && mount->type == JACO_MOUNT_BIND ? mount->source : NULL, 0,
			    &err) < 0) {
		single->fill->lacks_room = true;
		single_fail(single, err.text);
	}
}

static void single_check(struct fill *fill)
{
	struct single *single = fill->state;

	if (single->command.attach && !single->steps.is_repeated)
		single_wait(single, "");
	restic_check(&single->restic);
	if (single->is_loading)
		single_check_room(single);
	else if (single->fd >= 0)
		single_wait(single, "the dump is being checked");
}

static void single_end(struct fill *fill)
{
	struct single *single = fill->state;

	if (!single)
		return;
	single_stop(single);
	jaco_life_end(&single->life);
}

const struct fill_source single_source = {.has_data = true,
					  .fill = single_fill,
					  .exchange = single_exchange,
					  .discard = single_discard,
					  .check = single_check,
					  .end = single_end};
