/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/operation/upgrade.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "daemons/runtimed/backup/load.h"
#include "daemons/runtimed/fence/stale.h"
#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/slot/quote.h"
#include "daemons/runtimed/volume/sizes.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/recipe/major.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/records.h"

enum upgrade_step {
	UPGRADE_PREPARE, /* the new server starts */
	UPGRADE_READY,
	UPGRADE_STOP,  /* the service stops */
	UPGRADE_START, /* the old server starts */
	UPGRADE_DUMP,
	UPGRADE_LOAD, /* the dump is complete */
	UPGRADE_LOADED,
	UPGRADE_END,
};

struct upgrade {
	struct jaco_life life;
	struct jaco_arena arena;
	struct fill *fill;
	enum upgrade_step step;
	struct load *load;
	struct once *old;
	const char *export;
	struct engine_attach *dump;
	struct copier *measuring;
	int fd; /* to the load */
	struct jaco_io io;
	struct jaco_buf queued; /* for @fd; the dump is paused while there is any */
	size_t n_sent;
	char log[LAST_OUTPUT_BYTES];   /* last stderr lines of the old server */
	char words[LAST_OUTPUT_BYTES]; /* those of the dump */
};

/* --- the old data --- */

/* A temporary container of an earlier process is known only by its name. */
static bool upgrade_has_old_server(const struct runtimed *rt, const struct wire_operation *record)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (jaco_str_eq(slot->deployment, record->deployment) && slot_may_run(slot) &&
		    (slot->is_once ? slot->is_filling && slot->revision != JACO_REVISION_STAGED &&
					     jaco_str_eq(slot->service_name, record->part)
				   : slot->intent != PLAN_RUN && strstr(slot->id, "-run-")))
			return true;
	return false;
}

bool upgrade_blocks(const struct wire_operation *record, const struct slot *slot)
{
	const struct wire_service *now;

	if (record->source != JACO_SOURCE_SERVER ||
	    !jaco_str_eq(record->node, slot->rt->daemon->host))
		return false;
	if (!record->switched)
		return !record->cleaned && !slot_may_run(slot) &&
		       upgrade_has_old_server(slot->rt, record);
	now = jaco_records_service(jaco_keys_find_deployment(slot->rt->view, record->deployment),
				   record->part);
	return now && slot->revision < record->switched &&
	       jaco_str_eq(slot->deployment, record->deployment) &&
	       jaco_str_eq(slot->service_name, record->part) &&
	       !jaco_str_eq(slot->spec_hash, now->spec_hash);
}

/* --- ending --- */

static void upgrade_on_over(struct jaco_life *life)
{
	struct upgrade *upgrade = JACO_CONTAINER_OF(life, struct upgrade, life);

	jaco_fd_close(&upgrade->fd);
	jaco_buf_fini(&upgrade->queued);
	jaco_arena_fini(&upgrade->arena);
	jaco_free(upgrade);
}

static void upgrade_stop(struct upgrade *upgrade)
{
	upgrade->step = UPGRADE_END;
	engine_attach_cancel(upgrade->dump);
	copier_end(upgrade->measuring);
	upgrade->measuring = NULL;
	once_end(upgrade->old);
	load_end(upgrade->load);
	upgrade->dump = NULL;
	upgrade->old = NULL;
	upgrade->load = NULL;
	if (upgrade->fd >= 0)
		jaco_io_stop(&upgrade->io);
}

static void upgrade_end(struct fill *fill)
{
	struct upgrade *upgrade = fill->state;

	if (!upgrade)
		return;
	upgrade_stop(upgrade);
	jaco_life_end(&upgrade->life);
}

static void upgrade_fail(struct upgrade *upgrade, const char *what, const char *why)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_CONTAINER_EXITED, "%s%s%s", what, *why ? ": " : "", why);
	upgrade_stop(upgrade);
	upgrade->fill->done(upgrade->fill, &err);
}

/* --- the dump --- */

