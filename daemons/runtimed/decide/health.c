/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/decide/health.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/recipe/recipe.h"

static bool health_has_compose_test(const struct jaco_healthcheck *check)
{
	return check->is_set && (check->kind == JACO_HEALTHCHECK_CMD ||
				 check->kind == JACO_HEALTHCHECK_SHELL);
}

/* A service with data may be migrating it, so only a written timeout ends its start. */
static int64_t health_gate_ms(const struct jaco_service *service, bool has_data)
{
	const struct jaco_rollout *rollout = &service->rollout;

	return has_data && !rollout->timeout_is_written ? INT64_MAX : rollout->timeout_ms;
}

void health_rule_keeps_data(const struct jaco_service *service, struct health_rule *rule)
{
	if (rule->gate_ms > 0)
		rule->gate_ms = health_gate_ms(service, true);
}

static void health_rule_from_overlay(const struct jaco_service *service, struct health_rule *rule)
{
	const struct jaco_probe *probe = &service->probe;

	rule->kind = probe->kind == JACO_PROBE_HTTP  ? HEALTH_HTTP
		     : probe->kind == JACO_PROBE_TCP ? HEALTH_TCP
						     : HEALTH_ENGINE;
	rule->gate_ms = health_gate_ms(service, service->is_stateful);
	rule->port = probe->port ? probe->port : service->default_probe_port;
	jaco_str_copy(rule->path, sizeof(rule->path), probe->path ? probe->path : "/");
	rule->expect_min = probe->expect_min ? probe->expect_min : 200;
	rule->expect_max = probe->expect_max ? probe->expect_max : 399;
	if (probe->interval_ms > 0)
		rule->interval_ms = probe->interval_ms;
	if (probe->timeout_ms > 0)
		rule->timeout_ms = probe->timeout_ms;
	if (probe->retries > 0)
		rule->retries = probe->retries;
}

static int64_t health_ms_or_default(struct jaco_opt_i64 value)
{
	return value.is_set && value.value > 0 ? value.value : HEALTH_ENGINE_MS;
}

void health_rule_engine(const struct jaco_service *service, struct health_rule *rule)
{
	rule->kind = HEALTH_ENGINE;
	rule->gate_ms = health_gate_ms(service, service->is_stateful);
	rule->interval_ms = health_ms_or_default(service->healthcheck.interval_ms);
	rule->timeout_ms = health_ms_or_default(service->healthcheck.timeout_ms);
	if (service->healthcheck.start_interval_ms.is_set)
		rule->start_interval_ms = service->healthcheck.start_interval_ms.value;
}

/* Same rule as the ingress: published TCP ports expect the header from every client. */
static bool health_expects_proxy(const struct jaco_service *service, uint16_t port)
{
	for (size_t i = 0; i < service->n_ports && service->proxy_protocol; i++) {
		const struct jaco_port *p = &service->ports[i];

		if (p->mode != JACO_PORT_EXPOSED && p->proto == JACO_PROTO_TCP &&
		    port >= p->target && port - p->target <= p->more)
			return true;
	}
	return false;
}

void health_rule_of(const struct jaco_service *service, bool is_isolated,
		    struct health_rule *out_rule)
{
	struct health_rule rule = {.kind = HEALTH_SETTLE,
				   .settle_ms = HEALTH_SETTLE_MS,
				   .interval_ms = HEALTH_INTERVAL_MS,
				   .timeout_ms = HEALTH_TIMEOUT_MS,
				   .excuse_ms = service->rollout.patience_ms,
				   .retries = HEALTH_RETRIES};

	if (service->probe.kind != JACO_PROBE_NONE) {
		health_rule_from_overlay(service, &rule);
	} else if (health_has_compose_test(&service->healthcheck)) {
		health_rule_engine(service, &rule);
	} else if (service->default_probe_port) {
		rule.kind = HEALTH_TCP;
		rule.port = service->default_probe_port;
	}
	/* A probe needs an address and a port; without them only the process itself can be
	 * watched. */
	if ((rule.kind == HEALTH_TCP || rule.kind == HEALTH_HTTP) && (is_isolated || !rule.port))
		rule.kind = HEALTH_SETTLE;
	if (service->is_one_shot && !service->is_routed && rule.kind != HEALTH_ENGINE)
		rule.kind = HEALTH_SETTLE;
	rule.is_inferred = service->probe.kind == JACO_PROBE_NONE &&
			   (!service->healthcheck.is_set ||
			    service->healthcheck.kind == JACO_HEALTHCHECK_DISABLED);
	rule.expects_proxy = health_expects_proxy(service, rule.port);
	*out_rule = rule;
}

