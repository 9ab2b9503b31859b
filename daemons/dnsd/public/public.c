/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/dnsd/public/public.h"

#include <unistd.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/delegation.h"

#define DEBOUNCE_MS 50
#define GOSSIP_MS   15000 /* for the reports of the others, after a start */
#define RELEASE_MS  ((JACO_DOMAIN_TTL_S + 2) * INT64_C(1000)) /* caches count whole seconds */

static const char *const public_topics[] = {"/node/",
					    "/acme/challenge/",
					    "/obs/node/*/liveness",
					    "/obs/node/*/membership",
					    "/obs/node/*/daemons",
					    "/obs/node/*/ingress",
					    "/obs/node/*/edge",
					    "/obs/node/*/delegation",
					    NULL};

struct public_pass {
	struct jaco_arena *arena;
	const struct wire_cluster_domain *domain;
	struct jaco_edge edge;
	const struct wire_node *node; /* this one; NULL: it is no member */
	struct wire_obs_edge report;
	struct jaco_delegation delegation;
	const char *addresses[2], *listeners[2];
};

static enum jaco_view_need public_trim(const struct jaco_desc *desc, void *msg, const char *host)
{
	struct wire_obs_ingress *ingress = msg;

	if (desc != &wire_obs_ingress_desc)
		return JACO_VIEW_WHOLE;
	*ingress = (struct wire_obs_ingress){.listeners = ingress->listeners,
					     .problems = ingress->problems};
	return JACO_VIEW_TRIMMED;
}

static const void *public_own_topic(const struct public_zone *self, const char *topic)
{
	return jaco_view_getf(&self->view, "/obs/node/%s/%s", self->daemon->host, topic);
}

/* --- this node --- */

/* The first of the @configured ports if the ingress listens there, else 0.  Clears @is_serving if
 * the ingress has failed to. */
static uint32_t public_find_port(const struct wire_obs_ingress *ingress,
				 const struct jaco_config_list *configured, bool *is_serving)
{
	struct jaco_addr addr;
	uint16_t port;

	if (configured->n == 0 || jaco_addr_parse(&addr, configured->v[0], 0, NULL) < 0)
		return 0;
	port = jaco_addr_port(&addr);
	for (size_t i = 0; i < ingress->listeners.n; i++)
		if (jaco_addr_parse(&addr, ingress->listeners.v[i], 0, NULL) >= 0 &&
		    jaco_addr_port(&addr) == port)
			return port;
	for (size_t i = 0; i < ingress->problems.n; i++)
		*is_serving &= ingress->problems.v[i].port != port;
	return 0;
}

/* Probes cannot tell that proxyd hangs, because the kernel still accepts its connections. */
static void public_describe_ingress(const struct public_zone *self, struct wire_obs_edge *out)
{
	const struct wire_obs_ingress *ingress = public_own_topic(self, "ingress");
	const struct wire_obs_daemons *daemons = public_own_topic(self, "daemons");
	const struct jaco_config *config = &self->daemon->config;

	if (!ingress)
		return;
	out->serving = ingress->listeners.n > 0;
	out->http_port = public_find_port(ingress, &config->ingress_http_addr, &out->serving);
	out->https_port = public_find_port(ingress, &config->ingress_https_addr, &out->serving);
	for (size_t i = 0; daemons && i < daemons->silent.n; i++)
		out->serving &= !jaco_str_eq(daemons->silent.v[i].name, "proxyd");
}

/* Without raftd, only this node's own probes are current. */
static void public_read(struct public_zone *self, struct public_pass *pass)
{
	struct wire_obs_edge *report = &pass->report;

	*report = (struct wire_obs_edge){.generation = self->view.generation,
					 .addresses.v = pass->addresses,
					 .listeners.v = pass->listeners};
	for (size_t i = 0; i < 2; i++) {
		endpoint_locate(&self->endpoints[i], &self->daemon->config.dns_public_addresses,
				self->port);
		if (self->endpoints[i].address[0])
			pass->addresses[report->addresses.n++] = self->endpoints[i].address;
	}
	public_describe_ingress(self, report);
	jaco_edge_read(&self->view, &pass->edge);
	for (size_t i = 0; i < pass->edge.n; i++) {
		struct jaco_edge_node *one = &pass->edge.v[i];

		one->is_witness &= self->view.is_live;
		if (!jaco_str_eq(one->node->host, self->daemon->host))
			continue;
		pass->node = one->node;
		*one = (struct jaco_edge_node){one->node, report, .is_witness = true};
	}
	pass->delegation =
		jaco_delegation_read(&self->view, &pass->edge, pass->domain->name, pass->arena);
}

