/* SPDX-License-Identifier: Apache-2.0
 *
 * node.c - changes a member's record: cordon, drain, handover, labels and SSH address. */
#include <string.h>

#include "daemons/raftd/member/absence.h"
#include "daemons/raftd/member/member.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/api/drain_check.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/limits.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"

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
	if (is_drain && !req->force) {
		const struct api_facts *facts = api_read_facts(raftd, NULL, call->arena, err);

		if (!facts || drain_check(facts, req->host, err) < 0)
			return jaco_err_pass(err);
	}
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
