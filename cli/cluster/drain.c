/* SPDX-License-Identifier: Apache-2.0
 *
 * drain.c - jaco node drain, jaco node remove: replicas go elsewhere first. */
#include <stdio.h>
#include <unistd.h>

#include "cli/cluster/domain.h"
#include "cli/commands.h"
#include "cli/connect/ssh.h"
#include "cli/follow/await.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "cli/volume/inventory.h"
#include "cli/volume/leftover.h"
#include "cli/volume/pauses.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/delegation.h"
#include "libjaco/status/report/changes.h"
#include "libjaco/status/report/report.h"

#define KEPT_WIDTH 60
#define ANONYMOUS_STAYS                                                                            \
	"%s: data in anonymous volumes stays on %s, and the service starts without it elsewhere"

struct drained {
	struct cli *cli;
	struct jaco_shown *shown;
	const char *host;
	bool is_removal; /* it does not wait for an unreachable node */
	enum jaco_liveness liveness;
};

/* It is on @host, and ends there or is to run elsewhere: not so what is bound to its node. */
static bool has_to_go(const struct wire_replica_row *rows, size_t n,
		      const struct wire_replica_row *row, const char *host)
{
	if (!jaco_str_eq(row->node, host))
		return false;
	if (row->state == JACO_REPLICA_DRAINING || row->state == JACO_REPLICA_STOPPED)
		return true;
	for (size_t i = 0; i < n; i++)
		if (jaco_str_eq(rows[i].id, row->id) && !jaco_str_eq(rows[i].node, host))
			return true;
	return false;
}

/* Replicas that leave the node, wherever they are by now. */
static void show_moves(struct drained *drained, const struct jaco_view *view,
		       struct jaco_arena *arena)
{
	size_t n;
	struct wire_replica_row *rows = jaco_report_replicas(view, NULL, NULL, arena, &n);

	for (size_t i = 0; i < n; i++) {
		const char *key = jaco_arena_printf(arena, "moving %s", rows[i].id);

		if (!jaco_shown_has(drained->shown, key) &&
		    !has_to_go(rows, n, &rows[i], drained->host))
			continue;
		if (jaco_shown_is_news(&drained->shown, key, ""))
			out_say(drained->cli, "%s is leaving %s", rows[i].id, drained->host);
		wait_tell_replica(drained->cli, &drained->shown, view, &rows[i], arena);
	}
}

/* The node's silence would otherwise look like a slow drain. */
static void drain_tell_liveness(struct drained *drained, const struct jaco_view *view)
{
	const struct wire_obs_liveness *live =
		jaco_view_getf(view, "/obs/node/%s/liveness", drained->host);
	enum jaco_liveness now = live && !live->indirect ? live->state : JACO_LIVENESS_ALIVE;

	if (now == drained->liveness)
		return;
	drained->liveness = now;
	if (now == JACO_LIVENESS_ALIVE)
		out_say(drained->cli, "%s responds again", drained->host);
	else if (now == JACO_LIVENESS_SUSPECT)
		out_say(drained->cli,
			"%s is silent: waiting until it responds or counts as unreachable",
			drained->host);
	else if (!drained->is_removal)
		out_say(drained->cli,
			"%s is unreachable: waiting until it returns or its replicas run elsewhere",
			drained->host);
}

static int drain_check(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct drained *drained = ctx;
	const char *host = drained->host;
	const struct wire_node *node = jaco_keys_find_node(view, host);

	show_moves(drained, view, &arena);
	drain_tell_liveness(drained, view);
	if (!node)
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "%s was removed during the drain",
				    host);
	if (drained->is_removal && drained->liveness == JACO_LIVENESS_UNREACHABLE) {
		out_say(drained->cli, "%s became unreachable during the drain; it is cordoned",
			host);
		return 1;
	}
	if (node->intent == JACO_NODE_INTENT_DRAINING)
		return 0;
	if (node->drain_code)
		return jaco_err_set(err, JACO_TIMEOUT, "%s: %s; %s stays cordoned",
				    node->drain_code,
				    node->drain_message ? node->drain_message : "", host);
	if (node->intent != JACO_NODE_INTENT_CORDONED)
		return jaco_err_set(err, JACO_CONFLICT, "%s was uncordoned during the drain", host);
	out_say(drained->cli, "%s is %s and cordoned", host,
		node->drain_message ? node->drain_message : "drained");
	return 1;
}