/* --- probes --- */

static bool public_is_name_server(const struct public_pass *pass, const struct wire_node *node)
{
	return jaco_str_is_in(node->host, pass->delegation.hosts, pass->delegation.n_hosts);
}

static void public_probe_node(struct public_zone *self, const struct public_pass *pass,
			      const struct jaco_edge_node *one)
{
	const struct wire_obs_edge *report = one->report;
	uint32_t dns = public_is_name_server(pass, one->node) && !report->message ? self->port : 0;
	const uint32_t ports[] = {dns, dns, report->http_port, report->https_port};

	for (size_t i = 0; i < report->addresses.n; i++)
		for (size_t k = 0; k < JACO_ARRAY_SIZE(ports); k++)
			probes_try(&self->probes,
				   (struct wire_edge_probe){.address = report->addresses.v[i],
							    .port = ports[k],
							    .udp = k == 0},
				   !one->is_lost && !one->node->absent && report->serving);
}

/* Only name servers probe, so that the traffic grows linearly with the cluster. */
static void public_probe(struct public_zone *self, const struct public_pass *pass)
{
	probes_begin(&self->probes);
	for (size_t i = 0; i < pass->edge.n && public_is_name_server(pass, pass->node); i++)
		if (pass->edge.v[i].report && pass->edge.v[i].node != pass->node)
			public_probe_node(self, pass, &pass->edge.v[i]);
	probes_end(&self->probes);
}

/* --- the zone --- */

static void public_serve(struct public_zone *self, struct public_pass *pass)
{
	struct wire_obs_edge *report = &pass->report;
	const char *name = pass->domain->name;
	const struct jaco_view_entry *entry;
	struct jaco_err err = JACO_ERR_INIT;

	reply_zone_init(self->zone, name, (uint32_t)pass->domain->serial);
	for (size_t i = 0; i < pass->delegation.n_hosts; i++)
		reply_add_server(self->zone,
				 jaco_domain_server(name, pass->delegation.hosts[i], pass->arena));
	for (size_t i = 0; i < report->answer.n; i++)
		reply_add_address(self->zone, report->answer.v[i]);
	JACO_VIEW_FOREACH(&self->view, "/acme/challenge/", entry) {
		const struct wire_acme_challenge *challenge = entry->msg;

		if (challenge->name && !challenge->zone)
			reply_add_challenge(self->zone, challenge->name, challenge->answer);
	}
	for (size_t i = 0; i < 2; i++)
		if (endpoint_serve(&self->endpoints[i], self->zone, &err) < 0)
			report->message = jaco_arena_strdup(pass->arena, err.text);
		else if (self->endpoints[i].responder)
			pass->listeners[report->listeners.n++] = self->endpoints[i].bound;
}

/* Has every cache dropped this node's addresses?  One that has no replacement stays in the answer,
 * so there is nothing to wait for. */
static bool public_is_released(struct public_zone *self, const struct public_pass *pass)
{
	const struct wire_obs_edge *own = &pass->report;
	bool is_withdrawn = false, is_listed = false;

	for (size_t i = 0; i < own->addresses.n; i++) {
		if (wire_strs_has(&own->answer, own->addresses.v[i]))
			continue;
		is_withdrawn = true;
		for (size_t k = 0; k < pass->edge.n; k++)
			is_listed |=
				pass->edge.v[k].is_witness &&
				wire_strs_has(&pass->edge.v[k].report->answer, own->addresses.v[i]);
	}
	if (!is_withdrawn || is_listed || !jaco_edge_is_leaving(pass->node)) {
		self->unlisted.ns = 0;
		return !is_withdrawn && jaco_edge_is_leaving(pass->node);
	}
	if (!self->unlisted.ns)
		self->unlisted = jaco_time_now();
	return jaco_time_diff_ms(jaco_time_now(), self->unlisted) >= RELEASE_MS;
}

