/* SPDX-License-Identifier: Apache-2.0
 *
 * control.c - runs raftd's API and schedd, and replaces consensus, gossip and the links between
 * members.  A transaction is committed at once, to a state machine in memory. */
#include <string.h>

#include "daemons/raftd/access/rights.h"
#include "daemons/raftd/api/relayed.h"
#include "daemons/raftd/cluster/leave.h"
#include "daemons/raftd/forward/relay.h"
#include "daemons/raftd/forward/spread.h"
#include "daemons/raftd/member/absence.h"
#include "daemons/raftd/member/member.h"
#include "daemons/raftd/request/api.h"
#include "daemons/schedd/fill.h"
#include "daemons/schedd/schedd.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/version.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/daemon/node_name.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/release.h"
#include "libjaco/wire/print.h"
#include "tests/generated/simulator/simulator.h"
#include "tests/lib/memspace.h"

#define COMMIT_MS 2
#define HOST      "leader"

struct commit {
	struct jaco_life life;
	struct jaco_timer timer;
	struct jaco_buf packed; /* empty for a read */
	store_done_fn *on_done;
	store_read_fn *on_read;
	void *ctx;
	LIST_ENTRY(commit) entry;
};

static const struct jaco_daemon_spec raftd_spec = {
	.name = "raftd", .role = ROLE_RAFTD, .methods = raftd_methods};
static const struct jaco_daemon_spec schedd_spec = {.name = "schedd",
						    .role = ROLE_SCHEDD,
						    .methods = schedd_methods,
						    .topics = fill_prefixes,
						    .sift = schedd_sift,
						    .debounce_ms = 50};
static struct jaco_daemon raftd_daemon, schedd_daemon;
static struct raftd raftd;
static struct schedd schedd;
static struct memspace space;
static struct core_conf voters;
static struct link_peer peers[SIM_NODES]; /* their timer ends a silence or an absence */
static LIST_HEAD(, commit) commits;
static const char *caller;

/* --- gossip --- */

static void control_observe(const char *key, struct kv_bytes value)
{
	const struct record *record = NULL;
	struct jaco_err err = JACO_ERR_INIT;

	if (records_publish(&raftd.node.records, key, value, &record, &err) <= 0)
		return;
	watch_note_record(&raftd.node.hub, record);
	watch_pump(&raftd.node.hub);
}

int raftd_on_obs_put(struct raftd *self, struct jaco_call *call, const struct wire_obs_put *req,
		     struct jaco_err *err)
{
	control_observe(req->key,
			(struct kv_bytes){req->value.n ? req->value.data : NULL, req->value.n});
	jaco_call_reply(call, raftd_obs_put, &(struct wire_nothing){.has = 0});
	return 0;
}

void control_report(const char *host, const char *topic, const struct jaco_desc *desc,
		    const void *report)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	char key[JACO_KEY_MAX];

	SIM_MUST(jaco_pack(&packed, desc, report, &err));
	(void)jaco_str_format(key, sizeof(key), "/obs/node/%s/%s", host, topic);
	control_observe(key, (struct kv_bytes){packed.data, packed.n});
}

#define SILENCE_MS 7000
#define RETURN_MS  1000

static void control_set_liveness(struct link_peer *peer, enum jaco_liveness state)
{
	struct wire_obs_liveness seen = {.state = state,
					 .since = (uint64_t)jaco_time_wall_ms(),
					 .down = state == JACO_LIVENESS_UNREACHABLE};

	if (seen.down)
		seen.heard = seen.since - SILENCE_MS;
	peer->liveness = state;
	control_report(peer->host, "liveness", &wire_obs_liveness_desc, &seen);
}

static void control_propose(const char *key, const struct jaco_desc *desc, const void *record)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct draft draft = {.raftd = &raftd, .arena = &arena};

	if (record)
		draft_put(&draft, key, desc, record);
	else
		draft_delete(&draft, key);
	SIM_MUST(store_propose(&raftd.node.store, &draft.txn, NULL, NULL, &err));
}

