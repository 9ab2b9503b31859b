/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/follow.h"

#include <stdlib.h>
#include <string.h>

#include "daemons/raftd/access/audit.h"
#include "daemons/raftd/api/certificate.h"
#include "daemons/raftd/api/dashboard.h"
#include "daemons/raftd/cluster/leave.h"
#include "daemons/raftd/link/raftmsg.h"
#include "daemons/raftd/member/member.h"
#include "daemons/raftd/member/removed.h"
#include "daemons/raftd/member/renew.h"
#include "daemons/raftd/request/api.h"
#include "daemons/raftd/request/remote.h"
#include "daemons/raftd/store/takeover.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/release.h"

static void follow_on_change(void *ctx, const struct machine_change *change)
{
	struct raftd *raftd = ctx;

	watch_note(&raftd->node.hub, change);
	census_note(&raftd->node.store.census, change);
	raftd->members_changed |= change->key.n > 6 && memcmp(change->key.data, "/node/", 6) == 0;
	raftd->meta_changed |=
		change->key.n == 13 && memcmp(change->key.data, "/cluster/meta", 13) == 0;
	raftd->remote.tokens_changed |= kv_bytes_start(change->key, KV_TEXT("/token/"));
	if (kv_bytes_start(change->key, KV_TEXT("/cert/")) ||
	    kv_bytes_start(change->key, KV_TEXT(CERTIFICATE_MARKER)))
		certificate_review(raftd);
}

/* While an upgrade can still be undone, report only the level of the version before it, so that
 * nothing is stored that it would misread.  If a single node has skipped a release, no gate knows
 * what that is, so nothing is stored at all. */
static void follow_limit_features(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_node self;

	if (!getenv("JACO_UPGRADE_TRIAL") ||
	    store_get(&raftd->node.store, jaco_keys_node(&arena, raftd->node.host), &wire_node_desc,
		      &arena, &self, NULL, &ignored) <= 0)
		return;
	raftd->node.knows = JACO_MIN(raftd->node.knows, self.knows);
	if (jaco_release_is_too_old(self.knows))
		raftd->node.store.refusal = "nothing can be changed until the upgrade of this node "
					    "has ended. Try again in a minute";
}

/* A raft group becomes a cluster once /cluster/meta exists. */
static void follow_check_initialised(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_cluster_meta meta;

	if ((raftd->node.is_initialised && !raftd->meta_changed) ||
	    store_get(&raftd->node.store, "/cluster/meta", &wire_cluster_meta_desc, &arena, &meta,
		      NULL, &err) <= 0)
		return;
	raftd->meta_changed = false;
	raftd->node.epoch = meta.cluster_epoch;
	if (raftd->node.is_initialised)
		return;
	raftd->node.is_initialised = raftd->members_changed = true;
	(void)jaco_str_copy(raftd->node.cluster_id, sizeof(raftd->node.cluster_id), meta.id);
	if (!raftd->node.removed[0])
		jaco_daemon_set_status(raftd->node.daemon, "ready", "member of cluster %s",
				       meta.name);
	renew_look(raftd);
	if (!raftd->is_refused && link_start(&raftd->link, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot connect to peers", &err);
	raftd->remote.tokens_changed = true; /* the API has a certificate to present now */
}

static void follow_check_membership(struct raftd *raftd)
{
	struct jaco_err err = JACO_ERR_INIT;
	uint64_t revision;
	int rc = removed_membership(raftd, &revision, &err);

	if (rc < 0) {
		JACO_LOG_FAILURE(JACO_LOG_ERR, "the record of this node cannot be read", &err);
		return;
	}
	if (raftd->was_member && rc == 0)
		removed_by_state(raftd);
	raftd->was_member = rc > 0;
}

static void follow_members(struct raftd *raftd)
{
	follow_check_membership(raftd);
	link_sync(&raftd->link);
	gossip_members_changed(&raftd->gossip);
	leave_pump(raftd);
}

static void follow_on_applied(void *ctx)
{
	struct raftd *raftd = ctx;

	follow_check_initialised(raftd);
	caught_up_check(raftd);
	member_applied(raftd);
	watch_pump(&raftd->node.hub);
	if (raftd->members_changed) {
		raftd->members_changed = false;
		follow_members(raftd);
		member_poke(raftd);
	}
	if (raftd->remote.tokens_changed) {
		raftd->remote.tokens_changed = false;
		remote_review(raftd);
	}
	submit_pump(&raftd->submits);
	if (!TAILQ_EMPTY(&raftd->audit_readers))
		audit_pump(raftd);
}

static void follow_on_leadership(void *ctx)
{
	struct raftd *raftd = ctx;
	struct core_status status = store_status(&raftd->node.store);

	if (status.role == CORE_LEADER)
		jaco_log_notice("leads", KV_INT(term, status.term));
	api_tell_leadership(raftd);
	dashboard_review(raftd);
	certificate_review(raftd);
	follow_members(raftd); /* the configuration may have changed */
	submit_pump(&raftd->submits);
	member_poke(raftd);
}

static void follow_on_replaced(void *ctx)
{
	struct raftd *raftd = ctx;

	raftd->members_changed = raftd->remote.tokens_changed = true;
	census_clear(&raftd->node.store.census);
	watch_reset(&raftd->node.hub);
	follow_on_applied(raftd);
}

static void follow_on_send(void *ctx, const struct core_message *msg)
{
	struct raftd *raftd = ctx;
	struct link_peer *peer = link_find_id(&raftd->link, msg->to);

	if (peer)
		raftmsg_send(peer, msg);
}

static void follow_on_push(void *ctx)
{
	struct raftd *raftd = ctx;

	link_flush(&raftd->link);
}

static int follow_read_seal_key(struct raftd *raftd, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf key = JACO_BUF_SECRET(0);
	char path[640];

	(void)jaco_str_format(path, sizeof(path), "%s/seal.key", raftd->node.dir);
	if (!jaco_fs_exists(path)) /* init crashed before it stored any secret */
		return 0;
	if (jaco_fs_read(path, 64, &key, err) < 0)
		return -(int)err->code;
	if (key.n != sizeof(raftd->seal_key))
		return jaco_err_set(err, JACO_INTERNAL, "%s has %zu bytes, not %zu", path, key.n,
				    sizeof(raftd->seal_key));
	memcpy(raftd->seal_key, key.data, key.n);
	return 0;
}

int follow_open(struct raftd *raftd, struct jaco_err *err)
{
	struct store_events events = {.on_change = follow_on_change,
				      .on_applied = follow_on_applied,
				      .on_leadership = follow_on_leadership,
				      .on_send = follow_on_send,
				      .on_push = follow_on_push,
				      .on_replaced = follow_on_replaced,
				      .ctx = raftd};

	if (follow_read_seal_key(raftd, err) < 0 || takeover_perform(raftd->node.dir, err) < 0 ||
	    store_open(&raftd->node.store, &raftd->node.daemon->loop, raftd->node.dir, &events,
		       err) < 0)
		return -(int)err->code;
	follow_limit_features(raftd);
	follow_check_initialised(raftd);
	caught_up_begin(raftd);
	watch_reset(&raftd->node.hub);
	integrity_begin(raftd);
	/* without any state, fetch it from the members that were recorded at the join */
	if (caught_up_has_no_state(raftd) && link_start(&raftd->link, err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot connect to peers", err);
	return 0;
}
