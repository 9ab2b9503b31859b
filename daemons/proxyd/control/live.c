/* SPDX-License-Identifier: Apache-2.0
 *
 * live.c - see live.h. */
#include "daemons/proxyd/control/live.h"

#include <errno.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "daemons/proxyd/control/load.h"
#include "daemons/proxyd/control/published.h"
#include "daemons/proxyd/control/routing.h"
#include "daemons/proxyd/pass/access.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/metrics.h"
#include "libjaco/io/fs.h"
#include "libjaco/wire/faults.h"

#define RETRY_MS        2000
#define DRAIN_POLL_MS   200
#define FINISH_POLL_MS  1000
#define FILES_POLL_MS   10000 /* for certificate files that were replaced */
#define FINISH_REPORT   10    /* polls between reports to the successor */
#define MUTE_POLLS      5     /* polls to wait for raftd to confirm the last record */
#define STOP_MAX_MS     5000
#define STOP_POLL_US    20000
#define ACKS_MAX        1024  /* limit of obs_ingress.draining */
#define FIRST_VIEW_MS   3000  /* clients wait this long for the first routes */
#define SEAL_MS         5000
#define SEAL_PATH_BYTES 560
#define LISTENERS_MAX   64 /* limit of obs_ingress.listeners */

static void live_on_poll(struct jaco_timer *timer, void *ctx)
{
	struct live *live = ctx;

	jaco_view_schedule_pass(&live->daemon->view);
}

/* The node is in no cluster, or raftd is down.  A previous server may still have routes. */
static void live_on_no_view(struct jaco_timer *timer, void *ctx)
{
	struct live *live = ctx;

	if (live->has_table || live->handover.is_replaced)
		return;
	if (LIST_EMPTY(&live->handover.previous))
		held_follow(&live->held, &live->daemon->loop, &live->proxy.ports);
	jaco_timer_arm(timer, FIRST_VIEW_MS);
}

/* --- the seal key, which decrypts the private keys that certd stored --- */

static void live_seal_path(const struct live *live, char out[static SEAL_PATH_BYTES])
{
	(void)jaco_str_format(out, SEAL_PATH_BYTES, "%s/seal.key", live->daemon->cache_dir);
}

/* The key is cached next to the view, so that HTTPS also works without raftd. */
static void live_read_seal_key(struct live *live)
{
	jaco_auto(jaco_buf) struct jaco_buf key = JACO_BUF_SECRET(0);
	char path[SEAL_PATH_BYTES];

	live_seal_path(live, path);
	if (jaco_fs_read(path, sizeof(live->seal_key), &key, NULL) < 0 ||
	    key.n != sizeof(live->seal_key))
		return;
	memcpy(live->seal_key, key.data, key.n);
	live->has_seal_key = true;
}