/* The load sees the end of its input only after a complete dump. */
static void upgrade_flush(struct upgrade *upgrade)
{
	struct jaco_buf *queued = &upgrade->queued;
	ssize_t n = queued->n == 0 ? 0
				   : send(upgrade->fd, queued->data + upgrade->n_sent,
					  queued->n - upgrade->n_sent, MSG_NOSIGNAL);

	if (n < 0 && errno != EAGAIN && errno != EINTR) {
		upgrade_fail(upgrade, "cannot pass on the dump", strerror(errno));
		return;
	}
	upgrade->n_sent += (size_t)JACO_MAX(n, (ssize_t)0);
	if (upgrade->n_sent == queued->n) {
		jaco_buf_reset(queued);
		upgrade->n_sent = 0;
	}
	jaco_io_set(&upgrade->io, queued->n ? JACO_IO_WRITE : 0);
	if (upgrade->dump)
		engine_attach_pause(upgrade->dump, queued->n > 0);
	else if (queued->n == 0)
		(void)shutdown(upgrade->fd, SHUT_WR);
}

static void upgrade_on_room(struct jaco_io *io, unsigned events, void *ctx)
{
	upgrade_flush(ctx);
}

static void upgrade_on_dump_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct upgrade *upgrade = ctx;

	if (is_stderr) {
		quote_add(upgrade->fill->rt, upgrade->fill->record->deployment, upgrade->words,
			  data, n);
		return;
	}
	jaco_buf_add(&upgrade->queued, data, n);
	if (upgrade->queued.overflow)
		upgrade_fail(upgrade, "cannot pass on the dump", "too much of it is queued");
	else
		upgrade_flush(upgrade);
}

static void upgrade_on_dump_start(void *ctx)
{
	engine_attach_finish(((struct upgrade *)ctx)->dump);
}

static void upgrade_on_dump_end(void *ctx, int status, const struct jaco_err *err)
{
	struct upgrade *upgrade = ctx;

	upgrade->dump = NULL;
	if (err || status != 0) {
		upgrade_fail(upgrade, "cannot read the old database",
			     err               ? err->text
			     : *upgrade->words ? upgrade->words
					       : upgrade->log);
		return;
	}
	upgrade->step = UPGRADE_LOAD;
	once_end(upgrade->old);
	upgrade->old = NULL;
	upgrade_flush(upgrade);
}

static const struct engine_attach_ops dump_ops = {.on_output = upgrade_on_dump_output,
						  .on_start = upgrade_on_dump_start,
						  .on_end = upgrade_on_dump_end};

static void upgrade_begin_dump(struct upgrade *upgrade, const char *container)
{
	const char *words[] = {"/bin/sh", "-c", upgrade->export};
	struct jaco_strings argv = {.items = words, .n = JACO_ARRAY_SIZE(words)}, env = {.n = 0};

	upgrade->step = UPGRADE_DUMP;
	upgrade->dump = engine_attach(upgrade->fill->rt->engine, container,
				      &(struct engine_attach_spec){.command = &argv, .env = &env},
				      &dump_ops, upgrade);
}

/* --- the two servers --- */

static void upgrade_on_old_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct upgrade *upgrade = ctx;

	if (is_stderr)
		quote_add(upgrade->fill->rt, upgrade->fill->record->deployment, upgrade->log, data,
			  n);
}

static void upgrade_on_old_end(void *ctx, int status, const struct jaco_err *err)
{
	struct upgrade *upgrade = ctx;

	upgrade->old = NULL;
	upgrade_fail(upgrade, err ? "the old version did not start" : "the old version exited",
		     err ? err->text : upgrade->log);
}

static const struct engine_attach_ops old_ops = {.on_output = upgrade_on_old_output,
						 .on_end = upgrade_on_old_end};

/* The database as @revision has it, or the current one for 0, and a slot for once_begin(). */
static const struct jaco_service *upgrade_find_service(struct upgrade *upgrade, uint64_t revision,
						       struct slot *out)
{
	const struct wire_operation *record = upgrade->fill->record;
	struct runtimed *rt = upgrade->fill->rt;
	const struct slot *of =
		once_find_service(rt, record->deployment, record->part, &upgrade->arena);
	const struct spec *spec = of ? spec_get(&rt->specs, rt->view, record->deployment,
						revision ? revision : of->revision)
				     : NULL;
	const struct jaco_service *service =
		spec && spec->manifest ? jaco_manifest_service(spec->manifest, record->part) : NULL;

