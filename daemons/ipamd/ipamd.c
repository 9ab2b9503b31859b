/* SPDX-License-Identifier: Apache-2.0
 *
 * Handlers, and the waiting list between them and claim.c.  An address is written to the book
 * before it is told, and told only when its subnet is committed. */
#include "daemons/ipamd/ipamd.h"

#include <inttypes.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/ipamd/ipv6.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#include "libjaco/io/route.h"
#include "libjaco/wire/faults.h"
#include "libjaco/wire/wire.h"
#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f) JACO_THUNK(struct ipamd, d, m, in)
#include "libjaco/wire/def/ipamd.def"
#undef METHOD
#define METHOD(d, m, n, in, out, r, f) JACO_ROW(d, m)
const struct jaco_service_row ipamd_methods[] = {
#include "libjaco/wire/def/ipamd.def"
	{NULL, NULL}};
#include "libjaco/wire/pass_end.h"

/* --- the pool and the host --- */

/* Those of @deployment, or with NULL those of the whole cluster.  Allocates from @arena. */
static struct lease_avoided remembered_list(const struct jaco_view *view, const char *deployment,
					    struct jaco_arena *arena)
{
	const char *prefix = deployment ? jaco_arena_printf(arena, "/remembered/%s/", deployment)
					: "/remembered/";
	struct lease_avoided all = {.n = 0};

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_remembered, record) {
		for (size_t i = 0; i < record->addresses.n; i++) {
			struct lease_avoid avoid = {.is_needed = record->addresses.v[i].needed};

			if (!jaco_ipv4_parse(record->addresses.v[i].address, &avoid.addr))
				continue;
			*JACO_ARENA_APPEND(arena, all.v, all.n) = avoid;
		}
	}
	return all;
}

/* Fill the pool from the view. */
static void ipamd_refill(struct ipamd *ipamd)
{
	pool_reset(&ipamd->pool);
	jaco_arena_reset(&ipamd->avoided);
	ipamd->pool.avoided = remembered_list(&ipamd->daemon->view, NULL, &ipamd->avoided);
	JACO_VIEW_FOREACH_RECORD(&ipamd->daemon->view, "/subnet/", wire_subnet, subnet) {
		struct pool_claim claim = {.scope = subnet->scope};

		/* bounded by the descriptors; a CIDR that is none occupies nothing */
		if (jaco_cidr_parse(subnet->cidr, &claim.cidr, NULL) < 0 ||
		    !jaco_str_copy(claim.deployment, sizeof(claim.deployment),
				   subnet->deployment) ||
		    !jaco_str_copy(claim.network, sizeof(claim.network), subnet->network) ||
		    !jaco_str_copy(claim.host, sizeof(claim.host), subnet->host))
			continue;
		if (subnet->cidr6)
			(void)jaco_netmatch_parse(subnet->cidr6, &claim.net6, NULL);
		pool_add(&ipamd->pool, &claim);
	}
}

/* Every unicast route of every table, memory from @arena.  Routes of type local and broadcast are
 * left out: they repeat what the connected route says. */
static int route_list(struct jaco_arena *arena, struct pool_route **out_routes, size_t *out_n,
		      struct jaco_err *err)
{
	struct jaco_routes all = {.arena = arena};
	char name[IF_NAMESIZE] = "";
	unsigned named = 0; /* most routes lead to the mesh, and a lookup opens a socket */

	if (jaco_route_list(&all, AF_INET, RT_TABLE_UNSPEC) < 0)
		return jaco_err_errno(err, "rtnetlink");
	*out_routes = jaco_arena_alloc_n(arena, all.n, sizeof(**out_routes));
	*out_n = 0;
	for (size_t i = 0; i < all.n; i++) {
		const uint8_t *b = all.v[i].to.ip.b + 12;
		struct pool_route *route = &(*out_routes)[*out_n];

		if (all.v[i].is_local)
			continue;
		route->cidr.addr = (uint32_t)b[0] << 24 | (uint32_t)(b[1] << 16 | b[2] << 8 | b[3]);
		route->cidr.bits = (uint8_t)(all.v[i].to.bits - 96);
		if (all.v[i].iface != named && !if_indextoname(all.v[i].iface, name))
			name[0] = '\0';
		named = all.v[i].iface;
		memcpy(route->iface, name, sizeof(name));
		++*out_n;
	}
	return 0;
}