static void live_on_seal_key(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_seal_keys *keys = out;
	struct live *live = ctx;
	struct jaco_err failed = JACO_ERR_INIT;
	char path[SEAL_PATH_BYTES];

	live->asking = NULL;
	if (!keys || keys->cert.n != sizeof(live->seal_key)) {
		if (!keys)
			JACO_LOG_FAILURE(JACO_LOG_DEBUG, "no key for certificates yet", err);
		jaco_timer_arm_if_idle(&live->again, RETRY_MS);
		return;
	}
	live->key_of = live->key_asked;
	if (live->key_of != live->daemon->view.n_snapshots)
		jaco_timer_arm_if_idle(&live->again, 0);
	if (live->has_seal_key &&
	    memcmp(live->seal_key, keys->cert.data, sizeof(live->seal_key)) == 0)
		return;
	memcpy(live->seal_key, keys->cert.data, sizeof(live->seal_key));
	live->has_seal_key = true;
	live->has_table = false;
	live_seal_path(live, path);
	if (jaco_fs_replace_cache(path, live->seal_key, sizeof(live->seal_key), 0600, &failed) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot save the key for certificates", &failed);
	jaco_view_poke(&live->daemon->view);
}

/* Fetch the key again after each snapshot: the node may have joined another cluster. */
static void live_fetch_seal_key(struct live *live, const struct jaco_view *view)
{
	struct wire_nothing nothing = {.has = 0};

	if (!view->is_live || live->key_of == view->n_snapshots || live->asking)
		return;
	live->key_asked = view->n_snapshots;
	live->asking = jaco_client_call(&live->daemon->raftd, &wire_raftd_seal_keys, &nothing,
					SEAL_MS, live_on_seal_key, live);
}

/* --- draining a replaced server --- */

static void live_on_finish_poll(struct jaco_timer *timer, void *ctx)
{
	struct live *live = ctx;

	if (proxy_count_open(&live->proxy) == 0 ||
	    jaco_time_before(live->finish_by, jaco_time_now())) {
		jaco_loop_stop(&live->daemon->loop);
		return;
	}
	if (++live->n_finish_polls % FINISH_REPORT == 0)
		jaco_view_poke(&live->daemon->view);
	jaco_timer_arm(timer, FINISH_POLL_MS);
}

static void live_begin_finish(struct live *live)
{
	int64_t ms = live->daemon->config.ingress_drain;

	live->finish_by = jaco_time_add_ms(jaco_time_now(), ms);
	live->finish_until = (uint64_t)(jaco_time_wall_ms() + ms);
	proxy_drain(&live->proxy, proxy_default_limits.client_idle_ms);
	held_stop(&live->held);
	ports_leave();
	requests_close(&live->requests);
	jaco_log_info("replaced; finishing open connections",
		      KV_INT(count, proxy_count_open(&live->proxy)));
	jaco_timer_arm(&live->finish, 0);
}

static void live_on_handover(struct handover *handover, void *ctx)
{
	struct live *live = ctx;

	if (handover->is_over)
		jaco_loop_stop(&live->daemon->loop);
	else if (handover->is_replaced && !live->finish_until)
		live_begin_finish(live);
	jaco_view_poke(&live->daemon->view);
}

/* --- lifecycle --- */

/* Under a shell, and so under `jaco supervise`, the soft descriptor limit is below the hard one. */
static void live_raise_fd_limit(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) < 0 || limit.rlim_cur == limit.rlim_max)
		return;
	limit.rlim_cur = limit.rlim_max;
	(void)setrlimit(RLIMIT_NOFILE, &limit); /* a shortage is reported when it occurs */
}

int live_open(struct live *live, struct jaco_daemon *daemon, int take_successor,
	      struct jaco_err *err)
{
	live_raise_fd_limit();
	live->daemon = daemon;
	live_read_seal_key(live);
	live->arena = JACO_ARENA_INIT;
	jaco_timer_init(&daemon->loop, &live->again, live_on_poll, live);
	jaco_timer_init(&daemon->loop, &live->finish, live_on_finish_poll, live);
	jaco_timer_init(&daemon->loop, &live->no_view, live_on_no_view, live);
	handover_open(&live->handover, &daemon->loop, take_successor, live_on_handover, live);
	return 0;
}

int live_start(struct live *live, struct jaco_err *err)
{
	const struct jaco_config *config = &live->daemon->config;
	struct jaco_err problem = JACO_ERR_INIT;

	if (proxy_open(&live->proxy, 0, &proxy_default_limits, err) < 0)
		return -(int)err->code;
	live->is_started = true;
	taken_load(&live->proxy.ports.taken, live->daemon->state_dir);
	jaco_timer_arm(&live->no_view, FIRST_VIEW_MS);
	idle_open(&live->idle, live->daemon, &live->proxy);
	requests_open(&live->requests, live->daemon, &live->proxy, &live->backends);
	domains_open(&live->domains, live->daemon, live->proxy.ondemand, &live->proxy.workers[0]);
	live->daemon->server.leaves_paths = live->handover.fd >= 0;
	/* If a previous server is running, the view that it saved is up to date. */
	live->daemon->view.is_current = !LIST_EMPTY(&live->handover.previous);
	if (strcmp(config->ingress_access_log, "off") != 0 &&
	    proxy_keep_access_log(&live->proxy, config->ingress_access_log,
				  (unsigned)config->ingress_access_log_one_in, &problem) < 0) {
		JACO_LOG_FAILURE(JACO_LOG_ERR, "requests are served but not logged", &problem);
		(void)jaco_faults_set(&live->unlogged, JACO_FAULTS_ACCESS_LOG_CLOSED,
				      JACO_VALUES("output", problem.text));
	}
	return 0;
}