	if (!service) {
		upgrade_fail(upgrade, "the files of the deployment cannot be read",
			     spec ? spec->error : "");
		return NULL;
	}
	*out = *of;
	if (revision) {
		out->revision = revision;
		(void)jaco_str_copy(out->image, sizeof(out->image), service->image);
	}
	return service;
}

/* It gets all data of the service, since its WAL or a tablespace may be in another volume. */
static void upgrade_start_old(struct upgrade *upgrade)
{
	struct slot *of = jaco_arena_alloc(&upgrade->arena, sizeof(*of));
	const struct jaco_service *service = upgrade_find_service(upgrade, 0, of);
	struct jaco_pairs places = {.n = 0};

	if (!service)
		return;
	places.items =
		jaco_arena_alloc_n(&upgrade->arena, service->n_mounts + 1, sizeof(*places.items));
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (jaco_mounts_role(service, mount) == JACO_MOUNTS_DATA)
			places.items[places.n++] = (struct jaco_pair){
				mount->source, mount->type == JACO_MOUNT_BIND ? mount->source
									      : mount->engine_name};
	}
	upgrade->step = UPGRADE_START;
	upgrade->export = jaco_major_export(service, &upgrade->arena);
	upgrade->old =
		once_begin(of, &(struct engine_attach_spec){.command = NULL}, &old_ops, upgrade);
	once_replace_mounts(upgrade->old, &places);
	once_be_patient(upgrade->old);
}

static void upgrade_on_loaded(void *ctx, const char *problem, const char *found)
{
	struct upgrade *upgrade = ctx;
	struct fill *fill = upgrade->fill;

	if (*problem || upgrade->step != UPGRADE_LOAD) {
		upgrade_fail(upgrade, "the new version failed", problem);
		return;
	}
	fill->bytes = load_progress(upgrade->load).bytes;
	(void)jaco_str_copy(fill->result, sizeof(fill->result), found);
	load_end(upgrade->load);
	upgrade->load = NULL;
	upgrade->step = UPGRADE_LOADED;
	runtimed_poke(fill->rt);
}

/* The settings for the backup of the database in the new files; NULL if it has none. */
static const struct jaco_backup *upgrade_find_backup(struct upgrade *upgrade)
{
	const struct wire_operation *record = upgrade->fill->record;
	struct runtimed *rt = upgrade->fill->rt;
	const struct spec *spec =
		spec_get(&rt->specs, rt->view, record->deployment, JACO_REVISION_STAGED);
	const struct jaco_service *job = jaco_manifest_service(
		spec->manifest,
		jaco_arena_printf(&upgrade->arena, JACO_BACKUP_JOB "%s", record->part));

	return job ? job->backup : NULL;
}

/* --- its size --- */

/* Without a size, only the reserve protects the disk. */
static void upgrade_on_measured(void *ctx, const struct jaco_err *err)
{
	struct upgrade *upgrade = ctx;

	copier_end(upgrade->measuring);
	upgrade->measuring = NULL;
	runtimed_poke(upgrade->fill->rt);
}

static void upgrade_on_size(void *ctx, char *line)
{
	struct upgrade *upgrade = ctx;

	(void)jaco_str_to_u64(strsep(&line, " "), UINT64_MAX, &upgrade->fill->total);
	upgrade_on_measured(upgrade, NULL);
}

static void upgrade_measure(struct upgrade *upgrade)
{
	static const struct copier_ops ops = {.on_line = upgrade_on_size,
					      .on_failure = upgrade_on_measured};

	upgrade->measuring = sizes_measure_volume(
		upgrade->fill->rt, upgrade->fill->record->volumes.v[0].from, &ops, upgrade);
}

/* --- steps --- */

