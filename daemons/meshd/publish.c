/* SPDX-License-Identifier: Apache-2.0
 *
 * What this node tells the others about its mesh. */
#include <inttypes.h>
#include <string.h>

#include "daemons/meshd/endpoint.h"
#include "daemons/meshd/key.h"
#include "daemons/meshd/meshd.h"
#include "daemons/meshd/relay.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/txn.h"

#define TXN_DEADLINE_MS 5000

/* --- /node/<host> --- */

static void on_node_written(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_txn_result *result = out;
	struct meshd *meshd = ctx;

	meshd->txn = NULL;
	if (!result)
		JACO_LOG_FAILURE(JACO_LOG_INFO, "cannot publish the key", err);
	else if (result->succeeded)
		jaco_log_info("key published", KV_INT(revision, result->revision));
	/* a lost race shows in the view and is tried again from there */
}

/* "10.0.0.5:7001" with our port: "10.0.0.5:51820"; NULL when it names no address. */
static const char *endpoint_of(const char *addr, int64_t port, struct jaco_arena *arena)
{
	const char *colon = addr ? strrchr(addr, ':') : NULL;

	if (!colon || jaco_str_starts(addr, "0.0.0.0:") || jaco_str_starts(addr, "[::]:"))
		return NULL;
	return jaco_arena_printf(arena, "%.*s:%" PRId64, (int)(colon - addr), addr, port);
}

static void fill_endpoints(const struct meshd *meshd, const struct wire_node *node,
			   struct wire_strs *out, struct jaco_arena *arena)
{
	const char *const sources[] = {
		node->peer_addr ? node->peer_addr : meshd->daemon->config.cluster_addr,
		node->api_addr};

	out->v = jaco_arena_alloc_n(arena, JACO_ARRAY_SIZE(sources), sizeof(*out->v));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(sources); i++) {
		const char *text =
			endpoint_of(sources[i], meshd->daemon->config.wg_port, arena);

		if (text && (out->n == 0 || strcmp(out->v[0], text) != 0))
			out->v[out->n++] = text;
	}
}

static bool strs_eq(const struct wire_strs *a, const struct wire_strs *b)
{
	if (a->n != b->n)
		return false;
	for (size_t i = 0; i < a->n; i++)
		if (strcmp(a->v[i], b->v[i]) != 0)
			return false;
	return true;
}

void publish_node(struct meshd *meshd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_daemon *daemon = meshd->daemon;
	const char *key = jaco_arena_printf(&arena, "/node/%s", daemon->host);
	const struct jaco_view_entry *entry = jaco_view_entry(&daemon->view, key);
	char public_text[KEY_TEXT_BYTES], addr_text[JACO_IPV4_TEXT_BYTES];
	struct wire_node node;
	struct wire_txn txn = {.has = 0};

	if (meshd->txn || !entry || !daemon->view.is_live)
		return;
	node = *(const struct wire_node *)entry->msg;
	key_render(public_text, meshd->has_next ? meshd->next_public : meshd->public_key);
	if (meshd->has_next)
		JACO_SET(&node, node, wg_rotated, node.wg_rotate);
	jaco_ipv4_render(addr_text, meshd->mesh_addr);
	node.wg_public_key = public_text;
	node.wg_endpoints = (struct wire_strs){.n = 0};
	fill_endpoints(meshd, &node, &node.wg_endpoints, &arena);
	node.mesh_addr = meshd->mesh_addr ? addr_text : NULL;
	if (jaco_str_eq(((const struct wire_node *)entry->msg)->wg_public_key, public_text) &&
	    jaco_str_eq(((const struct wire_node *)entry->msg)->mesh_addr, node.mesh_addr) &&
	    strs_eq(&((const struct wire_node *)entry->msg)->wg_endpoints, &node.wg_endpoints))
		return;
	(void)jaco_txn_put(&txn, &arena, key, entry->revision, &wire_node_desc, &node, NULL);
	meshd->txn = jaco_client_call(&daemon->raftd, &wire_raftd_kv_txn, &txn, TXN_DEADLINE_MS,
				      on_node_written, meshd);
}

/* --- /obs/node/<host>/mesh --- */

/* When anything of the peer with @key and @mesh_addr last arrived; .ns 0: never. */
static struct jaco_time last_heard(const struct meshd *meshd, const uint8_t *key,
				   uint32_t mesh_addr)
{
	const struct probe_path *path = mesh_addr ? probe_find(&meshd->probe, mesh_addr) : NULL;
	struct jaco_time heard = memory_heard(&meshd->memory, key);

	return path && jaco_time_before(heard, path->heard_at) ? path->heard_at : heard;
}

static void fill_heard(const struct meshd *meshd, const struct mesh_peer *want,
		       struct wire_obs_peer *out)
{
	struct jaco_time heard = last_heard(meshd, want->key, want->mesh_addr);
	bool is_new = heard.ns == 0;
	struct jaco_time since = is_new ? memory_added(&meshd->memory, want->key) : heard;
	int64_t ago = jaco_time_diff_ms(jaco_loop_now(&meshd->daemon->loop), since);
	uint64_t when = (uint64_t)(jaco_time_wall_ms() - ago);