void live_close(struct live *live)
{
	if (!live->daemon)
		return;
	if (live->is_started) {
		struct jaco_time until = jaco_time_add_ms(jaco_time_now(), STOP_MAX_MS);

		proxy_drain(&live->proxy, PROXY_LAST_MS);
		while (proxy_count_open(&live->proxy) > 0 &&
		       jaco_time_before(jaco_time_now(), until))
			usleep(STOP_POLL_US);
	}
	jaco_client_cancel(live->asking);
	jaco_wipe(live->seal_key, sizeof(live->seal_key));
	domains_close(&live->domains);
	idle_close(&live->idle);
	requests_close(&live->requests);
	proxy_close(&live->proxy);
	backends_fini(&live->backends);
	certs_fini(&live->certs);
	pages_prune(&live->pages, UINT64_MAX);
	jaco_timer_fini(&live->again);
	jaco_timer_fini(&live->finish);
	jaco_timer_fini(&live->no_view);
	held_stop(&live->held);
	handover_close(&live->handover);
	jaco_arena_fini(&live->arena);
	*live = LIVE_INIT;
}

/* --- listeners --- */

static uint64_t live_port_id(enum tables_protocol protocol, const char *address)
{
	return ports_id(protocol == TABLES_UDP   ? LISTEN_UDP
			: protocol == TABLES_TLS ? LISTEN_HTTPS
						 : LISTEN_TCP,
			address);
}

static void live_add_listener(struct proxy_plan *plan, enum listen_kind kind, const char *address)
{
	struct ports_spec *l;

	if (strcmp(address, "off") == 0)
		return;
	l = &plan->listeners[plan->n_listeners++];
	l->kind = kind;
	(void)jaco_str_copy(l->address, sizeof(l->address), address);
	l->id = ports_id(kind, address);
}

static void live_add_listeners(struct live *live, const struct tables *tables,
			       struct proxy_plan *plan)
{
	const struct jaco_config *config = &live->daemon->config;

	plan->listeners = jaco_arena_alloc_n(&live->arena,
					     tables->n_ports + 2 * (size_t)JACO_CONFIG_LIST,
					     sizeof(*plan->listeners));
	for (size_t i = 0; i < config->ingress_http_addr.n; i++)
		live_add_listener(plan, LISTEN_HTTP, config->ingress_http_addr.v[i]);
	for (size_t i = 0; plan->tls && i < config->ingress_https_addr.n; i++)
		live_add_listener(plan, LISTEN_HTTPS, config->ingress_https_addr.v[i]);
	for (size_t i = 0; i < tables->n_ports; i++)
		if (tables->ports[i].protocol != TABLES_TLS)
			live_add_listener(plan,
					  tables->ports[i].protocol == TABLES_UDP ? LISTEN_UDP
										  : LISTEN_TCP,
					  tables->ports[i].address);
}

/* --- applying --- */

static size_t live_read_trusted(struct live *live, struct jaco_netmatch *out)
{
	const struct jaco_config_list *list = &live->daemon->config.ingress_trusted_proxies;
	size_t n = 0;

	for (size_t i = 0; i < list->n; i++)
		if (jaco_netmatch_parse(list->v[i], &out[n], NULL) == 0)
			n++;
	return n;
}

static void live_attach_stats(struct live *live, struct route_table *table)
{
	uint64_t oldest = proxy_oldest_generation(&live->proxy);

	for (uint32_t i = 0; i < table->n_routes; i++) {
		struct route *route = (struct route *)table->routes[i]; /* not published yet */

		route->stats = stats_route(live->proxy.stats, route->domain,
					   route_base(route)->path, table->generation);
		stats_set_service(live->proxy.stats, route->stats, route->service);
		if (route_login(route))
			route_login(route)->stats = route->stats;
	}
	stats_prune(live->proxy.stats, oldest);
	pages_prune(&live->pages, oldest);
}

static void live_apply(struct live *live, const struct jaco_view *view, struct tables *tables)
{
	struct jaco_netmatch trusted[JACO_CONFIG_LIST];
	size_t n_trusted = live_read_trusted(live, trusted);
	struct jaco_err err = JACO_ERR_INIT;
	struct proxy_plan plan = {.n_listeners = 0};

	tables->ways = jaco_ways_list(view, NULL, &live->arena);
	published_read(&live->daemon->config, live->daemon->host, &live->arena, tables);
	plan.tls = certs_follow(&live->certs, tables, live->has_seal_key ? live->seal_key : NULL);
	pages_follow(&live->pages, view, ++live->generation);
	plan.table = routing_build(view, tables, live->daemon->host, trusted, n_trusted,
				   live->generation, live_port_id, &live->n_rejected, &err);
	if (live->n_rejected)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "some routes were rejected", &err,
				 KV_INT(count, live->n_rejected));
	live_attach_stats(live, plan.table);
	live_add_listeners(live, tables, &plan);
	jaco_log_debug("tables applied", KV_INT(generation, live->generation),
		       KV_INT(count, plan.table->n_routes), KV_INT(revision, view->revision));
	proxy_apply(&live->proxy, &plan);
	memcpy(live->digest, tables->digest, sizeof(live->digest));
	live->has_table = true;
}

