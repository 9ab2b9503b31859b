/* SPDX-License-Identifier: Apache-2.0
 *
 * ledger.c - see ledger.h. */
#include "daemons/proxyd/control/ledger.h"

#include <string.h>

#include "daemons/proxyd/pass/observe.h"
#include "daemons/proxyd/replica/upstream.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/strmap.h"

#define START_MS 40000 /* for a stopped service to start; an outage must show within a minute */

struct attach {
	struct ledger *ledger;
	struct route_table *table;
	struct jaco_strmap by_key;
	struct jaco_arena arena;
	struct ledger_entry **replicas; /* by endpoint */
	uint64_t previous;              /* generation of the table before */
	int64_t now_ms;
};

static void ledger_collect_sample(struct ledger_entry *entry, const struct tally_counts *counts,
				  int64_t now_ms)
{
	struct sample_counts more = {.ok = counts->ok, .failed = counts->failed - counts->refused};

	for (unsigned i = 0; i < entry->outcome->n_lanes; i++)
		sample_take(&entry->outcome->lanes[i].sample, &more);
	sample_add(&entry->sample, &more, now_ms);
}

static bool ledger_has_news(const struct ledger_entry *entry)
{
	for (int kind = 0; kind < OUTCOME_KINDS; kind++)
		if (outcome_total(entry->outcome, (enum outcome_kind)kind) != entry->taken[kind])
			return true;
	return false;
}

static bool ledger_has_regressed(const struct ledger_entry *entry)
{
	for (unsigned i = 0; i < entry->outcome->n_lanes; i++)
		if (sample_has_regressed(&entry->outcome->lanes[i].sample))
			return true;
	return false;
}

static const char *ledger_service_key(const struct ledger_entry *entry, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "%s/%s", entry->deployment, entry->service);
}

void ledger_align_samples(struct ledger *ledger)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_strmap) struct jaco_strmap services = JACO_STRMAP_INIT;

	for (size_t i = 0; i < ledger->n; i++) {
		struct ledger_entry *entry = ledger->v[i];
		bool is_first_use = entry->is_unused && ledger_has_news(entry);
		bool is_first_flaw = entry->is_flawless && ledger_has_regressed(entry);

		if (entry->deployment && (entry->is_joining || is_first_use || is_first_flaw))
			jaco_strmap_put(&services, ledger_service_key(entry, &arena), entry);
		entry->is_joining = false;
		entry->is_flawless &= !is_first_flaw;
		entry->is_unused &= !is_first_use;
	}
	for (size_t i = 0; services.n && i < ledger->n; i++) {
		struct ledger_entry *entry = ledger->v[i];

		if (entry->kind == LEDGER_REPLICA && entry->deployment &&
		    jaco_strmap_find(&services, ledger_service_key(entry, &arena)))
			entry->sample = (struct sample){.half = 0};
	}
}

static void ledger_forget(struct ledger_entry *entry, enum symptoms_kind kind, int64_t now_ms)
{
	if (!entry->outcome->symptoms)
		return;
	symptoms_forget(observe_lock(entry->outcome), kind);
	observe_unlock(entry->outcome, now_ms);
}

struct tally_counts ledger_collect(struct ledger_entry *entry, int64_t now_ms)
{
	uint32_t more[OUTCOME_KINDS];
	struct tally_counts counts;

	for (int kind = 0; kind < OUTCOME_KINDS; kind++) {
		more[kind] =
			outcome_total(entry->outcome, (enum outcome_kind)kind) - entry->taken[kind];
		entry->taken[kind] += more[kind];
	}
	counts = (struct tally_counts){.ok = more[OUTCOME_OK] + more[OUTCOME_ACCEPTED],
				       .failed = more[OUTCOME_ERROR] + more[OUTCOME_BROKEN] +
						 more[OUTCOME_REFUSED] + more[OUTCOME_TIMED_OUT],
				       .refused = more[OUTCOME_REFUSED],
				       .timed_out = more[OUTCOME_TIMED_OUT]};
	entry->has_served |= counts.ok > 0;
	if (entry->kind == LEDGER_PORT && !entry->has_served)
		counts.refused = 0; /* tells an unused port from one that has stopped listening */
	tally_add(&entry->tally, &counts, now_ms);
	if (now_ms < entry->excused_ms)
		tally_forgive(&entry->tally);
	if (entry->kind == LEDGER_REPLICA)
		ledger_collect_sample(entry, &counts, now_ms);
	return counts;
}

