/* SPDX-License-Identifier: Apache-2.0
 *
 * status.c - jaco status: prints the cluster's report, once or whenever it changes.
 *
 * hookd computes the report.  If it cannot, because it is down, the same code computes it here from
 * raftd's state. */
#include <stdio.h>
#include <string.h>

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/inspect/get.h"
#include "cli/terminal/out.h"
#include "cli/terminal/screen.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/provenance.h"
#include "libjaco/status/report/report.h"

#define EXIT_WRONG  10 /* as a difference with diff --exit-code */
#define HOOKD_MS    3000
#define NOTES_SHOWN 5 /* without an argument */

#define REASON_SHOWN 60 /* bytes of a reason that an alarm has in full */

static const struct out_column backup_columns[] = {
	{"BACKUP", "part"}, {"LAST COMPLETE", "complete"}, {"NEXT", "next"}, {NULL, NULL}};

static const struct out_column standby_columns[] = {
	{"DEPLOYMENT", "deployment"}, {"SERVICE", "service"}, {"PRIMARY", "primary"},
	{"STANDBY", "node"},          {"STATE", "state"},     {"LAG", "copied"},
	{NULL, NULL}};

struct status {
	struct cli *cli;
	struct wire_status_query query;
	struct screen screen; /* with --watch on a terminal */
	struct jaco_view view;
	bool has_view;
	bool is_local; /* hookd has failed to answer, or cannot make this report */
	bool is_outdated;
	struct jaco_arena arena; /* of the next two */
	struct wire_cluster_info cluster;
	struct wire_status_report report;
};

/* --- getting the report --- */

static void status_on_change(struct jaco_view *view, void *ctx)
{
	((struct status *)ctx)->is_outdated = true;
}

static int status_open_view(struct status *status, struct jaco_err *err)
{
	if (!status->has_view &&
	    deployment_view_open(status->cli, &status->view, status->query.deployment, err) < 0)
		return -(int)err->code;
	status->view.on_change = status_on_change;
	status->view.ctx = status;
	status->has_view = true;
	return 0;
}

static int status_compute(struct status *status, struct jaco_err *err)
{
	const struct wire_status_query *query = &status->query;
	const struct jaco_facts facts = {.cluster = &status->cluster,
					 .removed = status->cluster.removed,
					 .is_overview = query->overview};

	if (status_open_view(status, err) < 0)
		return -(int)err->code;
	status->report = jaco_report_status(&status->view, query->deployment, query->service,
					    &facts, &status->arena);
	return 0;
}

/* The report borrows from the view, so print it before the loop runs again. */
static int status_fetch(struct status *status, struct jaco_err *err)
{
	struct cli *cli = status->cli;
	struct jaco_client *client = &cli->client;
	struct jaco_err ignored = JACO_ERR_INIT;

	status->is_outdated = false;
	if (!status->is_local &&
	    jaco_client_sync(client, &wire_hookd_status_report, &status->query, HOOKD_MS,
			     &status->arena, &status->report, &ignored) >= 0)
		return 0;
	status->is_local = true;
	return status_compute(status, err);
}

/* --- printing it --- */

static void status_add_details(struct jaco_buf *out, const struct cli *cli,
			       struct wire_status_report *report)
{
	table_add_section(out, cli, &wire_replica_row_desc, report->replicas.v, report->replicas.n,
			  get_replica_columns);
	table_add_section(out, cli, &wire_route_row_desc, report->routes.v, report->routes.n,
			  get_route_columns);
	report->ports.n = jaco_report_join_ports(report->ports.v, report->ports.n);
	table_add_section(out, cli, &wire_port_row_desc, report->ports.v, report->ports.n,
			  get_port_columns);
	table_add_section(out, cli, &wire_backup_row_desc, report->backups.v, report->backups.n,
			  backup_columns);
}

/* Where to read what to do about the deployments that do not recover on their own. */
static void status_add_hint(struct jaco_buf *out, const struct wire_status_report *report)
{
	const char *name = NULL; /* "": more than one */

	for (size_t i = 0; i < report->deployments.n && report->needs_action; i++) {
		const struct wire_deployment_row *row = &report->deployments.v[i];

		if (row->reason && (row->status != JACO_DEPLOYMENT_UPDATING || row->needs_look))
			name = name ? "" : row->name;
	}
	if (name)
		jaco_buf_printf(out, "\nTo see what to do, run `jaco explain%s%s`\n",
				*name ? " " : "", name);
}

static void status_add_message(struct jaco_buf *out, struct status *status, const char *label,
			       const char *text)
{
	out_add_message(out, status->cli->width, label, out_printable(&status->arena, text));
}

static void status_add_notes(struct jaco_buf *out, struct status *status)
{
	const struct wire_strs *notes = &status->report.notes;
	size_t n = status->query.deployment || notes->n <= NOTES_SHOWN + 1 ? notes->n : NOTES_SHOWN;

	if (n)
		jaco_buf_add_char(out, '\n');
	for (size_t i = 0; i < n; i++)
		status_add_message(out, status, "note: ", notes->v[i]);
	if (n < notes->n)
		jaco_buf_printf(out, "note: %zu more; to see all, run `jaco status -o yaml`\n",
				notes->n - n);
}

