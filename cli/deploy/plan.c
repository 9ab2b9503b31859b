/* SPDX-License-Identifier: Apache-2.0
 *
 * plan.c - turns the answer of an apply into a table of changes and a few sentences. */
#include "cli/deploy/plan.h"

#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/deploy/summary.h"
#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/neighbours.h"
#include "libjaco/status/report/changes.h"
#include "libjaco/status/report/report.h"

static const struct out_column change_columns[] = {
	{"CHANGE", "kind"},   {"OBJECT", "object"}, {"EFFECT", "effect"},
	{"FIELDS", "fields"}, {NULL, NULL}, /* last: there may be many */
};

/* Only the last column wraps, so a narrow terminal gets the fields as part of the effect. */
static const struct out_column narrow_columns[] = {
	{"CHANGE", "kind"}, {"OBJECT", "object"}, {"EFFECT", "effect"}, {NULL, NULL}};

static bool plan_fits_terminal(const struct cli *cli, const struct wire_change *rows, size_t n)
{
	size_t object = 0, effect = 0, fields = strlen("FIELDS");

	for (size_t i = 0; i < n; i++) {
		size_t width = 0;

		for (size_t k = 0; k < rows[i].fields.n; k++)
			width += strlen(rows[i].fields.v[k]) + strlen(", ");
		object = JACO_MAX(object, strlen(rows[i].object));
		effect = JACO_MAX(effect, rows[i].effect ? strlen(rows[i].effect) : 0);
		fields = JACO_MAX(fields, width);
	}
	return !cli->width || strlen("CHANGED      ") + object + effect + fields <= cli->width;
}

static void plan_fold_fields(struct jaco_arena *arena, struct wire_change *row)
{
	const char *fields = jaco_neighbours_join(&row->fields, arena);

	if (*fields)
		row->effect = row->effect ? jaco_arena_printf(arena, "%s (%s)", row->effect, fields)
					  : fields;
}

static void plan_add_kept_data(struct jaco_buf *out, struct cli *cli, const struct wire_dict *kept)
{
	const char *text = "";

	for (size_t i = 0; i < kept->n; i++)
		text = jaco_arena_printf(&cli->arena, "%s%s%s on %s", text, i ? ", " : "",
					 kept->v[i].key, kept->v[i].value);
	if (kept->n > 0)
		out_add_message(out, cli->width,
				"unchanged data: ", out_printable(&cli->arena, text));
}

/* Most of the server's warnings are those of the same library the client has already printed; all
 * of them are for -o json. */
void plan_print_files(struct cli *cli, const struct wire_applied *got,
		      const struct jaco_manifest *manifest)
{
	size_t n = got->changes.n;
	struct wire_change *rows = jaco_arena_alloc_n(&cli->arena, n + 1, sizeof(*rows));
	jaco_auto(jaco_buf) struct jaco_buf table = JACO_BUF_INIT;
	bool is_narrow;

	if (n && !cli->is_quiet && cli->format == CLI_TABLE) {
		memcpy(rows, got->changes.v, n * sizeof(*rows)); /* as they came for -o json */
		n = jaco_changes_join(rows, n, &cli->arena);
		if (manifest && manifest->is_protected && !cli_opt(cli, "verbose"))
			n = summary_join(rows, n, &cli->arena);
		is_narrow = !plan_fits_terminal(cli, rows, n);
		for (size_t i = 0; is_narrow && i < n; i++)
			plan_fold_fields(&cli->arena, &rows[i]);
		out_table(&table, cli, &wire_change_desc, rows, n,
			  is_narrow ? narrow_columns : change_columns);
		plan_add_kept_data(&table, cli, &got->kept_data);
		if (got->backups.n > 0)
			out_add_message(&table, cli->width, "backed up first: ",
					jaco_neighbours_join(&got->backups, &cli->arena));
		for (size_t i = 0; i < n; i++)
			if (rows[i].hint)
				out_add_message(&table, cli->width,
						"hint: ", out_printable(&cli->arena, rows[i].hint));
		fputs(jaco_buf_str(&table), stdout);
	}
	if (got->omitted)
		out_say(cli, "... and %u more", got->omitted);
}

void plan_print(struct cli *cli, const struct wire_applied *got)
{
	plan_print_files(cli, got, NULL);
}