/* A node that has announced its reboot also announces its return. */
static void control_end_absence(struct link_peer *peer)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *key = jaco_keys_node(&arena, peer->host);
	struct wire_node node;

	if (store_get(&raftd.node.store, key, &wire_node_desc, &arena, &node, NULL, NULL) <= 0 ||
	    !node.absent)
		return;
	(void)jaco_str_copy(raftd.node.host, sizeof(raftd.node.host), peer->host);
	if (absence_end(&raftd, &arena, &node))
		control_propose(key, &wire_node_desc, &node);
	else
		jaco_timer_arm(&peer->retry, RETURN_MS);
	(void)jaco_str_copy(raftd.node.host, sizeof(raftd.node.host), HOST);
}

static void control_on_peer_timer(struct jaco_timer *timer, void *ctx)
{
	struct link_peer *peer = ctx;

	if (network_reaches(node_find(peer->host)))
		control_end_absence(peer);
	else
		control_set_liveness(peer, JACO_LIVENESS_UNREACHABLE);
}

void control_set_heard(const char *host, bool is_heard)
{
	struct link_peer *peer = &peers[node_find(host) - sim_nodes];

	if (!is_heard && peer->liveness != JACO_LIVENESS_ALIVE)
		return;
	jaco_timer_arm(&peer->retry, is_heard ? RETURN_MS : SILENCE_MS);
	if (is_heard && peer->liveness != JACO_LIVENESS_ALIVE)
		control_set_liveness(peer, JACO_LIVENESS_ALIVE);
}

/* A node's reports go with its membership. */
static void control_forget(struct link_peer *peer)
{
	const struct record *record;
	char key[JACO_KEY_MAX + 1] = "";

	TAILQ_REMOVE(&raftd.link.peers, peer, next);
	jaco_timer_fini(&peer->retry);
	while ((record = records_next(&raftd.node.records, "/obs/", *key ? key : NULL))) {
		(void)jaco_str_copy(key, sizeof(key), record->key);
		if (jaco_str_starts(strchr(key, '@') ? strchr(key, '@') + 1 : key + 10, peer->host))
			control_observe(key, (struct kv_bytes){NULL, 0});
	}
}

/* --- consensus --- */

static void control_on_change(void *ctx, const struct machine_change *change)
{
	watch_note(&raftd.node.hub, change);
	census_note(&raftd.node.store.census, change);
	for (size_t i = 0; i < SIM_NODES && !change->value.data; i++)
		if (change->key.n == 8 && kv_bytes_start(change->key, KV_TEXT("/node/")) &&
		    memcmp((const char *)change->key.data + 6, peers[i].host, 2) == 0)
			control_forget(&peers[i]);
}

struct core_status store_status(const struct store *store)
{
	const struct link_peer *peer;
	uint64_t applied = store->machine.applied;

	voters.n = 0;
	TAILQ_FOREACH(peer, &raftd.link.peers, next)
		SIM_MUST(core_conf_set(&voters, peer->raft_id, true, &err));
	return (struct core_status){.role = CORE_LEADER,
				    .term = 1,
				    .leader = store->raft_id,
				    .commit = applied,
				    .applied = applied,
				    .conf = &voters};
}

bool store_is_leader(const struct store *store)
{
	return true;
}

bool submit_has_quorum(struct submits *submits)
{
	return true;
}

int store_has_room(struct store *store, struct jaco_err *err)
{
	return 0;
}

void member_poke(struct raftd *self)
{
}

int raftd_on_cluster_leader_transfer(struct raftd *self, struct jaco_call *call,
				     const struct wire_leader_transfer *req, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_CONFLICT, "the model has one leader");
}