/* --- reporting --- */

static size_t live_list_problems(struct live *live, struct wire_port_problem *out)
{
	size_t n = 0;

	for (size_t i = 0; i < live->proxy.ports.n_problems && n < ACKS_MAX; i++) {
		const struct ports_problem *p = &live->proxy.ports.problems[i];

		if (p->port == 0)
			continue;
		out[n++] = (struct wire_port_problem){
			.port = p->port,
			.last = p->last,
			.partial = p->is_partial,
			.kept = p->is_kept,
			.protocol =
				p->spec.kind == LISTEN_UDP ? JACO_PROTOCOL_UDP : JACO_PROTOCOL_TCP,
			.code = p->sys_errno == EADDRINUSE ? "port_in_use" : "port_unavailable",
			.message = p->text,
		};
	}
	return n;
}

static struct wire_strs live_list_sshd(struct live *live)
{
	const struct jaco_sshd *sshd = &live->proxy.ports.sshd;
	const char **texts = jaco_arena_alloc_n(&live->arena, JACO_SSHD_MAX, sizeof(*texts));
	char text[JACO_ADDR_TEXT_BYTES];

	for (size_t i = 0; i < sshd->n; i++) {
		jaco_addr_render(text, &sshd->v[i]);
		texts[i] = jaco_arena_strdup(&live->arena, text);
	}
	return (struct wire_strs){texts, sshd->n};
}

static void live_set_status(struct live *live, bool is_live)
{
	size_t n_routes = live->proxy.n_routes;

	if (live->proxy.ports.n_problems)
		jaco_daemon_set_status(live->daemon, "degraded", "%zu routes; %s", n_routes,
				       live->proxy.ports.problems[0].text);
	else if (is_live)
		jaco_daemon_set_status(live->daemon, "ready", "serving %zu routes", n_routes);
	else
		jaco_daemon_set_status(live->daemon, "waiting",
				       "waiting for raftd, serving %zu routes from the saved view",
				       n_routes);
}

/* Report problems other than ports and certificates. */
static void live_report_fault(struct live *live, struct wire_obs_ingress *out)
{
	int error = access_error(live->proxy.access);
	struct jaco_err fault = live->unlogged;

	if (!fault.code && error)
		(void)jaco_faults_set(&fault, JACO_FAULTS_ACCESS_LOG_FAILS,
				      JACO_VALUES("path", live->daemon->config.ingress_access_log,
						  "output", strerror(error)));
	domains_find_fault(&live->domains, &fault);
	out->message = jaco_faults_export(&fault, &out->fault, &live->arena);
}

/* Report to the successor, which publishes the totals.  Returns false if it is too early. */
static bool live_report_to_successor(struct live *live, struct wire_obs_ingress *out)
{
	struct wire_ingress_finish left = {
		.connections = (uint32_t)proxy_count_open(&live->proxy),
		.until = live->finish_until};

	if (!jaco_daemon_mute(live->daemon) && live->n_finish_polls < MUTE_POLLS)
		return false;
	out->serving.n = 0;
	out->finishing.v = &left;
	out->finishing.n = 1;
	handover_report(&live->handover, out);
	return true;
}

/* Publish only after previous servers have stopped publishing: their record would replace ours. */
static bool live_send_report(struct live *live, struct wire_obs_ingress *out)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (live->handover.is_replaced)
		return live_report_to_successor(live, out);
	if (!handover_serve(&live->handover, out->generation))
		return false;
	requests_follow(&live->requests, live->certs.store);
	out->finishing.v =
		jaco_arena_alloc_n(&live->arena, HANDOVER_MAX, sizeof(*out->finishing.v));
	out->finishing.n = handover_list(&live->handover, out->finishing.v);
	if (jaco_daemon_publish_topic(live->daemon, "ingress", &wire_obs_ingress_desc, out, &err) <
	    0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "not published", &err);
	return true;
}

static uint32_t live_count_in_flight(struct live *live, const struct backend *r)
{
	bool is_alone = !r->has_own_drain &&
			!backends_get(&live->backends, r->deployment, r->service)->n_serving;

	return r->has_ip ? (uint32_t)proxy_in_flight(&live->proxy, &r->ip, r->host_service,
						     is_alone ? PROXY_DRAINING_ALONE
							      : PROXY_DRAINING)
			 : 0;
}

