/* SPDX-License-Identifier: Apache-2.0
 *
 * top_show.c - jaco top: shows the load live on a terminal, and prints it once otherwise. */
#include <stdio.h>

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/inspect/get.h"
#include "cli/inspect/top.h"
#include "cli/inspect/top_paths.h"
#include "cli/terminal/out.h"
#include "cli/terminal/screen.h"
#include "libjaco/base/str.h"
#include "libjaco/status/report/report.h"

#define LIVE_MS 2000
#define ONCE_MS 1000

static const struct out_column node_columns[] = {
	{"NODE", "node"},
	{"CPU", "cpu_permille"},
	{"CORES", "cpus"},
	{"MEMORY", "memory_used_bytes"},
	{"TOTAL", "memory_bytes"},
	{"REPLICAS", "replicas"},
	{"FINISHING", "finishing"},
	{"SILENT DAEMONS", "silent"},
	{NULL, NULL},
};
static const struct out_column replica_columns[] = {
	{"REPLICA", "replica"},     {"NODE", "node"}, {"CPU", "cpu_permille"},
	{"MEMORY", "memory_bytes"}, {NULL, NULL},
};
static const struct out_column route_columns[] = {
	{"ROUTE", "route"},
	{"REQUESTS", "requests_per_1000s"},
	{"FAILED", "failures_per_1000s"},
	{"WAITING", "waiting"},
	{"MEDIAN", "median_us"},
	{"P99", "slow_us"},
	{"SENT/S", "sent_bytes"},
	{NULL, NULL},
};

/* Also list members that sent no metrics. */
static int top_add_unresponsive(struct cli *cli, struct top_scrape *scrape, struct jaco_err *err)
{
	static const char all[] = "jaco_raftd_daemon_up{daemon=\"all\"} 0\n";
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_cluster_info info;

	if (jaco_client_sync(&cli->client, &wire_raftd_cluster_status, NULL, CLI_CALL_MS, &arena,
			     &info, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < info.members.n; i++)
		if (!jaco_strmap_find(&scrape->nodes, info.members.v[i].host))
			top_parse(scrape, info.members.v[i].host, all);
	return 0;
}

static int top_collect(struct cli *cli, struct top_scrape *out, struct jaco_err *err)
{
	struct wire_metrics_query all = {.has = 0};

	top_scrape_fini(out);
	if (cli_connect(cli, err) < 0)
		return -(int)err->code;
	out->at_ms = jaco_loop_now(&cli->loop).ns / JACO_MS;
	if (cli_stream(cli, &wire_raftd_metrics_stream, &all, top_on_metrics, out, err) < 0)
		return -(int)err->code;
	return top_add_unresponsive(cli, out, err);
}

struct live {
	struct cli *cli;
	struct screen screen;
	struct jaco_arena arena; /* holds @report */
	struct wire_top_report report;
	enum top_order order;
};

static void top_add_unmeasured(struct jaco_buf *out, const struct wire_top_report *report,
			       const struct wire_top_node *node)
{
	size_t n = 0;

	for (size_t i = 0; i < report->replicas.n; i++)
		n += jaco_str_eq(report->replicas.v[i].node, node->node);
	if (n < node->replicas)
		jaco_buf_printf(out, "%s has measured only %zu of its %u replicas so far\n",
				node->node, n, node->replicas);
}

static void top_add_report(struct jaco_buf *out, const struct cli *cli,
			   const struct wire_top_report *report)
{
	table_add_section(out, cli, &wire_top_node_desc, report->nodes.v, report->nodes.n,
			  node_columns);
	table_add_section(out, cli, &wire_node_disk_desc, report->disks.v, report->disks.n,
			  get_disk_columns);
	table_add_section(out, cli, &wire_top_route_desc, report->routes.v, report->routes.n,
			  route_columns);
	table_add_section(out, cli, &wire_top_replica_desc, report->replicas.v, report->replicas.n,
			  replica_columns);
	for (size_t i = 0; i < report->nodes.n; i++)
		top_add_unmeasured(out, report, &report->nodes.v[i]);
}

static void live_show(struct live *live)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	top_sort(&live->report, live->order);
	top_add_report(&out, live->cli, &live->report);
	screen_show(&live->screen, &out);
}

static void live_on_key(void *ctx, char key)
{
	struct live *live = ctx;

	if (key == 's')
		live->order = (live->order + 1) % TOP_ORDERS;
	if (live->report.nodes.n)
		live_show(live);
}

static void top_print_once(const struct cli *cli, const struct wire_top_report *report)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	if (out_message(cli, &wire_top_report_desc, report))
		return;
	top_add_report(&out, cli, report);
	fwrite(out.data, 1, out.n, stdout);
}

static void live_wait(struct live *live, int64_t ms)
{
	struct jaco_loop *loop = &live->cli->loop;
	struct jaco_time end = jaco_time_add_ms(jaco_loop_now(loop), ms);
	int64_t left;

	while (!live->screen.is_done && (left = jaco_time_diff_ms(end, jaco_loop_now(loop))) > 0)
		jaco_loop_once(loop, left);
}