static void control_on_committed(struct jaco_timer *timer, void *ctx)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct machine *machine = &raftd.node.store.machine;
	struct commit *commit = ctx;
	struct machine_result result;

	LIST_REMOVE(commit, entry);
	jaco_life_end(&commit->life);
	if (commit->packed.n)
		SIM_MUST(machine_apply(machine, machine->applied + 1,
				       (struct kv_bytes){commit->packed.data, commit->packed.n},
				       &arena, &result, &err));
	watch_pump(&raftd.node.hub);
	if (commit->on_done)
		commit->on_done(commit->ctx, &result, &JACO_ERR_INIT);
	if (commit->on_read)
		commit->on_read(commit->ctx, &JACO_ERR_INIT);
	leave_pump(&raftd);
}

static void control_free_commit(struct jaco_life *life)
{
	jaco_buf_fini(&((struct commit *)life)->packed);
	jaco_free(life);
}

static struct commit *control_begin_commit(void *ctx)
{
	struct commit *commit = jaco_alloc(sizeof(*commit));

	*commit = (struct commit){.packed = JACO_BUF_INIT, .ctx = ctx};
	LIST_INSERT_HEAD(&commits, commit, entry);
	jaco_life_begin(&commit->life, &raftd_daemon.loop, control_free_commit);
	jaco_life_timer(&commit->life, &commit->timer, control_on_committed, commit);
	jaco_timer_arm(&commit->timer, COMMIT_MS);
	return commit;
}

int store_propose(struct store *store, const struct txn *txn, store_done_fn *on_done, void *ctx,
		  struct jaco_err *err)
{
	struct commit *commit;

	if (txn_check(txn, err) < 0)
		return jaco_err_pass(err);
	commit = control_begin_commit(ctx);
	commit->on_done = on_done;
	txn_pack(txn, &commit->packed);
	return 0;
}

int store_read(struct store *store, store_read_fn *on_read, void *ctx, struct jaco_err *err)
{
	control_begin_commit(ctx)->on_read = on_read;
	return 0;
}

void store_forget(struct store *store, void *ctx)
{
	struct commit *commit;

	LIST_FOREACH(commit, &commits, entry)
		if (commit->ctx == ctx) {
			commit->on_done = NULL;
			commit->on_read = NULL;
		}
}

/* --- calls to the nodes --- */

struct gathering {
	struct jaco_life life;
	struct jaco_call *call;
	struct jaco_client clients[SIM_NODES];
	size_t n_asked, n_ended;
};

static void control_free_gathering(struct jaco_life *life)
{
	struct gathering *gathering = (struct gathering *)life;

	for (size_t i = 0; i < gathering->n_asked; i++)
		jaco_client_close(&gathering->clients[i]);
	jaco_free(gathering);
}

static void control_on_leg_event(void *ctx, const void *packed, size_t n,
				 const struct jaco_err *why)
{
	struct gathering *gathering = ctx;

	if (!jaco_life_is_over(&gathering->life))
		SIM_MUST(jaco_call_event_raw(gathering->call, packed, n, &err));
}

static void control_on_leg_end(void *ctx, const void *packed, size_t n, const struct jaco_err *err)
{
	struct gathering *gathering = ctx;
	bool has_failed = err && err->code;

	if (jaco_life_is_over(&gathering->life) ||
	    (++gathering->n_ended < gathering->n_asked && !has_failed))
		return;
	jaco_life_end(&gathering->life);
	if (has_failed)
		jaco_call_fail(gathering->call, err);
	else
		jaco_call_end(gathering->call);
}

static void control_on_cancel(struct jaco_call *call, void *gathering)
{
	jaco_life_end(gathering);
}

