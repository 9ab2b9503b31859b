/* SPDX-License-Identifier: Apache-2.0
 *
 * Claiming and freeing subnets through raftd.
 *
 * Any node may claim, none may claim twice, and no two subnets may overlap whatever their sizes.
 * A compare of "absent" on the subnet's own key cannot promise the last, so every claim also
 * compares and moves one key, /scope/next: it orders all claims of the cluster, and is where the
 * next scope number comes from.  Losing the race costs one more round trip; all subnets this host
 * wants are claimed in one transaction, so races are few. */
#include <string.h>

#include "daemons/ipamd/ipamd.h"
#include "daemons/ipamd/ipv6.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/wire/records.h"
#include "libjaco/wire/txn.h"
#include "libjaco/wire/wire.h"

#define NEXT_KEY         "/scope/next"
#define CLAIMS_PER_TXN   256
#define RETRY_MS         50
#define TXN_DEADLINE_MS  5000
#define BRIDGE_TRIES     64 /* names that collide: 2^-32 each */

/* --- one transaction being built --- */

struct builder {
	struct wire_txn txn;
	struct jaco_arena arena;
	size_t n_claims;
};

static void put(struct builder *b, const char *key, uint64_t revision, const struct jaco_desc *desc,
		const void *msg)
{
	(void)jaco_txn_put(&b->txn, &b->arena, key, revision, desc, msg, NULL);
}

static uint64_t revision_of(const struct ipamd *ipamd, const char *key)
{
	const struct jaco_view_entry *entry = jaco_view_entry(&ipamd->daemon->view, key);

	return entry ? entry->revision : 0;
}

/* --- sending it --- */

static void on_written(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_txn_result *result = out;
	struct ipamd *ipamd = ctx;

	ipamd->txn = NULL;
	if (result && result->succeeded) {
		jaco_view_await(&ipamd->daemon->view, result->revision);
		jaco_timer_arm(&ipamd->retry, 0); /* the view may have brought it already */
		return;
	}
	if (result) {
		ipamd->n_conflicts++;
		jaco_log_debug("subnet claim lost a race", KV_STR(key, result->failed_key));
	} else {
		JACO_LOG_FAILURE(JACO_LOG_INFO, "cannot write subnets", err);
	}
	jaco_timer_arm(&ipamd->retry, RETRY_MS);
}

static void on_claimed(void *ctx, const void *out, const struct jaco_err *err)
{
	CHAOS(ipamd_claimed);
	on_written(ctx, out, err);
}

static void send_txn(struct ipamd *ipamd, struct builder *b, jaco_reply_fn *on_reply)
{
	ipamd->txn = jaco_client_call(&ipamd->daemon->raftd, &wire_raftd_kv_txn, &b->txn,
				      TXN_DEADLINE_MS, on_reply, ipamd);
}

/* --- claiming --- */

/* The interface name of (deployment, network) on this host, apart from every other's. */
static bool pick_bridge(const struct ipamd *ipamd, const struct builder *b, const char *deployment,
			const char *network, char out[static JACO_BRIDGE_NAME_BYTES])
{
	const struct jaco_view *view = &ipamd->daemon->view;

	for (unsigned extra = 0; extra < BRIDGE_TRIES; extra++) {
		bool is_taken = false;

		jaco_bridge_name_render(out, deployment, network, extra);
		JACO_VIEW_FOREACH_RECORD(view, "/subnet/", wire_subnet, other)
			is_taken |= strcmp(other->host, ipamd->daemon->host) == 0 &&
				    strcmp(other->bridge, out) == 0 &&
				    (strcmp(other->deployment, deployment) != 0 ||
				     strcmp(other->network, network) != 0);
		for (size_t i = 0; i < b->txn.puts.n; i++) /* packed records hold the bytes */
			is_taken |= memmem(b->txn.puts.v[i].value.data, b->txn.puts.v[i].value.n,
					   out, strlen(out)) != NULL;
		if (!is_taken)
			return true;
	}
	return false;
}

