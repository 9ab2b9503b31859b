/* SPDX-License-Identifier: Apache-2.0
 *
 * node.c - changes a member's record: cordon, drain, handover, labels and SSH address. */
#include <string.h>

#include "daemons/deployd/operation/promotion.h"
#include "daemons/raftd/member/absence.h"
#include "daemons/raftd/member/member.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/limits.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/drain.h"
#include "libjaco/rules/sites.h"
#include "libjaco/rules/standby.h"

#define AUDIT_BYTES 4096 /* of labels changed at once; more are not all named */

static int read_node(struct raftd *raftd, struct jaco_call *call, const char *host,
		     struct wire_node *out_node, uint64_t *out_revision, struct jaco_err *err)
{
	int rc = store_get(&raftd->node.store, jaco_keys_node(call->arena, host), &wire_node_desc,
			   call->arena, out_node, out_revision, err);

	if (rc == 0)
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "there is no node %s", host);
	return rc;
}

/* --- may it be drained? --- */

static struct jaco_drain_facts drain_read_facts(const struct api_facts *facts, const char *host,
						const struct wire_deployment *deployment,
						const struct wire_service *service, bool is_done)
{
	jaco_auto(jaco_arena) struct jaco_arena scratch = JACO_ARENA_INIT;
	struct jaco_copies copies = jaco_copies_read(facts->view, deployment, &scratch);
	bool is_early;
	const struct jaco_site *site =
		&jaco_sites_decide(&copies, &is_early)[service - deployment->services.v];
	bool is_here = !is_done && jaco_sites_has(&copies, site->nodes, host);
	struct jaco_drain_facts out = {
		.has_data =
			(service->stateful && !service->reschedule) || (site->is_bound && is_here),
		.is_promotable = jaco_standby_find(facts->view, deployment, service->name)
					 .takeover.serves_drain,
		.is_tied = site->is_tied && is_here,
		.need = site->need ? jaco_needs_name(site->need, facts->arena) : NULL,
		.is_pinned = service->hosts.n > 0};

	for (size_t i = 0; i < service->hosts.n; i++)
		out.is_pinned &= jaco_str_eq(service->hosts.v[i], host) ||
				 !jaco_keys_find_node(facts->view, service->hosts.v[i]);
	return out;
}

/* Add @replica to @names if it is bound to @host.  A person may get further with its standby. */
static void drain_add_name(const struct api_facts *facts, const char *host,
			   const struct wire_replica *replica, struct jaco_buf *names)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(facts->view, replica->deployment);
	const struct wire_service *service =
		deployment ? deploy_service(deployment, replica->service) : NULL;
	struct jaco_standby_seen seen =
		jaco_standby_find(facts->view, deployment, replica->service);
	const char *why = NULL;

	if (service && service->placement != JACO_PLACE_GLOBAL && !(service->job && replica->done))
		why = jaco_drain_why_bound(
			drain_read_facts(facts, host, deployment, service, replica->done),
			facts->arena);
	if (!why)
		return;
	if (seen.takeover.refusal == JACO_TAKEOVER_UNFIT)
		why = jaco_needs_describe(&seen.gap, seen.record->node, facts->arena);
	else if (!seen.takeover.refusal && (seen.is_primary_away || seen.facts.is_local))
		why = jaco_arena_printf(facts->arena, "%s%s; first run `jaco promote %s/%s`", why,
					seen.is_primary_away ? ", which is unreachable" : "",
					replica->deployment, seen.record->service);
	jaco_buf_printf(names, "%s%s (%s)", names->n ? ", " : "", replica->id, why);
}

/* Refuse with the list of what cannot move.  Errors: CONFLICT. */
static int drain_check(struct raftd *raftd, struct jaco_arena *arena, const char *host,
		       struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf names = JACO_BUF_BOUND(JACO_TEXT_MAX / 2);
	const struct api_facts *facts = api_facts_read(raftd, NULL, arena, err);

	if (!facts)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH_RECORD(facts->view, "/replica/", wire_replica, replica) {
		size_t n = replica->generations.n;

		if (n && strcmp(replica->generations.v[n - 1].host, host) == 0)
			drain_add_name(facts, host, replica, &names);
	}
	if (names.n == 0)
		return 0;
	return jaco_err_set(
		err, JACO_CONFLICT,
		"cannot move from %s: %s. To drain the rest and leave these, add --force", host,
		jaco_buf_str(&names));
}