/* The answers are all events. */
int spread_call(struct spread *spread, struct jaco_call *call, const char *daemon,
		const void *params, size_t n, struct jaco_err *err)
{
	struct wire_at_node at = {.node = NULL};
	struct gathering *gathering;

	if (spread_takes_one(call->method_name) &&
	    jaco_unpack(&wire_at_node_desc, params, n, call->arena, &at, err) < 0)
		return jaco_err_pass(err);
	if (at.node && !network_reaches(node_find(at.node)))
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s is not responding", at.node);
	gathering = jaco_alloc(sizeof(*gathering));
	gathering->call = call;
	jaco_life_begin(&gathering->life, &raftd_daemon.loop, control_free_gathering);
	jaco_call_on_cancel(call, control_on_cancel, gathering);
	for (struct sim_node *node = sim_nodes; node < sim_nodes + SIM_NODES; node++) {
		struct jaco_client *client = &gathering->clients[gathering->n_asked];
		char path[108];

		if (!network_reaches(node) || (at.node && !jaco_str_eq(at.node, node->name)))
			continue;
		gathering->n_asked++;
		jaco_daemon_peer_path(&node->daemon, daemon, path);
		jaco_client_open(client, &raftd_daemon.loop, path, NULL, NULL);
		(void)jaco_client_call_raw(client, call->method_name, params, n, call->identity,
					   10000, control_on_leg_event, control_on_leg_end,
					   gathering);
	}
	if (gathering->n_asked == 0)
		control_on_leg_end(gathering, NULL, 0, NULL);
	return 0;
}

/* --- the cluster --- */

static void control_put(const char *key, const struct jaco_desc *desc, const void *record)
{
	control_propose(key, desc, record);
	sim_wait(COMMIT_MS);
}

void control_join(const char *host)
{
	static uint64_t last_id = 1;
	struct link_peer *peer = &peers[node_find(host) - sim_nodes];
	struct wire_node record = {.host = host,
				   .raft_id = ++last_id,
				   .arch = "amd64",
				   .cpus = 4,
				   .memory_bytes = UINT64_C(8) << 30,
				   .joined = (uint64_t)jaco_time_wall_ms(),
				   .intent = JACO_NODE_INTENT_ACTIVE,
				   .version = jaco_version,
				   .knows = JACO_RELEASE_LEVEL};
	char key[JACO_KEY_MAX];

	*peer = (struct link_peer){.raft_id = last_id, .knows = record.knows, .is_published = true};
	(void)jaco_str_copy(peer->host, sizeof(peer->host), host);
	jaco_timer_init(&raftd_daemon.loop, &peer->retry, control_on_peer_timer, peer);
	TAILQ_INSERT_TAIL(&raftd.link.peers, peer, next);
	(void)jaco_str_format(key, sizeof(key), "/node/%s", host);
	control_put(key, &wire_node_desc, &record);
	control_set_liveness(peer, JACO_LIVENESS_ALIVE);
}

int control_store(const char *key, const json_t *record)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct jaco_desc *desc = jaco_keyspace_find(key)->desc;
	void *msg = json_is_null(record) ? NULL : jaco_arena_alloc(&arena, desc->size);

	if (msg && jaco_json_to_msg(desc, record, &arena, msg, &JACO_ERR_INIT) < 0)
		return 1;
	control_put(key, desc, msg);
	return 0;
}

void control_set_caller(const char *host)
{
	caller = host;
}

/* Some methods are about raftd's own node, so for these calls it is on the caller's node. */
static int control_admit(void *ctx, struct jaco_call *call, const struct jaco_method *method,
			 const void *req, struct jaco_err *err)
{
	const char *host = HOST;

	if (method == &wire_raftd_deploy_secrets)
		host = node_find_asker(req);
	else if (caller &&
		 (method == &wire_raftd_cluster_status || method == &wire_raftd_node_handover))
		host = caller;
	(void)jaco_str_copy(raftd.node.host, sizeof(raftd.node.host), host);
	return rights_admit(ctx, call, method, req, err);
}

static void control_listen(const char *name, uint32_t role)
{
	char path[108];

	(void)jaco_str_format(path, sizeof(path), "%s/%s.sock", raftd_daemon.run_dir, name);
	SIM_MUST(jaco_server_listen(&raftd_daemon.server, path, 0660, "jaco", role, &err));
}