	out->heard = is_new ? 0 : when;
	out->hears = !is_new && ago < MESHD_HEARD_MS;
	out->silent = out->hears ? 0 : when;
}

static void fill_peer(const struct meshd *meshd, const struct mesh_peer *want,
		      struct wire_obs_peer *out, struct jaco_arena *arena)
{
	const struct mesh_peer *have = plan_find_peer(&meshd->observed, want->key);
	const struct probe_path *path =
		want->mesh_addr ? probe_find(&meshd->probe, want->mesh_addr) : NULL;
	int64_t age = -1;

	out->host = jaco_arena_strdup(arena, want->host);
	if (have && have->endpoint[0])
		out->endpoint = jaco_arena_strdup(arena, have->endpoint);
	if (have && have->handshake_ms)
		age = JACO_MAX(jaco_time_wall_ms() - have->handshake_ms, 0);
	JACO_SET(out, obs_peer, handshake_age_ms, age);
	fill_heard(meshd, want, out);
	out->relay = relay_find(&meshd->daemon->view, meshd->daemon->host, want->host,
				jaco_time_wall_ms());
	if (!path)
		return;
	out->mtu = path->mtu.found;
	out->lossy = probe_is_lossy(path);
	JACO_SET(out, obs_peer, loss_permille, probe_loss(path));
	if (path->rtt_us && probe_loss(path) < 1000)
		out->rtt_us = path->rtt_us;
}

void publish_fill(const struct meshd *meshd, struct wire_obs_mesh *out, struct jaco_arena *arena)
{
	*out = (struct wire_obs_mesh){
		.state = meshd->is_ready ? "ready" : "unavailable",
		.backend = meshd->device.ops ? meshd->device.ops->name : NULL,
		.message = meshd->message[0] ? meshd->message : NULL,
		.generation = meshd->generation,
		.mtu = meshd->mtu,
	};
	if (!meshd->is_ready)
		return;
	if (meshd->has_addr6) {
		char *text = jaco_arena_alloc(arena, JACO_NETMATCH_TEXT_BYTES);

		(void)jaco_netmatch_ip_render(text, &meshd->mesh_addr6.ip);
		out->address6 = text;
	}
	out->peers.v = jaco_arena_alloc_n(arena, meshd->desired.n_peers + 1, sizeof(*out->peers.v));
	for (size_t i = 0; i < meshd->desired.n_peers && out->peers.n < JACO_NODES_MAX; i++)
		fill_peer(meshd, &meshd->desired.peers[i], &out->peers.v[out->peers.n++], arena);
}

/* What others should hear of at once. */
static uint64_t digest(const struct wire_obs_mesh *mesh)
{
	uint64_t h = JACO_HASH_START;

	h = jaco_hash_text(h, mesh->state);
	h = jaco_hash(h, &mesh->mtu, sizeof(mesh->mtu));
	if (mesh->message)
		h = jaco_hash_text(h, mesh->message);
	if (mesh->address6)
		h = jaco_hash_text(h, mesh->address6);
	return h;
}

/* Not ages and round trips, which move all the time. */
static uint64_t digest_paths(const struct wire_obs_mesh *mesh)
{
	uint64_t h = JACO_HASH_START;

	for (size_t i = 0; i < mesh->peers.n; i++) {
		const struct wire_obs_peer *peer = &mesh->peers.v[i];
		bool is_fresh =
			peer->handshake_age_ms >= 0 &&
			peer->handshake_age_ms < ENDPOINT_STALE_MS; /* whatever a test sets */
		uint32_t is_lossy = peer->loss_permille / 100;

		h = jaco_hash_text(h, peer->host);
		if (peer->endpoint)
			h = jaco_hash_text(h, peer->endpoint);
		if (peer->relay)
			h = jaco_hash_text(h, peer->relay);
		h = jaco_hash(h, &is_fresh, sizeof(is_fresh));
		h = jaco_hash(h, &is_lossy, sizeof(is_lossy));
		h = jaco_hash(h, &peer->lossy, sizeof(peer->lossy));
		h = jaco_hash(h, &peer->hears, sizeof(peer->hears));
		h = jaco_hash(h, &peer->mtu, sizeof(peer->mtu));
	}
	return h;
}

/* How long the last record stands. */
static int64_t distance_ms(const struct meshd *meshd, const struct wire_obs_mesh *mesh)
{
	int64_t n = (int64_t)mesh->peers.n;

	if (digest(mesh) != meshd->published_digest)
		return 0;
	if (digest_paths(mesh) != meshd->published_paths)
		return n * MESHD_PEER_NEWS_MS;
	return JACO_MAX(n * MESHD_PEER_AGES_MS, (int64_t)MESHD_PUBLISH_MS);
}

void publish_mesh(struct meshd *meshd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_time now = jaco_loop_now(&meshd->daemon->loop);
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_obs_mesh mesh;

	publish_fill(meshd, &mesh, &arena);
	if (jaco_time_diff_ms(now, meshd->published) < distance_ms(meshd, &mesh))
		return;
	meshd->published = now;
	meshd->published_digest = digest(&mesh);
	meshd->published_paths = digest_paths(&mesh);
	if (jaco_daemon_publish_topic(meshd->daemon, "mesh", &wire_obs_mesh_desc, &mesh, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot publish the mesh state", &err);
}