static void live_add_ack(struct live *live, struct wire_drain_ack ack, struct wire_obs_ingress *out)
{
	*JACO_ARENA_APPEND(&live->arena, out->draining.v, out->draining.n) = ack;
}

/* Returns true if requests are still in flight. */
static bool live_list_draining(struct live *live, struct wire_obs_ingress *out)
{
	bool is_draining = false;

	for (size_t i = 0; i < live->backends.n; i++) {
		const struct backends_part *part = live->backends.v[i];

		for (size_t k = 0; k < part->n_draining && out->draining.n < ACKS_MAX; k++) {
			const struct backend *r = &part->draining[k];
			struct wire_drain_ack ack = {.replica = r->id,
						     .generation = r->generation,
						     .in_flight = live_count_in_flight(live, r)};

			ack.in_flight += handover_in_flight(&live->handover, &ack, out->generation);
			is_draining |= ack.in_flight > 0;
			live_add_ack(live, ack, out);
		}
	}
	return is_draining;
}

static void live_list_serving(struct live *live, struct wire_obs_ingress *out)
{
	if (!backends_list_serving(&live->backends, jaco_time_now_ms(), &live->arena, out))
		return;
	for (size_t i = 0; i < live->backends.n; i++) {
		const struct backends_part *part = live->backends.v[i];

		for (size_t k = 0; k < part->n_undesired && out->draining.n < ACKS_MAX; k++)
			live_add_ack(live, part->undesired[k], out);
	}
}

/* Tasks run in order, so the workers have the table after proxy_sync().  True: call again soon. */
static bool live_publish(struct live *live, const struct jaco_view *view,
			 const struct tables *tables)
{
	struct wire_port_problem *problems = jaco_arena_alloc_n(
		&live->arena, JACO_MIN(live->proxy.ports.n_problems, (size_t)ACKS_MAX) + 1,
		sizeof(*problems));
	const char **listeners =
		jaco_arena_alloc_n(&live->arena, LISTENERS_MAX, sizeof(*listeners));
	struct wire_obs_ingress out = {.generation = view->generation};
	struct wire_quiet *quiet;
	bool is_draining;

	proxy_sync(&live->proxy);
	is_draining = live_list_draining(live, &out);
	live_list_serving(live, &out);
	out.sshd = live_list_sshd(live);
	out.problems.v = problems;
	out.problems.n = live_list_problems(live, problems);
	out.refused.v = live->certs.refused;
	out.refused.n = live->certs.n_refused;
	out.files.v = live->certs.files;
	out.files.n = live->certs.n_files;
	live_report_fault(live, &out);
	live->idle.is_finishing = !LIST_EMPTY(&live->handover.previous);
	out.quiet.n = idle_follow(&live->idle, tables, &live->arena, &quiet);
	out.quiet.v = quiet;
	out.listeners.v = listeners;
	out.listeners.n = ports_addresses(&live->proxy.ports, listeners, LISTENERS_MAX);
	live_set_status(live, view->is_live);
	return !live_send_report(live, &out) || is_draining;
}

static void live_read_tables(struct live *live, struct jaco_view *view, struct tables *out)
{
	jaco_auto(jaco_changes) struct jaco_changes changes = jaco_changes_take(&view->changes);
	const struct jaco_config *config = &live->daemon->config;
	struct backends_input in = {.view = view,
				    .host = live->daemon->host,
				    .foreign =
					    jaco_nets_of_others(config->wg_interface, &live->arena),
				    .docker = jaco_nets_of_docker(&live->arena),
				    .now_ms = jaco_time_now_ms()};

	(void)jaco_cidr_parse(config->ipam_pool, &in.range, NULL);
	backends_update(&live->backends, &changes, &in);
	tables_read(&live->backends, &in, config, &live->arena, out);
}

/* With other addresses, ports 80 and 443 are those of a proxy in front of the ingress. */
static bool live_needs_socket_unit(const struct jaco_config *config)
{
	const struct jaco_config_list *http = &config->ingress_http_addr;
	const struct jaco_config_list *https = &config->ingress_https_addr;

	return JACO_FIND(http->v, http->n, , "0.0.0.0:80") &&
	       JACO_FIND(https->v, https->n, , "0.0.0.0:443");
}

