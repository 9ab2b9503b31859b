/* SPDX-License-Identifier: Apache-2.0
 *
 * get.c - jaco get, jaco status: what is stored and what is seen. */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/terminal/out.h"
#include "cli/terminal/screen.h"
#include "libjaco/status/integrity_alarms.h"
#include "libjaco/status/report.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/print.h"

#define EXIT_WRONG 10 /* as a difference with diff --exit-code */

static const struct out_column replica_columns[] = {
	{"REPLICA", "id"},      {"STATE", "state"},
	{"HEALTHY", "healthy"}, {"NODE", "node"},
	{"ADDRESS", "address"}, {"IPV6", "address6", .is_extra = true},
	{"AGE", "since"},       {"RESTARTS", "restarts"},
	{"GEN", "generation"},  {"REASON", "message"},
	{NULL, NULL},
};
static const struct out_column deployment_columns[] = {
	{"DEPLOYMENT", "name"},   {"STATUS", "status"}, {"REVISION", "revision"},
	{"SERVICES", "services"}, {"READY", "ready"},   {"WANTED", "wanted"},
	{"AGE", "updated"},       {"REASON", "reason"}, {NULL, NULL},
};
static const struct out_column backup_columns[] = {
	{"BACKUP", "part"}, {"LAST COMPLETE", "complete"}, {"NEXT IN", "next"}, {NULL, NULL}};
static const struct out_column route_columns[] = {
	{"DOMAIN", "domain"},   {"PATH", "path"},   {"DEPLOYMENT", "deployment"},
	{"SERVICE", "service"}, {"PORT", "port"},   {"TLS", "tls"},
	{"READY", "ready"},     {"TOTAL", "total"}, {"WEIGHT", "weight"},
	{NULL, NULL},
};
static const struct out_column volume_columns[] = {
	{"VOLUME", "volume"}, {"DEPLOYMENT", "deployment"},
	{"NODE", "node"},     {"USED BY", "used_by"},
	{NULL, NULL},
};
static const struct out_column port_columns[] = {
	{"PORT", "port", "last"},
	{"PROTOCOL", "protocol"},
	{"ADDRESS", "address"},
	{"ONLY ON", "only_on"},
	{"DEPLOYMENT", "deployment"},
	{"SERVICE", "service"},
	{"TARGET", "target_port", "last_target"},
	{"READY", "ready"},
	{"PROBLEM", "problem"},
	{NULL, NULL},
};
static const struct out_column subnet_columns[] = {
	{"DEPLOYMENT", "deployment"},
	{"NETWORK", "network"},
	{"NODE", "host"},
	{"CIDR", "cidr"},
	{"IPV6 CIDR", "cidr6", .is_extra = true},
	{"GATEWAY", "gateway"},
	{"BRIDGE", "bridge"},
	{"SCOPE", "scope"},
	{"INTERNAL", "internal"},
	{NULL, NULL},
};
static const struct out_column rollout_columns[] = {
	{"DEPLOYMENT", "deployment"}, {"SERVICE", "service"}, {"STATE", "state"}, {"DONE", "done"},
	{"TOTAL", "total"},	      {"AGE", "started"},     {"REASON", "reason"}, {NULL, NULL},
};
static const struct out_column node_columns[] = {
	{"NODE", "host"},         {"STATE", "state"},    {"VOTER", "voter"}, {"LEADER", "leader"},
	{"REPLICAS", "replicas"}, {"ENGINE", "engine"},  {"MESH", "mesh"},   {"VERSION", "version"},
	{"LABELS", "labels"},     {"REASON", "message"}, {NULL, NULL},
};
static const struct out_column cert_columns[] = {
	{"DOMAIN", "domain"}, {"STATE", "state"},	      {"EXPIRES", "not_after"},
	{"ISSUED", "issued"}, {"ENVIRONMENT", "environment"}, {"REASON", "message"},
	{NULL, NULL},
};

/* The optional DEPLOYMENT[/SERVICE] argument @n. */
static int take_filter(struct cli *cli, size_t n, const char **out_deployment,
		       const char **out_service, struct jaco_err *err)
{
	*out_deployment = NULL;
	*out_service = NULL;
	return cli_arg(cli, n)
		       ? cli_split_ref(cli, cli_arg(cli, n), out_deployment, out_service, err)
		       : 0;
}

