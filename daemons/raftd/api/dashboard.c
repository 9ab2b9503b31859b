/* SPDX-License-Identifier: Apache-2.0
 *
 * dashboard.c - keeps the dashboard route and the API address file up to date.
 *
 * There is at most one route: that of `jaco dashboard publish`, or else the one that the leader
 * derives from its own jacod.yaml.  Certificates, DNS checks and the conditions of `status` treat
 * the domain like that of any other route. */
#include "daemons/raftd/api/dashboard.h"

#include <string.h>

#include "daemons/raftd/forward/daemon_health.h"
#include "daemons/raftd/request/api.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/api/draft.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/name.h"
#include "libjaco/wire/records.h"

#define RETRY_MS 2000
#define PEM_MAX  65536

/* --- the route --- */

/* The stored route; @key is NULL if there is none. */
struct dashboard_stored {
	struct wire_route route;
	const char *key;
};

static int dashboard_read_route(struct draft *txn, struct dashboard_stored *out,
				struct jaco_err *err)
{
	struct store *store = &txn->raftd->node.store;
	const struct jaco_view *census = store_census(store, err);
	const struct jaco_view_entry *entry;

	*out = (struct dashboard_stored){.key = NULL};
	if (!census)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH(census, jaco_keys_route(txn->arena, ""), entry) {
		if (!jaco_str_eq(((const struct wire_route *)entry->msg)->deployment,
				 JACO_RECORDS_DASHBOARD))
			continue;
		out->key = jaco_arena_strdup(txn->arena, entry->key);
		out->route = *(struct wire_route *)jaco_view_copy(entry, txn->arena);
		return 1;
	}
	return 0;
}

/* The dashboard shares its domain with nobody: a page there would act with the session's cookie,
 * and the holder of its private key could read the tokens.  Errors: ROUTE_CONFLICT. */
static int dashboard_check_domain(struct draft *txn, const char *domain, struct jaco_err *err)
{
	struct store *store = &txn->raftd->node.store;
	const struct jaco_view *census = store_census(store, err);
	const char *below = jaco_arena_printf(txn->arena, "%s/", domain), *owner = NULL;
	const struct wire_customer_domain *customer;

	if (!census)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH_RECORD(census, jaco_keys_route(txn->arena, below), wire_route, route)
		if (!jaco_str_eq(route->deployment, JACO_RECORDS_DASHBOARD))
			owner = route->deployment;
	JACO_VIEW_FOREACH_RECORD(census, jaco_keys_deployment(txn->arena, ""), wire_deployment,
				 deployment)
		if (!deployment->deleting && jaco_records_cert_use(deployment, domain))
			owner = deployment->name;
	customer = jaco_keys_find_domain(census, below);
	if (customer)
		owner = customer->deployment;
	if (!owner)
		return 0;
	return jaco_err_set(err, JACO_ROUTE_CONFLICT,
			    "cannot serve the dashboard at %s: deployment %s uses this domain. "
			    "Choose another domain",
			    domain, owner);
}

/* The certificate files of jacod.yaml belong to the domain that is named there. */
static struct wire_route dashboard_make_route(const struct jaco_config *config, const char *domain,
					      bool is_published)
{
	bool has_cert = *config->dashboard_cert && jaco_str_eq(config->dashboard_domain, domain);

	return (struct wire_route){.deployment = JACO_RECORDS_DASHBOARD,
				   .domain = domain,
				   .path = "/",
				   .tls = has_cert ? JACO_TLS_CERT : JACO_TLS_AUTO,
				   .cert = has_cert ? config->dashboard_cert : NULL,
				   .key = has_cert ? config->dashboard_key : NULL,
				   .published = is_published};
}

static bool dashboard_route_eq(const struct wire_route *a, const struct wire_route *b)
{
	return jaco_str_eq(a->domain, b->domain) && a->tls == b->tls &&
	       (a->tls != JACO_TLS_CERT ||
		(jaco_str_eq(a->cert, b->cert) && jaco_str_eq(a->key, b->key)));
}

/* Add to @txn what replaces @old with @route; NULL: with nothing. */
static void dashboard_replace_route(struct draft *txn, const struct dashboard_stored *old,
				    const struct wire_route *route)
{
	const char *marker = jaco_keys_publishing(txn->arena, JACO_RECORDS_DASHBOARD_MARKER);
	struct wire_counter mark = {.next = 0};  /* only its revision counts */
	struct jaco_err ignored = JACO_ERR_INIT; /* the comparison fails then */
	const char *key = route ? jaco_records_route_key(route->domain, "/", txn->arena) : NULL;
	bool is_same_key = key && jaco_str_eq(key, old->key);
	uint64_t revision = 0;

	(void)store_get(&txn->raftd->node.store, marker, &wire_counter_desc, txn->arena, &mark,
			&revision, &ignored);
	draft_replace(txn, marker, revision, &wire_counter_desc, &mark);
	if (old->key && !is_same_key)
		draft_delete(txn, old->key);
	if (key && !is_same_key)
		draft_compare_empty(txn, key);
	if (key)
		draft_put(txn, key, &wire_route_desc, route);
}

static void dashboard_on_route_written(void *ctx, const struct machine_result *result,
				       const struct jaco_err *err)
{
	if (!result)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot store the route to the dashboard", err);
}

