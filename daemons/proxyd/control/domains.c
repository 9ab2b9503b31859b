/* SPDX-License-Identifier: Apache-2.0
 *
 * domains.c - see domains.h. */
#include "daemons/proxyd/control/domains.h"

#include <string.h>
#include <unistd.h>

#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/skew.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/faults.h"
#include "libjaco/wire/txn.h"

#define DOMAINS      "/domain/"
#define ANY_DOMAIN   "/route/*/"
#define WRITE_MS     5000
#define HOUR_MS      UINT64_C(3600000)
#define CONFIRMED_MS (30 * 24 * HOUR_MS) /* a certificate is renewed after 60 days */
#define NEW_PER_HOUR 100
#define REVIEWED_MAX 50 /* per hour */
#define FAILURES_MIN 3  /* in a row, for an alarm */
#define REPEAT_MS    5000

static bool domains_is_recent(uint64_t past_ms, uint64_t period_ms, uint64_t now_ms)
{
	return past_ms + period_ms > now_ms &&
	       !jaco_skew_is_future((int64_t)past_ms, (int64_t)now_ms);
}

static size_t domains_count_new(const struct jaco_view *view, uint64_t now_ms)
{
	size_t n = 0;

	JACO_VIEW_FOREACH_RECORD(view, DOMAINS, wire_customer_domain, domain)
		n += domains_is_recent(domain->added, HOUR_MS, now_ms);
	return n;
}

/* Build the transaction for @answer; returns false if there is nothing to write. */
static bool domains_build_txn(const struct domains *domains, const struct ondemand_answer *answer,
			      struct wire_txn *txn, struct jaco_arena *arena)
{
	const struct jaco_view *view = &domains->daemon->view;
	const char *key = jaco_arena_printf(arena, DOMAINS "%s/", answer->name);
	const struct jaco_view_entry *entry = jaco_view_entry(view, key);
	const struct wire_customer_domain *known = entry ? entry->msg : NULL;
	const struct wire_route *route = jaco_view_get(view, ANY_DOMAIN);
	const struct wire_cert *cert = jaco_keys_find_cert(view, answer->name);
	uint64_t now_ms = (uint64_t)jaco_time_wall_ms();
	struct wire_customer_domain record = {.domain = answer->name, .confirmed = now_ms};

	if (!answer->is_allowed) {
		if (entry)
			jaco_txn_delete(txn, arena, key, entry->revision);
		return entry != NULL;
	}
	if (!route || (known && strcmp(known->deployment, route->deployment) == 0 &&
		       domains_is_recent(known->confirmed, CONFIRMED_MS, now_ms)))
		return false;
	/* A domain that has a certificate is not new: its route was only re-created. */
	if (!known && !cert && domains_count_new(view, now_ms) >= NEW_PER_HOUR) {
		jaco_log_warning("no certificate yet: too many new domains this hour",
				 KV_STR(domain, &answer->name[0]), KV_INT(count, NEW_PER_HOUR));
		return false;
	}
	record.deployment = route->deployment;
	record.added = known ? known->added : cert ? cert->issued : now_ms;
	jaco_log_info("customer domain allowed", KV_STR(domain, &answer->name[0]),
		      KV_STR(deployment, route->deployment));
	return jaco_txn_put(txn, arena, key, entry ? entry->revision : 0,
			    &wire_customer_domain_desc, &record, NULL) == 0;
}

static void domains_write_next(struct domains *domains);

static void domains_on_written(void *ctx, const void *out, const struct jaco_err *err)
{
	struct domains *domains = ctx;

	domains->txn = NULL;
	if (!out) /* the next client for this domain triggers a retry */
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot store customer domain", err);
	domains_write_next(domains);
}

