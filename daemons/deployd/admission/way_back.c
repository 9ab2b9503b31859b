/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/way_back.h"

#include "daemons/deployd/admission/data/update.h"
#include "libjaco/rules/way_back.h"

static uint64_t way_back_get_start(const struct wire_job_run *run)
{
	return run && run->state == JACO_RUN_SUCCEEDED ? run->started : 0;
}

/* Up to when the backups of the revision in force have the part of @backup. */
static uint64_t way_back_find_saved(const struct apply *apply, const struct jaco_backup *backup)
{
	const struct wire_cron *cron =
		jaco_view_getf(apply->facts->view, "/cron/%s/" JACO_BACKUP_JOB "%s",
			       apply->old.name, backup->part);
	uint64_t time = cron && cron->hourly ? way_back_get_start(cron->hourly->run) : 0;

	if (update_has_log(apply, backup))
		return apply->facts->now_ms;
	for (size_t i = 0; cron && i < cron->runs.n; i++)
		time = JACO_MAX(time, way_back_get_start(&cron->runs.v[i]));
	return time;
}

static struct wire_saved_part way_back_make_part(const struct apply *apply,
						 const struct jaco_backup *backup)
{
	const struct jaco_manifest *old = apply->old_manifest;
	struct wire_saved_part part = {.name = backup->part,
				       .time = way_back_find_saved(apply, backup)};

	part.database = update_is_database(old, backup);
	for (size_t i = 0; !part.database && i < old->n_services; i++)
		if (!old->services[i].job && update_writes_files(old, &old->services[i], backup))
			wire_strs_add(&part.writers, old->services[i].name, apply->arena);
	return part;
}

static void way_back_begin(const struct apply *apply, struct wire_way_back *out)
{
	*out = (struct wire_way_back){.revision = apply->old.revision,
				      .ended = apply->facts->now_ms};
	for (size_t i = 0; i < apply->old_manifest->n_services; i++) {
		const struct jaco_backup *backup =
			update_get_part(&apply->old_manifest->services[i]);

		if (backup)
			*JACO_ARENA_APPEND(apply->arena, out->parts.v, out->parts.n) =
				way_back_make_part(apply, backup);
	}
}

/* The next update makes the record of the job forget the backup before this one. */
static void way_back_continue(const struct apply *apply, struct wire_way_back *out)
{
	const struct wire_way_back *old = apply->old.way_back;

	*out = (struct wire_way_back){
		.revision = old->revision, .ended = old->ended, .pulled = old->pulled};
	for (size_t i = 0; i < old->parts.n; i++) {
		struct wire_saved_part part = old->parts.v[i];

		part.time =
			jaco_way_back_find_backup(apply->facts->view, apply->old.name, old, &part);
		*JACO_ARENA_APPEND(apply->arena, out->parts.v, out->parts.n) = part;
	}
}

struct wire_way_back *way_back_make(const struct apply *apply, uint64_t revision)
{
	struct wire_way_back *out = jaco_arena_alloc(apply->arena, sizeof(*out));

	if (!apply->old_manifest || apply->cause->group)
		return NULL;
	if (revision == apply->old.revision)
		way_back_begin(apply, out);
	else if (apply->old.way_back && apply->old.way_back->revision == revision)
		way_back_continue(apply, out);
	else
		return NULL;
	out->pulled |= update_pulls(apply);
	for (size_t i = 0; i < out->parts.n; i++)
		out->parts.v[i].converted |=
			wire_strs_has(&apply->next.converts, out->parts.v[i].name);
	return out;
}