static void control_open_link(const struct sim_node *node)
{
	char link[108], path[108];

	network_format_link(node, link);
	SIM_MUST(jaco_fs_mkdirs(link, 0755, &err));
	SIM_MUST(jaco_node_name_write(link, node->name, &err));
	(void)jaco_str_format(path, sizeof(path), "%s/runtimed.sock", link);
	SIM_MUST(jaco_server_listen(&raftd_daemon.server, path, 0660, "jaco", ROLE_RUNTIMED, &err));
	(void)jaco_str_format(path, sizeof(path), "%s/imaged.sock", link);
	SIM_MUST(jaco_server_listen(&raftd_daemon.server, path, 0660, "jaco", ROLE_IMAGED, &err));
}

static void control_open_raftd(void)
{
	struct node *node = &raftd.node;
	struct jaco_server *server = &raftd_daemon.server;

	*node = (struct node){.daemon = &raftd_daemon,
			      .host = HOST,
			      .knows = JACO_RELEASE_LEVEL,
			      .is_initialised = true,
			      .cluster_id = "00000000-0000-4000-8000-000000000000",
			      .epoch = 1,
			      .store = {.loop = &raftd_daemon.loop, .is_open = true, .raft_id = 1}};
	memspace_init(&space);
	SIM_MUST(machine_open(&node->store.machine, &space.space, &err));
	node->store.machine.on_change = control_on_change;
	records_init(&node->records, HOST, 1);
	watch_init(&node->hub, &raftd_daemon.loop, &node->store.machine, &node->records);
	node->hub.veil = api_veil;
	TAILQ_INIT(&raftd.link.peers);
	TAILQ_INIT(&raftd.leader_readers);
	TAILQ_INIT(&raftd.waits);
	TAILQ_INIT(&raftd.asked);
	TAILQ_INIT(&raftd.unasked);
	TAILQ_INIT(&raftd.audit_readers);
	submit_init(&raftd.submits, node, &raftd.link);
	raftd.relay = relay_new(node, &raftd.link, NULL);
	SIM_MUST(jaco_daemon_serve(&raftd_daemon, &raftd, &err));
	server->authorize = api_authorize;
	server->admit = control_admit;
	server->fallback = relayed_call;
	server->find = jaco_method_find;
	server->hook_ctx = &raftd;
	control_listen("jaco", ROLE_ADMIN);
	control_listen("raftd/deployd", ROLE_DEPLOYD);
	control_listen("raftd/schedd", ROLE_SCHEDD);
	control_listen("raftd/proxyd", ROLE_PROXYD);
	for (size_t i = 0; i < SIM_NODES; i++)
		control_open_link(&sim_nodes[i]);
}

void control_open(void)
{
	raftd_daemon = JACO_DAEMON_INIT(raftd_spec);
	schedd_daemon = JACO_DAEMON_INIT(schedd_spec);
	sim_begin_daemon(&raftd_daemon, sim_directory, HOST);
	control_open_raftd();
	control_put("/cluster/meta", &wire_cluster_meta_desc,
		    &(struct wire_cluster_meta){.id = raftd.node.cluster_id,
						.name = "simulated",
						.ca_cert = "none",
						.created = (uint64_t)jaco_time_wall_ms(),
						.cluster_epoch = 1});
	decider_open(HOST);
	sim_begin_daemon(&schedd_daemon, sim_directory, HOST);
	SIM_MUST(schedd_open(&schedd, &schedd_daemon, &err));
	SIM_MUST(jaco_daemon_subscribe(&schedd_daemon, schedd_on_view, &schedd, &err));
	SIM_MUST(schedd_follow_leader(&schedd, &err));
	SIM_MUST(jaco_daemon_serve(&schedd_daemon, &schedd, &err));
}
