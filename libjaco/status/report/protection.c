/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/report/protection.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/rules/archive.h"
#include "libjaco/rules/expected.h"
#include "libjaco/rules/sites.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/report/standby.h"
#include "libjaco/wire/records.h"

/* With default timeouts; jaco-internals(7) has their parts. */
#define REPLICATION_OUTAGE "10s"
#define REPLAY_OUTAGE      "15s"
#define COPY_OUTAGE        "45s"
#define MANUAL_OUTAGE      "until jaco promote"

static struct wire_protection_row *protection_add(struct jaco_protection *p, const char *data,
						  const char *place)
{
	struct wire_strs nodes =
		jaco_sites_list(&p->copies, jaco_copies_locate(&p->copies, NULL, place));

	p->v = jaco_arena_append(p->copies.arena, p->v, p->n, sizeof(*p->v));
	p->v[p->n] = (struct wire_protection_row){.data = data,
						  .place = place,
						  .node = nodes.n ? nodes.v[0] : NULL,
						  .loss = "everything",
						  .outage = "until its node returns"};
	return &p->v[p->n++];
}

/* Why the hourly runs of @job do not take place, or NULL. */
static const char *protection_find_pause(const struct jaco_protection *p,
					 const struct wire_service *job,
					 const struct wire_cron *runs)
{
	const char *part = jaco_arena_printf(p->copies.arena, "%s/%s", p->manifest->deployment,
					     job->name + strlen(JACO_BACKUP_JOB));
	const struct wire_hourly *hourly = runs ? runs->hourly : NULL;

	if (jaco_expected_is_offered(jaco_keys_find_expected(p->copies.view, part)))
		return "hourly backups begin after its next backup";
	if (hourly && hourly->paused)
		return "hourly backups would cost too much";
	return hourly && hourly->failures ? "its last hourly backup failed" : NULL;
}

static void protection_add_note(const struct jaco_protection *p, struct wire_protection_row *row,
				const char *note)
{
	row->note =
		row->note ? jaco_arena_printf(p->copies.arena, "%s; %s", row->note, note) : note;
}

/* Also notes why a database has no log. */
static bool protection_check_log(const struct jaco_protection *p, const struct jaco_backup *backup,
				 struct wire_protection_row *row)
{
	const struct wire_obs_archive *seen =
		backup->log_ms && !p->is_plan
			? jaco_archive_find(p->copies.view, p->manifest->deployment, backup->part)
			: NULL;
	const char *obstacle = seen ? seen->obstacle : backup->log_obstacle;

	if (obstacle && p->has_storage)
		protection_add_note(p, row,
				    jaco_arena_printf(p->copies.arena, "no log: %s", obstacle));
	return backup->log_ms && !obstacle;
}

static void protection_add_backup(struct jaco_protection *p, struct wire_protection_row *row)
{
	const struct wire_service *job = jaco_copies_find_backup(&p->copies, row->place);
	const struct jaco_service *spec =
		job ? jaco_manifest_service(p->manifest, job->name) : NULL;
	const struct jaco_backup *backup = spec ? spec->backup : NULL;
	const struct wire_cron *runs =
		job ? jaco_keys_find_cron(p->copies.view,
					  jaco_arena_printf(p->copies.arena, "%s/%s",
							    p->manifest->deployment, job->name))
		    : NULL;
	bool has_log;

	if (!backup)
		return;
	has_log = protection_check_log(p, backup, row);
	if (p->has_storage && job->job->hourly) {
		const char *pause = protection_find_pause(p, job, runs);

		row->hourly = !pause;
		if (pause)
			protection_add_note(p, row, pause);
	}
	row->copies = p->has_storage && backup->may_copy;
	row->stops = row->copies && !backup->never_stops;
	if (backup->is_still && !backup->may_copy)
		protection_add_note(p, row, "its writers stop for each backup");
	row->backup = !p->has_storage                    ? "no storage"
		      : has_log                          ? "dump and log"
		      : backup->kind == JACO_BACKUP_DUMP ? "dump"
							 : "files";
	if (jaco_copies_is_split(&p->copies, row->place)) {
		protection_add_note(p, row,
				    "each node has its own copy, and only one is backed up");
		return;
	}
	if (!p->has_storage || (!p->is_plan && !jaco_records_last_backup(runs)))
		return;
	row->loss = has_log ? "1m" : row->hourly ? "about 1h" : "since the last backup";
	row->outage = "until a restore";
}

