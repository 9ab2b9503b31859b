/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/volume/protection.h"

#include <stdio.h>
#include <string.h>

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/manifest/load/load.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/rules/expected.h"
#include "libjaco/rules/gate.h"
#include "libjaco/rules/sites.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/report/changes.h"
#include "libjaco/status/report/standby.h"
#include "libjaco/wire/records.h"

/* With default timeouts; jaco-internals(7) has their parts. */
#define REPLICATION_OUTAGE "10s"
#define COPY_OUTAGE        "45s"
#define MANUAL_OUTAGE      "until jaco promote"

#define DATA_WIDTH 40 /* of the names in a joined row */

static const struct out_column columns[] = {
	{"DATA", "data"},       {"SIZE", "size"},     {"NODE", "node"},
	{"STANDBY", "standby"}, {"BACKUP", "backup"}, {"MOST LOST", "loss"},
	{"DOWN FOR", "outage"}, {"NOTE", "note"},     {NULL, NULL}};

struct protection {
	struct cli *cli;
	const struct jaco_manifest *manifest;
	struct jaco_copies copies; /* with the record of @manifest */
	bool is_plan, has_storage;
	bool may_copy, may_stop;        /* some backup; the second only if it cannot copy */
	struct wire_places_seen *looks; /* at the paths that its services need */
	size_t n_looks;
	struct wire_protection_row *v;
	size_t n;
};

int protection_has_storage(struct cli *cli)
{
	return revision_find(cli, JACO_BACKUP_DEPLOYMENT, false, NULL, NULL);
}

static struct wire_protection_row *protection_add(struct protection *p, const char *data,
						  const char *place)
{
	struct wire_strs nodes =
		jaco_sites_list(&p->copies, jaco_copies_locate(&p->copies, NULL, place));

	p->v = jaco_arena_append(&p->cli->arena, p->v, p->n, sizeof(*p->v));
	p->v[p->n] = (struct wire_protection_row){.data = data,
						  .place = place,
						  .node = nodes.n ? nodes.v[0] : NULL,
						  .loss = "everything",
						  .outage = "until its node returns"};
	return &p->v[p->n++];
}

/* Why the hourly runs of @job do not take place, or NULL. */
static const char *protection_find_pause(const struct protection *p, const struct wire_service *job,
					 const struct wire_cron *runs)
{
	const char *part = jaco_arena_printf(&p->cli->arena, "%s/%s", p->manifest->deployment,
					     job->name + strlen(JACO_BACKUP_JOB));
	const struct wire_hourly *hourly = runs ? runs->hourly : NULL;

	if (jaco_gate_find_old_node(p->copies.view, JACO_FEATURE_LIVE_BACKUPS))
		return "hourly backups begin when all nodes are upgraded";
	if (jaco_expected_is_offered(jaco_keys_find_expected(p->copies.view, part)))
		return "hourly backups begin after its next backup";
	if (hourly && hourly->paused)
		return "hourly backups would cost too much";
	return hourly && hourly->failures ? "its last hourly backup failed" : NULL;
}

static void protection_add_note(const struct protection *p, struct wire_protection_row *row,
				const char *note)
{
	row->note = row->note ? jaco_arena_printf(&p->cli->arena, "%s; %s", row->note, note) : note;
}

static void protection_add_backup(struct protection *p, struct wire_protection_row *row)
{
	const struct wire_service *job = jaco_copies_find_backup(&p->copies, row->place);
	const struct jaco_backup *backup =
		job ? jaco_manifest_service(p->manifest, job->name)->backup : NULL;
	const struct wire_cron *runs =
		job ? jaco_keys_find_cron(p->copies.view,
					  jaco_arena_printf(&p->cli->arena, "%s/%s",
							    p->manifest->deployment, job->name))
		    : NULL;

	if (!backup)
		return;
	if (p->has_storage && job->job->hourly) {
		const char *pause = protection_find_pause(p, job, runs);

		row->hourly = !pause;
		if (pause)
			protection_add_note(p, row, pause);
	}
	p->may_copy |= backup->may_copy;
	p->may_stop |= backup->may_copy && backup->is_still;
	if (backup->is_still && !backup->may_copy)
		protection_add_note(p, row, "its writers stop for each backup");
	row->backup = !p->has_storage                    ? "no storage"
		      : backup->log_ms                   ? "dump and log"
		      : backup->kind == JACO_BACKUP_DUMP ? "dump"
							 : "files";
	if (jaco_copies_is_split(&p->copies, row->place)) {
		protection_add_note(p, row,
				    "each node has its own copy, and only one is backed up");
		return;
	}
	if (!p->has_storage || (!p->is_plan && !jaco_records_last_backup(runs)))
		return;
	row->loss = backup->log_ms ? "1m" : row->hourly ? "about 1h" : "since the last backup";
	row->outage = "until a restore";
}