int get_deployments(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_deployment_row *rows;
	size_t n;

	if (cli_view_report(cli, &view, err) < 0)
		return -(int)err->code;
	rows = jaco_report_deployments(&view, NULL, &cli->arena, &n);
	out_rows(cli, &wire_deployment_row_desc, rows, n, deployment_columns);
	return 0;
}

int get_replicas(struct cli *cli, struct jaco_err *err)
{
	const char *deployment;
	const char *service;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_replica_row *rows;
	size_t n;

	if (take_filter(cli, 0, &deployment, &service, err) < 0 ||
	    cli_view_report(cli, &view, err) < 0)
		return -(int)err->code;
	rows = jaco_report_replicas(&view, deployment, service, &cli->arena, &n);
	/* what is being deleted has replicas a little longer than a record */
	if (deployment && n == 0 && jaco_report_find(&view, deployment, service, err) < 0)
		return -(int)err->code;
	out_rows(cli, &wire_replica_row_desc, rows, n, replica_columns);
	return 0;
}

/* Nothing to show may mean that there is no such deployment. */
static int check_filter(struct jaco_view *view, const char *deployment, size_t n,
			struct jaco_err *err)
{
	return deployment && n == 0 ? jaco_report_find(view, deployment, NULL, err) : 0;
}

int get_routes(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_route_row *rows;
	size_t n;

	if (cli_view_report(cli, &view, err) < 0)
		return -(int)err->code;
	rows = jaco_report_routes(&view, cli_arg(cli, 0), &cli->arena, &n);
	if (check_filter(&view, cli_arg(cli, 0), n, err) < 0)
		return -(int)err->code;
	out_rows(cli, &wire_route_row_desc, rows, n, route_columns);
	return 0;
}

/* Data outlives its deployment, so a name that is none is no error. */
int get_volumes(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_volume_row *rows;
	size_t n;

	if (cli_view_report(cli, &view, err) < 0)
		return -(int)err->code;
	rows = jaco_report_volumes(&view, cli_arg(cli, 0), &cli->arena, &n);
	out_rows(cli, &wire_volume_row_desc, rows, n, volume_columns);
	return 0;
}

int get_ports(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_port_row *rows;
	size_t n;

	if (cli_view_report(cli, &view, err) < 0)
		return -(int)err->code;
	rows = jaco_report_ports(&view, cli_arg(cli, 0), &cli->arena, &n);
	if (check_filter(&view, cli_arg(cli, 0), n, err) < 0)
		return -(int)err->code;
	if (cli->format == CLI_TABLE)
		n = jaco_report_join_ports(rows, n);
	out_rows(cli, &wire_port_row_desc, rows, n, port_columns);
	return 0;
}

static int check_deployment(struct cli *cli, const char *name, struct jaco_err *err)
{
	struct wire_get req = {.key = jaco_arena_printf(&cli->arena, "/deployment/%s", name)};
	struct wire_got got;

	if (cli_call(cli, &wire_raftd_kv_get, &req, &got, err) < 0)
		return -(int)err->code;
	return got.entry ? 0
			 : jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
					name);
}

/* Every record below a prefix, as it is stored; those of one deployment when it is named. */
static int print_records(struct cli *cli, const char *prefix, const struct out_column *columns,
			 struct jaco_err *err)
{
	const char *deployment = cli_arg(cli, 0);
	struct wire_range req = {.prefix = prefix};
	const struct jaco_desc *desc = jaco_keyspace_find(prefix)->desc;
	struct wire_ranged got = {.more = true};
	size_t n = 0, cap = 0;
	char *rows = NULL;

	if (deployment)
		req.prefix = jaco_arena_printf(&cli->arena, "%s%s/", prefix, deployment);
	while (got.more) {
		if (cli_call(cli, &wire_raftd_kv_range, &req, &got, err) < 0)
			return -(int)err->code;
		rows = jaco_arena_grow(&cli->arena, rows, &cap, n + got.entries.n, desc->size);
		for (size_t i = 0; i < got.entries.n; i++) {
			const struct wire_entry *entry = &got.entries.v[i];

			if (jaco_unpack(desc, entry->value.data, entry->value.n, &cli->arena,
					rows + n++ * desc->size, err) < 0)
				return -(int)err->code;
			req.after = entry->key;
		}
	}
	if (deployment && n == 0 && check_deployment(cli, deployment, err) < 0)
		return -(int)err->code;
	out_rows(cli, desc, rows, n, columns);
	return 0;
}

