/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/spans.h"

#include <inttypes.h>

#include "cli/command/deployment_view.h"
#include "cli/command/when.h"
#include "cli/follow/await.h"
#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/recipe/major.h"
#include "libjaco/rules/archive.h"
#include "libjaco/status/report/report.h"

#define RELEASES_MAX 100 /* see saved_row */
#define FIRST_SAVE_MS 60000

static bool spans_is_wanted(struct cli *cli, const struct backup_part *part)
{
	const struct jaco_manifest *manifest;
	const struct jaco_service *job;

	if (part->is_volume ||
	    revision_read_current(cli, part->deployment, true, NULL, &manifest, NULL) < 0)
		return false;
	job = jaco_manifest_service(
		manifest, jaco_arena_printf(&cli->arena, JACO_BACKUP_JOB "%s", part->name));
	return job && job->backup && job->backup->log_ms;
}

static uint64_t spans_number(const json_t *span, const char *key)
{
	return (uint64_t)JACO_MAX(json_integer_value(json_object_get(span, key)), 0);
}

/* An idle database sends nothing, so only its node knows how far the last span reaches. */
int spans_read(struct cli *cli, const char *node, const struct backup_part *part, struct spans *out,
	       struct jaco_err *err)
{
	static const char *const prefixes[] = {"/node/", "/obs/node/", NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct backup_rows *rows = &out->rows;
	const struct wire_obs_archive *seen;
	uint64_t saved;
	json_t *list;

	*out = (struct spans){.is_wanted = spans_is_wanted(cli, part)};
	if (!out->is_wanted)
		return 0;
	if (deployment_view_load(cli, &view, prefixes, part->deployment, err) < 0)
		return jaco_err_pass(err);
	seen = jaco_archive_find(&view, part->deployment, part->name);
	out->saved = saved = seen ? seen->saved : 0;
	out->is_growing = saved && !seen->problem;
	list = backups_read_list(cli,
				 &(struct wire_backup_open){.node = node,
							    .deployment = part->deployment,
							    .part = part->name,
							    .spans = true},
				 err);
	if (!list)
		return jaco_err_pass(err);
	rows->items =
		jaco_arena_alloc_n(&cli->arena, json_array_size(list) + 1, sizeof(*rows->items));
	for (size_t i = json_array_size(list); i-- > 0; saved = 0)
		rows->items[rows->n++] = (struct wire_saved_row){
			.part = jaco_arena_printf(&cli->arena, "%s/%s", part->deployment,
						  part->name),
			.id = SPANS_ID,
			.time = spans_number(json_array_get(list, i), "since"),
			.until = JACO_MAX(spans_number(json_array_get(list, i), "until"), saved)};
	json_decref(list);
	return 0;
}

static int spans_check_saver(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct backup_part *part = ctx;
	const struct wire_obs_archive *seen = jaco_archive_find(view, part->deployment, part->name);
	size_t n;
	const struct wire_replica_row *rows =
		jaco_report_replicas(view, part->deployment, part->name, &arena, &n);

	return n == 0 || !jaco_report_is_ready(&rows[n - 1]) ||
	       (seen && (seen->saved || seen->gap || seen->problem || seen->obstacle));
}

int spans_read_until(struct cli *cli, const char *node, const struct backup_part *part, uint64_t ms,
		     struct spans *out, struct jaco_err *err)
{
	jaco_auto(await) struct await await = {.cli = cli, .deployment = part->deployment};
	struct backup_part awaited = *part;