/* Says what moves until the node is empty and cordoned.  The scheduler's limit ends it, so there is
 * none here.  With @is_removal, it also succeeds when the node becomes unreachable: raftd then
 * decides as for any unreachable node.
 * Errors: TIMEOUT (given up: drain_timeout), CONFLICT (called off), NODE_NOT_FOUND, UNAVAILABLE. */
static int follow(struct cli *cli, const char *host, bool is_removal, struct jaco_err *err)
{
	struct drained drained = {.cli = cli,
				  .host = host,
				  .is_removal = is_removal,
				  .liveness = JACO_LIVENESS_ALIVE};
	jaco_auto(await) struct await await = {.cli = cli, .what = "the drain"};
	int rc;

	out_say(cli, "waiting for the replicas to leave %s", host);
	rc = await_until(&await, AWAIT_FOREVER, drain_check, &drained, err);
	jaco_shown_fini(&drained.shown);
	return rc < 0 ? rc : domain_await_release(&await, host, err);
}

/* What is written to volumes that nobody named stays, and its service begins anew elsewhere: people
 * are asked, and programs, which have counted on it, are told.  1: go on. */
static int ask_nameless(struct cli *cli, const struct wire_node_ref *req, struct jaco_err *err)
{
	struct jaco_view view;
	const char *names, *text;

	if (cli_view_report(cli, &view, err) < 0)
		return -(int)err->code;
	names = inventory_anonymous_users(cli, &view, req->host);
	jaco_view_close(&view);
	if (!*names)
		return 1;
	text = jaco_arena_printf(&cli->arena, ANONYMOUS_STAYS, names, req->host);
	if (!req->force && isatty(STDIN_FILENO) && cli->is_tty)
		return cli_confirm(cli, jaco_arena_printf(&cli->arena, "%s. Continue?", text),
				   "force", err);
	fprintf(stderr, "Warning: %s\n", text);
	return 1;
}

static void drain_print_moves(FILE *out, const char *host, const struct leftover_moves *moves)
{
	if (moves->n)
		fprintf(out, "To move the data of %s to another node, run:\n", host);
	for (size_t i = 0; i < moves->n; i++)
		fprintf(out, "  jaco volume move %s %s\n", moves->data[i], moves->target);
}

static void drain_advise_moves(struct cli *cli, const char *host)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_err ignored = JACO_ERR_INIT;
	struct leftover_moves moves;

	if (cli_view_report(cli, &view, &ignored) < 0)
		return;
	moves = leftover_find_moves(cli, &view, host);
	drain_print_moves(stderr, host, &moves);
}

/* Names the commands that take data along, whether it keeps the node from being drained or stays
 * on it. */
static int begin_drain(struct cli *cli, const struct wire_node_ref *req, struct wire_changed *out,
		       struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct leftover_moves moves;
	int rc;

	if (cli_view_report(cli, &view, err) < 0)
		return -(int)err->code;
	moves = leftover_find_moves(cli, &view, req->host);
	rc = cli_call(cli, &wire_raftd_node_drain, req, out, err);
	JACO_VIEW_FOREACH_RECORD(&view, "/standby/", wire_standby, standby)
		if (rc >= 0 && jaco_str_eq(standby->from_node, req->host))
			(void)pauses_print(cli, &view, standby);
	if (rc >= 0 || err->code == JACO_CONFLICT)
		drain_print_moves(stderr, req->host, &moves);
	return rc;
}

/* One row for each service that cannot leave @host; a confined token may not ask. */
static struct wire_without_answer drain_list_blockers(struct cli *cli, const char *host)
{
	struct wire_without_query req = {.host = host, .planned = true, .drain = true};
	struct wire_without_answer got;
	size_t n = 0;

	if (cli_call(cli, &wire_schedd_without, &req, &got, NULL) < 0)
		return (struct wire_without_answer){.has = 0};
	for (size_t i = 0; i < got.replicas.n; i++) {
		const struct wire_without_row *row = &got.replicas.v[i];
		const struct wire_without_row *last = n ? &got.replicas.v[n - 1] : NULL;

		if (jaco_str_eq(row->code, "blocks") &&
		    !(last && jaco_str_eq(last->deployment, row->deployment) &&
		      jaco_str_eq(last->service, row->service)))
			got.replicas.v[n++] = *row;
	}
	got.replicas.n = n;
	return got;
}

