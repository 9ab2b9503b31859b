/* SPDX-License-Identifier: Apache-2.0
 *
 * Plays releases of one replica under seeded traffic.  The ingress's balancer deals the requests,
 * its tally and sample count them, and evidence_judge() decides once a second. */
#include "daemons/schedd/release/evidence.h"

#include "daemons/proxyd/decide/balance.h"
#include "daemons/proxyd/decide/sample.h"
#include "daemons/proxyd/decide/tally.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define STEP_MS     50
#define HEALTHY_MS  1000000 /* the new container */
#define BEFORE_MS   90000
#define AFTER_MS    150000
#define GAP_MS      4000 /* of stop-first */
#define MONITOR_MS  5000
#define PENDING_MAX 1024
#define BROKEN_PAGE 1000 /* fails in every release */

enum defect { NO_DEFECT, FAILS_ALL, FAILS_HALF, NOT_FOUND, SLOW, DEFECTS };

struct site {
	uint64_t seed;
	enum defect defect;
	bool is_stop_first;
	unsigned rate; /* visitors' requests in 100 seconds */
	unsigned n_visitors, n_pages;
	unsigned n_bots, bot_rate; /* they scan, and request the broken page */
	int64_t bots_ms;
	unsigned old_bug_percent, long_poll_percent;
	unsigned provider_percent; /* of the pages need it */
	int64_t outage_ms, outage_end_ms;
	int64_t warm_ms; /* the new container is slow until then */
};

struct request {
	unsigned client, page;
	bool is_long_poll;
};

struct container {
	bool is_new, is_up;
	struct balance_peer peer;
	struct sample_lane lane;
	struct tally_counts more;
	struct tally tally;
	struct sample sample;
};

struct response {
	struct container *from;
	struct sample_request request;
	struct sample_result result;
	int64_t due_ms;
};

struct run {
	const struct site *site;
	uint64_t traffic,
		balancer; /* separate, so that the requests do not depend on the verdict */
	int64_t now_ms, monitored_ms;
	struct container old, new;
	struct sample_pages pages;
	struct response pending[PENDING_MAX];
	size_t n_pending;
	struct world_baseline baseline;
	bool is_judged, has_used_new, has_regressed, is_undone, had_gap;
	unsigned n_harmed; /* requests that met the defect */
};

static unsigned below(uint64_t *prng, unsigned bound)
{
	return (unsigned)(jaco_prng_next(prng) % bound);
}

#define ONE_OF(prng, ...)                                                                          \
	((unsigned[]){                                                                             \
		__VA_ARGS__})[below(prng, sizeof((unsigned[]){__VA_ARGS__}) / sizeof(unsigned))]

/* Without an old replica, an outage that begins with the release looks like its fault.  So with
 * stop-first, the provider fails earlier. */
static struct site make_site(uint64_t seed, enum defect defect)
{
	struct site site = {.seed = seed, .defect = defect};
	uint64_t *prng = &seed;

	site.is_stop_first = below(prng, 4) == 0;
	site.rate = ONE_OF(prng, 3, 20, 50, 200, 1000);
	site.n_visitors = ONE_OF(prng, 1, 3, 20, 200);
	site.n_pages = ONE_OF(prng, 1, 10, 500);
	site.n_bots = ONE_OF(prng, 0, 1, 1, 5);
	site.bot_rate = site.n_bots ? ONE_OF(prng, 50, 200, 500) : 0;
	site.bots_ms = HEALTHY_MS - 30000 + below(prng, 40000);
	site.old_bug_percent = ONE_OF(prng, 0, 0, 5, 30);
	site.long_poll_percent = ONE_OF(prng, 0, 0, 10, 50);
	site.provider_percent = ONE_OF(prng, 0, 30, 100);
	site.outage_ms = HEALTHY_MS - 40000 + below(prng, site.is_stop_first ? 15000 : 60000);
	site.outage_end_ms = site.outage_ms + 5000 + below(prng, 120000);
	site.warm_ms = HEALTHY_MS + (int64_t)ONE_OF(prng, 0, 0, 10000, 30000);
	return site;
}