/* If an alarm has the cause, the table needs only the effect. */
static const char *status_shorten_reason(struct status *status,
					 const struct wire_deployment_row *row)
{
	char *cut;

	if (!row->reason || !row->effect || strlen(row->reason) <= REASON_SHOWN)
		return row->reason;
	if (strlen(row->effect) <= REASON_SHOWN)
		return row->effect;
	cut = jaco_arena_strndup(&status->arena, row->effect, REASON_SHOWN - strlen("..."));
	jaco_str_make_utf8(cut);
	return jaco_arena_printf(&status->arena, "%s...", cut);
}

static void status_print(struct status *status, bool is_watching)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct wire_status_report *report = &status->report;
	const struct cli *cli = status->cli;

	if (cli->format == CLI_JSON || cli->format == CLI_YAML) {
		out_json(cli, out_to_json(&wire_status_report_desc, report), is_watching);
		return;
	}
	for (size_t i = 0; i < report->alarms.n; i++)
		status_add_message(&out, status, "ALARM: ", report->alarms.v[i]);
	jaco_buf_printf(&out, "%s\n", out_printable(&status->arena, report->summary));
	for (size_t i = 0; i < report->deployments.n && !status->query.deployment; i++)
		report->deployments.v[i].reason =
			status_shorten_reason(status, &report->deployments.v[i]);
	table_add_section(&out, cli, &wire_deployment_row_desc, report->deployments.v,
			  report->deployments.n, get_deployment_columns);
	if (status->query.deployment && report->deployments.n && report->deployments.v->provenance)
		status_add_message(&out, status, "released: ",
				   jaco_provenance_describe(report->deployments.v->provenance,
							    &status->arena));
	if (status->query.deployment)
		status_add_details(&out, cli, report);
	table_add_section(&out, cli, &wire_standby_row_desc, report->standbys.v, report->standbys.n,
			  standby_columns);
	if (!cli->is_quiet) {
		status_add_hint(&out, report);
		status_add_notes(&out, status);
	}
	if (status->screen.cli) {
		screen_show(&status->screen, &out);
		return;
	}
	if (is_watching)
		jaco_buf_add_char(&out, '\n');
	fwrite(out.data, 1, out.n, stdout);
	fflush(stdout);
}

/* --- the command --- */

static void status_on_key(void *ctx, char key)
{
	if (!key) /* the window has changed */
		((struct status *)ctx)->is_outdated = true;
}

static int status_refresh(struct status *status, struct jaco_err *err)
{
	jaco_arena_reset(&status->arena);
	if (jaco_client_sync(&status->cli->client, &wire_raftd_cluster_status, NULL, CLI_CALL_MS,
			     &status->arena, &status->cluster, err) < 0 ||
	    status_fetch(status, err) < 0)
		return -(int)err->code;
	status_print(status, true);
	return 0;
}

static int status_watch(struct status *status, struct jaco_err *err)
{
	struct cli *cli = status->cli;
	int rc = 0;

	if (cli->is_tty && cli->format == CLI_TABLE)
		screen_open(&status->screen, cli);
	status_print(status, true);
	while (rc >= 0 && cli->client.is_up && !status->screen.is_done) {
		if (status->is_outdated)
			rc = status_refresh(status, err);
		else
			jaco_loop_once(&cli->loop, 1000);
	}
	screen_close(&status->screen);
	if (status->screen.is_done)
		return 0;
	return cli->client.is_up ? rc : cli_lost(cli, err);
}

static int status_show(struct status *status, struct jaco_err *err)
{
	struct cli *cli = status->cli;
	struct wire_status_query *query = &status->query;
	bool is_watching = cli_opt(cli, "watch") != NULL;

	query->overview = cli->n_args == 0 && cli->format == CLI_TABLE;
	if (get_filter(cli, &query->deployment, &query->service, err) < 0 ||
	    cli_call(cli, &wire_raftd_cluster_status, NULL, &status->cluster, err) < 0 ||
	    (is_watching && status_open_view(status, err) < 0) || status_fetch(status, err) < 0)
		return -(int)err->code;
	if (status->is_local && query->deployment &&
	    jaco_report_find(&status->view, query->deployment, query->service, err) < 0)
		return -(int)err->code;
	if (!is_watching)
		status_print(status, false);
	else if (status_watch(status, err) < 0)
		return -(int)err->code;
	return status->report.needs_action && cli_opt(cli, "exit-code") ? EXIT_WRONG : 0;
}

int status_run(struct cli *cli, struct jaco_err *err)
{
	struct status status = {.cli = cli, .arena = JACO_ARENA_INIT};
	int rc;

	if (cli_opt(cli, "protection"))
		return protection_run(cli, err);
	if (cli_opt(cli, "without"))
		return without_run(cli, cli_opt(cli, "without"), err);
	status.screen = (struct screen){.keys = "", .on_key = status_on_key, .ctx = &status};
	rc = status_show(&status, err);
	jaco_view_close(&status.view);
	jaco_arena_fini(&status.arena);
	return rc;
}