/* @service is "deployment/service" in a cluster.  @name may be NULL. */
static struct ledger_entry *ledger_get(struct attach *a, enum ledger_kind kind, const char *service,
				       const char *name, const char *rest)
{
	const char *key = jaco_arena_printf(&a->arena, "%d %s %s %s", kind, service ? service : "",
					    name ? name : "", rest);
	const char *slash = service ? strchr(service, '/') : NULL;
	struct ledger_entry *entry = jaco_strmap_find(&a->by_key, key);
	struct ledger *ledger = a->ledger;

	if (entry)
		return entry;
	entry = jaco_alloc(sizeof(*entry));
	entry->key = jaco_strdup(key);
	entry->kind = kind;
	entry->born = a->table->generation;
	entry->name = name ? jaco_strdup(name) : NULL;
	if (slash) {
		entry->deployment = jaco_strdup(service);
		entry->deployment[slash - service] = '\0';
		entry->service = entry->deployment + (slash - service) + 1;
	}
	entry->outcome = jaco_alloc(sizeof(struct outcome) +
				    ledger->n_workers * sizeof(struct outcome_lane));
	entry->outcome->n_lanes = ledger->n_workers;
	(void)pthread_mutex_init(&entry->outcome->lock, NULL);
	if (kind == LEDGER_ROUTE)
		entry->outcome->pages = jaco_alloc(sizeof(struct sample_pages));
	*JACO_APPEND(ledger->v, ledger->n, ledger->cap) = entry;
	jaco_strmap_put(&a->by_key, entry->key, entry);
	return entry;
}

/* A container that was restarted, or has just become healthy, starts with a clean record. */
static void ledger_renew(struct ledger_entry *entry, int64_t now_ms)
{
	(void)ledger_collect(entry, now_ms);
	entry->tally = (struct tally){.newest = 0};
	entry->since_ms = now_ms;
	entry->is_joining = entry->is_unused = entry->is_flawless = true;
	knock_reset(&entry->knock);
	atomic_store(&entry->outcome->hung_ms, 0);
}

static struct ledger_entry *ledger_attach_replica(struct attach *a, struct route_endpoint *endpoint)
{
	struct ledger_entry *entry =
		ledger_get(a, LEDGER_REPLICA, endpoint->service, endpoint->name,
			   jaco_arena_printf(&a->arena, "%u %llx", endpoint->generation,
					     (unsigned long long)endpoint->id));
	struct jaco_netmatch_ip ip = route_endpoint_ip(endpoint);

	if (!entry->table || entry->table != a->previous ||
	    (endpoint->is_healthy && !entry->is_healthy))
		ledger_renew(entry, a->now_ms);
	entry->table = a->table->generation;
	entry->port = endpoint->port;
	entry->generation = endpoint->generation;
	entry->revision = endpoint->revision;
	entry->is_healthy = endpoint->is_healthy;
	entry->is_checked = endpoint->is_tried;
	entry->knock.addr = upstream_addr(&ip, endpoint->port);
	endpoint->outcome = entry->outcome;
	return entry;
}

static uint64_t ledger_hash_targets(const struct attach *a, const uint32_t *targets, uint32_t n)
{
	uint64_t hash = 0;

	for (uint32_t i = 0; i < n; i++) {
		const struct ledger_entry *replica = a->replicas[targets[i]];

		if (replica && replica->is_healthy)
			hash += jaco_hash_text((uint64_t)replica->since_ms, replica->key);
	}
	return hash;
}

/* What was refused on purpose must not add to the first failure after a start. */
static void ledger_follow_stop(struct ledger_entry *entry, bool is_stopped, bool has_healthy,
			       int64_t now_ms)
{
	if (is_stopped)
		entry->excused_ms = INT64_MAX;
	if (is_stopped || !entry->excused_ms)
		return;
	(void)ledger_collect(entry, now_ms);
	if (has_healthy) {
		entry->excused_ms = 0;
		entry->tally = (struct tally){.newest = 0};
		ledger_forget(entry, SYMPTOMS_FAILED, now_ms);
	} else if (entry->excused_ms == INT64_MAX) {
		bool is_new = !entry->has_served && !entry->tally.last_failed_ms;

		entry->excused_ms = is_new ? 0 : now_ms + START_MS;
	}
}

static void ledger_forgive_pages(struct ledger_entry *entry, int64_t now_ms)
{
	struct symptoms *symptoms;

	if (!entry->outcome->symptoms)
		return;
	symptoms = observe_lock(entry->outcome);
	symptoms_forget(symptoms, SYMPTOMS_MISSING);
	symptoms_forget(symptoms, SYMPTOMS_SLOW);
	memset(symptoms->paths.failing, 0, sizeof(symptoms->paths.failing));
	observe_unlock(entry->outcome, now_ms);
}

/* Failures of other replicas say nothing about those that serve now. */
static void ledger_set_targets(struct attach *a, struct ledger_entry *entry, uint64_t hash)
{
	if (hash && hash != entry->targets) {
		(void)ledger_collect(entry, a->now_ms);
		tally_forgive(&entry->tally);
		ledger_forgive_pages(entry, a->now_ms);
	}
	entry->targets = hash;
	entry->table = a->table->generation;
}

