/* SPDX-License-Identifier: Apache-2.0
 *
 * drain.c - jaco node drain, jaco node remove: replicas go elsewhere first. */
#include <stdio.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/connect/ssh.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "cli/volume/inventory.h"
#include "cli/volume/leftover.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/status/report.h"
#include "libjaco/status/standby.h"

#define ANONYMOUS_STAYS                                                                            \
	"%s: data in anonymous volumes stays on %s, and the service starts without it elsewhere"
#define TO_MOVE "To move the data of %s to another node, run:\n%s"

static int take_limit(struct cli *cli, struct wire_node_ref *req, struct jaco_err *err)
{
	const char *text = cli_opt(cli, "drain-timeout");
	int64_t ms = 0;

	if (text && (!jaco_duration_parse(text, &ms) || ms <= 0))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--drain-timeout %s is not a duration such as 5m", text);
	req->drain_limit_ms = (uint64_t)ms;
	return 0;
}

struct drained {
	struct cli *cli;
	struct jaco_shown *shown;
	const char *host;
	bool is_removal; /* it does not wait for an unreachable node */
	enum jaco_liveness liveness;
	bool is_over;
	bool is_member;
	enum jaco_node_intent intent;
	char *code;
	char *message;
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
static void show_moves(struct drained *drained, struct jaco_view *view, struct jaco_arena *arena)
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

static bool drain_is_cut_short(const struct drained *drained)
{
	return drained->is_removal && drained->liveness == JACO_LIVENESS_UNREACHABLE;
}

static void on_drain_change(struct jaco_view *view, void *ctx)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct drained *drained = ctx;
	const struct wire_node *node = jaco_keys_find_node(view, drained->host);

	if (drained->is_over)
		return;
	show_moves(drained, view, &arena);
	drain_tell_liveness(drained, view);
	if (node && node->intent == JACO_NODE_INTENT_DRAINING && !drain_is_cut_short(drained))
		return;
	drained->is_over = true;
	drained->is_member = node != NULL;
	drained->intent = node ? node->intent : JACO_NODE_INTENT_END;
	jaco_free(drained->code);
	jaco_free(drained->message);
	drained->code = node && node->drain_code ? jaco_strdup(node->drain_code) : NULL;
	drained->message = node && node->drain_message ? jaco_strdup(node->drain_message) : NULL;
}

static int end_of_drain(struct drained *drained, struct jaco_err *err)
{
	const char *host = drained->host;

	if (!drained->is_over) {
		(void)cli_lost(drained->cli, err);
		return jaco_err_wrap(err, "%s is still draining", host);
	}
	if (!drained->is_member)
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "%s was removed during the drain",
				    host);
	if (drain_is_cut_short(drained)) {
		out_say(drained->cli, "%s became unreachable during the drain; it is cordoned",
			host);
		return 0;
	}
	if (drained->code)
		return jaco_err_set(err, JACO_TIMEOUT, "%s: %s; %s stays cordoned", drained->code,
				    drained->message ? drained->message : "", host);
	if (drained->intent != JACO_NODE_INTENT_CORDONED)
		return jaco_err_set(err, JACO_CONFLICT, "%s was uncordoned during the drain", host);
	out_say(drained->cli, "%s is %s and cordoned", host,
		drained->message ? drained->message : "drained");
	return 0;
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
	struct jaco_view view;
	int rc;

	out_say(cli, "waiting for the replicas to leave %s", host);
	if (cli_view(cli, &view, jaco_report_prefixes, on_drain_change, &drained, err) < 0)
		return -(int)err->code;
	on_drain_change(&view, &drained);
	while (!drained.is_over && cli->client.is_up)
		jaco_loop_once(&cli->loop, 500);
	jaco_view_close(&view);
	rc = end_of_drain(&drained, err);
	jaco_shown_fini(&drained.shown);
	jaco_free(drained.code);
	jaco_free(drained.message);
	return rc;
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

/* Names the commands that take data along, whether it keeps the node from being drained or stays
 * on it. */