/* What covers the whole range is told, but not avoided: our subnets are the longer prefix. */
static void keep_foreign(struct ipamd *ipamd, struct pool_route *routes, size_t n)
{
	struct pool_route *inside = jaco_arena_alloc_n(&ipamd->routes, n + 1, sizeof(*inside));
	struct pool *pool = &ipamd->pool;
	size_t n_kept = 0;

	pool->n_foreign = 0;
	for (size_t i = 0; i < n; i++) {
		if (!pool_is_foreign(&routes[i], ipamd->daemon->config.wg_interface))
			continue;
		if (routes[i].cidr.bits > pool->range.bits &&
		    jaco_cidr_overlaps(pool->range, routes[i].cidr))
			inside[pool->n_foreign++] = routes[i];
		routes[n_kept++] = routes[i];
	}
	pool->foreign = inside;
	pool->routes = routes;
	pool->n_routes = n_kept;
}

static void publish_clash(struct ipamd *ipamd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_obs_addresses record = {.has = 0};
	const struct pool_route *route;
	const struct pool_claim *claim = pool_find_clash(&ipamd->pool, &route);
	char cidr[JACO_CIDR_TEXT_BYTES], key[JACO_KEY_MAX + 1];
	struct jaco_err err = JACO_ERR_INIT, fault = JACO_ERR_INIT;

	if (claim) {
		jaco_cidr_render(cidr, route->cidr);
		(void)jaco_faults_set(
			&fault,
			jaco_cidr_covers(ipamd->pool.range, claim->cidr) ? JACO_FAULTS_POOL_CLASH
									 : JACO_FAULTS_SUBNET_CLASH,
			JACO_VALUES("deployment", claim->deployment, "network", claim->network,
				    "node", claim->host, "effect",
				    pool_is_cut_off(&ipamd->pool, claim, route, ipamd->daemon->host)
					    ? "is unreachable on this node"
					    : "captures traffic for other networks on this node",
				    "route", cidr, "interface",
				    route->iface[0] ? route->iface : "no interface"));
	} else
		compose_ipam_report_mismatch(&ipamd->daemon->view, &ipamd->leases, &ipamd->pool,
					     ipamd->bits, &ipamd->scratch, &fault);
	if (!fault.code)
		ipv6_report_mismatch(ipamd, &fault);
	/* the ipamd before this one may have told of something that is over */
	if (ipamd->has_told ? strcmp(fault.text, ipamd->clash) == 0 : !ipamd->daemon->view.is_live)
		return;
	ipamd->has_told = true;
	(void)jaco_str_copy(ipamd->clash, sizeof(ipamd->clash), fault.text);
	record.message = jaco_faults_export(&fault, &record.fault, &arena);
	(void)jaco_str_format(key, sizeof(key), "/obs/node/%s/addresses", ipamd->daemon->host);
	if (!fault.code)
		jaco_daemon_withdraw(ipamd->daemon, key);
	else if (jaco_daemon_publish(ipamd->daemon, key, &wire_obs_addresses_desc, &record, &err) <
		 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "not published", &err);
}

static void check_host(struct ipamd *ipamd)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct pool_route *routes = NULL;
	size_t n = 0;

	ipamd->pool.n_foreign = ipamd->pool.n_routes = 0;
	jaco_arena_reset(&ipamd->routes);
	if (route_list(&ipamd->routes, &routes, &n, &err) < 0) {
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "routes cannot be read", &err);
		return;
	}
	if (pool_check_routes(ipamd->pool.range, routes, n, ipamd->daemon->config.wg_interface,
			      &err) == 0)
		ipamd->overlap[0] = '\0';
	else if (strcmp(ipamd->overlap, err.text) != 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "address pool overlaps", &err);
	(void)jaco_str_copy(ipamd->overlap, sizeof(ipamd->overlap), err.text);
	keep_foreign(ipamd, routes, n);
}

