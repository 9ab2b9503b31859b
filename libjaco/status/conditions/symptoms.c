/* SPDX-License-Identifier: Apache-2.0
 *
 * symptoms.c - see symptoms.h. */
#include "libjaco/status/conditions/symptoms.h"

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/traffic.h"

#define CLIENTS    64
#define CROWD      3 /* fewer other addresses may be monitors beside a proxy */
#define WARM_UP_MS 20000  /* new replicas may be slow, or return 404, for this long */
#define RELEASE_MS 600000 /* pages that are good this long after a release acquit it */

/* One symptom on all nodes. */
struct sum {
	uint64_t count, good, general;
	uint64_t of_users; /* of count: without a client that is set aside */
	uint32_t span_ms;
	const struct wire_symptom *worst; /* of the node with the most */
};

static const struct wire_symptom *symptoms_find(const struct wire_route_requests *report,
						enum jaco_symptoms_kind kind)
{
	const struct wire_symptom *all[JACO_SYMPTOMS_END] = {
		[JACO_SYMPTOMS_FAILED] = report->failed,
		[JACO_SYMPTOMS_HANDSHAKES] = report->handshakes,
		[JACO_SYMPTOMS_LIMITED] = report->limited,
		[JACO_SYMPTOMS_MISSING] = report->missing,
		[JACO_SYMPTOMS_SLOW] = report->slow};

	return all[kind];
}

/* Are the users of the route others than the client with the bit @client, and unaffected? */
static bool symptoms_is_stranger(const struct jaco_symptoms_reports *reports, uint64_t client,
				 bool is_general)
{
	uint64_t now = 0, day = 0;

	for (size_t i = 0; i < reports->n; i++) {
		now |= reports->v[i]->clients;
		day |= reports->v[i]->day_clients;
	}
	if (__builtin_popcountll(day & ~client) >= CROWD)
		return (now & ~client) || !is_general;
	return (now & ~client) && !(day & client);
}

static bool symptoms_is_general(const struct sum *sum)
{
	return 2 * sum->general > sum->count;
}

static struct sum symptoms_add_nodes(const struct jaco_symptoms_reports *reports,
				     enum jaco_symptoms_kind kind)
{
	uint64_t by_client[CLIENTS] = {0};
	struct sum sum = {.count = 0};
	uint32_t top = 0;

	for (size_t i = 0; i < reports->n; i++) {
		const struct wire_request_counts *counts = reports->v[i]->counts;
		const struct wire_symptom *one = symptoms_find(reports->v[i], kind);

		if (kind == JACO_SYMPTOMS_LIMITED)
			sum.good += (uint64_t)counts->ok + counts->failed;
		if (!one)
			continue;
		sum.count += one->count;
		sum.good += one->good;
		sum.general += one->general;
		sum.span_ms = JACO_MAX(sum.span_ms, one->span_ms);
		if (!sum.worst || one->count > sum.worst->count)
			sum.worst = one;
		by_client[one->client % CLIENTS] += JACO_MIN(one->of_client, one->count);
		if (by_client[one->client % CLIENTS] > by_client[top])
			top = one->client % CLIENTS;
	}
	sum.of_users = sum.count;
	if (2 * by_client[top] > sum.count &&
	    symptoms_is_stranger(reports, UINT64_C(1) << top, symptoms_is_general(&sum)))
		sum.of_users -= by_client[top];
	return sum;
}

uint64_t jaco_symptoms_failures_of_users(const struct jaco_symptoms_reports *reports,
					 uint64_t failed)
{
	struct sum sum = symptoms_add_nodes(reports, JACO_SYMPTOMS_FAILED);
	uint64_t refused = 0;

	for (size_t i = 0; i < reports->n; i++)
		refused += reports->v[i]->counts->refused;
	if (sum.of_users == sum.count || 2 * refused > failed) /* no replica, whoever asks */
		return failed;
	return JACO_MIN(sum.of_users, failed);
}

/* --- paths --- */

static struct wire_failing_path symptoms_add_path(const struct jaco_symptoms_reports *reports,
						  const struct wire_failing_path *path)
{
	struct wire_failing_path sum = *path;

	for (size_t i = 0; i < reports->n; i++)
		for (size_t k = 0; k < reports->v[i]->paths.n; k++) {
			const struct wire_failing_path *other = &reports->v[i]->paths.v[k];

			if (other == path || other->id != path->id)
				continue;
			sum.count += other->count;
			sum.clients |= other->clients;
		}
	return sum;
}

static const char *symptoms_describe_path(const struct jaco_symptoms_reports *reports,
					  struct jaco_arena *arena)
{
	struct wire_failing_path worst = {.count = 0};

