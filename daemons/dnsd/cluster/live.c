/* SPDX-License-Identifier: Apache-2.0
 *
 * live.c - see live.h. */
#include "daemons/dnsd/cluster/live.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/daemon/nets.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/ip6.h"
#include "libjaco/wire/faults.h"

#define DNS_PORT        53
#define RESOLV_CONF     "/etc/resolv.conf"
#define RESOLV_BYTES    65536
#define CACHE_BYTES     (10u * 1024 * 1024)
#define TCP_CONNECTIONS 256
#define TCP_IDLE_MS     10000
#define UNKNOWN_MS      5000
#define ACKS_MAX        1024 /* obs_dns.draining */

static int64_t resolv_mtime_ns(void)
{
	struct stat st;

	return stat(RESOLV_CONF, &st) == 0 ? st.st_mtim.tv_sec * JACO_S + st.st_mtim.tv_nsec : 0;
}

/* The host's own resolvers, as texts in @out. */
static size_t host_resolvers(char out[][JACO_ADDR_TEXT_BYTES])
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_addr addrs[UPSTREAMS_MAX];
	size_t n;

	if (jaco_fs_read(RESOLV_CONF, RESOLV_BYTES, &text, NULL) < 0)
		return 0;
	n = upstreams_parse_resolv(jaco_buf_str(&text), addrs, UPSTREAMS_MAX);
	for (size_t i = 0; i < n; i++)
		jaco_addr_render(out[i], &addrs[i]);
	return n;
}

/* The addresses of containers, of both families once the cluster is known; returns their number. */
static size_t read_pool(const struct live *live, struct jaco_netmatch out[static DNSD_POOL_MAX])
{
	const struct wire_cluster_meta *meta = jaco_view_get(&live->daemon->view, "/cluster/meta");
	const char *text = live->daemon->config.ipam_pool;
	struct jaco_cidr pool;

	if (jaco_netmatch_parse(text, &out[0], NULL) < 0 || jaco_cidr_parse(text, &pool, NULL) < 0)
		return 0;
	if (meta)
		out[1] = jaco_ip6_net(meta->id, pool);
	return meta ? 2 : 1;
}

static void set_upstreams(struct live *live)
{
	const struct jaco_config *config = &live->daemon->config;
	char host[UPSTREAMS_MAX][JACO_ADDR_TEXT_BYTES];
	const char *texts[JACO_CONFIG_LIST + UPSTREAMS_MAX];
	struct jaco_netmatch pool[DNSD_POOL_MAX];
	size_t n = 0, n_pool = read_pool(live, pool);

	for (; n < config->dns_forwarders.n; n++)
		texts[n] = config->dns_forwarders.v[n];
	live->resolv_mtime_ns = 0;
	if (n == 0) {
		live->resolv_mtime_ns = resolv_mtime_ns();
		n = host_resolvers(host);
		for (size_t i = 0; i < n; i++)
			texts[i] = host[i];
	}
	dnsd_set_upstreams(&live->dnsd, texts, n, pool, n_pool, NULL, 0,
			   config->dns_forwarder_timeout, CACHE_BYTES);
}

static void on_hold(struct jaco_timer *timer, void *ctx)
{
	struct live *live = ctx;

	jaco_view_poke(&live->daemon->view);
}

static void live_on_unknown_due(struct jaco_timer *timer, void *ctx)
{
	struct live *live = ctx;

	live_on_view(&live->daemon->view, live);
}

static void live_on_unknown(void *ctx)
{
	struct live *live = ctx;

	jaco_timer_arm_if_idle(&live->unknown, UNKNOWN_MS);
}

int live_open(struct live *live, struct jaco_daemon *daemon, struct jaco_err *err)
{
	const char *port = jaco_daemon_option(daemon, "port");
	uint64_t number = DNS_PORT;

	if (port && !jaco_str_to_u64(port, UINT16_MAX, &number))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--port %s: not a port", port);
	live->port = (uint16_t)number;
	live->daemon = daemon;
	dnsd_open(&live->dnsd, &daemon->loop);
	public_open(&live->public_zone, daemon, live->port);
	jaco_timer_init(&daemon->loop, &live->hold, on_hold, live);
	jaco_timer_init(&daemon->loop, &live->unknown, live_on_unknown_due, live);
	live->dnsd.stats.on_unknown = live_on_unknown;
	live->dnsd.stats.ctx = live;
	listen_configure(live->dnsd.listen, TCP_CONNECTIONS, TCP_IDLE_MS);
	return 0;
}

void live_close(struct live *live)
{
	if (!live->daemon)
		return;
	dnsd_drain(&live->dnsd);
	dnsd_close(&live->dnsd);
	public_close(&live->public_zone);
	jaco_timer_fini(&live->hold);
	jaco_timer_fini(&live->unknown);
	parts_fini(&live->parts);
	jaco_arena_fini(&live->arena);
	*live = LIVE_INIT;
}