static void drain_print_blockers(const struct wire_without_answer *blockers)
{
	if (blockers->replicas.n > 0)
		printf("These services will block the drain:\n");
	for (size_t i = 0; i < blockers->replicas.n; i++)
		printf("  %s/%s: %s\n", blockers->replicas.v[i].deployment,
		       blockers->replicas.v[i].service, blockers->replicas.v[i].message);
	if (blockers->replicas.n > 0 && blockers->omitted)
		printf("  ... and %u more replicas\n", blockers->omitted);
}

/* raftd's @plan, with the data that the command line has found. */
static void drain_print_json(const struct cli *cli, const struct wire_drain_plan *plan,
			     const struct leftover_moves *moves,
			     const struct wire_without_answer *blockers, const char *warning)
{
	json_t *out = out_to_json(&wire_drain_plan_desc, plan), *rows = json_array();

	for (size_t i = 0; i < moves->n; i++)
		json_array_append_new(rows, json_pack("{s:s, s:s}", "data", moves->data[i], "node",
						      moves->target));
	json_object_set_new(out, "moves", rows);
	rows = json_array();
	for (size_t i = 0; i < blockers->replicas.n; i++)
		json_array_append_new(
			rows, out_to_json(&wire_without_row_desc, &blockers->replicas.v[i]));
	json_object_set_new(out, "blockers", rows);
	if (warning)
		json_object_set_new(out, "warning", json_string(warning));
	out_json(cli, out, false);
}

/* What a drain would ask, suggest and do. */
static int drain_print_plan(struct cli *cli, const struct wire_node_ref *req, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_drain_plan plan = {.has = 0};
	const char *host = req->host, *names, *warning;
	struct wire_without_answer blockers;
	struct leftover_moves moves;

	if (cli_call(cli, &wire_raftd_node_drain_plan, req, &plan, err) < 0 ||
	    cli_view_report(cli, &view, err) < 0)
		return jaco_err_pass(err);
	if (!jaco_keys_find_node(&view, host))
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "there is no node %s", host);
	names = inventory_anonymous_users(cli, &view, host);
	warning = *names ? jaco_arena_printf(&cli->arena, ANONYMOUS_STAYS, names, host) : NULL;
	moves = leftover_find_moves(cli, &view, host);
	blockers = drain_list_blockers(cli, host);
	if (cli->format == CLI_JSON || cli->format == CLI_YAML) {
		drain_print_json(cli, &plan, &moves, &blockers, warning);
		return 0;
	}
	if (warning)
		printf("Warning: %s\n", warning);
	drain_print_blockers(&blockers);
	drain_print_moves(stdout, host, &moves);
	for (size_t i = 0; i < plan.standbys.n; i++)
		if (pauses_print(cli, &view, &plan.standbys.v[i]) == 0)
			printf("%s/%s switches to its standby on %s\n",
			       plan.standbys.v[i].deployment, plan.standbys.v[i].service,
			       plan.standbys.v[i].node);
	if (plan.refusal && !req->force)
		printf("The drain would be refused: %s\n", plan.refusal);
	else if (!warning && !moves.n && !plan.refusal && !blockers.replicas.n)
		out_say(cli, "%s has no data that needs to move first", host);
	return 0;
}

int node_drain(struct cli *cli, struct jaco_err *err)
{
	struct wire_node_ref req = {.host = cli_arg(cli, 0),
				    .force = cli_opt(cli, "force") != NULL};
	struct wire_changed got;
	int rc;

	if (cli_duration(cli, "drain-timeout", "5m", &req.drain_limit_ms, err) < 0)
		return -(int)err->code;
	if (cli_opt(cli, "dry-run"))
		return drain_print_plan(cli, &req, err);
	rc = ask_nameless(cli, &req, err);
	if (rc <= 0)
		return rc < 0 ? rc : 1;
	if (begin_drain(cli, &req, &got, err) < 0)
		return -(int)err->code;
	if (!cli_opt(cli, "no-wait"))
		return follow(cli, req.host, false, err);
	(void)out_message(cli, &wire_changed_desc, &got);
	out_say(cli, "%s is draining; jaco get nodes shows how many replicas are left", req.host);
	return 0;
}

/* @out has no host when there is no such member. */
static int find_member(struct cli *cli, const char *host, struct wire_member *out, bool *out_alone,
		       struct jaco_err *err)
{
	struct wire_cluster_info info;