/* The standby's node measures how old a copy gets before the next one is complete. */
static void protection_add_age(const struct jaco_protection *p,
			       const struct jaco_standby_seen *seen,
			       struct wire_protection_row *row)
{
	int64_t age_ms = seen->copy.copied ? p->now_ms - (int64_t)seen->copy.copied : 0;

	row->loss_ms = (uint64_t)JACO_MAX((int64_t)seen->copy.lag_ms, age_ms);
	row->loss = row->loss_ms ? jaco_standby_format_span((int64_t)row->loss_ms, p->copies.arena)
				 : "the last changes";
	if (jaco_standby_is_behind(seen, p->now_ms))
		row->outage = MANUAL_OUTAGE;
}

/* The backup's log may have the same obstacle. */
static void protection_note_tail(const struct jaco_protection *p,
				 const struct jaco_standby_seen *seen, const char *obstacle,
				 struct wire_protection_row *row)
{
	const char *why = obstacle ? obstacle : seen->copy.problem ?: seen->primary.problem;
	bool is_known = why && row->note && strstr(row->note, why);

	protection_add_note(p, row,
			    jaco_arena_printf(p->copies.arena,
					      "commits do not wait for the standby%s%s",
					      !why       ? " yet"
					      : is_known ? ""
							 : ": ",
					      why && !is_known ? why : ""));
}

static void protection_add_standby(const struct jaco_protection *p,
				   const struct wire_service *owner,
				   struct wire_protection_row *row)
{
	struct jaco_standby_seen seen =
		jaco_standby_find(p->copies.view, p->copies.deployment, owner->name);
	const struct jaco_service *spec = jaco_manifest_service(p->manifest, owner->name);
	const struct jaco_recipe *recipe = spec ? jaco_recipe_find(spec) : NULL;
	bool is_replicated = !JACO_STANDBY_COPIES_FILES(owner->standby);
	const char *obstacle = spec && spec->standby && !spec->standby->tail
				       ? spec->standby->obstacle
			       : p->is_plan ? NULL
					    : seen.primary.obstacle;
	bool is_ready = seen.record && seen.record->complete && !seen.is_copy_away &&
			jaco_standby_matches(seen.record, owner->standby);
	const char *gap =
		seen.record && seen.gap.service
			? jaco_needs_describe(&seen.gap, seen.record->node, p->copies.arena)
			: jaco_standby_describe_tie(&p->copies, owner);

	if (gap) {
		row->standby = is_ready ? seen.record->node : NULL;
		row->note = jaco_arena_printf(p->copies.arena, "not covered: %s", gap);
		return;
	}
	row->standby = is_ready ? seen.record->node : p->is_plan ? "planned" : "not ready";
	if (!is_ready && !p->is_plan)
		return;
	if (JACO_STANDBY_WAITS(owner->standby) && !obstacle &&
	    (!is_ready || seen.record->synchronous ||
	     (p->is_plan && !JACO_STANDBY_WAITS(seen.record)))) {
		int64_t backlog_ms = is_ready ? jaco_standby_backlog_ms(&seen, p->now_ms) : 0;

		row->loss = "nothing";
		row->outage = is_replicated ? REPLICATION_OUTAGE : REPLAY_OUTAGE;
		if (backlog_ms)
			row->outage = jaco_arena_printf(
				p->copies.arena, "a replay of %s",
				jaco_standby_format_span(backlog_ms / 60000 * 60000,
							 p->copies.arena));
		return;
	}
	if (!is_replicated && recipe && jaco_str_eq(recipe->type, "postgres"))
		protection_add_note(p, row, "its files are copied, not replicated");
	if (obstacle || (is_ready && seen.record->tail))
		protection_note_tail(p, &seen, obstacle, row);
	row->loss = "about 10s";
	row->outage = owner->standby->failover ? COPY_OUTAGE : MANUAL_OUTAGE;
	if (is_ready)
		protection_add_age(p, &seen, row);
	row->loss =
		jaco_arena_printf(p->copies.arena, "%s (limit %s)", row->loss,
				  jaco_standby_format_span(jaco_standby_max_loss_ms(owner->standby),
							   p->copies.arena));
}