static void live_serve(struct live *live)
{
	struct listen_want *wants = NULL;
	const struct part *part;
	size_t n = 0;

	LIST_FOREACH(part, &live->parts.list, link)
		for (size_t i = 0; i < part->n_listeners; i++) {
			const struct scopes_listener *listener = &part->listeners[i];
			const struct zone *zone =
				parts_find_zone(&live->parts, part, listener->network);

			if (!zone)
				continue;
			wants = jaco_arena_append(&live->arena, wants, n, sizeof(*wants));
			wants[n++] = (struct listen_want){
				.addr = jaco_addr_ipv4(listener->gateway, live->port),
				.zone = zone};
		}
	dnsd_serve(&live->dnsd, live->parts.common, wants, n);
	jaco_log_debug("names applied", KV_INT(count, n),
		       KV_INT(revision, live->daemon->view.revision));
}

static void apply(struct live *live, struct jaco_view *view, int64_t now_ms)
{
	jaco_auto(jaco_changes) struct jaco_changes changes = jaco_changes_take(&view->changes);
	const struct jaco_config *config = &live->daemon->config;
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_netmatch pool[DNSD_POOL_MAX];
	struct parts_input in = {
		.view = view,
		.host = live->daemon->host,
		.now_ms = now_ms,
		.alias_zone = *config->dns_alias_zone ? config->dns_alias_zone : NULL,
		.pool = pool,
		.n_pool = read_pool(live, pool),
		.is_forced = !live->has_table || live->n_snapshots != view->n_snapshots};
	int rc = parts_update(&live->parts, &changes, &in, &err);

	if (rc < 0)
		JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot apply names", &err);
	live->has_table = rc >= 0;
	live->n_snapshots = view->n_snapshots;
	if (rc != 0 && live->parts.common)
		live_serve(live);
}

/* The listeners, the draining replicas and the hold of all deployments. */
static struct scopes live_sum_parts(struct live *live, int64_t now_ms)
{
	struct scopes sum = {.n_scopes = 0};
	const struct part *part;

	LIST_FOREACH(part, &live->parts.list, link) {
		int64_t hold_ms = JACO_MAX(part->hold_until_ms - now_ms, 1);

		sum.n_listeners += part->n_listeners;
		if (part->hold_until_ms && (!sum.hold_ms || hold_ms < sum.hold_ms))
			sum.hold_ms = hold_ms;
		for (size_t i = 0; i < part->n_draining; i++) {
			sum.draining = jaco_arena_append(&live->arena, sum.draining, sum.n_draining,
							 sizeof(*sum.draining));
			sum.draining[sum.n_draining++] = part->draining[i];
		}
	}
	return sum;
}

/* A server that listens on all addresses has those of our bridges, too. */
static void say_closed(struct live *live, size_t n_wanted, struct wire_obs_dns *out)
{
	const struct jaco_err *why = &live->dnsd.closed;
	struct jaco_err fault;

	(void)jaco_faults_set(&fault,
			      why->sys_errno == EADDRINUSE ? JACO_FAULTS_GATEWAY_TAKEN
							   : JACO_FAULTS_GATEWAY_CLOSED,
			      JACO_VALUES("closed", JACO_FAULTS_NUMBER(live->dnsd.n_closed),
					  "total", JACO_FAULTS_NUMBER(n_wanted), "address",
					  jaco_err_get_detail(why, "address"), "output",
					  why->text));
	jaco_daemon_set_status(live->daemon, "degraded", "%s", fault.text);
	out->message = jaco_faults_export(&fault, &out->fault, &live->arena);
}

static void set_status(struct live *live, bool is_live, size_t n_wanted, struct wire_obs_dns *out)
{
	if (live->dnsd.n_closed > 0)
		say_closed(live, n_wanted, out);
	else if (is_live)
		jaco_daemon_set_status(live->daemon, "ready", "serving %zu gateways", n_wanted);
	else
		jaco_daemon_set_status(
			live->daemon, "waiting",
			"waiting for raftd, serving %zu gateways from the saved view", n_wanted);
}

static void live_list_unknown(struct live *live, struct wire_obs_dns *out)
{
	int64_t now_ms = jaco_time_now().ns / JACO_MS;
	/* rounded, so that jitter does not change the record */
	int64_t offset_ms = (jaco_time_wall_ms() - now_ms) / 1000 * 1000;
	char address[JACO_IPV4_TEXT_BYTES];

	out->unknown.v = jaco_arena_alloc_n(&live->arena, UNKNOWN_MAX, sizeof(*out->unknown.v));
	for (size_t i = 0; i < UNKNOWN_MAX; i++) {
		const struct unknown_name *entry = &live->dnsd.stats.unknown.v[i];

		if (!unknown_is_recent(entry, now_ms))
			continue;
		jaco_ipv4_render(address, entry->source);
		out->unknown.v[out->unknown.n++] = (struct wire_unknown_name){
			.deployment = entry->deployment,
			.address = jaco_arena_strdup(&live->arena, address),
			.name = entry->name,
			.exists = entry->exists,
			.repeated = entry->rounds == UNKNOWN_ROUNDS
					    ? (uint64_t)(entry->round_ms + offset_ms)
					    : 0,
			.deleted = deleted_find(
				&live->deleted,
				jaco_keys_find_deployment(&live->daemon->view, entry->deployment),
				entry->name)};
	}
}