/* The standby's node measures how old a copy gets before the next one is complete. */
static void protection_add_age(const struct protection *p, const struct jaco_standby_seen *seen,
			       struct wire_protection_row *row)
{
	int64_t age_ms = seen->copy.copied ? jaco_time_wall_ms() - (int64_t)seen->copy.copied : 0;

	row->loss_ms = (uint64_t)JACO_MAX((int64_t)seen->copy.lag_ms, age_ms);
	row->loss = row->loss_ms ? jaco_standby_format_span((int64_t)row->loss_ms, &p->cli->arena)
				 : "the last changes";
	if (jaco_standby_is_behind(seen, jaco_time_wall_ms()))
		row->outage = MANUAL_OUTAGE;
}

static void protection_on_look(void *ctx, const void *event)
{
	struct protection *p = ctx;
	struct wire_places_seen row;

	if (jaco_copy_msg(&wire_places_seen_desc, event, &p->cli->arena, &row, NULL) >= 0)
		*JACO_ARENA_APPEND(&p->cli->arena, p->looks, p->n_looks) = row;
}

/* The nodes report a path only once it is deployed, so a plan asks them. */
static void protection_look(struct protection *p, const struct wire_deployment *record)
{
	struct wire_places_query query = {.paths.n = 0};

	for (size_t i = 0; i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];

		for (size_t k = 0; service->standby_of && k < service->needs.n; k++)
			if (jaco_needs_is_path(&service->needs.v[k]))
				wire_strs_add(&query.paths, service->needs.v[k].what,
					      &p->cli->arena);
	}
	if (query.paths.n > 0)
		(void)cli_stream(p->cli, &wire_runtimed_volume_look, &query, protection_on_look, p,
				 NULL);
}

static const char *protection_describe_tie(const struct protection *p,
					   const struct wire_service *owner)
{
	struct jaco_arena *arena = &p->cli->arena;
	struct jaco_copies copies = jaco_copies_read(p->copies.view, p->copies.deployment, arena);

	for (size_t i = 0; i < copies.n_members; i++) {
		const struct wire_places_seen *row =
			JACO_FIND(p->looks, p->n_looks, .node, copies.members[i].node->host);
		struct wire_obs_places *report = jaco_arena_alloc(arena, sizeof(*report));

		if (!row)
			continue;
		report->places.v = row->places.v;
		report->places.n = row->places.n;
		copies.members[i].places = report;
	}
	return jaco_standby_describe_tie(&copies, owner);
}

static void protection_add_standby(const struct protection *p, const struct wire_service *owner,
				   struct wire_protection_row *row)
{
	struct jaco_standby_seen seen =
		jaco_standby_find(p->copies.view, p->copies.deployment, owner->name);
	const struct jaco_recipe *recipe =
		jaco_recipe_find(jaco_manifest_service(p->manifest, owner->name));
	bool is_replicated = owner->standby->kind == JACO_STANDBY_POSTGRES;
	bool is_ready = seen.record && seen.record->complete && !seen.is_copy_away &&
			jaco_standby_matches(seen.record, owner->standby);
	const char *gap =
		seen.record && seen.gap.service
			? jaco_needs_describe(&seen.gap, seen.record->node, &p->cli->arena)
			: protection_describe_tie(p, owner);

	if (gap) {
		row->standby = is_ready ? seen.record->node : NULL;
		row->note = jaco_arena_printf(&p->cli->arena, "not covered: %s", gap);
		return;
	}
	row->standby = is_ready ? seen.record->node : p->is_plan ? "planned" : "not ready";
	if (!is_ready && !p->is_plan)
		return;
	if (is_replicated && (!is_ready || seen.record->synchronous)) {
		row->loss = "nothing";
		row->outage = REPLICATION_OUTAGE;
		return;
	}
	if (!is_replicated && recipe && jaco_str_eq(recipe->type, "postgres"))
		protection_add_note(p, row, "its files are copied, not replicated");
	row->loss = "about 10s";
	row->outage = owner->standby->failover ? COPY_OUTAGE : MANUAL_OUTAGE;
	if (is_ready)
		protection_add_age(p, &seen, row);
	row->loss = jaco_arena_printf(
		&p->cli->arena, "%s (limit %s)", row->loss,
		jaco_standby_format_span(jaco_standby_max_loss_ms(owner->standby), &p->cli->arena));
}

