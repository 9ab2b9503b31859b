/* SPDX-License-Identifier: Apache-2.0
 *
 * requests.c - see requests.h. */
#include "daemons/proxyd/control/requests.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "daemons/proxyd/control/symptom_report.h"
#include "libjaco/base/log.h"

#define FIRST_MS          100 /* after a new table */
#define URGENT_TICK_MS    1000
#define CALM_TICK_MS      TALLY_SLOT_MS
#define URGENT_PUBLISH_MS 900
#define CALM_PUBLISH_MS   14000
#define NEW_MS            60000 /* a replica is new for this long */
#define KNOCK_MS          20000 /* between checks of a port without traffic */
#define KNOCK_RETRY_MS    900
#define KNOCK_TIMEOUT_MS  2500 /* allows one lost packet */
#define OUT_OF_FILES_MS   20000 /* a lack of descriptors is reported for this long */
#define ROUTES_MAX        256  /* limits of obs_requests */
#define REPLICAS_MAX      1024
#define QUIET_MAX         64 /* replicas without traffic are listed up to this number */

static bool requests_is_reported(const struct requests *r, const struct ledger_entry *entry)
{
	return entry->table == r->ledger->table && entry->deployment;
}

static uint32_t requests_count_waiting(const struct outcome *outcome)
{
	uint64_t n = 0;

	for (unsigned i = 0; i < outcome->n_lanes; i++)
		n += atomic_load_explicit(&outcome->lanes[i].waiting, memory_order_relaxed);
	return (uint32_t)n;
}

static bool requests_is_failing(const struct ledger_entry *entry, const struct tally_sum *sum)
{
	return (sum->counts.failed && !sum->is_recovered) || entry->knock.failing_ms ||
	       outcome_is_hung(entry->outcome);
}

/* Responses prove that the port is open, so a replica that serves is checked only once. */
static void requests_check_port(struct requests *r, struct ledger_entry *entry,
				const struct tally_counts *more, int64_t now_ms)
{
	struct knock *knock = &entry->knock;
	int64_t due_ms = knock->is_pending                  ? KNOCK_TIMEOUT_MS
			 : !knock->is_open || more->refused ? KNOCK_RETRY_MS
							    : KNOCK_MS;

	if (due_ms == KNOCK_MS && more->ok)
		knock->started_ms = now_ms;
	else if (!knock->started_ms || now_ms - knock->started_ms >= due_ms)
		knock_start(knock, &r->daemon->loop, now_ms);
}

/* A new replica without a route is judged by the requests of the services in front of it. */
static bool requests_are_awaited(const struct backends *backends)
{
	for (size_t i = 0; i < backends->n; i++)
		if (backends->v[i]->is_judged)
			return true;
	return false;
}

/* Returns 0 unless a worker has lately run out of descriptors. */
static uint64_t requests_find_file_limit(const struct requests *r, int64_t now_ms)
{
	struct rlimit limit;

	for (unsigned i = 0; i < r->proxy->n_workers; i++) {
		int64_t ms = atomic_load(&r->proxy->workers[i].counters.out_of_files_ms);

		if (ms && now_ms - ms < OUT_OF_FILES_MS && getrlimit(RLIMIT_NOFILE, &limit) == 0)
			return limit.rlim_cur;
	}
	return 0;
}

/* Returns true if a replica is new, or something fails seriously. */
static bool requests_update(struct requests *r, int64_t now_ms)
{
	bool is_urgent = requests_find_file_limit(r, now_ms) > 0;

	ledger_align_samples(r->ledger);
	for (size_t i = 0; i < r->ledger->n; i++) {
		struct ledger_entry *entry = r->ledger->v[i];
		struct tally_counts more;
		struct tally_sum sum;

		if (!requests_is_reported(r, entry))
			continue;
		more = ledger_collect(entry, now_ms);
		sum = tally_sum(&entry->tally);
		if (entry->is_checked)
			requests_check_port(r, entry, &more, now_ms);
		is_urgent |= tally_is_serious(&sum) || entry->knock.failing_ms ||
			     outcome_is_hung(entry->outcome) ||
			     (entry->kind == LEDGER_REPLICA && now_ms - entry->since_ms < NEW_MS);
	}
	return is_urgent || (r->ledger->n && requests_are_awaited(r->backends));
}

/* --- the record --- */

static uint64_t requests_wall_time(const struct requests *r, int64_t ms)
{
	return ms ? (uint64_t)(ms + r->offset_ms) : 0;
}