int raftd_on_node_drain_plan(struct raftd *raftd, struct jaco_call *call,
			     const struct wire_node_ref *req, struct jaco_err *err)
{
	const struct api_facts *facts = api_facts_read(raftd, NULL, call->arena, err);
	struct wire_drain_plan plan = {.has = 0};
	struct jaco_err why = JACO_ERR_INIT;
	struct wire_node node;

	if (!facts || read_node(raftd, call, req->host, &node, NULL, err) < 0)
		return jaco_err_pass(err);
	promotion_list_for_drain(facts, req->host, &plan);
	if (drain_check(raftd, call->arena, req->host, &why) < 0)
		plan.refusal = why.text;
	jaco_call_reply(call, raftd_node_drain_plan, &plan);
	return 0;
}

static int set_intent(struct raftd *raftd, struct jaco_call *call, const struct wire_node_ref *req,
		      enum jaco_node_intent intent, struct jaco_err *err)
{
	bool is_drain = intent == JACO_NODE_INTENT_DRAINING;
	struct draft txn = api_begin(raftd, call);
	struct wire_node node;
	uint64_t revision;

	if (read_node(raftd, call, req->host, &node, &revision, err) < 0)
		return -(int)err->code;
	if (node.intent == intent && !node.drain_code && !node.absent &&
	    (!is_drain || node.drain_force == req->force)) {
		api_reply_changed(raftd, call, revision, NULL);
		return 0;
	}
	if (is_drain && !req->force && drain_check(raftd, call->arena, req->host, err) < 0)
		return -(int)err->code;
	absence_reset_node(&node, intent);
	if (is_drain) {
		node.drain_started = (uint64_t)jaco_time_wall_ms();
		node.drain_force = req->force;
		node.drain_limit_ms = req->drain_limit_ms;
	}
	draft_replace(&txn, jaco_keys_node(call->arena, req->host), revision, &wire_node_desc,
		      &node);
	draft_audit(&txn, is_drain ? JACO_AUDIT_NODE_DRAIN : JACO_AUDIT_NODE_CORDON, call->identity,
		    (const char *const[]){"host", req->host, "intent",
					  jaco_enum_word(&jaco_node_intent_enum, (int)intent),
					  "force", req->force ? "true" : "false", NULL});
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}

int raftd_on_node_cordon(struct raftd *raftd, struct jaco_call *call,
			 const struct wire_node_ref *req, struct jaco_err *err)
{
	return set_intent(raftd, call, req, JACO_NODE_INTENT_CORDONED, err);
}

int raftd_on_node_uncordon(struct raftd *raftd, struct jaco_call *call,
			   const struct wire_node_ref *req, struct jaco_err *err)
{
	return set_intent(raftd, call, req, JACO_NODE_INTENT_ACTIVE, err);
}

int raftd_on_node_drain(struct raftd *raftd, struct jaco_call *call,
			const struct wire_node_ref *req, struct jaco_err *err)
{
	return set_intent(raftd, call, req, JACO_NODE_INTENT_DRAINING, err);
}

/* The compares in @txn let only one of two nodes that ask at the same time go down. */
static int node_check_alone(struct raftd *raftd, struct draft *txn, struct jaco_err *err)
{
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_node other;
	uint64_t revision;
	int rc;

	while ((rc = store_next(&raftd->node.store, "/node/", key, &wire_node_desc, txn->arena,
				&other, &revision, err)) > 0) {
		if (other.absent &&
		    jaco_time_wall_ms() < (int64_t)other.drain_started + JACO_ABSENCE_MS)
			return jaco_err_set(err, JACO_CONFLICT, "%s is absent", other.host);
		draft_compare(txn, key, revision);
	}
	return rc;
}

/* The end is written by member.c, which also does so after a reboot. */
int raftd_on_node_handover(struct raftd *raftd, struct jaco_call *call,
			   const struct wire_handover *req, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	const char *host = raftd->node.host;
	struct wire_node node;
	uint64_t revision;

	if (read_node(raftd, call, host, &node, &revision, err) < 0)
		return jaco_err_pass(err);
	if (req->end) {
		raftd->is_going_down = false;
		member_poke(raftd);
		api_reply_changed(raftd, call, revision, NULL);
		return 0;
	}
	if (req->alone && !node.absent && node_check_alone(raftd, &txn, err) < 0)
		return jaco_err_pass(err);
	raftd->is_going_down = true;
	absence_begin(&node);
	draft_replace(&txn, jaco_keys_node(call->arena, host), revision, &wire_node_desc, &node);
	draft_audit(&txn, JACO_AUDIT_NODE_DRAIN, call->identity,
		    (const char *const[]){"host", host, "intent", "absent", NULL});
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}