	for (size_t i = 0; i < reports->n; i++)
		for (size_t k = 0; k < reports->v[i]->paths.n; k++) {
			struct wire_failing_path sum =
				symptoms_add_path(reports, &reports->v[i]->paths.v[k]);

			if (sum.count > worst.count && sum.span_ms >= JACO_TRAFFIC_SPAN_MS &&
			    (__builtin_popcountll(sum.clients) > 1 ||
			     !symptoms_is_stranger(reports, sum.clients, true)))
				worst = sum;
		}
	if (worst.count < JACO_TRAFFIC_MIN)
		return NULL;
	return jaco_arena_printf(arena, "%s used to work, but its last %u requests failed (%s)",
				 worst.name, worst.count,
				 worst.status ? jaco_arena_printf(arena, "%u", worst.status)
					      : "no response");
}

/* --- symptoms that affect most requests --- */

static bool symptoms_are_most(enum jaco_symptoms_kind kind, uint64_t count, uint64_t good)
{
	return kind == JACO_SYMPTOMS_LIMITED ? count >= JACO_TRAFFIC_MIN && count > good
					     : jaco_traffic_is_fault(count, count + good);
}

static const char *symptoms_describe(enum jaco_symptoms_kind kind, const struct sum *sum,
				     struct jaco_arena *arena)
{
	if (kind == JACO_SYMPTOMS_MISSING)
		return "pages that used to work return 404 or 400";
	if (kind == JACO_SYMPTOMS_SLOW)
		return jaco_arena_printf(arena, "pages are slow, and take %.1f s instead of %.2f s",
					 sum->worst->ms / 1000.0, sum->worst->usual_ms / 1000.0);
	return jaco_arena_printf(arena, "%llu of %llu %s in the last minute",
				 (unsigned long long)sum->count,
				 (unsigned long long)sum->count + sum->good,
				 kind == JACO_SYMPTOMS_LIMITED ? "requests were refused with 429"
							       : "TLS handshakes failed");
}

/* Then the certificate has a condition of its own, or is being ordered. */
static bool symptoms_is_certificate_awaited(const struct jaco_view *view, const char *domain)
{
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, record) {
		const char *host = record->host;
		const struct wire_obs_certs *certs = jaco_liveness_topic(view, host, "certs");
		const struct wire_obs_ingress *ingress = jaco_liveness_topic(view, host, "ingress");

		if (certs && JACO_FIND(certs->waiting.v, certs->waiting.n, .domain, domain))
			return true;
		if (ingress && JACO_FIND(ingress->refused.v, ingress->refused.n, .domain, domain))
			return true;
	}
	return false;
}

/* A change of routes needs no rollout, and can make pages 404 but not slow. */
static void symptoms_find_release(const struct jaco_view *view, const char *deployment,
				  uint64_t good_at, struct jaco_arena *arena,
				  struct jaco_symptoms_finding *found)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, deployment);
	uint64_t released = 0;

	if (record && record->previous && found->kind == JACO_SYMPTOMS_MISSING)
		released = record->updated;
	for (size_t i = 0; record && i < record->services.n; i++) {
		const struct wire_rollout *rollout =
			jaco_keys_find_rollout(view, jaco_arena_printf(arena, "%s/%s", deployment,
								       record->services.v[i].name));

		if (rollout && rollout->state == JACO_ROLLOUT_IN_PROGRESS) {
			found->excuse = "a rollout is in progress";
			return;
		}
		if (rollout && rollout->from_revision)
			released = JACO_MAX(released, rollout->updated);
	}
	if (released && released + RELEASE_MS >= good_at)
		found->release = record;
	else
		found->excuse = "this did not begin with a release";
}

struct jaco_symptoms_finding jaco_symptoms_judge(const struct jaco_view *view,
						 const struct wire_route *route,
						 const struct jaco_symptoms_reports *reports,
						 enum jaco_symptoms_kind kind,
						 struct jaco_arena *arena)
{
	bool is_of_pages = kind == JACO_SYMPTOMS_MISSING || kind == JACO_SYMPTOMS_SLOW;
	const struct wire_route_auth *login = route ? route->forward_auth : NULL;
	struct jaco_symptoms_finding found = {.kind = kind, .route = route};
	struct sum sum = symptoms_add_nodes(reports, kind);

	if (kind == JACO_SYMPTOMS_PATH)
		found.text = symptoms_describe_path(reports, arena);
	if (!sum.worst || !symptoms_are_most(kind, sum.count, sum.good) ||
	    sum.span_ms < (is_of_pages ? WARM_UP_MS : JACO_TRAFFIC_SPAN_MS))
		return found;
	if ((kind == JACO_SYMPTOMS_LIMITED && (!route || !route->rate)) ||
	    (kind == JACO_SYMPTOMS_HANDSHAKES &&
	     (!route || route->tls == JACO_TLS_OFF ||
	      symptoms_is_certificate_awaited(view, route->domain))))
		return found;
	found.text = symptoms_describe(kind, &sum, arena);
	found.ms = sum.worst->ms;
	found.is_general = symptoms_is_general(&sum);
	found.by_login = login && sum.worst->by_login;
	if (!symptoms_are_most(kind, sum.of_users, sum.good))
		found.excuse = JACO_SYMPTOMS_ONE_CLIENT;
	else if (is_of_pages)
		symptoms_find_release(
			view, found.by_login ? login->deployment : reports->v[0]->deployment,
			sum.worst->good_at, arena, &found);
	return found;
}