int get_subnets(struct cli *cli, struct jaco_err *err)
{
	return print_records(cli, "/subnet/", subnet_columns, err);
}

int get_rollouts(struct cli *cli, struct jaco_err *err)
{
	return print_records(cli, "/rollout/", rollout_columns, err);
}

int get_certs(struct cli *cli, struct jaco_err *err)
{
	struct wire_cert_list got;

	if (cli_call(cli, &wire_raftd_cert_list, NULL, &got, err) < 0)
		return -(int)err->code;
	out_rows(cli, &wire_cert_row_desc, got.items.v, got.items.n, cert_columns);
	return 0;
}

/* What is wrong with a member that its own state does not say. */
static void add_reasons(struct cli *cli, struct wire_cluster_info *info)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	if (info->removed || cli_view_report(cli, &view, &ignored) < 0)
		return;
	for (size_t i = 0; i < info->members.n; i++) {
		struct wire_member *member = &info->members.v[i];
		struct jaco_conditions list = {.view = &view, .arena = &cli->arena};

		if (!member->message)
			jaco_conditions_node_add(&list, member->host);
		if (list.n && !list.v[0].is_note)
			member->message = jaco_conditions_item_what(&list.v[0], &cli->arena);
	}
}

/* Warns of an outdated state even if the output is for programs. */
static int read_members(struct cli *cli, struct wire_cluster_info *out_info, struct jaco_err *err)
{
	if (cli_call(cli, &wire_raftd_cluster_status, NULL, out_info, err) < 0)
		return -(int)err->code;
	if (out_info->removed)
		fprintf(stderr, "Warning: %s; this is the last known state\n",
			out_printable(&cli->arena, out_info->removed));
	else if (out_info->initialised && !out_info->quorum)
		fprintf(stderr, "Warning: the cluster has no majority; the states of other nodes "
				"may be outdated\n");
	add_reasons(cli, out_info);
	return 0;
}

int get_nodes(struct cli *cli, struct jaco_err *err)
{
	struct wire_cluster_info info;

	if (read_members(cli, &info, err) < 0)
		return -(int)err->code;
	out_rows(cli, &wire_member_desc, info.members.v, info.members.n, node_columns);
	return 0;
}

static void print_one(struct cli *cli, json_t *take_json)
{
	if (cli->format == CLI_TABLE)
		cli->format = CLI_YAML; /* one object reads best as YAML */
	out_json(cli, take_json, false);
}

/* A record and, under "literal", the documents it was made from. */
int get_deployment(struct cli *cli, struct jaco_err *err)
{
	const char *name = cli_arg(cli, 0);
	struct wire_get req = {.key = jaco_arena_printf(&cli->arena, "/deployment/%s", name)};
	struct wire_got got;
	struct wire_deployment record;
	struct wire_revision revision;
	json_t *json;

	if (cli_call(cli, &wire_raftd_kv_get, &req, &got, err) < 0)
		return -(int)err->code;
	if (!got.entry)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "no deployment %s", name);
	if (jaco_unpack(&wire_deployment_desc, got.entry->value.data, got.entry->value.n,
			&cli->arena, &record, err) < 0)
		return -(int)err->code;
	json = jaco_json_from_msg(&wire_deployment_desc, &record);
	req.key = jaco_arena_printf(&cli->arena, "/revision/%s/%llu", name,
				    (unsigned long long)record.revision);
	if (cli_call(cli, &wire_raftd_kv_get, &req, &got, err) >= 0 && got.entry &&
	    jaco_unpack(&wire_revision_desc, got.entry->value.data, got.entry->value.n, &cli->arena,
			&revision, err) >= 0)
		json_object_set_new(json, "literal",
				    jaco_json_from_msg(&wire_revision_desc, &revision));
	print_one(cli, json);
	return 0;
}