static void say_status(struct ipamd *ipamd)
{
	struct jaco_daemon *daemon = ipamd->daemon;

	if (!daemon->view.is_loaded)
		jaco_daemon_set_status(daemon, "waiting", "waiting for raftd");
	else if (ipamd->overlap[0])
		jaco_daemon_set_status(daemon, "degraded", "%s", ipamd->overlap);
	else
		jaco_daemon_set_status(daemon, "ready", "%zu leases, %zu subnets in the cluster%s",
				       ipamd->leases.n, ipamd->pool.n,
				       daemon->view.is_live ? "" : ", waiting for raftd");
}

/* --- waiting calls --- */

static void forget_call(struct jaco_call *call, void *ctx)
{
	struct ipamd *ipamd = ctx;

	for (struct ipamd_waiter *waiter = ipamd->waiters; waiter; waiter = waiter->next)
		if (waiter->call == call) {
			claim_forget(ipamd, waiter);
			return;
		}
}

static int enqueue(struct ipamd *ipamd, struct jaco_call *call,
		   const struct wire_lease_request *req, struct jaco_err *err)
{
	struct ipamd_waiter **end = &ipamd->waiters, *waiter;

	if (ipamd->n_waiters >= IPAMD_WAITERS_MAX)
		return jaco_err_set(err, JACO_TOO_MANY_REQUESTS,
				    "%d lease requests are already waiting", IPAMD_WAITERS_MAX);
	waiter = jaco_alloc(sizeof(*waiter));
	waiter->call = call;
	waiter->req = req;
	waiter->deadline = jaco_time_add_ms(jaco_loop_now(&ipamd->daemon->loop), IPAMD_WAIT_MS);
	while (*end)
		end = &(*end)->next;
	*end = waiter;
	ipamd->n_waiters++;
	jaco_timer_arm_if_idle(&ipamd->patience, IPAMD_WAIT_MS);
	jaco_call_on_cancel(call, forget_call, ipamd);
	return 0;
}

/* --- leases --- */

/* The view still has the old subnet while its replacement is being claimed. */
static bool ipamd_is_committed(const struct ipamd *ipamd, const char *deployment,
			       const char *network)
{
	const char *host = ipamd->daemon->host;
	const struct wire_subnet *subnet =
		jaco_view_getf(&ipamd->daemon->view, "/subnet/%s/%s/%s", deployment, network, host);
	const struct pool_claim *claim = pool_find(&ipamd->pool, deployment, network, host);
	struct jaco_netmatch net6 = {.bits = 0};
	struct jaco_cidr cidr;

	if (!subnet || !claim || jaco_cidr_parse(subnet->cidr, &cidr, NULL) < 0)
		return subnet != NULL;
	if (subnet->cidr6)
		(void)jaco_netmatch_parse(subnet->cidr6, &net6, NULL);
	return jaco_cidr_eq(cidr, claim->cidr) && net6.bits == claim->net6.bits &&
	       (!net6.bits || jaco_netmatch_overlaps(&net6, &claim->net6));
}

static bool has_subnets(struct ipamd *ipamd, const struct jaco_call *call,
			const struct wire_lease_request *req)
{
	if (ipamd->is_freeing)
		return false;
	for (size_t i = 0; i < req->networks.n; i++)
		if (!ipamd_is_committed(ipamd, req->deployment, req->networks.v[i].name) ||
		    claim_is_outdated(ipamd, req, &req->networks.v[i], call->arena))
			return false;
	return true;
}

static int lease_one(struct ipamd *ipamd, struct jaco_call *call,
		     const struct wire_lease_request *req,
		     const struct wire_service_network *asked, struct wire_lease *out,
		     struct jaco_err *err)
{
	const struct jaco_view *view = &ipamd->daemon->view;
	const char *network = asked->name;
	const char *key = jaco_arena_printf(call->arena, "/subnet/%s/%s/%s", req->deployment,
					    network, ipamd->daemon->host);
	const struct jaco_view_entry *entry = jaco_view_entry(view, key);
	const struct wire_subnet *subnet = entry->msg;
	struct compose_ipam written =
		compose_ipam_read(view, req->deployment, network, req->replica, call->arena);
	struct lease_want want = {.replica = req->replica,
				  .deployment = req->deployment,
				  .network = network,
				  .generation = req->generation,
				  .address = written.own,
				  .others = written.others,
				  .n_others = written.n_others,
				  .avoided = remembered_list(view, req->deployment, call->arena)};
	char text[JACO_IPV4_TEXT_BYTES];
	uint32_t addr;
	int rc;