static void domains_write_next(struct domains *domains)
{
	struct ondemand_answer answer;

	while (!domains->txn && ondemand_take(domains->ondemand, &answer)) {
		struct jaco_arena arena = JACO_ARENA_INIT;
		struct wire_txn txn = {.has = 0};

		if (domains_build_txn(domains, &answer, &txn, &arena))
			domains->txn =
				jaco_client_call(&domains->daemon->raftd, &wire_raftd_kv_txn, &txn,
						 WRITE_MS, domains_on_written, domains);
		jaco_arena_fini(&arena);
	}
}

static void domains_on_answers(struct jaco_io *io, JACO_UNUSED unsigned events, void *ctx)
{
	struct domains *domains = ctx;
	unsigned n_before = domains->failure.n;
	uint64_t count;

	(void)!read(io->fd, &count, sizeof(count)); /* only a wake-up */
	domains->failure = ondemand_get_failure(domains->ondemand);
	if (domains->failure.n)
		jaco_timer_arm(&domains->repeat, REPEAT_MS);
	if ((domains->failure.n >= FAILURES_MIN) != (n_before >= FAILURES_MIN))
		jaco_view_schedule_pass(&domains->daemon->view);
	domains_write_next(domains);
}

void domains_find_fault(const struct domains *domains, struct jaco_err *out)
{
	const struct ondemand_failure *failure = &domains->failure;
	const struct wire_route *route = failure->n >= FAILURES_MIN
						 ? jaco_view_get(&domains->daemon->view, ANY_DOMAIN)
						 : NULL;

	if (route && route->ask_service)
		(void)jaco_faults_set(
			out, JACO_FAULTS_ASK_FAILS,
			JACO_VALUES("deployment", route->deployment, "service", route->ask_service,
				    "status",
				    failure->status ? JACO_FAULTS_NUMBER((uint64_t)failure->status)
						    : "no response"));
}

/* --- periodic review --- */

static void domains_query_task(struct worker *worker, void *take_name)
{
	(void)ondemand_want(worker, take_name, NULL);
	jaco_free(take_name);
}

/* The alarm begins and ends without waiting for the next customer. */
static void domains_on_repeat(struct jaco_timer *timer, void *ctx)
{
	struct domains *domains = ctx;

	if (!domains->failure.n)
		return;
	worker_post(domains->worker, domains_query_task, jaco_strdup(domains->failure.name));
	jaco_timer_arm(timer, REPEAT_MS); /* no answer follows while the route is missing */
}

static void domains_on_review(struct jaco_timer *timer, void *ctx)
{
	struct domains *domains = ctx;
	uint64_t now_ms = (uint64_t)jaco_time_wall_ms();
	size_t n = 0;

	JACO_VIEW_FOREACH_RECORD(&domains->daemon->view, DOMAINS, wire_customer_domain, domain)
		if (!domains_is_recent(domain->confirmed, CONFIRMED_MS, now_ms) &&
		    n++ < REVIEWED_MAX)
			worker_post(domains->worker, domains_query_task,
				    jaco_strdup(domain->domain));
	jaco_timer_arm(timer, HOUR_MS);
}

void domains_open(struct domains *domains, struct jaco_daemon *daemon, struct ondemand *ondemand,
		  struct worker *worker)
{
	*domains = (struct domains){.daemon = daemon, .ondemand = ondemand, .worker = worker};
	jaco_io_start(&daemon->loop, &domains->io, ondemand_fd(ondemand), JACO_IO_READ,
		      domains_on_answers, domains);
	jaco_timer_init(&daemon->loop, &domains->repeat, domains_on_repeat, domains);
	jaco_timer_init(&daemon->loop, &domains->review, domains_on_review, domains);
	jaco_timer_arm(&domains->review, HOUR_MS);
}

void domains_close(struct domains *domains)
{
	if (!domains->daemon)
		return;
	jaco_client_cancel(domains->txn);
	jaco_timer_fini(&domains->review);
	jaco_timer_fini(&domains->repeat);
	jaco_io_stop(&domains->io);
	domains->daemon = NULL;
}