/* A deployment that already uses the domain keeps it.  Returns false to retry later. */
static bool dashboard_sync_route(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct jaco_config *config = &raftd->node.daemon->config;
	struct draft txn = {.raftd = raftd, .arena = &arena};
	struct jaco_err err = JACO_ERR_INIT;
	struct dashboard_stored old;
	struct wire_route wanted;
	bool is_refused;

	if (dashboard_read_route(&txn, &old, &err) < 0)
		return false;
	wanted = dashboard_make_route(
		config, old.route.published ? old.route.domain : config->dashboard_domain,
		old.route.published);
	if (old.key ? dashboard_route_eq(&old.route, &wanted) : !*wanted.domain)
		return true;
	is_refused = *wanted.domain && !jaco_str_eq(old.route.domain, wanted.domain) &&
		     dashboard_check_domain(&txn, wanted.domain, &err) < 0;
	if (is_refused && !raftd->dashboard.is_refused)
		JACO_LOG_FAILURE(JACO_LOG_ERR, "dashboard.domain is not served", &err);
	raftd->dashboard.is_refused = is_refused;
	if (is_refused && !old.key)
		return false;
	dashboard_replace_route(&txn, &old, *wanted.domain && !is_refused ? &wanted : NULL);
	if (txn.err.code || store_propose(&raftd->node.store, &txn.txn, dashboard_on_route_written,
					  raftd, &txn.err) < 0)
		dashboard_on_route_written(raftd, NULL, &txn.err);
	return false;
}

/* --- jaco dashboard publish and unpublish --- */

int raftd_on_dashboard_publish(struct raftd *raftd, struct jaco_call *call,
			       const struct wire_dashboard_domain *req, struct jaco_err *err)
{
	char *domain = jaco_arena_strdup(call->arena, req->domain);
	struct draft txn = api_begin(raftd, call);
	struct dashboard_stored old;
	struct wire_route route;

	jaco_name_fold_domain(domain);
	if (jaco_name_check_domain(domain, false, err) < 0 ||
	    dashboard_check_domain(&txn, domain, err) < 0 ||
	    dashboard_read_route(&txn, &old, err) < 0)
		return jaco_err_pass(err);
	route = jaco_str_eq(old.route.domain, domain)
			? old.route
			: dashboard_make_route(&raftd->node.daemon->config, domain, true);
	JACO_SET(&route, route, published, true);
	dashboard_replace_route(&txn, &old, &route);
	draft_audit(&txn, JACO_AUDIT_DASHBOARD_PUBLISH, call->identity,
		    (const char *const[]){"domain", domain, NULL});
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}

/* A node with dashboard.domain would serve the dashboard again as soon as it leads. */
static int dashboard_check_unconfigured(struct draft *txn, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf hosts = JACO_BUF_BOUND(512);
	struct node *self = &txn->raftd->node;
	struct wire_obs_daemons report;
	int rc;

	RAFTD_FOREACH(txn->raftd, jaco_keys_node(txn->arena, ""), wire_node, node, txn->arena, rc,
		      err)
		if (!node.lost &&
		    read_observed(&self->records, node.host, "daemons", &wire_obs_daemons_desc,
				  txn->arena, &report) &&
		    report.dashboard)
			jaco_buf_printf(&hosts, "%s%s", hosts.n ? ", " : "", node.host);
	if (rc < 0 || hosts.n == 0)
		return rc;
	return jaco_err_set(err, JACO_CONFLICT,
			    "cannot unpublish the dashboard: jacod.yaml of %s sets "
			    "dashboard.domain. Remove it there first, and run: systemctl reload "
			    "jaco-raftd",
			    jaco_buf_str(&hosts));
}

int raftd_on_dashboard_unpublish(struct raftd *raftd, struct jaco_call *call,
				 const struct wire_nothing *req, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	struct dashboard_stored old;

	if (dashboard_check_unconfigured(&txn, err) < 0 ||
	    dashboard_read_route(&txn, &old, err) < 0)
		return jaco_err_pass(err);
	if (!old.route.published) {
		api_reply_changed(raftd, call, raftd->node.store.machine.applied, NULL);
		return 0;
	}
	dashboard_replace_route(&txn, &old, NULL);
	draft_audit(&txn, JACO_AUDIT_DASHBOARD_UNPUBLISH, call->identity,
		    (const char *const[]){"domain", old.route.domain, NULL});
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}

/* --- the API address file --- */

/* Write the API address and the CA: all that a client with a token needs.  False: retry later. */
static bool dashboard_write_api_file(struct raftd *raftd)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	char from[640], to[320];

	if (!raftd->api_addr[0])
		return false;
	(void)jaco_str_format(from, sizeof(from), "%s/ca.crt", raftd->node.dir);
	(void)jaco_str_format(to, sizeof(to), "%s/raftd/api", raftd->node.daemon->run_dir);
	jaco_buf_printf(&text, "%s\n", raftd->api_addr);
	if (jaco_fs_read(from, PEM_MAX, &text, &err) >= 0 &&
	    jaco_fs_replace_cache(to, text.data, text.n, 0644, &err) >= 0)
		return true;
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "the dashboard cannot connect", &err);
	return false;
}

static void dashboard_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct raftd *raftd = ctx;
	bool is_leader = raftd->node.is_initialised && store_is_leader(&raftd->node.store);
	bool is_settled = raftd->node.is_initialised && dashboard_write_api_file(raftd);

	if (raftd->node.is_initialised)
		daemon_health_publish(raftd->daemon_health); /* domain for conditions_dashboard.c */
	if ((is_leader && !dashboard_sync_route(raftd)) || !is_settled)
		jaco_timer_arm(timer, RETRY_MS);
}

void dashboard_review(void *self)
{
	struct raftd *raftd = self;

	jaco_timer_arm(&raftd->dashboard.timer, 0);
}

void dashboard_init(struct raftd *raftd)
{
	jaco_timer_init(&raftd->node.daemon->loop, &raftd->dashboard.timer, dashboard_on_timer,
			raftd);
	dashboard_review(raftd);
}