static struct sample_result respond(struct run *r, const struct container *c, struct request q)
{
	const struct site *site = r->site;
	enum defect defect = c->is_new ? site->defect : NO_DEFECT;
	struct sample_result out = {.status = 200, .ms = 100, .generation = 1 + c->is_new};
	bool is_outage = r->now_ms >= site->outage_ms && r->now_ms < site->outage_end_ms;

	if (q.page > BROKEN_PAGE) {
		out.status = 404;
	} else if (q.page == BROKEN_PAGE ||
		   (is_outage && q.page * 37 % 100 < site->provider_percent)) {
		out.status = 500;
	} else if (defect == FAILS_ALL || defect == NOT_FOUND ||
		   (defect == FAILS_HALF && q.page % 2 == 0)) {
		out.status = defect == NOT_FOUND ? 404 : 500;
		r->n_harmed++;
	} else if (q.is_long_poll) {
		out.ms = 25000;
	} else if (defect == SLOW || (c->is_new && r->now_ms < site->warm_ms)) {
		out.ms = 3000;
		r->n_harmed += defect == SLOW;
	}
	out.is_failure = out.status >= 500;
	return out;
}

static void send_request(struct run *r, struct request q)
{
	struct balance_peer *peers[] = {&r->old.peer, &r->new.peer};
	struct balance_ask ask = {.kind = BALANCE_LEAST,
				  .now_ms = r->now_ms,
				  .prng = &r->balancer,
				  .is_compared = true};
	struct jaco_netmatch_ip ip = {.b = {[14] = (uint8_t)(q.client >> 8), (uint8_t)q.client}};
	struct http1_head head = {.method = HTTP1_M_GET};
	struct response *response = &r->pending[r->n_pending];
	char path[16];

	if (!r->old.is_up && !r->new.is_up)
		return;
	JT_TRUE(++r->n_pending <= PENDING_MAX);
	(void)jaco_str_format(path, sizeof(path), "/%u", q.page);
	head.path = (struct http1_span){path, (uint16_t)strlen(path)};
	response->from = !r->old.is_up || (r->new.is_up &&balance_pick(&ask, peers, 2) == 1)
				 ? &r->new
				 : &r->old;
	response->from->peer.in_flight++;
	response->request = sample_identify(&head, &ip);
	response->result = respond(r, response->from, q);
	response->due_ms = r->now_ms + response->result.ms;
}

static void send_traffic(struct run *r)
{
	const struct site *site = r->site;
	uint64_t *prng = &r->traffic;
	struct request q = {.client = 0};

	if (below(prng, 100000 / STEP_MS) < site->rate) {
		q.client = below(prng, site->n_visitors);
		q.page = below(prng, 1 + below(prng, site->n_pages));
		if (below(prng, 100) < site->old_bug_percent)
			q.page = BROKEN_PAGE;
		q.is_long_poll = below(prng, 100) < site->long_poll_percent;
		send_request(r, q);
	}
	if (r->now_ms >= site->bots_ms && below(prng, 100000 / STEP_MS) < site->bot_rate) {
		q = (struct request){.client = 1000 + below(prng, site->n_bots),
				     .page = BROKEN_PAGE};
		if (below(prng, 3) == 0)
			q.page += 1 + below(prng, 100000);
		send_request(r, q);
	}
}

static void deliver_responses(struct run *r)
{
	for (size_t i = r->n_pending; i > 0; i--) {
		struct response *response = &r->pending[i - 1];
		struct container *c = response->from;

		if (response->due_ms > r->now_ms)
			continue;
		c->peer.in_flight--;
		c->more.failed += response->result.is_failure;
		c->more.ok += !response->result.is_failure;
		sample_note(&c->lane, &r->pages, response->request, &response->result);
		*response = r->pending[--r->n_pending];
	}
}