int get_replica(struct cli *cli, struct jaco_err *err)
{
	const char *id = cli_arg(cli, 0);
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_replica_row *rows;
	size_t n_found = 0;
	size_t n;

	if (cli_view_report(cli, &view, err) < 0)
		return -(int)err->code;
	rows = jaco_report_replicas(&view, NULL, NULL, &cli->arena, &n);
	for (size_t i = 0; i < n; i++) {
		if (!jaco_str_eq(rows[i].id, id))
			continue;
		if (n_found++ && cli->format == CLI_YAML)
			puts("---"); /* two while one replaces the other */
		print_one(cli, out_to_json(&wire_replica_row_desc, &rows[i]));
	}
	return n_found ? 0 : jaco_err_set(err, JACO_REPLICA_NOT_FOUND, "no replica %s", id);
}

int get_route(struct cli *cli, struct jaco_err *err)
{
	const char *domain = cli_arg(cli, 0);
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_route_row *rows;
	struct wire_route_row *mine;
	size_t n_mine = 0;
	size_t n;

	if (cli_view_report(cli, &view, err) < 0)
		return -(int)err->code;
	rows = jaco_report_routes(&view, NULL, &cli->arena, &n);
	mine = jaco_arena_alloc_n(&cli->arena, n, sizeof(*mine));
	for (size_t i = 0; i < n; i++)
		if (jaco_str_eq_nocase(rows[i].domain, domain))
			mine[n_mine++] = rows[i];
	if (n_mine)
		out_rows(cli, &wire_route_row_desc, mine, n_mine, route_columns);
	return n_mine ? 0 : jaco_err_set(err, JACO_ROUTE_NOT_FOUND, "no route for %s", domain);
}

int get_node(struct cli *cli, struct jaco_err *err)
{
	const char *host = cli_arg(cli, 0);
	struct wire_cluster_info info;

	if (read_members(cli, &info, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < info.members.n; i++) {
		if (jaco_str_eq(info.members.v[i].host, host)) {
			print_one(cli, out_to_json(&wire_member_desc, &info.members.v[i]));
			return 0;
		}
	}
	return jaco_err_set(err, JACO_NODE_NOT_FOUND, "no node %s", host);
}

/* --- status --- */

struct status_watch {
	struct cli *cli;
	struct screen screen; /* with --watch on a terminal */
	const char *deployment;
	const char *service;
	struct jaco_view view;
	struct jaco_facts facts;
	bool is_removed; /* this node, so that the only alarm is that */
	struct jaco_doubts doubts;
};

static void add_section(struct jaco_buf *out, const struct cli *cli, const struct jaco_desc *desc,
			const void *rows, size_t n, const struct out_column *columns)
{
	if (n == 0)
		return;
	jaco_buf_add_char(out, '\n');
	out_table(out, cli, desc, rows, n, columns);
}

/* Where to read what to do about the first that does not recover on its own. */
static void add_hint(struct jaco_buf *out, const struct cli *cli,
		     const struct wire_status_report *report)
{
	const char *name = NULL; /* "": more than one */

	for (size_t i = 0; i < report->deployments.n && report->needs_action && !cli->is_quiet;
	     i++) {
		const struct wire_deployment_row *row = &report->deployments.v[i];

		if (row->reason && (row->status != JACO_DEPLOYMENT_UPDATING || row->needs_look))
			name = name ? "" : row->name;
	}
	if (name)
		jaco_buf_printf(out, "\nTo see what to do, run `jaco explain%s%s`\n",
				*name ? " " : "", name);
}

/* Does anything need a person? */
static bool print_status(struct status_watch *watch, bool again)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	const struct cli *cli = watch->cli;
	struct wire_status_report report = jaco_report_status(
		&watch->view, watch->deployment, watch->service, &watch->facts, &arena);

	if (cli->format == CLI_JSON || cli->format == CLI_YAML) {
		out_json(cli, out_to_json(&wire_status_report_desc, &report), again);
		return report.needs_action;
	}
	for (size_t i = 0; i < report.alarms.n; i++)
		out_add_message(&out, cli->width,
				"ALARM: ", out_printable(&arena, report.alarms.v[i]));
	jaco_buf_printf(&out, "%s\n", report.summary);
	add_section(&out, cli, &wire_deployment_row_desc, report.deployments.v,
		    report.deployments.n, deployment_columns);
	add_section(&out, cli, &wire_replica_row_desc, report.replicas.v, report.replicas.n,
		    replica_columns);
	add_section(&out, cli, &wire_route_row_desc, report.routes.v, report.routes.n,
		    route_columns);
	report.ports.n = jaco_report_join_ports(report.ports.v, report.ports.n);
	add_section(&out, cli, &wire_port_row_desc, report.ports.v, report.ports.n, port_columns);
	add_section(&out, cli, &wire_backup_row_desc, report.backups.v, report.backups.n,
		    backup_columns);
	add_hint(&out, cli, &report);
	if (report.notes.n && !cli->is_quiet)
		jaco_buf_add_char(&out, '\n');
	for (size_t i = 0; i < report.notes.n && !cli->is_quiet; i++)
		out_add_message(&out, cli->width,
				"note: ", out_printable(&arena, report.notes.v[i]));
	if (watch->screen.cli) {
		screen_show(&watch->screen, &out);
		return report.needs_action;
	}
	if (again)
		jaco_buf_add_str(&out, "\n");
	fwrite(out.data, 1, out.n, stdout);
	fflush(stdout);
	return report.needs_action;
}