	if (asked->address) /* its container runs with it */
		(void)jaco_ipv4_parse(asked->address, &want.address);
	rc = jaco_cidr_parse(subnet->cidr, &want.subnet, err);
	if (rc < 0)
		return rc;
	if (want.subnet.bits < POOL_BITS_MIN || want.subnet.bits > POOL_BITS_MAX ||
	    want.subnet.addr != jaco_cidr_first(want.subnet))
		return jaco_err_set(err, JACO_INTERNAL, "%s is not a subnet of the pool",
				    subnet->cidr);
	rc = lease_take(&ipamd->leases, &want, jaco_time_wall_ms(), book_change, &ipamd->book,
			&addr, err);
	if (rc < 0)
		return jaco_err_wrap(err, "network %s/%s", req->deployment, network);
	jaco_ipv4_render(text, addr);
	*out = (struct wire_lease){
		.network = network,
		.address = jaco_arena_strdup(call->arena, text),
		.cidr = jaco_arena_strdup(call->arena, subnet->cidr),
		.gateway = jaco_arena_strdup(call->arena, subnet->gateway),
		.bridge = jaco_arena_strdup(call->arena, subnet->bridge),
		.revision = entry->revision,
	};
	ipv6_lease(subnet, &written, addr, call->arena, out);
	return 0;
}

/* A failure halfway keeps what was given: the next try gets the same addresses, and the release of
 * the generation frees them. */
static int answer(struct ipamd *ipamd, struct jaco_call *call, const struct wire_lease_request *req,
		  struct jaco_err *err)
{
	struct wire_leases leases = {.has = 0};

	leases.items.v = jaco_arena_alloc_n(call->arena, req->networks.n + 1,
					    sizeof(*leases.items.v));
	for (size_t i = 0; i < req->networks.n; i++) {
		int rc = lease_one(ipamd, call, req, &req->networks.v[i], &leases.items.v[i], err);

		if (rc < 0)
			return rc;
		leases.items.n++;
	}
	jaco_log_debug("addresses leased", KV_STR(replica, req->replica),
		       KV_INT(generation, req->generation), KV_INT(count, leases.items.n));
	jaco_call_reply(call, ipamd_lease, &leases);
	return 0;
}

static void serve_waiters(struct ipamd *ipamd)
{
	struct jaco_time now = jaco_loop_now(&ipamd->daemon->loop);

	for (struct ipamd_waiter *waiter = ipamd->waiters, *next; waiter; waiter = next) {
		const struct wire_lease_request *req = waiter->req;
		struct jaco_call *call = waiter->call;
		struct jaco_err err = JACO_ERR_INIT;
		int rc = 0;

		next = waiter->next;
		if (has_subnets(ipamd, call, req)) {
			claim_forget(ipamd, waiter);
			rc = answer(ipamd, call, req, &err);
		} else if (!jaco_time_before(now, waiter->deadline)) {
			claim_forget(ipamd, waiter);
			rc = jaco_err_set(&err, JACO_UNAVAILABLE,
					  "no subnet could be claimed for %s on this node yet: %s",
					  req->deployment,
					  ipamd->daemon->view.is_live ? "the cluster is busy"
								      : "raftd is not responding");
		}
		if (rc < 0)
			jaco_call_fail(call, &err);
	}
}

int ipamd_on_lease(struct ipamd *ipamd, struct jaco_call *call,
		   const struct wire_lease_request *req, struct jaco_err *err)
{
	int rc;

	if (has_subnets(ipamd, call, req))
		return answer(ipamd, call, req, err);
	rc = enqueue(ipamd, call, req, err);
	if (rc < 0)
		return rc;
	/* several containers start at once: one claim for all that asked in this turn of the
	 * loop */
	jaco_timer_arm_if_idle(&ipamd->retry, 0);
	check_host(ipamd); /* an engine may have made a network since */
	return 0;
}

int ipamd_on_release(struct ipamd *ipamd, struct jaco_call *call, const struct wire_lease_ref *req,
		     struct jaco_err *err)
{
	struct wire_nothing nothing = {.has = 0};
	int rc = lease_release(&ipamd->leases, req->replica, req->generation, jaco_time_wall_ms(),
			       book_change, &ipamd->book, err);