static uint32_t scope_of(struct ipamd *ipamd, struct builder *b, const char *deployment,
			 const char *network, uint32_t *next)
{
	const char *key = jaco_arena_printf(&b->arena, "/scope/%s/%s", deployment, network);
	const struct wire_scope *stored = jaco_view_get(&ipamd->daemon->view, key);
	uint32_t scope = pool_scope(&ipamd->pool, deployment, network, stored ? stored->id : 0);

	if (scope == 0)
		scope = (*next)++;
	if (!stored)
		put(b, key, 0, &wire_scope_desc, &(struct wire_scope){.id = scope});
	return scope;
}

static size_t demand_count_placed(const struct jaco_view *view, const char *deployment,
				  const char *service, const char *host)
{
	char prefix[JACO_KEY_MAX];
	size_t n = 0;

	(void)jaco_str_format(prefix, sizeof(prefix), "/replica/%s/%s/", deployment, service);
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica) {
		size_t n_gens = replica->generations.n;

		n += n_gens && jaco_str_eq(replica->generations.v[n_gens - 1].host, host);
	}
	return n;
}

static size_t demand_share(const struct wire_service *service, size_t n_members)
{
	size_t n_hosts = service->placement == JACO_PLACE_HOSTS ? service->hosts.n : n_members;

	if (service->placement == JACO_PLACE_GLOBAL)
		return 1;
	return n_hosts ? service->replicas / n_hosts : service->replicas;
}

/* Each service counts with the replicas that are placed on @host, and at least with its even share,
 * rounded down.  @bits is ipam_prefix. */
static struct pool_need demand_estimate(const struct jaco_view *view, const char *deployment,
					const char *network, const char *host, unsigned bits)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, deployment);
	struct pool_need need = {.bits = bits, .n_members = jaco_view_count(view, "/node/")};

	for (size_t i = 0; record && i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];
		size_t placed = demand_count_placed(view, deployment, service->name, host);
		size_t share = demand_share(service, need.n_members);

		for (size_t k = 0; k < service->networks.n; k++)
			if (jaco_str_eq(service->networks.v[k].name, network))
				need.containers += JACO_MAX(placed, share);
	}
	return need;
}

/* The subnet in which a container runs already: this node had it before it was removed. */
static bool pick_present(const struct ipamd *ipamd, const struct wire_service_network *network,
			 struct jaco_cidr *out)
{
	uint32_t address;
	struct pool_wish wish = {.addresses = &address, .n = 1};

	return network->address && jaco_ipv4_parse(network->address, &address) &&
	       jaco_cidr_contains(ipamd->pool.range, address) &&
	       pool_pick_written(&ipamd->pool, &wish, ipamd->bits, out);
}

/* The written subnet or the present one if it is free, else one of the pool. */
static int pick_subnet(struct ipamd *ipamd, const struct compose_ipam *written,
		       const char *deployment, const struct wire_service_network *network,
		       struct jaco_cidr *out, struct jaco_err *err)
{
	const char *host = ipamd->daemon->host;
	struct pool_need need;

	if (pool_pick_written(&ipamd->pool, &written->wish, ipamd->bits, out) ||
	    pick_present(ipamd, network, out))
		return 0;
	need = demand_estimate(&ipamd->daemon->view, deployment, network->name, host, ipamd->bits);
	return pool_pick(&ipamd->pool, deployment, network->name, host,
			 pool_choose_bits(&ipamd->pool, &need), out, err);
}

static int claim_one(struct ipamd *ipamd, struct builder *b, const struct wire_lease_request *req,
		     const struct wire_service_network *network, uint32_t *next,
		     struct jaco_err *err)
{
	const char *deployment = req->deployment;
	const char *host = ipamd->daemon->host;
	char cidr[JACO_CIDR_TEXT_BYTES], gateway[JACO_IPV4_TEXT_BYTES];
	char cidr6[JACO_NETMATCH_TEXT_BYTES], bridge[JACO_BRIDGE_NAME_BYTES];
	struct compose_ipam written = compose_ipam_read(&ipamd->daemon->view, deployment,
							network->name, req->replica, &b->arena);
	struct pool_claim claim = {.scope = 0};
	struct wire_subnet record;
	const char *key;
	int rc = pick_subnet(ipamd, &written, deployment, network, &claim.cidr, err);

