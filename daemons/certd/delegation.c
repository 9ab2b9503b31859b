/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/delegation.h"

#include <stdlib.h>
#include <string.h>

#include <ldns/ldns.h>

#include "daemons/certd/dns/exchange.h"
#include "daemons/certd/dns/parent.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/daemon/nets.h"
#include "libjaco/rules/delegation.h"

#define RETRY_MS    3000
#define FAST_MS     15000 /* a user is probably editing the records */
#define FAST_CHECKS 40
#define SLOW_MS     300000

/* Servers rotate their records, which must not look like a change. */
static int delegation_compare(const void *a, const void *b)
{
	const struct parent_record *left = a, *right = b;
	int order = strcmp(left->name, right->name);

	return order ? order : strcmp(left->value, right->value);
}

/* A failure is published only when it repeats. */
static void delegation_finish(struct delegation *delegation)
{
	struct parent *parent = delegation->parent;
	struct wire_dns_record records[PARENT_RECORDS_MAX];
	struct wire_obs_delegation report = {.name = parent->zone,
					     .serial = delegation->serial,
					     .records = {records, parent->n_records},
					     .unknown = parent->step == PARENT_FAILED,
					     .unresolved = parent->is_unresolved};
	struct jaco_err err = JACO_ERR_INIT;

	delegation->n_failures =
		report.unknown || report.unresolved ? delegation->n_failures + 1 : 0;
	if (delegation->n_failures == 1) {
		delegation->n_checks = 0;
		jaco_timer_arm(&delegation->timer, RETRY_MS);
		return;
	}
	qsort(parent->records, parent->n_records, sizeof(*parent->records), delegation_compare);
	for (size_t i = 0; i < parent->n_records; i++)
		records[i] = (struct wire_dns_record){.name = parent->records[i].name,
						      .type = parent->records[i].type,
						      .value = parent->records[i].value};
	if (jaco_daemon_publish_topic(delegation->daemon, "delegation", &wire_obs_delegation_desc,
				      &report, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "not published", &err);
	jaco_timer_arm(&delegation->timer,
		       delegation->n_checks++ < FAST_CHECKS ? FAST_MS : SLOW_MS);
}

static bool delegation_on_response(void *ctx, const uint8_t *msg, size_t n);

static void delegation_query(struct delegation *delegation)
{
	const struct parent *parent = delegation->parent;
	struct parent_question question = parent_question(parent);
	struct jaco_addr servers[EXCHANGE_SERVERS_MAX];
	uint8_t query[QUERY_BYTES] = {0};
	size_t n, n_servers = 0;

	if (!question.name) {
		delegation_finish(delegation);
		return;
	}
	n = query_write(question.name, question.type, (uint16_t)jaco_random_below(65536), query);
	if (question.is_recursive) {
		n_servers = exchange_resolvers(servers);
	} else {
		query[2] &= (uint8_t)~LDNS_RD_MASK;
		for (size_t i = 0; i < parent->n_servers && n_servers < EXCHANGE_SERVERS_MAX; i++)
			n_servers += jaco_addr_parse(&servers[n_servers], parent->servers[i],
						     JACO_DOMAIN_PORT, NULL) >= 0;
	}
	delegation->exchange = exchange_start(&delegation->daemon->loop, servers, n_servers, query,
					      n, delegation_on_response, delegation);
}

static bool delegation_on_response(void *ctx, const uint8_t *msg, size_t n)
{
	struct delegation *delegation = ctx;
	ldns_pkt *pkt = NULL;

	if (msg && !query_read(msg, n, &pkt))
		return false;
	delegation->exchange = NULL;
	parent_advance(delegation->parent, pkt);
	ldns_pkt_free(pkt);
	delegation_query(delegation);
	return true;
}

static void delegation_stop(struct delegation *delegation)
{
	exchange_cancel(delegation->exchange);
	jaco_timer_disarm(&delegation->timer);
	jaco_free(delegation->parent);
	delegation->exchange = NULL;
	delegation->parent = NULL;
}

/* Start a check if it @is_due, or if its subject has changed. */
static void delegation_review(struct delegation *delegation, bool is_due)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_daemon *daemon = delegation->daemon;
	const struct wire_cluster_domain *domain = jaco_keys_find_cluster_domain(&daemon->view, "");
	struct jaco_delegation known = jaco_delegation_of(&daemon->view, &arena);
	const char *key = jaco_arena_printf(&arena, "/obs/node/%s/delegation", daemon->host);
	uint64_t subject;

	if (!domain || !jaco_str_is_in(daemon->host, known.hosts, known.n_hosts)) {
		if (daemon->view.is_live && jaco_view_get(&daemon->view, key))
			jaco_daemon_withdraw(daemon, key);
		delegation_stop(delegation);
		return;
	}
	subject = jaco_hash_text(domain->serial, domain->name);
	for (size_t i = 0; i < known.n_hosts; i++)
		subject = jaco_hash_text(subject, known.hosts[i]);
	if (!delegation->parent || subject != delegation->subject)
		delegation->n_checks = delegation->n_failures = 0;
	else if (!is_due)
		return;
	delegation_stop(delegation);
	delegation->subject = subject;
	delegation->serial = domain->serial;
	delegation->parent = jaco_alloc(sizeof(*delegation->parent));
	parent_begin(delegation->parent, domain->name, jaco_nets_are_ipv6_only());
	for (size_t i = 0; i < known.n_hosts; i++)
		parent_add_name(delegation->parent,
				jaco_domain_server(domain->name, known.hosts[i], &arena));
	delegation_query(delegation);
}

static void delegation_on_timer(struct jaco_timer *timer, void *ctx)
{
	delegation_review(ctx, true);
}

void delegation_follow(struct delegation *delegation)
{
	delegation_review(delegation, false);
}

void delegation_init(struct delegation *delegation, struct jaco_daemon *daemon)
{
	*delegation = (struct delegation){.daemon = daemon};
	jaco_timer_init(&daemon->loop, &delegation->timer, delegation_on_timer, delegation);
}

void delegation_fini(struct delegation *delegation)
{
	delegation_stop(delegation);
	jaco_timer_fini(&delegation->timer);
}
