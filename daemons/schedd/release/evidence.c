/* SPDX-License-Identifier: Apache-2.0
 *
 * evidence.c - see evidence.h.
 *
 * The old replicas are the standard, so that a partial fix can replace a broken release, and an
 * outage that hits both is not blamed on the new one.  While one of them still serves, the balancer
 * deals requests to both at random, and a difference beyond chance is due to the release.  Without
 * one, only requests that it is known to have served count against the new one.
 *
 * Only evidence delays a rollout, and every suspicion ends in time. */
#include "daemons/schedd/release/evidence.h"

#include "libjaco/base/auto.h"
#include "libjaco/rules/traffic.h"

#define FAILURES_MIN   3
#define ALONE_MIN      15    /* failures, without a flawless old replica to compare with */
#define HANG_MS        40000 /* a single-threaded program may be busy with one request */
#define RECENT_MS      5000 /* a failure this shortly before the timeout says that it still fails */
#define DOUBT_MS       30000 /* beyond monitor, for enough requests to arrive */
#define WINDOW_MS      60000 /* that the ingress reports */
#define PERCENT_MIN    20    /* of its requests, in addition to twice the old replicas' share */
#define PERCENT_BROKEN 10    /* if the old replicas failed so many, an outage may have begun */
#define SLOW_STEPS     3     /* doublings of the response time that are many times slower */
#define POLL_STEP      6     /* a request that took 8 seconds may be older than the sample */
#define BUSY_MIN       20    /* requests a minute; with fewer, a comparison would take too long */
#define SAMPLE_MIN     10    /* requests that the new replicas get beside an old one */
#define SAMPLE_MS      15000 /* the longest wait for them, and at most three times monitor */
#define PROVEN_MIN     20    /* flawless requests: twice what a verdict needs otherwise */
#define PROVEN_MS      1000  /* the watch of a replica that has served them */
#define STALE_MS       30000 /* as long as work counts after it has ended */
#define CHI_SQUARE     10    /* chance exceeds this less than once in a thousand times */

/* So many of all requests. */
struct share {
	uint64_t part, all;
};

static uint64_t evidence_percent(struct share share)
{
	return share.all ? share.part * 100 / share.all : 0;
}

static struct share evidence_failures(uint64_t ok, uint64_t failed)
{
	return (struct share){failed, ok + failed};
}

static bool evidence_is_due(const struct evidence_facts *f, struct evidence *v, int64_t due_ms)
{
	if (f->now_ms < due_ms && (!v->wake_ms || due_ms < v->wake_ms))
		v->wake_ms = due_ms;
	return f->now_ms >= due_ms;
}

static int64_t evidence_deadline_ms(const struct evidence_facts *f,
				    enum jaco_deadline_symptom symptom)
{
	return f->since_ms + jaco_deadline_ms(symptom, f->timeout);
}

/* Is @own larger than @old beyond chance?  Pearson's test with Yates's correction. */
static bool evidence_is_significant(struct share own, struct share old)
{
	double n = (double)(own.all + old.all), hits = (double)(own.part + old.part);
	double excess =
		(double)own.part * (double)old.all - (double)old.part * (double)own.all - n / 2;

	return excess > 0 && n * excess * excess >= CHI_SQUARE * (double)own.all * (double)old.all *
							    hits * (n - hits);
}

static bool evidence_are_several(uint64_t clients)
{
	return (clients & (clients - 1)) != 0;
}

/* Does only one of the clients suffer, while others are served? */
static bool evidence_is_one_client(uint64_t suffering, const struct world_sample *sample)
{
	return !evidence_are_several(suffering) && (sample->served_clients & ~suffering);
}

/* With hashing or a cookie, the others may all be clients of an old replica. */
static bool evidence_fails_one_client(const struct evidence_facts *f)
{
	const struct world_sample *own = &f->own.sample;

	return evidence_is_one_client(own->failed_clients, own) ||
	       (own->failed_clients && !(own->failed_clients & f->old.sample.served_clients) &&
		evidence_is_one_client(own->failed_clients, &f->old.sample));
}