	if (rc < 0)
		return rc;
	if (rc > 0) {
		jaco_log_debug("addresses released", KV_STR(replica, req->replica),
			       KV_INT(generation, req->generation), KV_INT(count, rc));
	}
	jaco_call_reply(call, ipamd_release, &nothing);
	return 0;
}

static int by_address(const void *a, const void *b)
{
	const struct lease *const *x = a, *const *y = b;

	return ((*x)->addr > (*y)->addr) - ((*x)->addr < (*y)->addr);
}

int ipamd_on_list(struct ipamd *ipamd, struct jaco_call *call, const struct wire_nothing *req,
		  struct jaco_err *err)
{
	const struct lease_table *table = &ipamd->leases;
	const struct lease **sorted =
		jaco_arena_alloc_n(call->arena, table->n + 1, sizeof(*sorted));
	struct wire_lease_list list = {.has = 0};

	for (size_t i = 0; i < table->n; i++)
		sorted[i] = &table->leases[i];
	if (table->n > 1)
		qsort(sorted, table->n, sizeof(*sorted), by_address);
	list.items.v = jaco_arena_alloc_n(call->arena, table->n + 1, sizeof(*list.items.v));
	for (size_t i = 0; i < table->n; i++) {
		char *address = jaco_arena_alloc(call->arena, JACO_IPV4_TEXT_BYTES);

		list.items.v[list.items.n++] = book_describe(sorted[i], address);
	}
	jaco_call_reply(call, ipamd_list, &list);
	return 0;
}

int ipamd_on_preflight(struct ipamd *ipamd, struct jaco_call *call, const struct wire_nothing *req,
		       struct jaco_err *err)
{
	struct wire_preflight answer_ = {.pool = ipamd->daemon->config.ipam_pool};

	check_host(ipamd);
	answer_.ok = ipamd->overlap[0] == '\0';
	answer_.message = ipamd->overlap[0] ? ipamd->overlap : NULL;
	jaco_call_reply(call, ipamd_preflight, &answer_);
	return 0;
}

/* --- the loop's calls --- */

static void decide(struct ipamd *ipamd)
{
	serve_waiters(ipamd);
	claim_wanted(ipamd);
	claim_free_unused(ipamd);
	claim_follow(ipamd);
	say_status(ipamd);
}

static void ipamd_pass(struct ipamd *ipamd)
{
	struct jaco_view *view = &ipamd->daemon->view;

	if (ipamd->txn || jaco_view_is_behind(view)) {
		serve_waiters(ipamd);
		return;
	}
	ipamd->is_freeing = false;
	ipamd_refill(ipamd);
	decide(ipamd);
	if (!ipamd->txn) /* else some steps have yet to see them */
		jaco_changes_fini(&view->changes);
}

void ipamd_on_view(struct jaco_view *view, void *ctx)
{
	struct ipamd *ipamd = ctx;

	if (ipamd->waiters || !jaco_changes_is_empty(&view->changes))
		ipamd_pass(ipamd);
}

static void on_retry(struct jaco_timer *timer, void *ctx)
{
	ipamd_pass(ctx);
}

static void on_patience(struct jaco_timer *timer, void *ctx)
{
	struct ipamd *ipamd = ctx;

	serve_waiters(ipamd);
	if (ipamd->waiters)
		jaco_timer_arm(timer, IPAMD_WAIT_MS);
}