static void on_doubts(void *ctx)
{
	struct status_watch *watch = ctx;

	watch->facts.alarms = watch->doubts.alarms;
	(void)print_status(watch, true);
}

static void on_status_change(struct jaco_view *view, void *ctx)
{
	struct status_watch *watch = ctx;

	if (!watch->is_removed)
		jaco_doubts_ask(&watch->doubts);
	(void)print_status(watch, true);
}

static void on_window(void *ctx, char key)
{
	if (!key)
		(void)print_status(ctx, true);
}

/* Those of cluster status, and that this node is no member: what it would tell is history. */
static int read_alarms(struct status_watch *watch, struct jaco_err *err)
{
	struct cli *cli = watch->cli;
	struct wire_cluster_info info;

	if (cli_call(cli, &wire_raftd_cluster_status, NULL, &info, err) < 0)
		return -(int)err->code;
	watch->facts.alarms = info.alarms;
	watch->is_removed = info.removed != NULL;
	if (!info.removed)
		return 0;
	watch->facts.alarms.v = jaco_arena_alloc_n(&cli->arena, 1, sizeof(*watch->facts.alarms.v));
	watch->facts.alarms.v[0] = info.removed;
	watch->facts.alarms.n = 1;
	return 0;
}

int get_status(struct cli *cli, struct jaco_err *err)
{
	struct status_watch watch = {.cli = cli};
	bool follow = cli_opt(cli, "watch") != NULL;
	int rc = 0;

	if (cli_opt(cli, "without"))
		return without_run(cli, cli_opt(cli, "without"), err);
	if (take_filter(cli, 0, &watch.deployment, &watch.service, err) < 0 ||
	    read_alarms(&watch, err) < 0)
		return -(int)err->code;
	jaco_doubts_init(&watch.doubts, &cli->client, on_doubts, &watch);
	if (cli_view(cli, &watch.view, jaco_report_prefixes, follow ? on_status_change : NULL,
		     &watch, err) < 0)
		return -(int)err->code;
	if (watch.deployment)
		rc = jaco_report_find(&watch.view, watch.deployment, watch.service, err);
	watch.screen = (struct screen){.keys = "", .on_key = on_window, .ctx = &watch};
	if (rc >= 0 && follow && cli->is_tty && cli->format == CLI_TABLE)
		screen_open(&watch.screen, cli);
	if (rc >= 0 && print_status(&watch, follow) && cli_opt(cli, "exit-code"))
		rc = EXIT_WRONG;
	while (rc >= 0 && follow && cli->client.is_up && !watch.screen.is_done)
		jaco_loop_once(&cli->loop, 1000);
	screen_close(&watch.screen);
	if (rc >= 0 && follow && !watch.screen.is_done)
		rc = cli_lost(cli, err);
	jaco_doubts_fini(&watch.doubts);
	jaco_view_close(&watch.view);
	return rc;
}