/* --- failures --- */

/* Did the old replicas have requests in the same seconds? */
static bool evidence_can_compare(const struct evidence_facts *f)
{
	return !f->is_backend && (f->old.sample.failed || f->old.sample.ok || f->old.has_waiting);
}

static bool evidence_is_silent(const struct world_requests *requests)
{
	return requests->ok == 0 && (requests->has_waiting || requests->hung_ms);
}

/* If the old replicas had no requests, only a replica that serves none at all is worse. */
static bool evidence_fails_more(const struct evidence_facts *f)
{
	const struct world_requests *own = &f->own;
	bool is_silent = evidence_is_silent(own);
	uint64_t percent = evidence_percent(evidence_failures(own->ok, own->failed));
	uint64_t old = evidence_percent(evidence_failures(f->baseline.ok, f->baseline.failed));

	if (!is_silent && (!own->is_failing || evidence_fails_one_client(f)))
		return false;
	if (!is_silent && evidence_can_compare(f)) {
		percent = evidence_percent(evidence_failures(own->sample.ok, own->sample.failed));
		old = evidence_percent(evidence_failures(f->old.sample.ok, f->old.sample.failed));
		return percent >= old + PERCENT_MIN;
	}
	if (f->baseline.ok + f->baseline.failed == 0)
		return own->ok == 0;
	return (is_silent ? 100 : percent) >= 2 * old + PERCENT_MIN;
}

static bool evidence_has_hung(const struct evidence_facts *f, struct evidence *v, int64_t for_ms)
{
	return f->own.hung_ms && f->own.ok == 0 && evidence_is_due(f, v, f->own.hung_ms + for_ms);
}

static bool evidence_keeps_failing(const struct world_requests *requests)
{
	return requests->failed >= FAILURES_MIN && requests->span_ms >= JACO_TRAFFIC_SPAN_MS;
}

/* Shares mislead when both releases fail: errors return sooner than long polls, and a replica that
 * is warming up gets few requests until an outage begins.  Requests that were served before decide
 * then.  The service in front of a backend keeps its release, so each regresses there only once. */
static bool evidence_would_old_serve(const struct evidence_facts *f)
{
	const struct world_sample *own = &f->own.sample, *old = &f->old.sample;
	struct share before = evidence_failures(f->baseline.ok, f->baseline.failed);
	uint64_t prompt = old->ok - JACO_MIN(old->slow[POLL_STEP], old->ok);

	if (f->is_backend)
		return (own->regressed || f->is_of_proxy) && f->own.failed >= ALONE_MIN;
	if (!evidence_can_compare(f))
		return own->regressed >= ALONE_MIN && evidence_percent(before) < PERCENT_BROKEN;
	if (prompt < FAILURES_MIN ||
	    !evidence_is_significant(evidence_failures(own->ok, own->failed),
				     evidence_failures(prompt, old->failed)))
		return false;
	if (old->failed)
		return own->regressed >= ALONE_MIN + 4 * old->regressed &&
		       4 * own->regressed >= own->failed;
	return own->regressed >= FAILURES_MIN ||
	       (own->failed >= ALONE_MIN && (own->failed_clients & old->served_clients));
}

static bool evidence_is_to_blame(const struct evidence_facts *f, struct evidence *v)
{
	bool hangs = evidence_has_hung(f, v, JACO_TRAFFIC_SPAN_MS);
	int64_t since_ms = (hangs ? f->now_ms : f->own.last_failed_ms) - JACO_TRAFFIC_SPAN_MS;
	bool old_fails = f->old.is_failing && f->old.last_failed_ms >= since_ms;

	if (f->dependencies_ms > since_ms || f->old.hung_ms)
		return false;
	return (hangs && !old_fails) ||
	       (evidence_keeps_failing(&f->own) && evidence_would_old_serve(f));
}

