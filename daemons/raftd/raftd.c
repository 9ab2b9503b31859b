/* SPDX-License-Identifier: Apache-2.0
 *
 * raftd.c - puts the planes together and opens the sockets.
 *
 * One socket per role, so that who calls is decided by file permissions: <run>/raftd/<daemon>.sock
 * belongs to that daemon's group, the control socket to group jaco. */
#include "daemons/raftd/raftd.h"

#include <string.h>
#include <unistd.h>

#include "daemons/raftd/access/audit.h"
#include "daemons/raftd/access/rights.h"
#include "daemons/raftd/api/certificate.h"
#include "daemons/raftd/api/dashboard.h"
#include "daemons/raftd/api/relayed.h"
#include "daemons/raftd/cluster/join.h"
#include "daemons/raftd/cluster/leave.h"
#include "daemons/raftd/cluster/recover.h"
#include "daemons/raftd/follow.h"
#include "daemons/raftd/forward/daemon_health.h"
#include "daemons/raftd/forward/relay.h"
#include "daemons/raftd/forward/spread.h"
#include "daemons/raftd/gossip/probe.h"
#include "daemons/raftd/link/identity.h"
#include "daemons/raftd/link/introduction.h"
#include "daemons/raftd/link/raftmsg.h"
#include "daemons/raftd/member/member.h"
#include "daemons/raftd/member/removed.h"
#include "daemons/raftd/member/renew.h"
#include "daemons/raftd/member/selfcheck.h"
#include "daemons/raftd/request/api.h"
#include "daemons/raftd/request/decided.h"
#include "daemons/raftd/request/remote.h"
#include "libjaco/api/scope.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/metrics_server.h"
#include "libjaco/daemon/node_name.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"
#include "libjaco/wire/daemons.h"

#define LOCK_WAIT_MS 3000 /* the raftd before us may be in its last moments */

#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f) JACO_THUNK(struct raftd, d, m, in)
#include "libjaco/wire/def/raftd.def"
#undef METHOD
#define METHOD(d, m, n, in, out, r, f) JACO_ROW(d, m)
const struct jaco_service_row raftd_methods[] = {
#include "libjaco/wire/def/raftd.def"
#undef METHOD
#define METHOD(d, m, n, in, out, r, f) {&wire_##d##_##m, decided_call},
#include "libjaco/wire/def/decided.def"
	{NULL, NULL}};
#include "libjaco/wire/pass_end.h"

/* --- what peers say --- */

static void on_peer_up(struct raftd *raftd, struct link_peer *peer)
{
	if (raftd->node.store.is_open)
		store_peer_found(&raftd->node.store, peer->raft_id);
	gossip_peer_up(&raftd->gossip, peer);
	submit_pump(&raftd->submits);
	lag_poke(raftd);
	member_poke(raftd); /* it may have moved */
}

static void on_peer_down(struct raftd *raftd, struct link_peer *peer)
{
	if (raftd->node.store.is_open)
		store_peer_lost(&raftd->node.store, peer->raft_id);
	spread_peer_down(raftd->spread, peer);
}

static void on_notice(struct raftd *raftd, struct link_peer *peer, struct link_conn *conn,
		      const struct jaco_desc *desc, const void *msg)
{
	if (desc == &wire_raft_message_desc && raftd->node.store.is_open)
		raftmsg_receive(&raftd->node.store, peer->raft_id, msg);
	else if (desc == &wire_raft_gossip_desc)
		gossip_on_records(&raftd->gossip, peer, msg);
	else if (desc == &wire_raft_digest_desc)
		gossip_on_digest(&raftd->gossip, peer, msg);
	else if (desc == &wire_raft_ask_desc)
		spread_on_ask(raftd->spread, peer, conn, msg);
	else if (desc == &wire_raft_told_desc)
		spread_on_told(raftd->spread, peer, msg);
	else if (desc == &wire_raft_taken_desc)
		spread_on_taken(raftd->spread, peer, msg);
}