void live_on_view(struct jaco_view *view, void *ctx)
{
	struct live *live = ctx;
	struct tables tables;

	if (!live->is_started)
		return;
	live_fetch_seal_key(live, view);
	jaco_arena_reset(&live->arena);
	live_read_tables(live, view, &tables);
	tables.pages = &live->pages;
	tables.dashboard =
		jaco_arena_printf(&live->arena, "%s/dashboard.sock", live->daemon->run_dir);
	if (!live->has_table || memcmp(live->digest, tables.digest, sizeof(live->digest)) != 0 ||
	    certs_have_changed(&live->certs, &tables))
		live_apply(live, view, &tables);
	if (!live->handover.is_replaced) {
		(void)ports_follow(&live->proxy.ports, tables.gateways, tables.n_gateways);
		taken_save(&live->proxy.ports.taken, live->daemon->state_dir,
			   live_needs_socket_unit(&live->daemon->config));
		held_follow(&live->held, &live->daemon->loop, &live->proxy.ports);
	}
	if (live_publish(live, view, &tables))
		jaco_timer_arm(&live->again, DRAIN_POLL_MS);
	else if (live->proxy.ports.n_problems)
		jaco_timer_arm(&live->again, RETRY_MS);
	else if (live->idle.n)
		jaco_timer_arm(&live->again, live->idle.is_waking ? RETRY_MS : IDLE_CHECK_MS);
	else if (tables.n_certificates)
		jaco_timer_arm(&live->again, FILES_POLL_MS);
}

int proxyd_on_ports_take(struct live *live, struct jaco_call *call,
			 const struct wire_ports_take *req, struct jaco_err *err)
{
	const struct ports *ports = &live->proxy.ports;

	if (!live->has_table)
		return jaco_err_set(err, JACO_UNAVAILABLE, "the ingress of %s has no routes yet",
				    req->node);
	taken_clear(&live->proxy.ports.taken);
	live_on_view(&live->daemon->view, live);
	for (const struct ports_problem *p = ports->problems;
	     p < ports->problems + ports->n_problems; p++)
		if (p->spec.kind == LISTEN_HTTP || p->spec.kind == LISTEN_HTTPS)
			return jaco_err_set(err, JACO_PORT_CONFLICT,
					    "cannot take port %u of %s: %s. Stop the program that "
					    "ss -ltnp 'sport = :%u' shows there, and try again",
					    p->port, req->node, p->text, p->port);
	jaco_call_reply(call, proxyd_ports_take, &(struct wire_nothing){.has = 0});
	return 0;
}

void live_reloaded(void *self)
{
	struct live *live = self;

	memset(live->digest, 0, sizeof(live->digest)); /* the table has the trusted proxies */
	jaco_view_poke(&live->daemon->view);
}

void live_metrics(void *self, struct jaco_buf *out)
{
	struct live *live = self;
	struct wire_ingress_finish finishing[HANDOVER_MAX];
	unsigned n = 0;

	if (!live->is_started)
		return;
	proxy_metrics(&live->proxy, out);
	for (size_t i = handover_list(&live->handover, finishing); i > 0; i--)
		n += finishing[i - 1].connections;
	jaco_metrics_value(out, "jaco_proxyd_finishing_connections", "gauge", "Old connections.",
			   n);
}

void live_route_metrics(void *self, const char *deployment, struct jaco_buf *out)
{
	struct live *live = self;
	const char *last = NULL;

	JACO_VIEW_FOREACH_RECORD(&live->daemon->view, "/route/", wire_route, route) {
		if (!live->is_started || !jaco_str_eq(route->deployment, deployment) ||
		    jaco_str_eq(route->domain, last))
			continue;
		last = route->domain;
		stats_render(live->proxy.stats, route->domain, out);
	}
}

void live_facts(void *self, struct jaco_arena *arena, struct wire_daemon_status *status)
{
	struct live *live = self;

	wire_dict_add(&status->facts, "routes",
		      jaco_arena_printf(arena, "%zu", live->proxy.n_routes), arena);
	wire_dict_add(&status->facts, "workers",
		      jaco_arena_printf(arena, "%u", live->proxy.n_workers), arena);
	wire_dict_add(&status->facts, "port_problems",
		      jaco_arena_printf(arena, "%zu", live->proxy.ports.n_problems), arena);
	wire_dict_add(&status->facts, "routes_rejected",
		      jaco_arena_printf(arena, "%zu", live->n_rejected), arena);
}