int raftd_on_node_address(struct raftd *raftd, struct jaco_call *call,
			  const struct wire_node_address *req, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	const char *host = raftd->node.host;
	struct wire_node node;
	uint64_t revision;

	if (read_node(raftd, call, host, &node, &revision, err) < 0)
		return jaco_err_pass(err);
	if (jaco_str_eq(node.ssh, req->ssh)) {
		api_reply_changed(raftd, call, revision, NULL);
		return 0;
	}
	node.ssh = req->ssh;
	draft_replace(&txn, jaco_keys_node(call->arena, host), revision, &wire_node_desc, &node);
	draft_audit(&txn, JACO_AUDIT_NODE_LABEL, call->identity,
		    (const char *const[]){"host", host, "ssh", req->ssh, NULL});
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}

/* The node does it itself when it reads this, so one that is away does it when it is back. */
int raftd_on_node_rotate_key(struct raftd *raftd, struct jaco_call *call,
			     const struct wire_node_ref *req, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	struct wire_node node;
	uint64_t revision;

	if (read_node(raftd, call, req->host, &node, &revision, err) < 0)
		return -(int)err->code;
	JACO_SET(&node, node, wg_rotate, node.wg_rotate + 1);
	draft_replace(&txn, jaco_keys_node(call->arena, req->host), revision, &wire_node_desc,
		      &node);
	draft_audit(&txn, JACO_AUDIT_KEY_ROTATED, call->identity,
		    (const char *const[]){"host", req->host, "key", "wireguard", NULL});
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}

/* Root changes packages and the trusted key outside of raftd, and reports it here. */
int raftd_on_node_software(struct raftd *raftd, struct jaco_call *call,
			   const struct wire_node_software *req, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	bool is_key = req->type == JACO_AUDIT_KEY_ROTATED;

	if (!is_key && req->type != JACO_AUDIT_UPGRADE_SUCCEEDED &&
	    req->type != JACO_AUDIT_UPGRADE_FAILED)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "type: use upgrade_succeeded, upgrade_failed or key_rotated");
	draft_audit(&txn, req->type, call->identity,
		    (const char *const[]){"host", raftd->node.host, "from", req->from, "to",
					  req->to, is_key ? "key" : NULL, "release", NULL});
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}

/* A constraint is "node.labels.KEY == VALUE": what cannot stand there is no label. */
static int check_labels(const struct wire_dict *labels, struct jaco_err *err)
{
	static const char *const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
					   "0123456789._/-";

	for (size_t i = 0; i < labels->n; i++) {
		const char *key = labels->v[i].key, *value = labels->v[i].value;

		if (!*key || key[strspn(key, allowed)])
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "label %s: letters, digits and . _ / - are allowed",
					    key);
		for (; *value; value++)
			if ((unsigned char)*value < 0x20 || *value == 0x7f)
				return jaco_err_set(err, JACO_VALIDATION_FAILED,
						    "label %s: its value has control characters",
						    key);
	}
	return 0;
}

static void audit_labels(struct draft *txn, const struct jaco_call *call,
			 const struct wire_node_label *req)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_BOUND(AUDIT_BYTES);

	for (size_t i = 0; i < req->set.n; i++)
		jaco_buf_printf(&text, "%s%s=%s", text.n ? "," : "", req->set.v[i].key,
				req->set.v[i].value);
	for (size_t i = 0; i < req->remove.n; i++)
		jaco_buf_printf(&text, "%s%s-", text.n ? "," : "", req->remove.v[i]);
	draft_audit(txn, JACO_AUDIT_NODE_LABEL, call->identity,
		    (const char *const[]){"host", req->host, "labels",
					  jaco_arena_strdup(txn->arena, jaco_buf_str(&text)),
					  text.overflow ? "incomplete" : NULL, "true", NULL});
}

int raftd_on_node_label(struct raftd *raftd, struct jaco_call *call,
			const struct wire_node_label *req, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	struct wire_node node;
	struct wire_dict labels = {.n = 0};
	uint64_t revision;

	if (check_labels(&req->set, err) < 0 ||
	    read_node(raftd, call, req->host, &node, &revision, err) < 0)
		return -(int)err->code;
	labels.v =
		jaco_arena_alloc_n(call->arena, node.labels.n + req->set.n + 1, sizeof(*labels.v));
	for (size_t i = 0; i < node.labels.n; i++)
		if (!wire_strs_has(&req->remove, node.labels.v[i].key) &&
		    !wire_dict_get(&req->set, node.labels.v[i].key))
			labels.v[labels.n++] = node.labels.v[i];
	for (size_t i = 0; i < req->set.n; i++)
		labels.v[labels.n++] = req->set.v[i];
	node.labels = labels;
	draft_replace(&txn, jaco_keys_node(call->arena, req->host), revision, &wire_node_desc,
		      &node);
	audit_labels(&txn, call, req);
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}