	if (rc < 0)
		return jaco_err_wrap(err, "network %s/%s", deployment, network->name);
	if (!pick_bridge(ipamd, b, deployment, network->name, bridge))
		return jaco_err_set(err, JACO_INTERNAL, "no bridge name is left for %s/%s",
				    deployment, network->name);
	claim.scope = scope_of(ipamd, b, deployment, network->name, next);
	JACO_ASSERT(jaco_str_copy(claim.deployment, sizeof(claim.deployment), deployment) &&
		    jaco_str_copy(claim.network, sizeof(claim.network), network->name) &&
		    jaco_str_copy(claim.host, sizeof(claim.host), host));
	claim.net6 = ipv6_pick(ipamd, &written, &claim);
	pool_add(&ipamd->pool, &claim);

	jaco_cidr_render(cidr, claim.cidr);
	jaco_netmatch_render(cidr6, &claim.net6);
	jaco_ipv4_render(gateway, lease_gateway(claim.cidr));
	record = (struct wire_subnet){
		.deployment = deployment,
		.network = network->name,
		.host = host,
		.cidr = cidr,
		.gateway = gateway,
		.bridge = bridge,
		.scope = claim.scope,
		.internal = network->internal,
		.created = (uint64_t)jaco_time_wall_ms(),
		.cidr6 = claim.net6.bits ? cidr6 : NULL,
	};
	key = jaco_arena_printf(&b->arena, "/subnet/%s/%s/%s", deployment, network->name, host);
	put(b, key, revision_of(ipamd, key), &wire_subnet_desc, &record);
	b->n_claims++;
	jaco_log_info("subnet claimed", KV_STR(deployment, deployment),
		      KV_STR(network, network->name), KV_STR(subnet, &cidr[0]));
	return 0;
}

static bool claim_is_outgrown(struct ipamd *ipamd, const struct pool_claim *claim)
{
	struct pool_need need = demand_estimate(&ipamd->daemon->view, claim->deployment,
						claim->network, claim->host, ipamd->bits);

	return pool_is_outgrown(&ipamd->pool, claim->cidr, &need);
}

bool claim_is_outdated(struct ipamd *ipamd, const struct wire_lease_request *req,
		       const struct wire_service_network *network, struct jaco_arena *arena)
{
	const struct jaco_view *view = &ipamd->daemon->view;
	const struct pool_claim *claim =
		pool_find(&ipamd->pool, req->deployment, network->name, ipamd->daemon->host);
	struct compose_ipam written;
	struct jaco_cidr net;

	if (!claim || !view->is_live ||
	    lease_is_held(&ipamd->leases, req->deployment, network->name))
		return false;
	written = compose_ipam_read(view, req->deployment, network->name, req->replica, arena);
	return ipv6_is_outdated(ipamd, &written, claim) ||
	       (!pool_is_written(&written.wish, ipamd->bits, claim->cidr) &&
		(pool_pick_written(&ipamd->pool, &written.wish, ipamd->bits, &net) ||
		 (!network->address && claim_is_outgrown(ipamd, claim))));
}

/* Claims for one waiting call; a subnet another call wants too is in the pool by then. */
static int claim_for(struct ipamd *ipamd, struct builder *b, const struct wire_lease_request *req,
		     uint32_t *next, struct jaco_err *err)
{
	for (size_t i = 0; i < req->networks.n && b->n_claims < CLAIMS_PER_TXN; i++) {
		const char *network = req->networks.v[i].name;
		int rc = 0;

		if (claim_is_outdated(ipamd, req, &req->networks.v[i], &b->arena))
			pool_drop(&ipamd->pool, req->deployment, network, ipamd->daemon->host);
		if (!pool_find(&ipamd->pool, req->deployment, network, ipamd->daemon->host))
			rc = claim_one(ipamd, b, req, &req->networks.v[i], next, err);
		if (rc < 0)
			return rc;
	}
	return 0;
}