static void upgrade_fill(struct fill *fill)
{
	const struct wire_operation_volume *volume = &fill->record->volumes.v[0];
	struct jaco_pair place = {volume->name, volume->to};
	struct upgrade *upgrade = jaco_alloc(sizeof(*upgrade));
	struct slot *of = jaco_arena_alloc(&upgrade->arena, sizeof(*of));
	const struct jaco_service *service;
	struct jaco_backup commands;
	int fds[2];

	upgrade->fill = fill;
	upgrade->fd = -1;
	upgrade->queued = (struct jaco_buf)JACO_BUF_INIT;
	fill->state = upgrade;
	jaco_life_begin(&upgrade->life, fill->rt->loop, upgrade_on_over);
	service = upgrade_find_service(upgrade, JACO_REVISION_STAGED, of);
	if (!service)
		return;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) < 0) {
		upgrade_fail(upgrade, "cannot create a socket", strerror(errno));
		return;
	}
	upgrade->fd = fds[0];
	jaco_life_watch(&upgrade->life, &upgrade->io, upgrade->fd, 0, upgrade_on_room, upgrade);
	commands = jaco_major_import(service, upgrade_find_backup(upgrade), &upgrade->arena);
	upgrade->load = load_begin(
		&(struct load_spec){.of = of,
				    .commands = &commands,
				    .has_summary = true,
				    .places = &(struct jaco_pairs){.items = &place, .n = 1}},
		fds[1], upgrade_on_loaded, upgrade);
	upgrade_measure(upgrade);
}

static void upgrade_check_load(struct upgrade *upgrade)
{
	struct fill *fill = upgrade->fill;
	struct load_progress progress;

	load_check(upgrade->load);
	if (!upgrade->load)
		return;
	progress = load_progress(upgrade->load);
	fill->bytes = progress.bytes;
	fill->is_checking = progress.is_read;
	(void)jaco_str_copy(fill->waits_for, sizeof(fill->waits_for),
			    upgrade->step == UPGRADE_STOP    ? "the database is stopping"
			    : upgrade->step == UPGRADE_START ? once_waits_for(upgrade->old)
							     : progress.waits_for);
	if (upgrade->step == UPGRADE_PREPARE && !*progress.waits_for && !upgrade->measuring) {
		upgrade->step = UPGRADE_READY;
		fill->done(fill, NULL);
	}
}

static void upgrade_check(struct fill *fill)
{
	struct upgrade *upgrade = fill->state;
	struct jaco_err err = JACO_ERR_INIT;

	if (upgrade->step == UPGRADE_STOP && !operation_has_writers(fill->rt, fill->record) &&
	    !upgrade_has_old_server(fill->rt, fill->record))
		upgrade_start_old(upgrade);
	else if (upgrade->step == UPGRADE_START && once_is_stuck(upgrade->old, &err))
		upgrade_fail(upgrade, "the old version did not start", err.text);
	else if (upgrade->step == UPGRADE_START && once_container(upgrade->old))
		upgrade_begin_dump(upgrade, once_container(upgrade->old));
	if (upgrade->load) {
		upgrade_check_load(upgrade);
	} else if (upgrade->step == UPGRADE_LOADED &&
		   !upgrade_has_old_server(fill->rt, fill->record)) {
		upgrade->step = UPGRADE_END;
		fill->done(fill, NULL);
	}
}

/* After a reboot, a saved view from before the hold must not start the service. */
static void upgrade_hold(struct fill *fill)
{
	struct upgrade *upgrade = fill->state;
	struct jaco_err err = JACO_ERR_INIT;

	if (!upgrade || upgrade->step != UPGRADE_READY)
		return; /* it has failed, and reported that */
	if (stale_set(fill->rt, fill->rt->view->revision, &err) < 0) {
		upgrade_fail(upgrade, "cannot record the hold", err.text);
		return;
	}
	upgrade->step = UPGRADE_STOP;
	upgrade_check(fill);
}

const struct fill_source upgrade_source = {
	.fill = upgrade_fill, .hold = upgrade_hold, .check = upgrade_check, .end = upgrade_end};