/* What schedd learns about @c from the report of the ingress. */
static struct world_requests report(struct run *r, struct container *c)
{
	struct sample_counts sample = {.ok = c->more.ok, .failed = c->more.failed};
	struct world_requests out;
	struct tally_sum sum;

	sample_take(&c->lane, &sample);
	sample_add(&c->sample, &sample, r->now_ms);
	tally_add(&c->tally, &c->more, r->now_ms);
	c->more = (struct tally_counts){.ok = 0};
	sum = tally_sum(&c->tally);
	sample = sample_sum(&c->sample);
	out = (struct world_requests){
		.ok = sum.counts.ok,
		.failed = sum.counts.failed,
		.last_failed_ms = sum.last_failed_ms,
		.span_ms = sum.last_failed_ms - sum.first_failed_ms,
		.is_failing = sum.counts.failed && !sum.is_recovered,
		.status = 500,
		.sample = {.ok = sample.ok,
			   .failed = sample.failed,
			   .served = sample.counts[SAMPLE_SERVED],
			   .missing = sample.counts[SAMPLE_MISSING],
			   .regressed = sample.counts[SAMPLE_REGRESSED],
			   .served_clients = sample.clients[SAMPLE_SERVED_CLIENTS],
			   .failed_clients = sample.clients[SAMPLE_FAILED_CLIENTS],
			   .slow_clients = sample.clients[SAMPLE_SLOW_CLIENTS]}};
	for (int i = 0; i < SAMPLE_SLOW_STEPS; i++)
		out.sample.slow[i] = sample.counts[SAMPLE_SLOW + i];
	for (size_t i = 0; i < r->n_pending; i++)
		out.has_waiting |=
			r->pending[i].from == c &&
			r->now_ms - r->pending[i].due_ms + r->pending[i].result.ms >= 2000;
	return c->is_up ? out : (struct world_requests){.ok = 0};
}

/* The steps of replace.c for one replica. */
static void act(struct run *r, struct evidence_facts *facts)
{
	struct evidence verdict;

	facts->is_first = facts->is_last = r->old.is_up;
	facts->n_sampled = facts->own.sample.ok + facts->own.sample.failed;
	verdict = evidence_judge(facts);
	JT_TRUE(verdict.fault == EVIDENCE_NONE || evidence_has_symptoms(&facts->own));
	if (verdict.is_proven) {
		r->is_undone = true;
		r->had_gap = !r->old.is_up;
		r->old.is_up = true;
		r->new.is_up = r->is_judged = false;
	} else if (verdict.fault != EVIDENCE_NONE || verdict.needs_old) {
		return;
	} else if (r->old.is_up) {
		r->old.is_up = false;
		r->is_judged = !verdict.is_final;
		r->monitored_ms = r->now_ms + MONITOR_MS;
	} else if (r->now_ms >= r->monitored_ms) {
		r->is_judged = false;
	}
}

static void tick(struct run *r)
{
	struct evidence_facts facts = {.now_ms = r->now_ms,
				       .since_ms = HEALTHY_MS,
				       .timeout = {60000, true},
				       .start = JACO_DEADLINE_START,
				       .baseline = r->baseline};
	bool is_first_use = !r->has_used_new && r->new.more.ok + r->new.more.failed > 0;
	bool is_first_flaw = !r->has_regressed && sample_has_regressed(&r->new.lane);

	/* as in ledger_align_samples() */
	if (r->now_ms == HEALTHY_MS || is_first_use || is_first_flaw)
		r->old.sample = r->new.sample = (struct sample){.half = 0};
	r->has_regressed |= is_first_flaw;
	r->has_used_new |= is_first_use;
	facts.old = report(r, &r->old);
	facts.own = report(r, &r->new);
	facts.monitor_ms = evidence_monitor_ms(
		&(struct world_service){.monitor_ms = MONITOR_MS, .is_monitor_default = true},
		&(struct world_observed){.requests = facts.own});
	if (r->now_ms == HEALTHY_MS - GAP_MS) {
		r->baseline = evidence_baseline(&facts.old);
		r->old.is_up = !r->site->is_stop_first;
	}
	if (r->now_ms >= HEALTHY_MS && r->is_judged)
		act(r, &facts);
}