void claim_forget(struct ipamd *ipamd, struct ipamd_waiter *waiter)
{
	struct ipamd_waiter **at = &ipamd->waiters;

	while (*at != waiter)
		at = &(*at)->next;
	*at = waiter->next;
	ipamd->n_waiters--;
	jaco_free(waiter);
}

void claim_wanted(struct ipamd *ipamd)
{
	struct builder b = {.n_claims = 0};
	const struct wire_scope *stored = jaco_view_get(&ipamd->daemon->view, NEXT_KEY);
	uint32_t next = stored ? stored->id : 1;
	struct wire_scope record;

	if (ipamd->txn || !ipamd->waiters || !ipamd->daemon->view.is_live)
		return;
	for (struct ipamd_waiter *waiter = ipamd->waiters, *after; waiter; waiter = after) {
		struct jaco_err err = JACO_ERR_INIT;
		struct jaco_call *call = waiter->call;

		after = waiter->next;
		if (claim_for(ipamd, &b, waiter->req, &next, &err) < 0) {
			claim_forget(ipamd, waiter);
			jaco_call_fail(call, &err);
		}
	}
	if (b.n_claims) {
		record = (struct wire_scope){.id = next};
		put(&b, NEXT_KEY, revision_of(ipamd, NEXT_KEY), &wire_scope_desc, &record);
		ipamd->n_claimed += b.n_claims;
		send_txn(ipamd, &b, on_claimed);
	}
	jaco_arena_fini(&b.arena);
}

/* --- freeing --- */

/* Does a desired replica on this host use the network? */
static bool is_used_here(const struct ipamd *ipamd, const struct wire_subnet *subnet)
{
	const struct jaco_view *view = &ipamd->daemon->view;
	char prefix[JACO_DEPLOYMENT_MAX + 16];

	(void)jaco_str_format(prefix, sizeof(prefix), "/replica/%s/", subnet->deployment);
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica)
		if (JACO_FIND(replica->generations.v, replica->generations.n, .host, subnet->host))
			return true;
	return false;
}

static bool is_network_known(const struct ipamd *ipamd, const struct wire_subnet *subnet)
{
	const struct wire_deployment *deployment =
		jaco_view_getf(&ipamd->daemon->view, "/deployment/%s", subnet->deployment);

	if (!deployment || deployment->deleting)
		return false;
	if (jaco_records_network(deployment, subnet->network))
		return true;
	for (size_t i = 0; i < deployment->services.n; i++)
		if (JACO_FIND(deployment->services.v[i].networks.v,
			      deployment->services.v[i].networks.n, .name, subnet->network))
			return true;
	return false;
}

/* How long @key has been idle; begins counting at the first call. */
static int64_t idle_ms(struct ipamd *ipamd, const char *key)
{
	struct jaco_time now = jaco_loop_now(&ipamd->daemon->loop);
	struct ipamd_idle *idle;

	for (size_t i = 0; i < ipamd->n_idle; i++)
		if (strcmp(ipamd->idle[i].key, key) == 0) {
			ipamd->idle[i].is_seen = true;
			return jaco_time_diff_ms(now, ipamd->idle[i].since);
		}
	idle = JACO_APPEND(ipamd->idle, ipamd->n_idle, ipamd->cap_idle);
	*idle = (struct ipamd_idle){.since = now, .is_seen = true};
	(void)jaco_str_copy(idle->key, sizeof(idle->key), key);
	return 0;
}

/* What is used again starts from zero the next time. */
static void forget_busy(struct ipamd *ipamd)
{
	for (size_t i = 0; i < ipamd->n_idle;) {
		if (ipamd->idle[i].is_seen)
			ipamd->idle[i++].is_seen = false;
		else
			ipamd->idle[i] = ipamd->idle[--ipamd->n_idle];
	}
}

static bool may_free(struct ipamd *ipamd, const char *key, const struct wire_subnet *subnet)
{
	bool is_ours = strcmp(subnet->host, ipamd->daemon->host) == 0;

	if (!is_ours) /* a member that is gone cannot free its own */
		return !jaco_view_getf(&ipamd->daemon->view, "/node/%s", subnet->host);
	if (is_used_here(ipamd, subnet) ||
	    lease_count(&ipamd->leases, subnet->deployment, subnet->network) > 0)
		return false;
	if (idle_ms(ipamd, key) >= IPAMD_IDLE_MS)
		return true;
	return !is_network_known(ipamd, subnet);
}