/* The data survives, but nobody can tell whether the service works on another node. */
static void protection_add_local(const struct jaco_protection *p, const struct wire_service *owner,
				 struct wire_protection_row *row)
{
	if (!owner->standby->local)
		return;
	row->outage = "not covered";
	protection_add_note(p, row, owner->standby->local);
	protection_add_note(p, row, "failover: reschedule covers it");
}

static void protection_add_piece(struct jaco_protection *p, const struct wire_piece *piece)
{
	const struct wire_deployment *record = p->copies.deployment;
	const struct jaco_directory *directory = jaco_manifest_directory(p->manifest, piece->place);
	const struct jaco_volume *volume =
		piece->name ? jaco_manifest_volume(p->manifest, piece->name) : NULL;
	bool is_path = *piece->place == '/';
	struct wire_protection_row *row;

	if (is_path && piece->name && !directory) /* a part of a directory, which has the row */
		return;
	row = protection_add(p,
			     directory ? directory->source
			     : is_path ? piece->place
				       : piece->name,
			     piece->place);
	row->note =
		jaco_pairs_get(&p->manifest->protect_notes, is_path ? piece->place : piece->name);
	if (piece->disposable || piece->writers.n == 0) {
		row->outage = piece->disposable ? NULL : "unless another node has it";
		row->note = row->note || piece->disposable ? row->note : "it is only read";
	}
	protection_add_backup(p, row);
	for (size_t i = 0; piece->name && i < record->services.n; i++)
		if (record->services.v[i].standby &&
		    jaco_str_eq(wire_dict_get(&record->services.v[i].standby->data, piece->name),
				piece->place)) {
			protection_add_standby(p, &record->services.v[i], row);
			protection_add_local(p, &record->services.v[i], row);
		}
	if (!row->note && volume && volume->anonymous_at)
		row->note = jaco_arena_printf(p->copies.arena, "the anonymous volume at %s",
					      volume->anonymous_at);
	if (!row->note && is_path && !directory && p->manifest->is_protected)
		row->note = row->backup ? "a single file has no standby; mount its directory"
					: "it belongs to the host or to a checkout";
}

/* Only the nodes know the volumes that images declare. */
static void protection_add_anonymous(struct jaco_protection *p, const struct wire_copy *copy)
{
	const char *data =
		jaco_arena_printf(p->copies.arena, "anonymous volume of %s", copy->users.v[0]);
	const struct jaco_service *user = jaco_manifest_service(p->manifest, copy->users.v[0]);
	struct wire_protection_row *row = protection_add(p, data, copy->place);

	row->note = user && jaco_protect_covers(p->manifest, user)
			    ? "it gets its protection while the service runs, outside a rollout"
			    : "mount a named volume there, which takes over its data";
}

void jaco_protection_list(struct jaco_protection *p)
{
	const struct wire_deployment *record = p->copies.deployment;

	for (size_t i = 0; i < record->pieces.n; i++)
		protection_add_piece(p, &record->pieces.v[i]);
	for (size_t i = 0; i < p->copies.n; i++)
		if (p->copies.v[i].users.n && jaco_copies_is_anonymous(&p->copies, &p->copies.v[i]))
			protection_add_anonymous(p, &p->copies.v[i]);
}
