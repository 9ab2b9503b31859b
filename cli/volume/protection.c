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
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/status/report/changes.h"
#include "libjaco/status/report/protection.h"
#include "libjaco/wire/records.h"

#define DATA_WIDTH 40 /* of the names in a joined row */

static const struct out_column columns[] = {
	{"DATA", "data"},       {"SIZE", "size"},     {"NODE", "node"},
	{"STANDBY", "standby"}, {"BACKUP", "backup"}, {"MOST LOST", "loss"},
	{"DOWN FOR", "outage"}, {"NOTE", "note"},     {NULL, NULL}};

struct protection {
	struct cli *cli;
	struct wire_protection_row *v;
	size_t n;
};

int protection_has_storage(struct cli *cli)
{
	return revision_find(cli, JACO_BACKUP_DEPLOYMENT, false, NULL, NULL);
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
		if (size->busy_bytes && row->standby)
			row->note = jaco_arena_printf(
				&p->cli->arena,
				"%s%sa busy file of %.1f GB may be too large for its standby, "
				"which must read it within a freeze of 1s",
				row->note ? row->note : "", row->note ? "; " : "",
				(double)size->busy_bytes / 1e9);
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

/* Only the nodes know the sizes. */
static void protection_prepare(struct protection *p, const char *deployment, bool is_deployed)
{
	struct wire_sizes_query sizes = {.deployments = {.v = &deployment, .n = 1}};

	if (is_deployed && p->n)
		(void)cli_stream(p->cli, &wire_runtimed_volume_sizes, &sizes, protection_on_size, p,
				 NULL);
	for (size_t i = 0; p->cli->format == CLI_TABLE && i < p->n; i++)
		if (p->v[i].hourly)
			p->v[i].backup = "files, hourly";
}

void protection_print_plan(struct cli *cli, const struct wire_applied *got)
{
	struct protection p = {cli, .n = got->protection.n};
	bool copies = false, stops = false;

	if (p.n == 0 || cli->is_quiet || cli->format != CLI_TABLE)
		return;
	p.v = jaco_arena_memdup(&cli->arena, got->protection.v, p.n * sizeof(*p.v));
	for (size_t i = 0; i < p.n; i++) {
		copies |= p.v[i].copies;
		stops |= p.v[i].stops;
	}
	protection_prepare(&p, got->deployment, got->revision > 0);
	if (!cli_opt(cli, "verbose"))
		protection_join_rows(&p);
	puts("");
	out_rows(cli, &wire_protection_row_desc, p.v, p.n, columns);
	if (got->protect_all)
		printf("The cluster protects %s by default. To opt out, add protect: false to "
		       "jaco.yaml.\n",
		       got->deployment);
	if (copies)
		printf("Backups read a temporary copy of files in use. If it fails, as on a full "
		       "disk, they read the originals%s.\n",
		       stops ? ", and briefly stop SQLite and other known databases" : "");
}

/* Fill @rows with the data of @deployment.  They borrow from @view. */
static int protection_read(struct cli *cli, const char *deployment, struct jaco_view *view,
			   struct jaco_protection *rows, struct jaco_err *err)
{
	const struct wire_deployment *record;

	if (revision_read_current(cli, deployment, false, NULL, &rows->manifest, err) < 0 ||
	    deployment_view_open(cli, view, deployment, err) < 0)
		return jaco_err_pass(err);
	record = jaco_keys_find_deployment(view, deployment);
	if (!record || !record->has_pieces)
		record = jaco_records_deployment(rows->manifest, &cli->arena);
	rows->copies = jaco_copies_read(view, record, &cli->arena);
	rows->has_storage = protection_has_storage(cli) != 0;
	rows->now_ms = jaco_time_wall_ms();
	jaco_protection_list(rows);
	return 0;
}

bool protection_needs_backup(const struct wire_piece *piece)
{
	return !piece->disposable && !piece->excluded &&
	       (piece->name || *piece->place != '/' ||
		((piece->writers.n > 0 || !jaco_mounts_is_named_like_file(piece->place)) &&
		 !jaco_protect_is_of_host(piece->place)));
}

static const char *protection_sum_up(const struct jaco_protection *rows)
{
	const struct wire_deployment *record = rows->copies.deployment;
	bool has_backup = false, has_gap = false;

	for (size_t i = 0; i < rows->n; i++) {
		const struct wire_piece *piece =
			JACO_FIND(record->pieces.v, record->pieces.n, .place, rows->v[i].place);

		has_backup |= rows->v[i].backup != NULL;
		has_gap |= !rows->v[i].backup && (!piece || protection_needs_backup(piece));
	}
	return !has_gap ? "protected" : has_backup ? "only partly protected" : "not protected";
}

int protection_print_current(struct cli *cli, const char *deployment, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_protection rows = {.is_plan = true};

	if (protection_read(cli, deployment, &view, &rows, err) < 0)
		return jaco_err_pass(err);
	out_say(cli, "%s is %s", deployment, protection_sum_up(&rows));
	protection_print_plan(cli,
			      &(struct wire_applied){.deployment = deployment,
						     .revision = 1,
						     .protection = {.v = rows.v, .n = rows.n}});
	return 0;
}

/* A path that is only read may be a directory of the project, which protect covers too. */
static bool protection_is_uncovered(const struct wire_deployment *record)
{
	bool has_data = false;

	for (size_t i = 0; i < record->services.n; i++)
		if (record->services.v[i].job && record->services.v[i].job->backup)
			return false;
	for (size_t i = 0; i < record->pieces.n; i++) {
		const struct wire_piece *piece = &record->pieces.v[i];

		has_data |= !piece->disposable &&
			    (piece->name ? piece->writers.n > 0
					 : !jaco_mounts_is_named_like_file(piece->place));
	}
	return has_data && !record->protect && !record->deleting;
}

static void protection_advise(struct cli *cli, const char *names)
{
	out_say(cli, "the data of %s has no backup. Run: jaco backup setup%s --protect-all", names,
		protection_has_storage(cli) == 0 ? " REPOSITORY" : "");
}

void protection_print_uncovered(struct cli *cli)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	jaco_auto(jaco_buf) struct jaco_buf open = JACO_BUF_INIT, opted_out = JACO_BUF_INIT;

	if (cli_view(cli, &view, (const char *const[]){"/deployment/", NULL}, NULL) < 0)
		return;
	JACO_VIEW_FOREACH_RECORD(&view, "/deployment/", wire_deployment, record) {
		struct jaco_buf *names = record->opts_out ? &opted_out : &open;

		if (protection_is_uncovered(record) && !record->preview_of)
			jaco_buf_printf(names, "%s%s", names->n ? ", " : "", record->name);
	}
	if (opted_out.n > 0)
		out_say(cli, "the data of %s has no backup, because jaco.yaml turns that off",
			jaco_buf_str(&opted_out));
	if (open.n > 0)
		protection_advise(cli, jaco_buf_str(&open));
}

int protection_run(struct cli *cli, struct jaco_err *err)
{
	const char *deployment = cli_arg(cli, 0);
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_protection rows = {.has_storage = false};
	const struct wire_deployment *record;

	if (!deployment || cli_opt(cli, "watch") || cli_opt(cli, "exit-code") ||
	    cli_opt(cli, "without"))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"--protection needs a deployment, and no other option of status");
	if (protection_read(cli, deployment, &view, &rows, err) < 0)
		return jaco_err_pass(err);
	record = rows.copies.deployment;
	protection_prepare(&(struct protection){cli, rows.v, rows.n}, deployment, true);
	out_rows(cli, &wire_protection_row_desc, rows.v, rows.n, columns);
	if (cli->format == CLI_TABLE && protection_is_uncovered(record) && !record->opts_out)
		protection_advise(cli, deployment);
	return 0;
}