static bool has_other_subnet(const struct ipamd *ipamd, const struct wire_subnet *subnet)
{
	for (size_t i = 0; i < ipamd->pool.n; i++) {
		const struct pool_claim *claim = &ipamd->pool.claims[i];

		if (strcmp(claim->deployment, subnet->deployment) == 0 &&
		    strcmp(claim->network, subnet->network) == 0 &&
		    strcmp(claim->host, subnet->host) != 0)
			return true;
	}
	return false;
}

static void free_one(struct ipamd *ipamd, struct builder *b, const struct jaco_view_entry *entry)
{
	const struct wire_subnet *subnet = entry->msg;
	const char *scope_key =
		jaco_arena_printf(&b->arena, "/scope/%s/%s", subnet->deployment, subnet->network);
	uint64_t scope_revision = revision_of(ipamd, scope_key);

	jaco_txn_delete(&b->txn, &b->arena, entry->key, entry->revision);
	b->n_claims++;
	if (scope_revision && !is_network_known(ipamd, subnet) &&
	    !has_other_subnet(ipamd, subnet))
		jaco_txn_delete(&b->txn, &b->arena, scope_key, scope_revision);
	jaco_log_info("subnet freed", KV_STR(deployment, subnet->deployment),
		      KV_STR(network, subnet->network), KV_STR(host, subnet->host),
		      KV_STR(subnet, subnet->cidr));
}

void claim_free_unused(struct ipamd *ipamd)
{
	const struct jaco_view *view = &ipamd->daemon->view;
	struct builder b = {.n_claims = 0};
	const struct jaco_view_entry *entry;

	/* never from a saved view, and never before this node is known to be a member: an empty
	 * store must not read as "everything is gone" */
	if (ipamd->txn || ipamd->waiters || !view->is_live || !view->is_current ||
	    !jaco_view_getf(view, "/node/%s", ipamd->daemon->host))
		return;
	JACO_VIEW_FOREACH(view, "/subnet/", entry) {
		if (b.n_claims < CLAIMS_PER_TXN && may_free(ipamd, entry->key, entry->msg))
			free_one(ipamd, &b, entry);
	}
	forget_busy(ipamd);
	if (b.n_claims) {
		ipamd->n_freed += b.n_claims;
		ipamd->is_freeing = true;
		send_txn(ipamd, &b, on_written);
	}
	jaco_arena_fini(&b.arena);
}

/* What the deployment says of the network now; the record keeps what it said when it was
 * claimed. */
static bool is_internal(const struct ipamd *ipamd, const struct wire_subnet *subnet)
{
	const struct wire_deployment *deployment =
		jaco_view_getf(&ipamd->daemon->view, "/deployment/%s", subnet->deployment);
	const struct wire_network *network = jaco_records_network(deployment, subnet->network);

	return network ? network->internal : subnet->internal;
}

void claim_follow(struct ipamd *ipamd)
{
	const struct jaco_view *view = &ipamd->daemon->view;
	struct builder b = {.n_claims = 0};
	const struct jaco_view_entry *entry;

	if (ipamd->txn || !view->is_live || !view->is_current)
		return;
	JACO_VIEW_FOREACH(view, "/subnet/", entry) {
		struct wire_subnet record = *(const struct wire_subnet *)entry->msg;
		bool internal;

		if (strcmp(record.host, ipamd->daemon->host) != 0 ||
		    !jaco_changes_has(&view->changes, record.deployment))
			continue;
		internal = is_internal(ipamd, &record);
		if (record.internal == internal || b.n_claims == CLAIMS_PER_TXN)
			continue;
		JACO_SET(&record, subnet, internal, internal);
		put(&b, entry->key, entry->revision, &wire_subnet_desc, &record);
		b.n_claims++;
	}
	if (b.n_claims)
		send_txn(ipamd, &b, on_claimed);
	jaco_arena_fini(&b.arena);
}