/* A program that is still starting refuses connections, lets them wait, or returns 502 to 504; some
 * serve static files meanwhile.  One that is migrating its data may return anything. */
static bool evidence_may_be_starting(const struct evidence_facts *f)
{
	return f->may_be_migrating || !evidence_keeps_failing(&f->own) || f->own.status == 0 ||
	       (f->own.status >= 502 && f->own.status <= 504);
}

/* Earlier failures stay in the reports for a minute, even if the program has started since. */
static bool evidence_still_fails(const struct evidence_facts *f, struct evidence *v, int64_t at_ms)
{
	return evidence_is_due(f, v, at_ms) &&
	       (evidence_has_hung(f, v, HANG_MS) ||
		(evidence_keeps_failing(&f->own) && f->own.last_failed_ms >= at_ms - RECENT_MS));
}

/* The first fault is reported, unless a later one is proven. */
static void evidence_find(struct evidence *v, enum evidence_fault fault,
			  enum jaco_deadline_symptom symptom, bool is_proven)
{
	if (v->fault == EVIDENCE_NONE || (is_proven && !v->is_proven)) {
		v->fault = fault;
		v->symptom = symptom;
		v->is_proven = is_proven;
	}
}

/* The ingress avoids a replica that refuses or hangs, so waiting for that costs nothing.  Each 502
 * to 504 reaches a client, though, whom an old replica would have served. */
static enum jaco_deadline_symptom evidence_choose_start(const struct evidence_facts *f)
{
	return f->start == JACO_DEADLINE_START && !f->may_be_migrating && f->own.status &&
			       evidence_can_compare(f)
		       ? JACO_DEADLINE_WARM_UP
		       : f->start;
}

static void evidence_check_failures(const struct evidence_facts *f, struct evidence *v)
{
	int64_t end_ms = f->since_ms + f->monitor_ms;
	int64_t timeout_ms = evidence_deadline_ms(f, evidence_choose_start(f));
	enum jaco_deadline_symptom symptom = JACO_DEADLINE_NONE;
	bool is_proven = false;

	if (!evidence_fails_more(f))
		return;
	if (evidence_is_to_blame(f, v)) {
		if (evidence_may_be_starting(f))
			symptom = evidence_choose_start(f);
		is_proven = !symptom || evidence_still_fails(f, v, timeout_ms);
		end_ms = JACO_MAX(end_ms, timeout_ms);
	} else if (f->own.sample.regressed >= FAILURES_MIN && f->old.sample.served &&
		   !f->old.sample.failed) {
		end_ms += DOUBT_MS; /* a quiet site needs longer for the proof */
	}
	if (is_proven || !evidence_is_due(f, v, end_ms + DOUBT_MS))
		evidence_find(v, EVIDENCE_FAILURES, symptom, is_proven);
}

/* --- ports --- */

/* A health check may pass before the program listens, so it has the rollout's timeout for that. */
static void evidence_check_route_port(const struct evidence_facts *f, struct evidence *v)
{
	int64_t due_ms = JACO_MAX(evidence_deadline_ms(f, f->start),
				  f->own.closed_ms + JACO_TRAFFIC_SPAN_MS);

	if (!f->baseline.has_closed_port && f->old.closed_port != f->own.closed_port)
		evidence_find(v, EVIDENCE_CLOSED_PORT, f->start, evidence_is_due(f, v, due_ms));
}

/* Does an old replica accept what @port refuses?  UDP need not reply. */
static bool evidence_has_closed(const struct evidence_facts *f, struct world_port port)
{
	for (size_t i = 0; i < WORLD_PORTS_MAX && port.has_refused && !port.has_answered; i++)
		if (f->old.ports[i].number == port.number && f->old.ports[i].is_udp == port.is_udp)
			return !f->old.ports[i].has_refused;
	return false;
}