static struct wire_request_counts requests_fill_counts(const struct requests *r,
						       const struct ledger_entry *entry,
						       const struct tally_sum *sum)
{
	struct wire_request_counts counts = {.ok = sum->counts.ok,
					     .failed = sum->counts.failed,
					     .refused = sum->counts.refused,
					     .timed_out = sum->counts.timed_out,
					     .waiting = requests_count_waiting(entry->outcome),
					     .recovered = sum->is_recovered};

	if (counts.failed) {
		uint32_t status = atomic_load(&entry->outcome->status);

		counts.status = status & ~(uint32_t)(OUTCOME_BY_LOGIN | OUTCOME_BY_TIMEOUT);
		counts.by_timeout = status & OUTCOME_BY_TIMEOUT;
		counts.by_login = status & OUTCOME_BY_LOGIN;
		counts.first_failed = requests_wall_time(r, sum->first_failed_ms);
		counts.last_failed = requests_wall_time(r, sum->last_failed_ms);
	}
	return counts;
}

static bool requests_has_datagrams(const struct ledger_entry *entry)
{
	return entry->sample.before.counts[SAMPLE_DATAGRAMS] ||
	       entry->sample.current.counts[SAMPLE_DATAGRAMS];
}

static struct wire_request_sample *requests_fill_sample(const struct ledger_entry *entry,
							struct jaco_arena *arena)
{
	struct sample_counts sum = sample_sum(&entry->sample);
	struct wire_request_sample *out = jaco_arena_alloc(arena, sizeof(*out));

	*out = (struct wire_request_sample){.ok = sum.ok,
					    .served = sum.counts[SAMPLE_SERVED],
					    .missing = sum.counts[SAMPLE_MISSING],
					    .failed = sum.failed,
					    .regressed = sum.counts[SAMPLE_REGRESSED],
					    .served_clients = sum.clients[SAMPLE_SERVED_CLIENTS],
					    .failed_clients = sum.clients[SAMPLE_FAILED_CLIENTS],
					    .slow_clients = sum.clients[SAMPLE_SLOW_CLIENTS],
					    .datagrams = sum.counts[SAMPLE_DATAGRAMS],
					    .replies = sum.counts[SAMPLE_REPLIES],
					    .bounced = sum.counts[SAMPLE_BOUNCED]};
	out->slow.v = jaco_arena_alloc_n(arena, SAMPLE_SLOW_STEPS, sizeof(*out->slow.v));
	for (int i = 0; i < SAMPLE_SLOW_STEPS && sum.counts[SAMPLE_SLOW + i]; i++)
		out->slow.v[out->slow.n++] = (struct wire_slow_responses){
			.over_ms = SAMPLE_SLOW_MS << i, .count = sum.counts[SAMPLE_SLOW + i]};
	return out;
}

static void requests_add(const struct requests *r, const struct ledger_entry *entry,
			 struct jaco_arena *arena, struct wire_obs_requests *out)
{
	struct wire_request_counts *counts = jaco_arena_alloc(arena, sizeof(*counts));
	struct tally_sum sum = tally_sum(&entry->tally);

	*counts = requests_fill_counts(r, entry, &sum);
	if (entry->kind != LEDGER_REPLICA && out->routes.n < ROUTES_MAX) {
		out->routes.v[out->routes.n] =
			(struct wire_route_requests){.deployment = entry->deployment,
						     .service = entry->service,
						     .domain = entry->name,
						     .path = entry->path,
						     .port = entry->port,
						     .counts = counts};
		symptom_report_fill(entry->outcome, r->published_ms, r->offset_ms, arena,
				    &out->routes.v[out->routes.n++]);
	}
	if (entry->kind == LEDGER_REPLICA && out->replicas.n < REPLICAS_MAX)
		out->replicas.v[out->replicas.n++] = (struct wire_replica_requests){
			.deployment = entry->deployment,
			.service = entry->service,
			.replica = entry->name,
			.generation = entry->generation,
			.revision = entry->revision,
			.port = entry->port,
			.counts = counts,
			.sample = requests_fill_sample(entry, arena),
			.connects = entry->knock.is_open,
			.unreachable = requests_wall_time(r, entry->knock.failing_ms),
			.first = requests_wall_time(r, atomic_load(&entry->outcome->first_ms)),
			.first_ok =
				requests_wall_time(r, atomic_load(&entry->outcome->first_ok_ms)),
			.hung = requests_wall_time(r, atomic_load(&entry->outcome->hung_ms))};
}

/* The lists are bounded, so the entries that matter most come first. */
enum requests_rank { RANK_FAILING, RANK_AWAITED, RANK_USED, RANK_QUIET, RANK_NONE };