/* A node that must query its engine reports a sample only on the next scrape. */
static int live_run(struct live *live, bool is_live, struct jaco_err *err)
{
	struct top_scrape scrapes[2] = {{.at_ms = 0}, {.at_ms = 0}};
	int rc = top_collect(live->cli, &scrapes[0], err);

	for (size_t i = 1; rc >= 0 && !live->screen.is_done; i++) {
		live_wait(live, i > 2 ? LIVE_MS : ONCE_MS);
		rc = top_collect(live->cli, &scrapes[i % 2], err);
		if (rc < 0 || (!is_live && i < 2))
			continue;
		jaco_arena_fini(&live->arena);
		live->report = top_report(&scrapes[(i + 1) % 2], &scrapes[i % 2], &live->arena);
		if (!is_live) {
			top_print_once(live->cli, &live->report);
			break;
		}
		live_show(live);
	}
	top_scrape_fini(&scrapes[0]);
	top_scrape_fini(&scrapes[1]);
	return rc;
}

/* --- the paths of a deployment --- */

static void top_add_ranking(struct jaco_buf *out, const struct cli *cli, const char *title,
			    const struct wire_top_path *rows, size_t n)
{
	const struct out_column columns[] = {
		{title, "path"},        {"ROUTE", "route"},        {"REQUESTS", "requests"},
		{"FAILED", "failures"}, {"AVERAGE", "average_us"}, {"LONGEST", "longest_us"},
		{NULL, NULL},
	};

	table_add_section(out, cli, &wire_top_path_desc, rows, n, columns);
}

static void top_add_paths(struct jaco_buf *out, const struct cli *cli,
			  const struct wire_top_paths *report, struct jaco_arena *arena)
{
	jaco_buf_printf(out, "%s %s in the last 5 to 10 minutes%s\n",
			report->slowest.n ? "Requests to" : "No requests to", cli_arg(cli, 0),
			report->slowest.n && !report->failing.n ? "; none failed" : "");
	for (size_t i = 0; i < report->problems.n; i++)
		jaco_buf_printf(out, "warning: %s is not counted: %s\n",
				out_printable(arena, report->problems.v[i].key),
				out_printable(arena, report->problems.v[i].value));
	top_add_ranking(out, cli, "SLOWEST", report->slowest.v, report->slowest.n);
	top_add_ranking(out, cli, "FAILING", report->failing.v, report->failing.n);
}

static int top_show_paths(struct live *live, const struct wire_deployment_ref *req,
			  struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct top_paths paths = {.problems.n = 0};
	int rc =
		cli_stream(live->cli, &wire_proxyd_load_paths, req, top_paths_on_load, &paths, err);
	struct wire_top_paths report = top_paths_rank(&paths);

	top_add_paths(&out, live->cli, &report, &paths.arena);
	if (rc >= 0 && live->screen.cli)
		screen_show(&live->screen, &out);
	else if (rc >= 0 && !out_message(live->cli, &wire_top_paths_desc, &report))
		fwrite(out.data, 1, out.n, stdout);
	top_paths_fini(&paths);
	return rc;
}

static int top_find_deployment(struct cli *cli, struct wire_deployment_ref *out,
			       struct jaco_err *err)
{
	static const char *const prefixes[] = {"/deployment/", NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	if (cli_split_ref(cli, cli_arg(cli, 0), &out->deployment, &out->service, err) < 0 ||
	    deployment_view_load(cli, &view, prefixes, out->deployment, err) < 0)
		return jaco_err_pass(err);
	return jaco_report_find(&view, out->deployment, out->service, err);
}

static void top_ignore_key(void *ctx, char key)
{
}

static int top_run_paths(struct cli *cli, bool is_live, struct jaco_err *err)
{
	struct live live = {.cli = cli, .screen = {.keys = "", .on_key = top_ignore_key}};
	struct wire_deployment_ref req = {.deployment = NULL};
	int rc = top_find_deployment(cli, &req, err);

	if (rc < 0)
		return rc;
	if (is_live)
		screen_open(&live.screen, cli);
	while (!live.screen.is_done && (rc = top_show_paths(&live, &req, err)) >= 0 && is_live)
		live_wait(&live, LIVE_MS);
	screen_close(&live.screen);
	return rc;
}

int top_run(struct cli *cli, struct jaco_err *err)
{
	bool is_live = cli->is_tty && cli->format == CLI_TABLE;
	struct live live = {.cli = cli, .arena = JACO_ARENA_INIT};
	int rc = cli_connect(cli, err); /* before switching to the alternate screen */

	if (rc < 0)
		return rc;
	if (cli->n_args > 0)
		return top_run_paths(cli, is_live, err);
	live.screen = (struct screen){.keys = "s sort", .on_key = live_on_key, .ctx = &live};
	if (is_live)
		screen_open(&live.screen, cli);
	rc = live_run(&live, is_live, err);
	screen_close(&live.screen);
	jaco_arena_fini(&live.arena);
	return rc;
}