/* A refusal stays in the reports for up to a minute, so only then is it one after the timeout. */
static void evidence_check_published_ports(const struct evidence_facts *f, struct evidence *v)
{
	for (size_t i = 0; i < WORLD_PORTS_MAX; i++) {
		if (!evidence_has_closed(f, f->own.ports[i]))
			continue;
		v->port = f->own.ports[i];
		evidence_find(v, EVIDENCE_REFUSING_PORT, f->start,
			      evidence_is_due(f, v, evidence_deadline_ms(f, f->start) + WINDOW_MS));
		return;
	}
}

/* --- responses that are no failures --- */

/* Does @fault affect most of the new replica's responses, and few of the old ones'?  Application
 * servers are slow, or return 404, until they have warmed up. */
static bool evidence_check_most(const struct evidence_facts *f, struct evidence *v,
				enum evidence_fault fault, struct share own, struct share old)
{
	int64_t warm_ms = evidence_deadline_ms(f, JACO_DEADLINE_WARM_UP);
	bool is_proven;

	if (!jaco_traffic_is_most(own.part, own.all) || old.all < FAILURES_MIN ||
	    !jaco_traffic_is_most(old.all - JACO_MIN(old.part, old.all), old.all))
		return false;
	is_proven = evidence_is_due(f, v, warm_ms) && jaco_traffic_is_fault(own.part, own.all) &&
		    evidence_is_significant(own, old);
	if (is_proven || !evidence_is_due(f, v, warm_ms + DOUBT_MS))
		evidence_find(v, fault, JACO_DEADLINE_WARM_UP, is_proven);
	return true;
}

static void evidence_check_missing(const struct evidence_facts *f, struct evidence *v)
{
	const struct world_sample *own = &f->own.sample, *old = &f->old.sample;

	if (!evidence_fails_one_client(f))
		(void)evidence_check_most(f, v, EVIDENCE_MISSING_PAGES,
					  evidence_failures(own->served, own->missing),
					  evidence_failures(old->served, old->missing));
}

/* A sticky client with slow requests may be the only one that the new replica has. */
static void evidence_check_speed(const struct evidence_facts *f, struct evidence *v)
{
	const struct world_sample *own = &f->own.sample, *old = &f->old.sample;

	if (evidence_is_one_client(own->slow_clients, own) ||
	    (!evidence_are_several(own->slow_clients) &&
	     !(own->slow_clients & old->served_clients)))
		return;
	for (unsigned i = 0; i + SLOW_STEPS < WORLD_SLOW_STEPS; i++) {
		v->old_ms = WORLD_SLOW_MS << i;
		v->slow_ms = v->old_ms << SLOW_STEPS;
		if (evidence_check_most(f, v, EVIDENCE_SLOW,
					(struct share){own->slow[i + SLOW_STEPS], own->served},
					(struct share){old->slow[i], old->served}))
			return;
	}
}

/* --- the verdict --- */

/* An old replica that fails most requests, for example after a migration, is no fallback. */
static void evidence_plan_comparison(const struct evidence_facts *f, struct evidence *v)
{
	const struct world_sample *old = &f->old.sample;
	int64_t end_ms = f->since_ms + f->monitor_ms;
	int64_t sample_ms = f->since_ms + JACO_MIN(3 * f->monitor_ms, SAMPLE_MS);
	bool is_busy = JACO_MAX(f->baseline.ok, f->old.ok) >= BUSY_MIN;
	bool is_broken = old->failed >= FAILURES_MIN &&
			 jaco_traffic_is_most(old->failed, old->ok + old->failed) &&
			 !evidence_is_one_client(old->failed_clients, old);

	v->is_final = f->is_last && (is_broken || (f->n_sampled && f->now_ms >= end_ms));
	if (!is_busy || is_broken || f->old.closed_port || f->is_backend ||
	    (!f->is_first && !f->is_last))
		return;
	v->needs_old = (f->is_last && !evidence_is_due(f, v, end_ms)) ||
		       (f->n_sampled < SAMPLE_MIN && !evidence_is_due(f, v, sample_ms));
}