/* The data survives, but nobody can tell whether the service works on another node. */
static void protection_add_local(const struct protection *p, const struct wire_service *owner,
				 struct wire_protection_row *row)
{
	if (!owner->standby->local)
		return;
	row->outage = "not covered";
	protection_add_note(p, row, owner->standby->local);
}

static void protection_add_piece(struct protection *p, const struct wire_piece *piece)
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
		row->note = jaco_arena_printf(&p->cli->arena, "the anonymous volume at %s",
					      volume->anonymous_at);
	if (!row->note && is_path && !directory && p->manifest->is_protected)
		row->note = "it is a file, or it belongs to the host or to a checkout";
}

/* Only the nodes know the volumes that images declare. */
static void protection_add_anonymous(struct protection *p, const struct wire_copy *copy)
{
	const char *data =
		jaco_arena_printf(&p->cli->arena, "anonymous volume of %s", copy->users.v[0]);
	const struct jaco_service *user = jaco_manifest_service(p->manifest, copy->users.v[0]);
	struct wire_protection_row *row = protection_add(p, data, copy->place);

	row->note = user && jaco_protect_covers(p->manifest, user)
			    ? "it gets its protection while the service runs, outside a rollout"
			    : "mount a named volume there, which takes over its data";
}

static void protection_on_size(void *ctx, const void *event)
{
	const struct wire_volume_size *size = event;
	struct protection *p = ctx;

	for (struct wire_protection_row *row = p->v; row < p->v + p->n; row++) {
		if (!jaco_str_eq(size->volume, row->place) ||
		    (row->node && !jaco_str_eq(size->node, row->node)))
			continue;
		row->bytes = size->bytes;
		row->size = jaco_arena_printf(&p->cli->arena, "%.1f MB", (double)size->bytes / 1e6);
	}
}

static bool protection_is_alike(const struct wire_protection_row *a,
				const struct wire_protection_row *b)
{
	return !a->size && !b->size && jaco_str_eq(a->node, b->node) &&
	       jaco_str_eq(a->standby, b->standby) && jaco_str_eq(a->backup, b->backup) &&
	       jaco_str_eq(a->loss, b->loss) && jaco_str_eq(a->outage, b->outage) &&
	       jaco_str_eq(a->note, b->note);
}

/* New data with the same protection shares a row.  A row with a note names all its data. */
static void protection_join_rows(struct protection *p)
{
	struct jaco_arena *arena = &p->cli->arena;

	for (size_t i = 0; i < p->n; i++) {
		struct wire_protection_row *row = &p->v[i];
		struct jaco_strings names = {.n = 0};
		size_t kept = i + 1, width = strlen(row->data);

		jaco_strings_add(arena, &names, row->data);
		for (size_t k = i + 1; k < p->n; k++) {
			size_t wider = width + strlen(", ") + strlen(p->v[k].data);

			if (protection_is_alike(row, &p->v[k]) &&
			    (!row->note || wider <= DATA_WIDTH)) {
				jaco_strings_add(arena, &names, p->v[k].data);
				width = wider;
			} else {
				p->v[kept++] = p->v[k];
			}
		}
		p->n = kept;
		row->data = jaco_changes_list(names.items, names.n,
					      row->note ? SIZE_MAX : DATA_WIDTH / 2, arena);
	}
}