/* Whether a plan changes the number of replicas, which ends an override. */
static bool plan_rescales(const struct wire_applied *got, const char *service)
{
	const struct wire_change *change = jaco_changes_find_service(got, service);

	return change && wire_strs_has(&change->fields, "replicas");
}

/* So does a secret of jaco secret set an apply that does not change its file.
 * A number that jaco scale set outlives an apply that does not change replicas;
 * who applies should hear that the manifest is not what runs.  Only told, so an error is none. */
void plan_print_overrides(struct cli *cli, const struct wire_applied *got,
			  const struct jaco_manifest *manifest)
{
	struct wire_deployment record;

	for (size_t i = 0; i < got->kept_secrets.n; i++)
		out_say(cli,
			"secret %s keeps the value from jaco secret set, because your files have "
			"not changed it. To use the value in your files, run: "
			"jaco secret set %s/%s FILE",
			got->kept_secrets.v[i], got->deployment, got->kept_secrets.v[i]);
	if (!revision_current(cli, got->deployment, false, &record))
		return;
	for (size_t i = 0; i < record.services.n; i++) {
		const struct wire_service *service = &record.services.v[i];
		const struct jaco_service *written = jaco_manifest_service(manifest, service->name);

		if (service->scaled && written && written->replicas != service->replicas &&
		    !(got->dry_run && plan_rescales(got, service->name)))
			out_say(cli, "%s",
				jaco_report_override(record.name, service, written->replicas,
						     &cli->arena));
	}
}

static bool plan_is_about_data(const struct wire_change *change)
{
	struct wire_change row = jaco_changes_read(change);

	if (row.subject == JACO_SUBJECT_JOB)
		return row.name && jaco_str_starts(row.name, JACO_BACKUP_JOB);
	return row.subject == JACO_SUBJECT_SERVICE || row.subject == JACO_SUBJECT_OTHER;
}

/* Each piece of data has a job, so a release that only changes images repeats no advice on data. */
bool plan_changes_protection(const struct wire_applied *got)
{
	for (size_t i = 0; i < got->changes.n; i++)
		if ((got->changes.v[i].kind != JACO_DIFF_CHANGED &&
		     plan_is_about_data(&got->changes.v[i])) ||
		    wire_strs_has(&got->changes.v[i].fields, "standby") ||
		    wire_strs_has(&got->changes.v[i].fields, "standby.failover") ||
		    wire_strs_has(&got->changes.v[i].fields, "standby.max_loss_ms"))
			return true;
	return false;
}

/* The plan is empty, but the files differ, if only in a comment. */
static bool plan_is_only_edited(const struct wire_applied *got)
{
	return !got->changed && !got->same;
}

const char *plan_describe(const struct wire_applied *got)
{
	if (plan_is_only_edited(got))
		return "no change, except that apply saves the edited files as a new revision";
	return got->changed ? "changes" : "no change";
}

const char *plan_describe_result(const struct wire_applied *got)
{
	if (plan_is_only_edited(got))
		return "saves the edited files; the rest is up to date";
	return got->changed   ? "applied"
	       : got->resumed ? "is up to date; its stopped rollout continues"
			      : "is up to date";
}

const char *plan_describe_removal(const struct wire_applied *got,
				  const struct wire_deployment *current, struct jaco_arena *arena)
{
	struct wire_strs removed = {.n = 0}, with_data = {.n = 0};
	bool keeps_any = false;

	for (size_t i = 0; i < current->services.n; i++) {
		const struct wire_service *service = &current->services.v[i];
		const struct wire_change *change = jaco_changes_find_service(got, service->name);

		if (service->job)
			continue;
		if (!change || change->kind != JACO_DIFF_REMOVED) {
			keeps_any = true;
			continue;
		}
		wire_strs_add(&removed, service->name, arena);
		if (service->stateful)
			wire_strs_add(&with_data, service->name, arena);
	}
	if (removed.n && !keeps_any)
		return jaco_arena_printf(arena,
					 "This removes all services of %s: %s. Another application "
					 "needs its own deployment name in jaco.yaml.",
					 current->name, jaco_neighbours_join(&removed, arena));
	if (!with_data.n)
		return NULL;
	return jaco_arena_printf(arena, "This removes services of %s that have data: %s.",
				 current->name, jaco_neighbours_join(&with_data, arena));
}