/* Rule 6 of verdict.h.  Failures from before its work ended say nothing about it now. */
static void evidence_allow_for_work(const struct evidence_facts *f, struct evidence *v)
{
	bool is_stale = v->fault == EVIDENCE_FAILURES && !f->own.hung_ms &&
			f->own.last_failed_ms < f->now_ms - STALE_MS;

	if (v->is_proven && f->is_watched && (f->is_busy || is_stale) &&
	    !evidence_is_due(f, v, evidence_deadline_ms(f, JACO_DEADLINE_WORKING))) {
		v->is_proven = false;
		v->symptom = JACO_DEADLINE_WORKING;
	}
}

struct evidence evidence_judge(const struct evidence_facts *facts)
{
	struct evidence verdict = {.fault = EVIDENCE_NONE};

	evidence_plan_comparison(facts, &verdict);
	if (facts->own.closed_port)
		evidence_check_route_port(facts, &verdict);
	else
		evidence_check_failures(facts, &verdict);
	if (!facts->own.closed_port && !facts->is_backend) {
		evidence_check_published_ports(facts, &verdict);
		evidence_check_missing(facts, &verdict);
		evidence_check_speed(facts, &verdict);
	}
	evidence_allow_for_work(facts, &verdict);
	return verdict;
}

bool evidence_has_symptoms(const struct world_requests *own)
{
	for (size_t i = 0; i < WORLD_PORTS_MAX; i++)
		if (own->ports[i].has_refused)
			return true;
	return own->closed_port || own->is_failing || evidence_is_silent(own) ||
	       own->sample.missing || own->sample.slow[SLOW_STEPS];
}

int64_t evidence_monitor_ms(const struct world_service *service, const struct world_observed *seen)
{
	const struct world_requests *own = seen ? &seen->requests : NULL;
	bool is_proven = own && own->sample.served >= PROVEN_MIN && !own->failed &&
			 !own->is_check_due && !own->has_waiting && !evidence_has_symptoms(own);

	return is_proven && service->is_monitor_default && !service->is_stateful
		       ? PROVEN_MS
		       : service->monitor_ms;
}

bool evidence_old_works(const struct world_requests *old, const struct world_requests *own)
{
	uint64_t percent = evidence_percent(evidence_failures(old->ok, old->failed));

	return old->ok && (percent < PERCENT_BROKEN ||
			   2 * percent < evidence_percent(evidence_failures(own->ok, own->failed)));
}

/* Only one kind of request may fail, such as an order.  Taking its clients away costs little. */
bool evidence_fails_alone(const struct world_requests *own, const struct world_requests *others)
{
	struct share failures = evidence_failures(own->ok, own->failed);
	struct share usual = evidence_failures(others->ok, others->failed);

	return own->is_failing && evidence_keeps_failing(own) && evidence_old_works(others, own) &&
	       (!others->failed ||
		evidence_percent(failures) >= evidence_percent(usual) + PERCENT_MIN) &&
	       evidence_is_significant(failures, usual) &&
	       !evidence_fails_one_client(&(struct evidence_facts){.own = *own, .old = *others});
}

uint64_t evidence_recent_ok(const struct world_requests *requests)
{
	return requests->ok * (uint64_t)JACO_MIN(JACO_MAX(requests->span_ms, 1000), WINDOW_MS) /
	       WINDOW_MS;
}

/* An outage that has just begun would be a small share of the whole minute. */
struct world_baseline evidence_baseline(const struct world_requests *old)
{
	uint64_t failed =
		evidence_is_one_client(old->sample.failed_clients, &old->sample) ? 0 : old->failed;
	bool is_outage = old->is_failing && failed >= FAILURES_MIN;
	uint64_t ok = old->ok + old->failed ? old->ok : old->sample.datagrams;

	return (struct world_baseline){.is_set = true,
				       .ok = is_outage ? evidence_recent_ok(old) : ok,
				       .failed = failed,
				       .has_closed_port = old->closed_port != 0};
}