static void on_tick(struct jaco_timer *timer, void *ctx)
{
	struct ipamd *ipamd = ctx;
	struct jaco_err err = JACO_ERR_INIT;
	size_t n_leases = ipamd->leases.n;

	jaco_timer_arm(timer, IPAMD_TICK_MS);
	if (lease_expire(&ipamd->leases, jaco_time_wall_ms(), book_change, &ipamd->book, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_ERR, "lease book cannot be written", &err);
	if (ipamd->leases.n < n_leases) /* a subnet may be unused now */
		jaco_timer_arm_if_idle(&ipamd->retry, 0);
	check_host(ipamd);
	publish_clash(ipamd);
	say_status(ipamd);
}

int ipamd_open(struct ipamd *ipamd, struct jaco_daemon *daemon, struct jaco_err *err)
{
	struct jaco_cidr range;
	size_t n_bad;
	int rc;

	ipamd->daemon = daemon;
	ipamd->bits = (unsigned)daemon->config.ipam_prefix;
	rc = jaco_cidr_parse(daemon->config.ipam_pool, &range, err);
	if (rc < 0)
		return jaco_err_wrap(err, "ipam_pool");
	rc = pool_check(range, ipamd->bits, err);
	if (rc < 0)
		return rc;
	pool_init(&ipamd->pool, range);
	rc = book_open(&ipamd->book, daemon->state_dir, err);
	if (rc < 0)
		return rc;
	rc = book_load(&ipamd->book, &ipamd->leases, &n_bad, err);
	if (rc < 0)
		return rc;
	if (n_bad)
		jaco_log_err("skipped unreadable leases", KV_INT(count, n_bad),
			     KV_STR(path, daemon->state_dir));
	jaco_log_info("leases adopted", KV_INT(count, ipamd->leases.n));
	check_host(ipamd);
	jaco_timer_init(&daemon->loop, &ipamd->tick, on_tick, ipamd);
	jaco_timer_init(&daemon->loop, &ipamd->retry, on_retry, ipamd);
	jaco_timer_init(&daemon->loop, &ipamd->patience, on_patience, ipamd);
	jaco_timer_arm(&ipamd->tick, IPAMD_TICK_MS);
	say_status(ipamd);
	return 0;
}

void ipamd_cleanup(struct ipamd *ipamd)
{
	if (!ipamd->daemon)
		return;
	jaco_client_cancel(ipamd->txn);
	while (ipamd->waiters)
		claim_forget(ipamd, ipamd->waiters);
	jaco_timer_fini(&ipamd->tick);
	jaco_timer_fini(&ipamd->retry);
	jaco_timer_fini(&ipamd->patience);
	jaco_free(ipamd->idle);
	book_close(&ipamd->book);
	lease_fini(&ipamd->leases);
	pool_fini(&ipamd->pool);
	jaco_arena_fini(&ipamd->routes);
	jaco_arena_fini(&ipamd->avoided);
	jaco_arena_fini(&ipamd->scratch);
	*ipamd = IPAMD_INIT;
}

void ipamd_metrics(void *self, struct jaco_buf *out)
{
	const struct ipamd *ipamd = self;

	jaco_metrics_value(out, "jaco_ipamd_leases", "gauge", "Addresses in use or in quarantine.",
			   (double)ipamd->leases.n);
	jaco_metrics_value(out, "jaco_ipamd_subnets", "gauge", "Subnets of the cluster.",
			   (double)ipamd->pool.n);
	jaco_metrics_value(out, "jaco_ipamd_claims_total", "counter", "Subnets allocated.",
			   (double)ipamd->n_claimed);
	jaco_metrics_value(out, "jaco_ipamd_frees_total", "counter", "Subnets released.",
			   (double)ipamd->n_freed);
	jaco_metrics_value(out, "jaco_ipamd_conflicts_total", "counter",
			   "Subnet allocations repeated after a conflict.",
			   (double)ipamd->n_conflicts);
	jaco_metrics_value(out, "jaco_ipamd_waiting_calls", "gauge",
			   "Address requests that wait for a subnet.", (double)ipamd->n_waiters);
}

void ipamd_facts(void *self, struct jaco_arena *arena, struct wire_daemon_status *status)
{
	const struct ipamd *ipamd = self;
	struct wire_pair *pairs = jaco_arena_alloc_n(arena, 4, sizeof(*pairs));

	pairs[0] = (struct wire_pair){"pool", ipamd->daemon->config.ipam_pool};
	pairs[1] = (struct wire_pair){"leases", jaco_arena_printf(arena, "%zu", ipamd->leases.n)};
	pairs[2] = (struct wire_pair){"subnets", jaco_arena_printf(arena, "%zu", ipamd->pool.n)};
	status->facts.v = pairs;
	status->facts.n = 3;
	if (ipamd->overlap[0])
		pairs[status->facts.n++] =
			(struct wire_pair){"overlap", jaco_arena_strdup(arena, ipamd->overlap)};
}