static int protection_print(struct protection *p, struct jaco_err *err)
{
	const char *name = p->manifest->deployment;
	struct wire_sizes_query sizes = {.deployments = {.v = &name, .n = 1}};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_deployment *record = jaco_records_deployment(p->manifest, &p->cli->arena);
	const struct wire_deployment *deployed;

	if (p->is_plan)
		protection_look(p, record);
	if (deployment_view_open(p->cli, &view, name, err) < 0)
		return jaco_err_pass(err);
	deployed = jaco_keys_find_deployment(&view, name);
	record->created = deployed ? deployed->created : 0;
	for (size_t i = 0; i < record->services.n; i++) { /* only the cluster decides this */
		struct wire_service *service = &record->services.v[i];
		const struct wire_service *running = jaco_records_service(deployed, service->name);

		if (running && !p->is_plan)
			service->replicas = running->replicas;
		service->together = running && running->replicas > 1
					    ? running->together
					    : service->placement != JACO_PLACE_GLOBAL;
	}
	p->copies = jaco_copies_read(&view, record, &p->cli->arena);
	p->has_storage = protection_has_storage(p->cli) != 0;
	for (size_t i = 0; i < record->pieces.n; i++)
		protection_add_piece(p, &record->pieces.v[i]);
	for (size_t i = 0; i < p->copies.n; i++)
		if (p->copies.v[i].users.n && jaco_copies_is_anonymous(&p->copies, &p->copies.v[i]))
			protection_add_anonymous(p, &p->copies.v[i]);
	if (deployed && p->n)
		(void)cli_stream(p->cli, &wire_runtimed_volume_sizes, &sizes, protection_on_size, p,
				 NULL);
	for (size_t i = 0; p->cli->format == CLI_TABLE && i < p->n; i++)
		if (p->v[i].hourly)
			p->v[i].backup = "files, hourly";
	if (p->is_plan && !cli_opt(p->cli, "verbose"))
		protection_join_rows(p);
	if (p->is_plan && p->n)
		puts("");
	if (!p->is_plan || p->n)
		out_rows(p->cli, &wire_protection_row_desc, p->v, p->n, columns);
	if (p->is_plan && p->has_storage && p->may_copy)
		printf("Backups read a temporary copy of files in use. If it fails, as on a full "
		       "disk, they read the originals%s.\n",
		       p->may_stop ? ", and briefly stop SQLite and other known databases" : "");
	return 0;
}

/* The cluster has named anonymous volumes of @deployed, and moved or restored volumes have other
 * names in the engine than the files give them. */
static void protection_add_volumes(struct jaco_arena *arena, struct jaco_yaml_node *compose,
				   const struct jaco_manifest *deployed)
{
	struct jaco_yaml_node *mounts = jaco_yaml_new(arena, JACO_YAML_MAP, compose->pos);
	struct jaco_yaml_node *names = jaco_yaml_new(arena, JACO_YAML_MAP, compose->pos);

	for (size_t i = 0; i < deployed->n_volumes; i++) {
		const struct jaco_volume *one = &deployed->volumes[i];

		if (one->anonymous_at)
			jaco_yaml_append_text(arena, mounts, one->name, compose->pos,
					      one->anonymous_at);
		if (one->is_kept)
			jaco_yaml_append_text(arena, names, jaco_manifest_volume_key(one, arena),
					      compose->pos, one->engine_name);
	}
	jaco_yaml_set(arena, compose, JACO_ANONYMOUS_KEY, compose->pos, mounts);
	jaco_yaml_set(arena, compose, "x-jaco-volumes", compose->pos, names);
}

void protection_complete(struct cli *cli, struct jaco_resolved *resolved, struct wire_bin derived)
{
	struct jaco_arena *arena = &cli->arena;
	struct jaco_findings findings = JACO_FINDINGS_INIT(arena);
	const struct jaco_manifest *deployed, *complete;
	struct jaco_yaml_node *jaco, *compose, *keys = NULL;

	if (derived.n > 0)
		keys = jaco_yaml_parse(JACO_DERIVED_KEY, derived.data, derived.n, arena, &findings);
	if (!keys && !resolved->manifest->is_protected)
		return;
	jaco = jaco_yaml_parse("jaco.yaml", resolved->jaco.data, resolved->jaco.n, arena,
			       &findings);
	compose = jaco_yaml_copy(arena, resolved->tree);
	if (revision_read_current(cli, resolved->manifest->deployment, false, NULL, &deployed,
				  &JACO_ERR_INIT) == 0)
		protection_add_volumes(arena, compose, deployed);
	if (keys)
		jaco_yaml_set(arena, compose, JACO_DERIVED_KEY, compose->pos, keys);
	if (jaco_load_trees(jaco, compose, &findings, false, &complete, &JACO_ERR_INIT) == 0)
		resolved->manifest = complete;
}

void protection_print_plan(struct cli *cli, const struct jaco_manifest *manifest)
{
	struct protection p = {.cli = cli, .manifest = manifest, .is_plan = true};

	if (manifest->is_protected && !cli->is_quiet && cli->format == CLI_TABLE)
		(void)protection_print(&p, &JACO_ERR_INIT);
}

int protection_run(struct cli *cli, struct jaco_err *err)
{
	const char *deployment = cli_arg(cli, 0);
	struct protection p = {.cli = cli};

	if (!deployment || cli_opt(cli, "watch") || cli_opt(cli, "exit-code") ||
	    cli_opt(cli, "without"))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"--protection needs a deployment, and no other option of status");
	if (revision_read_current(cli, deployment, false, NULL, &p.manifest, err) < 0)
		return jaco_err_pass(err);
	return protection_print(&p, err);
}