/* Without @is_judged, the new container replaces the old one and stays. */
static void play(struct run *r, const struct site *site, bool is_judged)
{
	*r = (struct run){.site = site,
			  .traffic = site->seed << 32,
			  .balancer = ~site->seed,
			  .monitored_ms = HEALTHY_MS + MONITOR_MS,
			  .old = {.is_up = true, .peer = {.id = 1, .since_ms = INT64_MIN}},
			  .new = {.is_new = true, .peer = {.id = 2, .since_ms = HEALTHY_MS}},
			  .is_judged = is_judged};
	for (r->now_ms = HEALTHY_MS - BEFORE_MS; r->now_ms < HEALTHY_MS + AFTER_MS;
	     r->now_ms += STEP_MS) {
		if (r->now_ms == HEALTHY_MS) {
			r->new.is_up = true;
			r->old.is_up &= is_judged;
		}
		deliver_responses(r);
		send_traffic(r);
		if (r->now_ms % 1000 == 0)
			tick(r);
	}
}

JT_CASE(no_good_release_is_undone)
{
	static struct run r;

	for (uint64_t seed = 1; seed <= 200; seed++) {
		struct site site = make_site(seed, NO_DEFECT);

		play(&r, &site, true);
		if (r.is_undone || r.is_judged)
			fail_msg("seed %u: %s", (unsigned)seed,
				 r.is_undone ? "undone" : "no verdict");
	}
}

JT_CASE(no_bad_release_does_more_harm_than_without_a_verdict)
{
	static struct run judged, unjudged;

	for (uint64_t seed = 1; seed <= 50; seed++) {
		struct site site = make_site(seed, (enum defect)(1 + seed % (DEFECTS - 1)));

		play(&judged, &site, true);
		play(&unjudged, &site, false);
		JT_TRUE(judged.n_harmed <= unjudged.n_harmed);
		JT_FALSE(judged.had_gap && !site.is_stop_first && site.rate >= 200);
	}
}

/* Bots and an old bug remain, but neither outages nor long polls hide the defect. */
JT_CASE(bad_release_of_a_busy_site_is_undone_without_a_gap)
{
	static struct run r;

	for (uint64_t seed = 1; seed <= 50; seed++) {
		struct site site = make_site(seed, (enum defect)(1 + seed % (DEFECTS - 1)));

		site.is_stop_first = false;
		site.rate = 1000;
		site.n_visitors = 20;
		site.n_pages = 10;
		site.provider_percent = site.long_poll_percent = 0;
		play(&r, &site, true);
		if (!r.is_undone || r.had_gap)
			fail_msg("seed %u: %s", (unsigned)seed, r.is_undone ? "a gap" : "it stays");
	}
}

JT_CASE(stranger_who_has_the_new_replica_alone_proves_nothing)
{
	struct evidence_facts facts = {
		.now_ms = 100000,
		.monitor_ms = MONITOR_MS,
		.timeout = {60000, true},
		.start = JACO_DEADLINE_START,
		.own = {.ok = 1,
			.failed = 50,
			.is_failing = true,
			.status = 500,
			.span_ms = 20000,
			.last_failed_ms = 100000,
			.sample = {.failed = 50, .regressed = 50, .failed_clients = 1}},
		.old = {.ok = 100, .sample = {.ok = 100, .served = 100, .served_clients = 6}},
		.baseline = {.is_set = true, .ok = 100}};

	JT_EQ(evidence_judge(&facts).fault, EVIDENCE_NONE);
	facts.own.sample.failed_clients = 2; /* the old replica serves this client */
	JT_TRUE(evidence_judge(&facts).is_proven);
}