void health_rule_exposed(const struct jaco_service *service, const struct engine_ports *exposed,
			 struct health_image_port before, struct health_rule *rule)
{
	if (rule->kind != HEALTH_SETTLE || service->probe.kind != JACO_PROBE_NONE ||
	    service->is_one_shot || exposed->n == 0)
		return;
	rule->kind = HEALTH_TCP;
	rule->exposed = *exposed;
	for (size_t i = 0; i < exposed->n; i++) {
		if (exposed->v[i] != before.port)
			continue;
		rule->exposed.v[i] = exposed->v[0];
		rule->exposed.v[0] = before.port;
		rule->expects_exposed_ms = service->rollout.timeout_ms / 2;
	}
	rule->port = rule->exposed.v[0];
	if (!before.is_known || before.port)
		rule->settle_ms =
			JACO_MAX(rule->settle_ms,
				 JACO_MIN(HEALTH_EXPOSED_MS, service->rollout.timeout_ms / 2));
}

void health_rule_route(const struct jaco_manifest *manifest, const struct jaco_service *service,
		       struct health_rule *rule)
{
	for (size_t i = 0; i < manifest->n_routes && !rule->host[0]; i++) {
		const struct jaco_route *route = &manifest->routes[i];
		bool is_wild = jaco_str_starts(route->domain, "*.");

		if (jaco_route_has(route, service->name))
			jaco_str_format(rule->host, sizeof(rule->host), "%s%s",
					is_wild ? "www" : "", route->domain + is_wild);
	}
}

void health_begin(struct health *h, const struct health_rule *rule, bool was_good, int64_t now_ms)
{
	*h = (struct health){.verdict = was_good ? HEALTH_GOOD : HEALTH_UNKNOWN,
			     .started_ms = now_ms,
			     .next_ms = now_ms,
			     .inspect_ms = INT64_MAX};
	if (rule->kind == HEALTH_ENGINE && was_good)
		h->next_ms = INT64_MAX;
	else if (rule->kind == HEALTH_SETTLE)
		h->next_ms = was_good ? INT64_MAX : now_ms + rule->settle_ms;
}

static bool health_is_same_check(const struct health_rule *a, const struct health_rule *b)
{
	if (a->kind != b->kind || a->exposed.n != b->exposed.n)
		return false;
	if (a->kind == HEALTH_HTTP)
		return a->port == b->port && a->expects_proxy == b->expects_proxy &&
		       jaco_str_eq(a->path, b->path) && jaco_str_eq(a->host, b->host) &&
		       a->expect_min == b->expect_min && a->expect_max == b->expect_max;
	return a->kind != HEALTH_TCP || a->exposed.n > 0 || a->port == b->port;
}

bool health_revise(struct health *h, struct health_rule *rule, const struct health_rule *next,
		   int64_t now_ms)
{
	bool was_good = h->verdict == HEALTH_GOOD, is_different = !health_is_same_check(rule, next);
	bool is_spared = was_good || h->is_spared;

	if (is_different) {
		health_begin(h, next, was_good, now_ms);
		h->is_spared = is_spared;
		h->is_unproven = was_good && h->next_ms != INT64_MAX && next->exposed.n == 0;
	} else if (h->next_ms != INT64_MAX && next->interval_ms < rule->interval_ms) {
		h->next_ms = now_ms;
	}
	*rule = *next;
	return is_different;
}

void health_skip_settle(struct health *h, const struct health_rule *rule, int64_t now_ms)
{
	if (rule->kind == HEALTH_SETTLE && h->verdict == HEALTH_UNKNOWN)
		h->next_ms = now_ms;
}

/* Docker calls a paused container unhealthy until its next check. */
void health_resume(struct health *h, const struct health_rule *rule, int64_t now_ms)
{
	if (h->verdict == HEALTH_BAD)
		return;
	h->fails = 0;
	(void)health_on_status(h, 0, now_ms);
	if (h->verdict == HEALTH_UNKNOWN) {
		h->started_ms = now_ms;
	} else if (rule->kind == HEALTH_ENGINE) {
		h->is_overruled = true;
		h->next_ms = now_ms;
	}
}

/* Requests may be waiting for a new container, and a refused connection costs it nothing. */
#define EAGER_MS       15000
#define EAGER_PAUSE_MS 250