static int begin_drain(struct cli *cli, const struct wire_node_ref *req, struct wire_changed *out,
		       struct jaco_err *err)
{
	struct jaco_view view;
	const char *moves;
	int rc;

	if (cli_view_report(cli, &view, err) < 0)
		return -(int)err->code;
	moves = leftover_move_commands(cli, &view, req->host);
	jaco_view_close(&view);
	rc = cli_call(cli, &wire_raftd_node_drain, req, out, err);
	if (*moves && (rc >= 0 || err->code == JACO_CONFLICT))
		fprintf(stderr, TO_MOVE, req->host, moves);
	return rc;
}

static int drain(struct cli *cli, const struct wire_node_ref *req, bool is_removal,
		 struct jaco_err *err)
{
	struct wire_changed got;

	if (begin_drain(cli, req, &got, err) < 0)
		return -(int)err->code;
	return follow(cli, req->host, is_removal, err);
}

/* What a drain would ask and suggest. */
static int drain_print_plan(struct cli *cli, const char *host, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const char *names, *moves;
	const struct wire_standby_row *standbys;
	size_t n;

	if (cli_view_report(cli, &view, err) < 0)
		return jaco_err_pass(err);
	if (!jaco_keys_find_node(&view, host))
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "there is no node %s", host);
	names = inventory_anonymous_users(cli, &view, host);
	moves = leftover_move_commands(cli, &view, host);
	if (*names)
		printf("Warning: " ANONYMOUS_STAYS "\n", names, host);
	if (*moves)
		printf(TO_MOVE, host, moves);
	standbys = jaco_standby_rows(&view, NULL, &cli->arena, &n);
	for (size_t i = 0; i < n; i++)
		if (jaco_str_eq(standbys[i].primary, host))
			printf("%s/%s is stopped briefly, and its standby on %s takes over.\n",
			       standbys[i].deployment, standbys[i].service, standbys[i].node);
	if (!*names && !*moves)
		out_say(cli, "%s has no data that needs to move first", host);
	return 0;
}

int node_drain(struct cli *cli, struct jaco_err *err)
{
	struct wire_node_ref req = {.host = cli_arg(cli, 0),
				    .force = cli_opt(cli, "force") != NULL};
	struct wire_changed got;
	int rc;

	if (take_limit(cli, &req, err) < 0)
		return -(int)err->code;
	if (cli_opt(cli, "dry-run"))
		return drain_print_plan(cli, req.host, err);
	rc = ask_nameless(cli, &req, err);
	if (rc <= 0)
		return rc < 0 ? rc : 1;
	if (!cli_opt(cli, "no-wait"))
		return drain(cli, &req, false, err);
	if (begin_drain(cli, &req, &got, err) < 0)
		return -(int)err->code;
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

int node_remove(struct cli *cli, struct jaco_err *err)
{
	struct wire_node_ref req = {.host = cli_arg(cli, 0),
				    .force = cli_opt(cli, "force") != NULL};
	struct wire_changed got;
	struct wire_member member;
	bool is_alone = false;
	int rc;

	if (take_limit(cli, &req, err) < 0 ||
	    find_member(cli, req.host, &member, &is_alone, err) < 0)
		return -(int)err->code;
	rc = is_alone ? 1 : ask_nameless(cli, &req, err);
	if (rc <= 0)
		return rc < 0 ? rc : 1;
	/* one that is up and hosts something is drained first */
	if (!is_alone && member.replicas > 0 && member.state != JACO_NODE_UNREACHABLE &&
	    drain(cli, &req, true, err) < 0) {
		if (!req.force)
			return -(int)err->code;
		out_say(cli, "some replicas could not be moved: %s", err->text);
		*err = JACO_ERR_INIT;
	}
	if (cli_call_print(cli, &wire_raftd_node_remove, &req, &got, err) < 0)
		return -(int)err->code;
	out_say(cli, "%s is removed from the cluster; its containers stop when it reconnects",
		req.host);
	tell_labels(cli, &member);
	return 0;
}