JT_CASE(unavailable_release_gets_one_minute_while_an_old_replica_serves)
{
	struct evidence_facts facts = {
		.now_ms = 70000,
		.monitor_ms = MONITOR_MS,
		.timeout = {600000},
		.start = JACO_DEADLINE_START,
		.own = {.failed = 50,
			.is_failing = true,
			.status = 503,
			.span_ms = 60000,
			.last_failed_ms = 70000,
			.sample = {.failed = 50, .regressed = 50, .failed_clients = 6}},
		.old = {.ok = 100, .sample = {.ok = 100, .served = 100, .served_clients = 6}},
		.baseline = {.is_set = true, .ok = 100}};

	JT_TRUE(evidence_judge(&facts).is_proven);
	facts.old = (struct world_requests){.ok = 0};
	JT_FALSE(evidence_judge(&facts).is_proven);
	JT_EQ(evidence_judge(&facts).fault, EVIDENCE_FAILURES);
}

JT_CASE(old_replica_works_despite_a_few_failures)
{
	const struct world_requests fails_all = {.failed = 50}, slow = {.ok = 50};

	JT_TRUE(evidence_old_works(&(struct world_requests){.ok = 999, .failed = 1}, &slow));
	JT_TRUE(evidence_old_works(&(struct world_requests){.ok = 70, .failed = 30}, &fails_all));
	JT_FALSE(evidence_old_works(&(struct world_requests){.ok = 70, .failed = 30}, &slow));
	JT_FALSE(evidence_old_works(&(struct world_requests){.ok = 0}, &fails_all));
}

JT_CASE(failures_from_before_the_end_of_work_prove_nothing)
{
	struct evidence_facts facts = {.now_ms = 100000,
				       .timeout = {600000},
				       .start = JACO_DEADLINE_START,
				       .is_watched = true,
				       .own = {.failed = 50,
					       .is_failing = true,
					       .status = 500,
					       .span_ms = 20000,
					       .last_failed_ms = 99000,
					       .sample = {.failed = 50, .regressed = 50}},
				       .baseline = {.is_set = true, .ok = 100}};

	JT_TRUE(evidence_judge(&facts).is_proven);
	facts.own.last_failed_ms = 69000;
	JT_FALSE(evidence_judge(&facts).is_proven);
	facts.is_watched = false;
	JT_TRUE(evidence_judge(&facts).is_proven);
}

JT_CASE(a_replica_fails_alone_only_if_others_serve_its_clients_better)
{
	struct world_requests own = {.ok = 200,
				     .failed = 8,
				     .is_failing = true,
				     .span_ms = 30000,
				     .sample = {.failed_clients = 3, .served_clients = 7}};

	JT_TRUE(evidence_fails_alone(&own, &(struct world_requests){.ok = 600}));
	JT_FALSE(evidence_fails_alone(&own, &(struct world_requests){.ok = 20}));
	JT_FALSE(evidence_fails_alone(&own, &(struct world_requests){.ok = 6000, .failed = 9}));
	own.sample.failed_clients = 1;
	JT_FALSE(evidence_fails_alone(&own, &(struct world_requests){.ok = 600}));
}

JT_MAIN(JT_RUN(failures_from_before_the_end_of_work_prove_nothing),
	JT_RUN(a_replica_fails_alone_only_if_others_serve_its_clients_better),
	JT_RUN(no_good_release_is_undone),
	JT_RUN(stranger_who_has_the_new_replica_alone_proves_nothing),
	JT_RUN(unavailable_release_gets_one_minute_while_an_old_replica_serves),
	JT_RUN(old_replica_works_despite_a_few_failures),
	JT_RUN(no_bad_release_does_more_harm_than_without_a_verdict),
	JT_RUN(bad_release_of_a_busy_site_is_undone_without_a_gap))