/* The ready gate: a revision is told only after sockets and zones reflect it.
 * While a gateway cannot be served the last good one stays, with the reason. */
static void publish(struct live *live, const struct jaco_view *view, const struct scopes *scopes)
{
	struct jaco_err err = JACO_ERR_INIT;
	bool is_whole = live->dnsd.n_closed == 0;
	size_t n = is_whole ? JACO_MIN(scopes->n_draining, (size_t)ACKS_MAX) : 0;
	struct wire_drain_ack *acks = jaco_arena_alloc_n(&live->arena, n + 1, sizeof(*acks));
	struct wire_obs_dns out = {.listeners = (uint32_t)listen_open_count(live->dnsd.listen),
				   .draining = {acks, n}};

	if (is_whole)
		live->generation = view->generation;
	out.generation = live->generation;
	set_status(live, view->is_live, scopes->n_listeners, &out);
	for (size_t i = 0; i < n; i++) {
		acks[i].replica = scopes->draining[i].replica;
		acks[i].generation = scopes->draining[i].generation;
	}
	live_list_unknown(live, &out);
	if (jaco_daemon_publish_topic(live->daemon, "dns", &wire_obs_dns_desc, &out, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "not published", &err);
}

void live_on_view(struct jaco_view *view, void *ctx)
{
	struct live *live = ctx;
	struct jaco_netmatch pool[DNSD_POOL_MAX];
	struct scopes scopes;
	int64_t now_ms = jaco_loop_now(&live->daemon->loop).ns / JACO_MS;

	if (live->dnsd.n_pool != read_pool(live, pool) ||
	    (live->resolv_mtime_ns != 0 && live->resolv_mtime_ns != resolv_mtime_ns()))
		set_upstreams(live);
	/* The host has a route for each subnet.  Its IPv4 route may come late in the boot. */
	if (view->changes.is_all || live->is_ipv6_only)
		live->is_ipv6_only = jaco_nets_are_ipv6_only();
	forward_set_ipv6_only(live->dnsd.forward, live->is_ipv6_only);
	jaco_arena_reset(&live->arena);
	apply(live, view, now_ms);
	scopes = live_sum_parts(live, now_ms);
	publish(live, view, &scopes);
	public_follow(&live->public_zone);
	if (live->dnsd.n_closed > 0)
		jaco_timer_arm(&live->hold, DNSD_RETRY_MS);
	else if (scopes.hold_ms > 0)
		jaco_timer_arm(&live->hold, scopes.hold_ms);
}

void live_sift(struct jaco_view *view, const struct jaco_view_entry *before,
	       const struct jaco_view_entry *after)
{
	struct live *live = JACO_CONTAINER_OF(view, struct jaco_daemon, view)->self;

	if (live && !after && before->desc == &wire_deployment_desc)
		deleted_add(&live->deleted, before->msg);
	jaco_view_sift(view, before, after);
}

void live_metrics(void *self, struct jaco_buf *out)
{
	struct live *live = self;

	stats_render(&live->dnsd.stats, out);
	jaco_metrics_value(out, "jaco_dnsd_tables_built_total", "counter",
			   "Tables of names that were built.", (double)live->parts.n_built);
}

void live_reloaded(void *self)
{
	struct live *live = self;

	set_upstreams(live);
	live->has_table = false; /* the alias zone may be another one */
	jaco_view_poke(&live->daemon->view);
}

void live_fault(void *self, struct jaco_err *out)
{
	const struct live *live = self;

	if (forward_is_down(live->dnsd.forward))
		(void)jaco_faults_set(out, JACO_FAULTS_FORWARDERS_DOWN,
				      JACO_VALUES("node", live->daemon->host, "source",
						  live->daemon->config.dns_forwarders.n
							  ? "dns.forwarders"
							  : RESOLV_CONF));
}

static size_t live_count_scopes(const struct live *live)
{
	size_t n = live->parts.common ? zone_table_scopes(live->parts.common) : 0;
	const struct part *part;

	LIST_FOREACH(part, &live->parts.list, link)
		n += part->table ? zone_table_scopes(part->table) : 0;
	return n;
}

void live_facts(void *self, struct jaco_arena *arena, struct wire_daemon_status *status)
{
	struct live *live = self;
	struct wire_pair *pairs = jaco_arena_alloc_n(arena, 3, sizeof(*pairs));

	pairs[0] = (struct wire_pair){
		"gateways", jaco_arena_printf(arena, "%zu", listen_open_count(live->dnsd.listen))};
	pairs[1] = (struct wire_pair){"scopes",
				      jaco_arena_printf(arena, "%zu", live_count_scopes(live))};
	pairs[2] = (struct wire_pair){
		"waiting", jaco_arena_printf(arena, "%zu", forward_waiting(live->dnsd.forward))};
	status->facts = (struct wire_dict){pairs, 3};
}