/* After a boot, a node that cannot serve yet would list itself, for lack of other reports. */
static bool public_is_premature(const struct public_zone *self, const struct public_pass *pass)
{
	for (size_t i = 0; i < pass->edge.n; i++)
		if (pass->edge.v[i].report && pass->edge.v[i].node != pass->node)
			return false;
	return pass->edge.n > 1 && (!pass->report.serving || pass->node->absent) &&
	       jaco_time_diff_ms(jaco_time_now(), self->opened) < GOSSIP_MS;
}

static void public_stop_listening(struct public_zone *self)
{
	for (size_t i = 0; i < 2; i++)
		endpoint_close(&self->endpoints[i]);
	probes_fini(&self->probes);
}

static void public_run_pass(struct public_zone *self, bool is_round)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct public_pass pass = {
		.arena = &arena, .domain = jaco_keys_find_cluster_domain(&self->daemon->view, "")};
	struct jaco_err err = JACO_ERR_INIT;

	if (!pass.domain || !self->view.is_loaded)
		return;
	public_read(self, &pass);
	if (!pass.node || public_own_topic(self, "membership")) {
		public_stop_listening(self); /* resolvers then query the members */
		return;
	}
	if (is_round)
		public_probe(self, &pass);
	probes_report(&self->probes, &arena, &pass.report);
	pass.report.answer = jaco_edge_answer(&pass.edge, &arena);
	if (!public_is_premature(self, &pass))
		public_serve(self, &pass);
	pass.report.released = public_is_released(self, &pass);
	if (jaco_daemon_publish_topic(self->daemon, "edge", &wire_obs_edge_desc, &pass.report,
				      &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "not published", &err);
}

static void public_on_view(struct jaco_view *view, void *ctx)
{
	public_run_pass(ctx, false);
}

static void public_on_round(struct jaco_timer *timer, void *ctx)
{
	public_run_pass(ctx, true);
	jaco_timer_arm(timer, PROBES_ROUND_MS);
}

/* --- on and off --- */

static void public_release(struct public_zone *self)
{
	jaco_timer_disarm(&self->round);
	jaco_view_close(&self->view);
	jaco_free(self->zone);
	self->zone = NULL;
}

void public_follow(struct public_zone *self)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_daemon *daemon = self->daemon;
	const struct wire_cluster_domain *domain = jaco_keys_find_cluster_domain(&daemon->view, "");
	const char *cache = jaco_arena_printf(&arena, "%s/public", daemon->cache_dir);

	if (!domain)
		public_stop_listening(self);
	if (domain && self->zone) {
		if (daemon->view.is_live && !self->view.is_live)
			jaco_view_connected(&self->view, true);
	} else if (domain) {
		jaco_log_info("serving the public zone", KV_STR(domain, domain->name));
		self->zone = jaco_alloc(sizeof(*self->zone));
		jaco_view_open(&self->view, &daemon->loop, &daemon->raftd, public_topics,
			       DEBOUNCE_MS, cache, public_on_view, self);
		self->view.trim = public_trim;
		jaco_timer_arm(&self->round, PROBES_ROUND_MS);
	} else if (self->zone) {
		public_release(self);
		(void)unlink(cache);
		jaco_daemon_withdraw(daemon,
				     jaco_arena_printf(&arena, "/obs/node/%s/edge", daemon->host));
	}
}

void public_open(struct public_zone *self, struct jaco_daemon *daemon, uint16_t port)
{
	*self = (struct public_zone){.daemon = daemon, .port = port, .opened = jaco_time_now()};
	endpoint_init(&self->endpoints[0], AF_INET);
	endpoint_init(&self->endpoints[1], AF_INET6);
	jaco_timer_init(&daemon->loop, &self->round, public_on_round, self);
}

void public_close(struct public_zone *self)
{
	public_release(self);
	jaco_timer_fini(&self->round);
	for (size_t i = 0; i < 2; i++)
		endpoint_fini(&self->endpoints[i]);
	probes_fini(&self->probes);
}