static void health_schedule(struct health *h, const struct health_rule *rule, int64_t now_ms)
{
	int64_t pause = (now_ms - h->started_ms) / HEALTH_PAUSE_SHARE;

	if (rule->kind == HEALTH_ENGINE && h->verdict != HEALTH_UNKNOWN && !h->is_overruled)
		return; /* the engine runs the check from now on */
	pause = JACO_MAX(JACO_MIN(pause, HEALTH_PAUSE_MAX_MS), HEALTH_PAUSE_MIN_MS);
	if (rule->kind == HEALTH_TCP && now_ms - h->started_ms < EAGER_MS)
		pause = JACO_MIN(pause, EAGER_PAUSE_MS);
	pause = JACO_MAX(pause, h->took_ms);
	if (rule->start_interval_ms > 0)
		pause = rule->start_interval_ms;
	if (h->verdict != HEALTH_UNKNOWN || pause > rule->interval_ms)
		pause = rule->interval_ms;
	if (h->is_overruled)
		pause = JACO_MIN(pause, HEALTH_PAUSE_MAX_MS);
	h->next_ms = now_ms + pause;
}

/* True if the container has not become healthy within its time limit. */
static bool health_is_overdue(const struct health *h, const struct health_rule *rule,
			      int64_t now_ms)
{
	return h->verdict == HEALTH_UNKNOWN && rule->gate_ms > 0 && !h->is_at_work &&
	       now_ms - h->started_ms >= rule->gate_ms;
}

/* True if a timeout under overload may still be ignored. */
static bool health_may_ignore_timeout(struct health *h, const struct health_rule *rule,
				      int64_t now_ms)
{
	if (h->excused_ms == 0)
		h->excused_ms = now_ms;
	return now_ms - h->excused_ms < rule->excuse_ms;
}

static void health_set_good(struct health *h)
{
	h->verdict = HEALTH_GOOD;
	h->is_spared = false;
	h->fails = 0;
	h->excused_ms = h->busy_ms = 0;
	h->is_late = h->is_load_known = false;
	h->next_ms = INT64_MAX;
	h->output[0] = '\0';
	h->fault = JACO_FAULTS_NONE;
}

static void health_set_bad(struct health *h, int64_t now_ms)
{
	if (h->verdict != HEALTH_BAD)
		h->bad_ms = now_ms;
	h->verdict = HEALTH_BAD;
}

void health_on_probe(struct health *h, const struct health_rule *rule, enum health_result result,
		     const char *output, int64_t now_ms)
{
	if (h->is_unproven && result == HEALTH_FAILED)
		h->verdict = HEALTH_UNKNOWN;
	h->is_unproven = false;
	if (result == HEALTH_PASSED) {
		health_set_good(h);
	} else if (rule->kind == HEALTH_ENGINE && !h->is_overruled) {
		if (h->verdict == HEALTH_UNKNOWN)
			jaco_str_copy(h->output, sizeof(h->output), output ? output : "");
	} else if (result != HEALTH_EXCUSED || !health_may_ignore_timeout(h, rule, now_ms)) {
		h->fails++;
		jaco_str_copy(h->output, sizeof(h->output), output ? output : "");
		if ((h->verdict == HEALTH_GOOD && h->fails >= rule->retries) ||
		    health_is_overdue(h, rule, now_ms))
			health_set_bad(h, now_ms);
	}
	health_schedule(h, rule, now_ms);
}

bool health_on_status(struct health *h, int status, int64_t now_ms)
{
	bool was_erring = h->is_erring;

	if (status != 500)
		h->error_ms = 0;
	else if (!h->error_ms)
		h->error_ms = now_ms;
	h->is_erring = h->error_ms && now_ms - h->error_ms >= HEALTH_ERRING_MS;
	return h->is_erring != was_erring;
}

bool health_on_exposed(struct health *h, const struct health_rule *rule, uint16_t port,
		       bool has_other_port, int64_t now_ms)
{
	int64_t settled_ms = h->started_ms + rule->settle_ms;
	char length[JACO_DURATION_TEXT_BYTES];

	if (!port && (h->image_port.port || (now_ms - h->started_ms < rule->expects_exposed_ms &&
					     !has_other_port && h->verdict != HEALTH_GOOD)))
		return false;
	if (port || now_ms >= settled_ms) {
		h->image_port = (struct health_image_port){.is_known = true, .port = port};
		health_set_good(h);
	} else if (h->verdict == HEALTH_UNKNOWN && rule->settle_ms > HEALTH_SETTLE_MS) {
		jaco_duration_render(length, rule->settle_ms);
		(void)jaco_str_format(h->output, sizeof(h->output),
				      "waiting up to %s for port %u, which its image exposes",
				      length, rule->port);
		h->fault = JACO_FAULTS_NONE;
	}
	health_schedule(h, rule, now_ms);
	if (h->verdict == HEALTH_UNKNOWN)
		h->next_ms = JACO_MIN(h->next_ms, settled_ms);
	return true;
}