static void on_request(struct raftd *raftd, struct link_call *call, const struct jaco_desc *desc,
		       const void *msg)
{
	if (desc == &wire_raft_submit_desc)
		submit_on_txn(&raftd->submits, call, msg);
	else if (desc == &wire_raft_join_desc)
		join_on_request(raftd, call, msg);
	else if (desc == &wire_leader_transfer_desc)
		leave_on_transfer(raftd, call, msg);
	else
		probe_on_ask(&raftd->link, call, msg);
}

static void on_read(struct raftd *raftd, struct link_call *call)
{
	submit_on_read(&raftd->submits, call);
}

static const struct link_events link_events = {.on_notice = on_notice,
					       .on_request = on_request,
					       .on_read = on_read,
					       .on_survey = recover_on_survey,
					       .on_leader = introduction_answer,
					       .on_refused = removed_hear,
					       .on_duplicate = removed_as_duplicate,
					       .on_peer_up = on_peer_up,
					       .on_peer_down = on_peer_down};

/* --- opening --- */

/* A member keeps the name in its certificate.  A removed node may join under another one. */
static void raftd_choose_name(struct raftd *raftd, struct jaco_daemon *daemon)
{
	char joined[sizeof(daemon->host)], dir[sizeof(daemon->run_dir) + 8];
	struct jaco_err err = JACO_ERR_INIT;

	if (store_exists(raftd->node.dir) && !removed_is_recorded(raftd) &&
	    identity_read_host(raftd->node.dir, joined, sizeof(joined)) &&
	    !jaco_str_eq(joined, daemon->host)) {
		(void)jaco_str_copy(daemon->host, sizeof(daemon->host), joined);
		jaco_log_notice("this node keeps the name with which it joined",
				KV_STR(host, daemon->host));
	}
	(void)jaco_str_copy(raftd->node.host, sizeof(raftd->node.host), daemon->host);
	(void)jaco_str_format(dir, sizeof(dir), "%s/raftd", daemon->run_dir);
	if (jaco_node_name_write(dir, daemon->host, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot announce the name of this node", &err);
}

int raftd_open(struct raftd *raftd, struct jaco_daemon *daemon, struct jaco_err *err)
{
	char lock[sizeof(raftd->node.dir) + 8];

	(void)jaco_str_format(lock, sizeof(lock), "%s/lock", daemon->state_dir);
	raftd->lock_fd = jaco_fs_lock(lock, LOCK_WAIT_MS, err);
	if (raftd->lock_fd < 0)
		return jaco_err_wrap(err, "the store");
	raftd->node.daemon = daemon;
	if (daemon->config.idle) /* one of the daemons tells */
		jaco_log_warning("some keys of jacod.yaml have no effect yet",
				 KV_STR(option, daemon->config.idle));
	(void)jaco_str_copy(raftd->node.dir, sizeof(raftd->node.dir), daemon->state_dir);
	raftd_choose_name(raftd, daemon);
	raftd->node.knows = member_get_level();
	TAILQ_INIT(&raftd->leader_readers);
	records_init(&raftd->node.records, raftd->node.host, (uint64_t)jaco_time_wall_ms());
	watch_init(&raftd->node.hub, &daemon->loop, &raftd->node.store.machine,
		   &raftd->node.records);
	raftd->node.hub.veil = api_veil;
	remote_init(raftd);
	caught_up_init(raftd);
	audit_init(raftd);
	dashboard_init(raftd);
	certificate_init(raftd);
	raftd->spread = spread_new(&raftd->node, &raftd->link);
	raftd->relay = relay_new(&raftd->node, &raftd->link, raftd->spread);
	raftd->daemon_health =
		daemon_health_new(&raftd->node, raftd->relay, &raftd->selfcheck.trouble);
	TAILQ_INIT(&raftd->waits);
	TAILQ_INIT(&raftd->asked);
	TAILQ_INIT(&raftd->unasked);
	submit_init(&raftd->submits, &raftd->node, &raftd->link);
	member_init(raftd);
	gossip_init(&raftd->gossip, &raftd->node, &raftd->link);
	renew_init(raftd);
	lag_init(raftd);
	integrity_init(raftd);
	removed_open(raftd);
	selfcheck_init(raftd, remote_listen);
	if (link_open(&raftd->link, &raftd->node, &link_events, raftd, err) < 0)
		return -(int)err->code;
	if (!store_exists(raftd->node.dir))
		jaco_daemon_set_status(daemon, "waiting", "waiting for cluster init or node join");
	else if (follow_open(raftd, err) < 0)
		return -(int)err->code;
	return selfcheck_listen(raftd, FACE_PEERS,
				err); /* at the address that the state may name */
}

int raftd_listen(struct raftd *raftd, struct jaco_err *err)
{
	struct jaco_daemon *daemon = raftd->node.daemon;
	struct jaco_server *server = &daemon->server;
	char path[108], group[40];

	server->authorize = api_authorize;
	server->admit = rights_admit;
	server->fallback = relayed_call;
	server->find = jaco_method_find;
	server->hook_ctx = raftd;
	for (size_t i = 0; i < JACO_DAEMONS_PEERS; i++) {
		if (!jaco_str_format(path, sizeof(path), "%s/raftd/%s.sock", daemon->run_dir,
				     jaco_daemons_peers[i].name))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "socket path too long below %s", daemon->run_dir);
		(void)jaco_str_format(group, sizeof(group), "jaco-%s", jaco_daemons_peers[i].name);
		if (jaco_server_listen(server, path, 0660, group, jaco_daemons_peers[i].role, err) <
		    0)
			return -(int)err->code;
	}
	if (jaco_server_listen(server, daemon->config.unix_socket, 0660, "jaco", ROLE_ADMIN, err) <
	    0)
		return -(int)err->code;
	raftd->metrics = jaco_metrics_serve(daemon);
	return selfcheck_listen(raftd, FACE_API, err);
}

void raftd_close(struct raftd *raftd)
{
	if (!raftd->node.daemon)
		return;
	jaco_metrics_server_free(raftd->metrics);
	/* connections first: calls in flight point into what is released below */
	if (raftd->node.daemon->has_server)
		jaco_server_close(&raftd->node.daemon->server);
	raftd->node.daemon->has_server = false;
	remote_close(raftd);
	spread_free(raftd->spread);
	raftd->spread = NULL;
	jaco_timer_fini(&raftd->selfcheck.timer);
	daemon_health_free(raftd->daemon_health);
	relay_free(raftd->relay);
	jaco_timer_fini(&raftd->retention);
	jaco_timer_fini(&raftd->dashboard.timer);
	jaco_timer_fini(&raftd->certificates);
	join_fini(raftd);
	recover_fini(raftd);
	integrity_fini(raftd);
	jaco_timer_fini(&raftd->caught_up.timer);
	jaco_timer_fini(&raftd->lag.timer);
	jaco_timer_fini(&raftd->cut);
	jaco_timer_fini(&raftd->renew);
	link_close(&raftd->link);
	gossip_fini(&raftd->gossip);
	jaco_timer_fini(&raftd->member);
	watch_fini(&raftd->node.hub);
	store_close(&raftd->node.store);
	submit_fini(&raftd->submits);
	records_fini(&raftd->node.records);
	jaco_wipe(raftd->seal_key, sizeof(raftd->seal_key));
	jaco_fd_close(&raftd->lock_fd);
}

/* --- looking in --- */

void raftd_facts(void *self, struct jaco_arena *arena, struct wire_daemon_status *status)
{
	const struct raftd *raftd = self;
	const struct store *store = &raftd->node.store;
	struct core_status core;
	struct wire_pair *pairs = jaco_arena_alloc_n(arena, 6, sizeof(*pairs));
	size_t n = 0;

	if (!store->is_open)
		return;
	core = store_status(store);
	status->revision = store->machine.applied;
	pairs[n++] = (struct wire_pair){"role", core.role == CORE_LEADER ? "leader" : "follower"};
	pairs[n++] = (struct wire_pair){
		"term", jaco_arena_printf(arena, "%llu", (unsigned long long)core.term)};
	pairs[n++] = (struct wire_pair){
		"keys",
		jaco_arena_printf(arena, "%llu", (unsigned long long)store->machine.n_keys)};
	pairs[n++] = (struct wire_pair){"observed",
					jaco_arena_printf(arena, "%zu", raftd->node.records.n)};
	pairs[n++] = (struct wire_pair){"watches",
					jaco_arena_printf(arena, "%zu", raftd->node.hub.n_readers)};
	if (store->full[0] != '\0')
		pairs[n++] = (struct wire_pair){"writes_refused", store->full};
	status->facts = (struct wire_dict){.v = pairs, .n = n};
}

void raftd_metrics(void *self, struct jaco_buf *out)
{
	struct raftd *raftd = self;
	struct store *store = &raftd->node.store;
	struct core_status status;

	jaco_metrics_value(out, "jaco_raftd_watches", "gauge", "Open watches.",
			   (double)raftd->node.hub.n_readers);
	jaco_metrics_value(out, "jaco_raftd_watch_resyncs_total", "counter",
			   "Watches that had to start over.", (double)raftd->node.hub.n_resyncs);
	jaco_metrics_value(out, "jaco_raftd_watch_entries_total", "counter",
			   "Records and keys sent to watches.", (double)raftd->node.hub.n_entries);
	jaco_metrics_value(out, "jaco_raftd_observed_changes_total", "counter",
			   "Changes of observed records.", (double)raftd->node.records.changes);
	jaco_metrics_value(out, "jaco_raftd_observed_records", "gauge",
			   "Observed records, including deleted ones that are still remembered.",
			   (double)raftd->node.records.n);
	jaco_metrics_value(out, "jaco_raftd_tokens_refused_total", "counter",
			   "Requests with a wrong, revoked or expired token.",
			   (double)raftd->remote.n_failures);
	if (!store->is_open)
		return;
	status = store_status(store);
	jaco_metrics_value(
		out, "jaco_raftd_state_doubted", "gauge",
		"1 if the state of this node is damaged or differs from that of other nodes.",
		raftd->integrity.is_doubted);
	jaco_metrics_value(out, "jaco_raftd_state_checked_seconds", "gauge",
			   "Time of the last complete check of the state; 0: not yet.",
			   (double)raftd->integrity.checked / 1e3);
	jaco_metrics_value(out, "jaco_raftd_is_leader", "gauge", "1 on the leader.",
			   status.role == CORE_LEADER);
	jaco_metrics_value(out, "jaco_raftd_term", "gauge", "Raft term.", (double)status.term);
	jaco_metrics_value(out, "jaco_raftd_applied_index", "gauge", "Revision of the store.",
			   (double)store->machine.applied);
	jaco_metrics_value(out, "jaco_raftd_keys", "gauge", "Keys in the store.",
			   (double)store->machine.n_keys);
	jaco_metrics_value(out, "jaco_raftd_log_bytes", "gauge", "Log files on disk.",
			   (double)wal_bytes(&store->wal));
	jaco_metrics_value(out, "jaco_raftd_log_flushes_total", "counter", "Flushes of the log.",
			   (double)store->wal.n_flushes);
	jaco_metrics_value(out, "jaco_raftd_entries_applied_total", "counter",
			   "Log entries applied.", (double)store->n_entries_applied);
	jaco_metrics_value(out, "jaco_raftd_state_bytes", "gauge", "Used size of the LMDB file.",
			   (double)state_bytes(&store->state));
	jaco_metrics_value(out, "jaco_raftd_state_commit_seconds", "gauge",
			   "Duration of the last LMDB commit.", (double)store->commit_us / 1e6);
	jaco_metrics_value(out, "jaco_raftd_writes_refused", "gauge",
			   "1 if writes are rejected because the disk is full.",
			   store->full[0] != '\0');
}