/* A rollout waits for a connect check, and `jaco status` judges a published port by it. */
static enum requests_rank requests_rank(const struct requests *r, const struct ledger_entry *entry,
					const struct jaco_changes *with_ports)
{
	struct tally_sum sum = tally_sum(&entry->tally);
	bool is_used = sum.counts.ok || sum.counts.failed || requests_has_datagrams(entry) ||
		       requests_count_waiting(entry->outcome) ||
		       symptom_report_has_refusals(entry->outcome, r->published_ms) ||
		       (entry->kind == LEDGER_PORT && entry->has_served);
	const struct backends_part *part;

	if (!requests_is_reported(r, entry))
		return RANK_NONE;
	if (requests_is_failing(entry, &sum))
		return RANK_FAILING;
	if (!is_used && !entry->knock.is_open)
		return RANK_NONE;
	part = backends_find_part(r->backends, entry->deployment);
	if (part && part->is_busy)
		return RANK_AWAITED;
	return is_used || jaco_changes_has(with_ports, entry->deployment) ? RANK_USED : RANK_QUIET;
}

static void requests_add_all(const struct requests *r, struct jaco_arena *arena,
			     struct wire_obs_requests *out)
{
	jaco_auto(jaco_changes) struct jaco_changes with_ports = {.n = 0};
	enum requests_rank *ranks = jaco_arena_alloc_n(arena, r->ledger->n + 1, sizeof(*ranks));

	for (size_t i = 0; i < r->ledger->n; i++)
		if (r->ledger->v[i]->kind == LEDGER_PORT && r->ledger->v[i]->deployment)
			jaco_changes_add(&with_ports, r->ledger->v[i]->deployment);
	for (size_t i = 0; i < r->ledger->n; i++)
		ranks[i] = requests_rank(r, r->ledger->v[i], &with_ports);
	for (enum requests_rank rank = RANK_FAILING; rank < RANK_NONE; rank++)
		for (size_t i = 0; i < r->ledger->n; i++)
			if (ranks[i] == rank && (rank != RANK_QUIET || out->replicas.n < QUIET_MAX))
				requests_add(r, r->ledger->v[i], arena, out);
}

static void requests_publish(struct requests *r, int64_t now_ms)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	int64_t offset_ms = jaco_time_wall_ms() - now_ms;
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_obs_requests out = {.has = 0};

	if (llabs(offset_ms - r->offset_ms) > 500) /* jitter must not change the record */
		r->offset_ms = offset_ms;
	out.routes.v = jaco_arena_alloc_n(&arena, JACO_MIN(r->ledger->n, (size_t)ROUTES_MAX) + 1,
					  sizeof(*out.routes.v));
	out.replicas.v = jaco_arena_alloc_n(
		&arena, JACO_MIN(r->ledger->n, (size_t)REPLICAS_MAX) + 1, sizeof(*out.replicas.v));
	r->published_ms = now_ms;
	requests_add_all(r, &arena, &out);
	if (r->ledger->n) /* else no tick would withdraw it */
		out.file_limit = requests_find_file_limit(r, now_ms);
	if (jaco_daemon_publish_topic(r->daemon, "requests", &wire_obs_requests_desc, &out, &err) <
	    0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "not published", &err);
}

static void requests_on_tick(struct jaco_timer *timer, void *ctx)
{
	struct requests *r = ctx;
	int64_t now_ms = jaco_time_now_ms();
	bool is_urgent = requests_update(r, now_ms);

	if (!r->published_ms || is_urgent != r->was_urgent ||
	    now_ms - r->published_ms >= (is_urgent ? URGENT_PUBLISH_MS : CALM_PUBLISH_MS))
		requests_publish(r, now_ms);
	r->was_urgent = is_urgent;
	if (r->ledger->n)
		jaco_timer_arm(timer, is_urgent ? URGENT_TICK_MS : CALM_TICK_MS);
}

void requests_open(struct requests *requests, struct jaco_daemon *daemon, struct proxy *proxy,
		   const struct backends *backends)
{
	*requests = (struct requests){
		.daemon = daemon, .proxy = proxy, .ledger = &proxy->ledger, .backends = backends};
	jaco_timer_init(&daemon->loop, &requests->tick, requests_on_tick, requests);
}

void requests_close(struct requests *requests)
{
	if (requests->daemon)
		jaco_timer_fini(&requests->tick);
	*requests = (struct requests){.daemon = NULL};
}

void requests_follow(struct requests *requests, const struct tls_store *store)
{
	if (requests->table == requests->ledger->table)
		return;
	requests->table = requests->ledger->table;
	if (ledger_follow_certificates(requests->ledger, store, jaco_time_now_ms()) ||
	    !requests->ledger->n) /* no tick follows */
		requests->published_ms = 0;
	if (requests->was_urgent)
		jaco_timer_arm_if_idle(&requests->tick, FIRST_MS);
	else
		jaco_timer_arm(&requests->tick, FIRST_MS);
}