bool health_is_unchecked(const struct health *h, const struct health_rule *rule)
{
	return rule->kind == HEALTH_SETTLE || (rule->exposed.n > 0 && !h->image_port.port);
}

int64_t health_restart_ms(const struct health *h, const struct health_rule *rule,
			  const struct jaco_service *service, bool keeps_data)
{
	if (service->probe.is_left_running || h->is_spared)
		return INT64_MAX;
	if (!service->probe.is_restarted && jaco_recipe_may_be_database(service, keeps_data))
		return INT64_MAX;
	if (!rule->is_inferred || service->probe.is_written)
		return 0;
	return service->is_stateful || keeps_data ? INT64_MAX : h->bad_ms + HEALTH_SPARED_MS;
}

bool health_awaits_load(const struct health *h)
{
	return h->verdict == HEALTH_BAD && h->is_late;
}

void health_on_load(struct health *h, bool is_busy, int64_t now_ms)
{
	h->is_load_known = true;
	if (is_busy)
		h->busy_ms = now_ms;
}

/* A whole check must have begun and ended on the calm node. */
bool health_is_slowed(const struct health *h, const struct health_rule *rule, int64_t now_ms)
{
	int64_t calm_ms = JACO_MAX(HEALTH_CALM_MS, rule->interval_ms + 2 * rule->timeout_ms);

	return health_awaits_load(h) &&
	       (!h->is_load_known || (h->busy_ms && now_ms - h->busy_ms < calm_ms));
}

/* The engine applies start_period and retries, but knows nothing of first starts or overload. */
static void health_on_engine_failure(struct health *h, const struct health_rule *rule,
				     bool is_excused, const char *output, int64_t now_ms)
{
	bool is_early = h->verdict == HEALTH_UNKNOWN && rule->gate_ms > 0 &&
			!health_is_overdue(h, rule, now_ms);

	if (h->is_overruled)
		return;
	if (is_early) {
		h->inspect_ms = now_ms + HEALTH_INSPECT_MS;
	} else if (is_excused && h->verdict == HEALTH_GOOD) {
		h->is_overruled = true;
		h->next_ms = now_ms;
		return;
	} else {
		health_set_bad(h, now_ms);
	}
	jaco_str_copy(h->output, sizeof(h->output), output ? output : "");
	h->fault = JACO_FAULTS_NONE;
}

void health_on_engine(struct health *h, const struct health_rule *rule, enum engine_health health,
		      bool is_excused, const char *output, int64_t now_ms)
{
	if (rule->kind != HEALTH_ENGINE)
		return;
	h->inspect_ms = INT64_MAX;
	switch (health) {
	case ENGINE_HEALTH_NONE: /* the image has no check, so running is enough */
	case ENGINE_HEALTH_GOOD:
		h->is_overruled = false;
		health_set_good(h);
		return;
	case ENGINE_HEALTH_STARTING:
		return;
	case ENGINE_HEALTH_BAD:
		health_on_engine_failure(h, rule, is_excused, output, now_ms);
		return;
	}
}

void health_on_tick(struct health *h, const struct health_rule *rule, int64_t now_ms)
{
	if (rule->kind == HEALTH_SETTLE && h->verdict == HEALTH_UNKNOWN && now_ms >= h->next_ms) {
		h->verdict = HEALTH_GOOD;
		h->next_ms = INT64_MAX;
	}
}

bool health_is_probe_due(const struct health *h, const struct health_rule *rule, int64_t now_ms)
{
	return rule->kind != HEALTH_SETTLE && now_ms >= h->next_ms &&
	       (rule->kind != HEALTH_ENGINE || h->verdict == HEALTH_UNKNOWN || h->is_overruled);
}

bool health_is_inspect_due(const struct health *h, const struct health_rule *rule, int64_t now_ms)
{
	return rule->kind == HEALTH_ENGINE && now_ms >= h->inspect_ms;
}

int64_t health_wake_ms(const struct health *h, bool is_probing)
{
	return is_probing ? h->inspect_ms : JACO_MIN(h->next_ms, h->inspect_ms);
}
