/* SPDX-License-Identifier: Apache-2.0
 *
 * hang.c - see hang.h. */
#include "daemons/proxyd/replica/hang.h"

#include "daemons/proxyd/replica/outcome.h"
#include "daemons/proxyd/replica/probe.h"
#include "daemons/proxyd/replica/upstream.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"

#define SILENCE_MS 1000  /* before the probe */
#define PROBE_MS   2000  /* for its response */
#define STICKY_MS  10000 /* the same where clients lose their session with their replica */
#define REPEAT_MS  10000 /* between probes, at least */
#define DOUBLINGS  4
#define QUICK_MS   500 /* a probe that takes longer doubles the pause */

enum hang_phase { HANG_LISTENING, HANG_PROBING, HANG_CONFIRMED };

struct hang {
	struct part part;
	struct upstream *upstream;
	struct probe probe;
	char *host, *path, *server_name;
	enum hang_phase phase;
	int64_t patience_ms;
	int64_t sent_ms;      /* of the last probe */
	uint32_t n_responses; /* of the replica, at the start */
};

static struct hang *hang_of(struct part *part)
{
	return JACO_CONTAINER_OF(part, struct hang, part);
}

static uint32_t hang_count_responses(const struct outcome *outcome)
{
	return outcome_total(outcome, OUTCOME_OK) + outcome_total(outcome, OUTCOME_ERROR);
}

static void hang_end(struct part *part)
{
	probe_cancel(&hang_of(part)->probe);
	part_end(part);
}

static void hang_fini(struct part *part)
{
	struct hang *hang = hang_of(part);

	upstream_unref(hang->upstream);
	jaco_free(hang->host);
	jaco_free(hang->path);
	jaco_free(hang->server_name);
	jaco_free(hang);
}

static void hang_log(const struct hang *hang, const char *event)
{
	char address[JACO_ADDR_TEXT_BYTES];

	jaco_addr_render(address, &hang->upstream->addr);
	jaco_log_notice(event, KV_STR(address, &address[0]), KV_STR(domain, hang->host));
}

static int64_t hang_pause_ms(const struct outcome *outcome)
{
	uint32_t n = atomic_load(&outcome->n_probes);

	return (int64_t)REPEAT_MS << JACO_MIN(n, (uint32_t)DOUBLINGS);
}

/* The replica does not hang. */
static void hang_acquit(struct hang *hang)
{
	struct outcome *outcome = hang->upstream->endpoint.outcome;

	if (outcome) {
		int64_t rest_ms = hang->phase == HANG_LISTENING ? 0 : hang_pause_ms(outcome);

		atomic_store(&outcome->hung_ms, 0);
		atomic_store(&outcome->watched_ms, hang->part.worker->now_ms + rest_ms);
	}
	if (outcome && hang->phase == HANG_CONFIRMED)
		hang_log(hang, "replica no longer hangs");
	hang_end(&hang->part);
}

/* A refused or closed connection is no hang either: requests then fail over at once. */
static void hang_on_status(struct probe *probe, int status)
{
	struct hang *hang = JACO_CONTAINER_OF(probe, struct hang, probe);
	struct outcome *outcome = hang->upstream->endpoint.outcome;

	if (outcome && hang->part.worker->now_ms - hang->sent_ms < QUICK_MS)
		atomic_store(&outcome->n_probes, 0);
	hang_acquit(hang);
}

static void hang_wait(struct hang *hang, struct outcome *outcome, int64_t ms)
{
	atomic_store(&outcome->watched_ms, hang->part.worker->now_ms + ms + REPEAT_MS);
	part_time(&hang->part, ms);
}

static void hang_send(struct hang *hang, struct outcome *outcome)
{
	atomic_fetch_add(&outcome->n_probes, 1);
	hang->sent_ms = hang->part.worker->now_ms;
	probe_cancel(&hang->probe);
	probe_start(&hang->probe, hang->upstream);
}

static void hang_on_timer(struct part *part)
{
	struct hang *hang = hang_of(part);
	struct outcome *outcome = hang->upstream->endpoint.outcome;

	if (!outcome || hang_count_responses(outcome) != hang->n_responses ||
	    (hang->phase == HANG_CONFIRMED && !outcome_is_hung(outcome))) {
		hang_acquit(hang);
		return;
	}
	switch (hang->phase) {
	case HANG_LISTENING:
		hang->phase = HANG_PROBING;
		hang_wait(hang, outcome, hang->patience_ms);
		hang_send(hang, outcome);
		break;
	case HANG_PROBING:
		hang->phase = HANG_CONFIRMED;
		atomic_store(&outcome->hung_ms, part->worker->now_ms);
		hang_log(hang, "replica hangs");
		hang_wait(hang, outcome, REPEAT_MS);
		break;
	case HANG_CONFIRMED: /* it may have recovered and lost the earlier connection */
		hang_wait(hang, outcome, REPEAT_MS);
		if (part->worker->now_ms - hang->sent_ms >= hang_pause_ms(outcome))
			hang_send(hang, outcome);
		break;
	}
}

static const struct part_kind kind = {.end = hang_end, .fini = hang_fini, .on_time = hang_on_timer};

void hang_suspect(struct upstream *upstream, const struct route *route)
{
	struct outcome *outcome = upstream->endpoint.outcome;
	struct worker *worker = upstream->worker;
	int64_t watched_ms = outcome ? atomic_load(&outcome->watched_ms) : 0;
	struct hang *hang;

	if (!outcome || watched_ms > worker->now_ms ||
	    !atomic_compare_exchange_strong(&outcome->watched_ms, &watched_ms, INT64_MAX))
		return;
	if (worker->now_ms - watched_ms > (REPEAT_MS << DOUBLINGS)) /* it has been quick since */
		atomic_store(&outcome->n_probes, 0);
	hang = jaco_alloc(sizeof(*hang));
	part_begin(&hang->part, worker, &kind);
	hang->upstream = upstream;
	upstream->refs++;
	hang->host = jaco_strdup(route->domain[0] == '*' ? "localhost" : route->domain);
	hang->path = jaco_strdup(route->health.path ? route->health.path : "/");
	hang->server_name = route->https ? jaco_strdup(route->server_name) : NULL;
	hang->probe = (struct probe){.on_status = hang_on_status,
				     .host = hang->host,
				     .path = hang->path,
				     .server_name = hang->server_name,
				     .h2c = route->h2c,
				     .send_proxy = route->send_proxy};
	hang->patience_ms =
		route->sticky_cookie || route->balance == BALANCE_HASH ? STICKY_MS : PROBE_MS;
	hang->n_responses = hang_count_responses(outcome);
	hang_wait(hang, outcome, SILENCE_MS);
}