	*out = (struct wire_member){.has = 0};
	if (cli_call(cli, &wire_raftd_cluster_status, NULL, &info, err) < 0)
		return -(int)err->code;
	*out_alone = info.members.n == 1;
	for (size_t i = 0; i < info.members.n; i++)
		if (jaco_str_eq(info.members.v[i].host, host))
			*out = info.members.v[i];
	return 0;
}

/* What was written about the machine goes with the member, and services may ask for it. */
static void tell_labels(struct cli *cli, const struct wire_member *member)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	if (member->labels.n == 0)
		return;
	for (size_t i = 0; i < member->labels.n; i++) {
		jaco_buf_printf(&text, " %s=", member->labels.v[i].key);
		ssh_add_quoted(&text, member->labels.v[i].value);
	}
	out_say(cli, "if it joins again, restore its labels with: jaco node label %s%s",
		member->host, jaco_buf_str(&text));
}

static int drain_read_zone(struct cli *cli, const char *host, bool *out_has_address,
			   bool *out_is_name_server, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_delegation delegation;

	if (cli_view_report(cli, &view, err) < 0)
		return jaco_err_pass(err);
	delegation = jaco_delegation_of(&view, &cli->arena);
	*out_has_address = domain_has_address(&view, host);
	*out_is_name_server = jaco_str_is_in(host, delegation.hosts, delegation.n_hosts);
	return 0;
}

/* Once the node has left, status no longer names them. */
static const char *drain_find_kept(struct cli *cli, const char *host)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_obs_engine *engine =
		cli_view_report(cli, &view, &JACO_ERR_INIT) < 0
			? NULL
			: jaco_view_getf(&view, "/obs/node/%s/engine", host);
	struct wire_strs names = {.n = 0};

	for (size_t i = 0; engine && i < engine->kept.n; i++) {
		const char *name =
			jaco_arena_printf(&cli->arena, "%s/%s", engine->kept.v[i].deployment,
					  engine->kept.v[i].service);

		if (!wire_strs_has(&names, name))
			wire_strs_add(&names, name, &cli->arena);
	}
	return names.n ? jaco_changes_list(names.v, names.n, KEPT_WIDTH, &cli->arena) : NULL;
}

int node_remove(struct cli *cli, struct jaco_err *err)
{
	struct wire_node_ref req = {.host = cli_arg(cli, 0),
				    .force = cli_opt(cli, "force") != NULL};
	struct wire_member member;
	bool is_alone = false, has_address = false, is_name_server = false;
	const char *kept;
	bool must_drain;
	int rc;

	if (cli_duration(cli, "drain-timeout", "5m", &req.drain_limit_ms, err) < 0 ||
	    find_member(cli, req.host, &member, &is_alone, err) < 0 ||
	    (!is_alone && drain_read_zone(cli, req.host, &has_address, &is_name_server, err) < 0))
		return -(int)err->code;
	rc = is_alone ? 1 : ask_nameless(cli, &req, err);
	if (rc <= 0)
		return rc < 0 ? rc : 1;
	/* one that is up and hosts something is drained first */
	must_drain = !is_alone && (member.replicas > 0 || has_address) &&
		     member.state != JACO_NODE_UNREACHABLE;
	if (must_drain &&
	    (begin_drain(cli, &req, NULL, err) < 0 || follow(cli, req.host, true, err) < 0)) {
		if (!req.force)
			return -(int)err->code;
		out_say(cli, "some replicas could not be moved: %s", err->text);
		*err = JACO_ERR_INIT;
	}
	kept = drain_find_kept(cli, req.host);
	if (cli_call_print(cli, &wire_raftd_node_remove, &req, NULL, err) < 0) {
		if (err->code == JACO_CONFLICT && !must_drain)
			drain_advise_moves(cli, req.host);
		return jaco_err_pass(err);
	}
	out_say(cli, "%s is removed from the cluster; its containers stop once it learns that",
		req.host);
	tell_labels(cli, &member);
	if (kept)
		out_say(cli,
			"it keeps files that %s wrote outside volumes. Before you give up that "
			"server, copy its /var/lib/jaco/runtimed/kept/*.tar",
			kept);
	if (is_name_server)
		out_say(cli, "it was a name server. To see which DNS records to change, run: jaco "
			     "cluster domain");
	return 0;
}