	if (spans_read(cli, node, part, out, err) < 0)
		return jaco_err_pass(err);
	if (out->saved || out->rows.n == 0 || out->rows.items[0].until >= ms)
		return 0;
	if (await_until(&await, FIRST_SAVE_MS, spans_check_saver, &awaited, err) < 0)
		return jaco_err_pass(err);
	return spans_read(cli, node, part, out, err);
}

uint64_t spans_find_time(const struct spans *spans, uint64_t ms, uint64_t begun_ms)
{
	for (size_t i = 0; i < spans->rows.n; i++) {
		const struct wire_saved_row *row = &spans->rows.items[i];

		if (row->time <= JACO_MIN(ms, begun_ms))
			return i == 0 && spans->is_growing ? ms : JACO_MIN(ms, row->until);
	}
	return 0;
}

static const char *spans_name_revisions(struct cli *cli, const struct backup_part *part)
{
	return jaco_keys_revision(&cli->arena,
				  jaco_arena_printf(&cli->arena, "%s/", part->deployment));
}

/* NULL: unknown. */
static const char *spans_read_major(struct cli *cli, const struct backup_part *part,
				    uint64_t number)
{
	const struct jaco_manifest *manifest;

	if (revision_read(cli, part->deployment, number, NULL, &manifest, NULL) < 0)
		return NULL;
	return jaco_major_name_server(jaco_manifest_service(manifest, part->name), &cli->arena);
}

/* If the revision of that time may have been removed, the next one that is kept stands for it. */
const char *spans_find_other_major(struct cli *cli, const struct backup_part *part, uint64_t ms,
				   uint64_t *out_revision)
{
	const char *const prefixes[] = {spans_name_revisions(cli, part), NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	uint64_t before = 0, after = UINT64_MAX, current = 0;
	const char *then, *now;

	if (cli_view(cli, &view, prefixes, NULL) < 0)
		return NULL;
	JACO_VIEW_FOREACH_RECORD(&view, prefixes[0], wire_revision, revision) {
		if (revision->time <= ms)
			before = JACO_MAX(before, revision->number);
		else
			after = JACO_MIN(after, revision->number);
		current = JACO_MAX(current, revision->number);
	}
	if (before == current)
		return NULL;
	*out_revision = before && before + 1 == after ? before : after;
	then = spans_read_major(cli, part, *out_revision);
	now = spans_read_major(cli, part, current);
	return now && !jaco_str_eq(now, then) ? then : NULL;
}

void spans_add_releases(struct cli *cli, const struct backup_part *part, struct backup_rows *rows)
{
	const char *const prefixes[] = {spans_name_revisions(cli, part), NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	if (rows->n == 0 || cli_view(cli, &view, prefixes, NULL) < 0)
		return;
	JACO_VIEW_FOREACH_RECORD(&view, prefixes[0], wire_revision, revision) {
		for (struct wire_saved_row *row = rows->items; row < rows->items + rows->n; row++) {
			if (revision->time < row->time || revision->time > row->until ||
			    row->releases.n == RELEASES_MAX)
				continue;
			*JACO_ARENA_APPEND(&cli->arena, row->releases.v,
					   row->releases.n) = (struct wire_saved_release){
				.revision = revision->number,
				.time = revision->time,
				.message = revision->message ? jaco_arena_strdup(&cli->arena,
										 revision->message)
							     : NULL};
		}
	}
}

const char *spans_format_time(struct cli *cli, uint64_t ms)
{
	char text[WHEN_BYTES];

	when_render(text, ms);
	return jaco_arena_strdup(&cli->arena, text);
}

/* The storage is asked, since the report of a node may be a minute old. */
static void spans_warn_unsaved_part(struct cli *cli, const char *node,
				    const struct backup_part *part)
{
	struct jaco_err why = JACO_ERR_INIT;
	struct spans spans;
	uint64_t until;
	int rc;

	if (!spans_is_wanted(cli, part))
		return;
	if (cli->is_tty) /* a slow storage delays the question */
		out_say(cli, "checking the saved log of %s/%s", part->deployment, part->name);
	rc = spans_read(cli, node, part, &spans, &why);
	until = spans.rows.n > 0 ? spans.rows.items[0].until : spans.saved;
	if (rc >= 0 && spans.is_growing)
		return;
	if (rc < 0)
		out_say(cli, "warning: cannot read the saved log of %s/%s: %s", part->deployment,
			part->name, why.text);
	out_say(cli,
		"warning: changes of %s/%s since %s may be in no backup, and are lost for good",
		part->deployment, part->name,
		until ? spans_format_time(cli, until) : "its last dump");
}

void spans_warn_unsaved(struct cli *cli, const char *deployment)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct backup_parts parts;

	(void)backups_find_parts(cli, deployment, &parts, &ignored);
	for (size_t i = 0; i < parts.n; i++)
		spans_warn_unsaved_part(cli, parts.node, &parts.items[i]);
}

/* The start is rounded up, so that every printed time can be restored. */
void spans_say(struct cli *cli, const struct wire_saved_row *row)
{
	out_say(cli, "%s can be restored to any time from %s to %s", row->part,
		spans_format_time(cli, JACO_MIN(row->time + 999, row->until)),
		spans_format_time(cli, row->until));
	for (size_t i = 0; i < row->releases.n; i++) {
		const struct wire_saved_release *one = &row->releases.v[i];

		out_say(cli, "  %s  revision %" PRIu64 "%s%s", spans_format_time(cli, one->time),
			one->revision, one->message ? ": " : "", one->message ? one->message : "");
	}
}