static void ledger_attach_route(struct attach *a, struct route *route)
{
	struct ledger_entry *entry =
		ledger_get(a, LEDGER_ROUTE, route->service, route->domain, route->path);
	const struct route *login = route_login(route);
	uint64_t hash = ledger_hash_targets(a, route->targets, route->n_targets);

	if (!entry->path && route->path[0])
		entry->path = jaco_strdup(route->path);
	if (login)
		hash += ledger_hash_targets(a, login->targets, login->n_targets);
	ledger_set_targets(a, entry, hash);
	ledger_follow_stop(entry, route->is_stopped, route->has_healthy, a->now_ms);
	if (entry->rate.burst != route->rate.burst || entry->rate.one_us != route->rate.one_us)
		ledger_forget(entry, SYMPTOMS_LIMITED, a->now_ms);
	entry->rate = route->rate;
	route->outcome = entry->outcome;
	for (uint32_t i = 0; i < route->n_targets && (!route->maintenance || route->is_probed);
	     i++) {
		const struct route_endpoint *endpoint = &a->table->endpoints[route->targets[i]];
		struct ledger_entry *replica = a->replicas[route->targets[i]];

		if (!replica)
			continue;
		replica->is_checked = endpoint->is_near && endpoint->is_healthy;
		replica->knock.send_proxy = route->send_proxy;
	}
}

static void ledger_attach_port(struct attach *a, struct route_l4 *l4)
{
	struct ledger_entry *entry =
		ledger_get(a, LEDGER_PORT, l4->service, NULL,
			   jaco_arena_printf(&a->arena, "%u", l4->reported_port));

	entry->port = l4->reported_port;
	ledger_set_targets(a, entry, ledger_hash_targets(a, l4->targets, l4->n_targets));
	ledger_follow_stop(entry, l4->is_stopped, l4->has_healthy, a->now_ms);
	l4->outcome = entry->outcome;
}

void ledger_attach(struct ledger *ledger, struct route_table *table, int64_t now_ms)
{
	struct attach a = {.ledger = ledger,
			   .table = table,
			   .arena = JACO_ARENA_INIT,
			   .previous = ledger->table,
			   .now_ms = now_ms};

	ledger->table = table->generation;
	for (size_t i = 0; i < ledger->n; i++)
		jaco_strmap_put(&a.by_key, ledger->v[i]->key, ledger->v[i]);
	a.replicas =
		jaco_arena_alloc_n(&a.arena, table->n_endpoints + 1, sizeof(struct ledger_entry *));
	for (uint32_t i = 0; i < table->n_endpoints; i++)
		if (table->endpoints[i].port != ROUTE_PORT_UNIX)
			a.replicas[i] = ledger_attach_replica(&a, &table->endpoints[i]);
	for (uint32_t i = 0; i < table->n_routes; i++) {
		struct route *route = (struct route *)table->routes[i]; /* not published yet */

		if (route->base)
			route->outcome = route->base->outcome;
		else if (route->service)
			ledger_attach_route(&a, route);
	}
	for (uint32_t i = 0; i < table->n_l4; i++)
		if (table->l4[i].reported_port)
			ledger_attach_port(&a, &table->l4[i]);
	jaco_strmap_fini(&a.by_key);
	jaco_arena_fini(&a.arena);
}

bool ledger_follow_certificates(struct ledger *ledger, const struct tls_store *store,
				int64_t now_ms)
{
	bool has_changed = false;

	for (size_t i = 0; i < ledger->n; i++) {
		struct ledger_entry *entry = ledger->v[i];
		uintptr_t certificate = 0;

		if (store && entry->kind == LEDGER_ROUTE && entry->name)
			certificate = (uintptr_t)tls_store_find(store, entry->name);
		if (certificate == entry->certificate)
			continue;
		entry->certificate = certificate;
		ledger_forget(entry, SYMPTOMS_HANDSHAKES, now_ms);
		has_changed = true;
	}
	return has_changed;
}

static bool ledger_is_held(const struct ledger_entry *entry, const uint64_t *held, size_t n_held)
{
	for (size_t i = 0; i < n_held; i++)
		if (held[i] >= entry->born && held[i] <= entry->table)
			return true;
	return false;
}

void ledger_prune(struct ledger *ledger, const uint64_t *held, size_t n_held)
{
	size_t kept = 0;

	for (size_t i = 0; i < ledger->n; i++) {
		struct ledger_entry *entry = ledger->v[i];

		if (entry->table != ledger->table || !entry->is_checked)
			knock_reset(&entry->knock);
		if (ledger_is_held(entry, held, n_held)) {
			ledger->v[kept++] = entry;
			continue;
		}
		knock_reset(&entry->knock);
		jaco_free(entry->key);
		jaco_free(entry->deployment);
		jaco_free(entry->name);
		jaco_free(entry->path);
		symptoms_free(entry->outcome->symptoms);
		(void)pthread_mutex_destroy(&entry->outcome->lock);
		jaco_free(entry->outcome->pages);
		jaco_free(entry->outcome);
		jaco_free(entry);
	}
	ledger->n = kept;
}

void ledger_fini(struct ledger *ledger)
{
	ledger_prune(ledger, NULL, 0);
	jaco_free(ledger->v);
	*ledger = (struct ledger){.n = 0};
}
