/* SPDX-License-Identifier: Apache-2.0
 *
 * requests.c - see requests.h. */
#include "libjaco/status/conditions/requests.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"

#define MANY_FAILURES 5 /* with MANY_PERCENT of the requests */
#define MANY_PERCENT  5
#define FEW_FAILURES  3 /* with FEW_PERCENT */
#define FEW_PERCENT   50
#define SPAN_MS       5000  /* failures that are closer together are one event */
#define REPLICA_MS    10000 /* a replica may hang or refuse connections for this long */
#define BUSY_MS       40000 /* it may hang for this long if no request has timed out */
#define REPORT_MS     600000 /* or this long, if it works on one request and no other waits */

#define LOOP_FAILURES 2     /* a replica that has failed this often in a row is in a crash loop */
#define LOOP_MS       60000 /* until it has run for this long */

struct faults {
	const struct jaco_view *view;
	const struct wire_deployment *deployment;
	struct jaco_arena *arena;
	struct jaco_requests_fault *v;
	size_t n;
	const struct total *totals;
	size_t n_totals;
};

/* One route or port on all nodes. */
struct total {
	const struct wire_route_requests *route;
	struct jaco_symptoms_reports reports;
	const char *out_of_files; /* as in struct jaco_requests_fault */
	uint64_t requests, failed, waiting;
	uint64_t lasting_requests, lasting_failed; /* on the nodes where it has not recovered */
	bool is_lasting;                           /* the failures of one node span SPAN_MS */
	bool has_accepted;                         /* a port: at some time, on some node */
	const struct wire_request_counts *latest; /* of the node with the last failure */
};

/* The report of @host; NULL if it has none, or that is stale. */
static const struct wire_obs_requests *requests_of_node(const struct jaco_view *view,
							const char *host)
{
	const struct wire_obs_requests *report = jaco_liveness_topic(view, host, "requests");

	return report && !jaco_conditions_node_silent(view, host, "proxyd") ? report : NULL;
}

static bool requests_are_failing(const struct wire_request_counts *counts)
{
	return counts->failed && !counts->recovered;
}

static bool requests_is_failing_replica(const struct wire_replica_requests *one)
{
	return one->unreachable || one->hung || requests_are_failing(one->counts);
}

static bool requests_has_failing_path(const struct wire_route_requests *route)
{
	for (size_t i = 0; i < route->paths.n; i++)
		if (route->paths.v[i].count > 1)
			return true;
	return false;
}

/* The lists have the failing entries first, so a healthy cluster costs one step for each node. */
bool jaco_requests_suspect(const struct jaco_view *view, const char *deployment,
			   const char *service)
{
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const struct wire_obs_requests *report = requests_of_node(view, node->host);

		for (size_t i = 0; report && i < report->routes.n; i++) {
			const struct wire_route_requests *route = &report->routes.v[i];
			uint64_t failed = route->counts->failed;

			if (!requests_are_failing(route->counts))
				break;
			if ((failed * 100 >= (failed + route->counts->ok) * MANY_PERCENT ||
			     requests_has_failing_path(route)) &&
			    jaco_str_eq(route->deployment, deployment) &&
			    (!service || jaco_str_eq(route->service, service)))
				return true;
		}
		for (size_t i = 0; report && i < report->replicas.n; i++) {
			const struct wire_replica_requests *one = &report->replicas.v[i];

			if (!requests_is_failing_replica(one))
				break;
			if (one->unreachable && jaco_str_eq(one->deployment, deployment) &&
			    (!service || jaco_str_eq(one->service, service)))
				return true;
		}
	}
	return false;
}

struct jaco_requests_replica jaco_requests_of_replica(const struct jaco_view *view, const char *id,
						      uint32_t generation)
{
	struct jaco_requests_replica found = {.has_failed = false};

	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const struct wire_obs_requests *report = requests_of_node(view, node->host);

		for (size_t i = 0; report && i < report->replicas.n; i++) {
			const struct wire_replica_requests *one = &report->replicas.v[i];

			if (one->generation != generation || !jaco_str_eq(one->replica, id))
				continue;
			found.has_failed |= requests_are_failing(one->counts);
			found.waiting += one->counts->waiting;
			found.hung = JACO_MAX(found.hung, one->hung);
			if (one->unreachable ||
			    (one->counts->refused && !one->counts->ok && !one->connects))
				found.closed_port = one->port;
		}
	}
	return found;
}

/* Returns NULL if the service is meant to serve nothing: its requests then fail on purpose. */
static struct jaco_requests_fault *requests_add_fault(struct faults *faults, const char *name)
{
	const struct wire_service *service = jaco_records_service(faults->deployment, name);

	if (!service || (service->replicas == 0 && service->placement != JACO_PLACE_GLOBAL))
		return NULL;
	faults->v = jaco_arena_append(faults->arena, faults->v, faults->n, sizeof(*faults->v));
	faults->v[faults->n] = (struct jaco_requests_fault){.deployment = faults->deployment->name,
							    .service = service->name};
	return &faults->v[faults->n++];
}

/* --- routes and ports --- */

static bool requests_is_same_text(const char *a, const char *b)
{
	return strcmp(a ? a : "", b ? b : "") == 0;
}

bool jaco_requests_is_crash_loop(const struct wire_replica_row *row)
{
	return row->failures >= LOOP_FAILURES &&
	       jaco_time_wall_ms() - (int64_t)row->since < LOOP_MS;
}

/* An ingress takes each restart for a recovery.  In a crash loop it is none; a new release has new
 * containers, which have not failed. */
static bool requests_has_recovered(const struct faults *faults,
				   const struct wire_route_requests *route)
{
	const struct wire_replica_row *rows;
	size_t n;

	if (!route->counts->recovered || route->counts->failed <= route->counts->ok)
		return route->counts->recovered;
	rows = jaco_report_replicas(faults->view, route->deployment, route->service, faults->arena,
				    &n);
	for (size_t i = 0; i < n; i++)
		if (rows[i].healthy && !jaco_requests_is_crash_loop(&rows[i]))
			return true;
	for (size_t i = 0; i < n; i++)
		if (jaco_requests_is_crash_loop(&rows[i]))
			return false;
	return true;
}

static void requests_add_to_total(struct total *total, const struct wire_request_counts *counts,
				  bool has_recovered)
{
	total->requests += (uint64_t)counts->ok + counts->failed;
	total->failed += counts->failed;
	total->waiting += counts->waiting;
	/* An ingress counts refusals only for a port that has accepted a connection, and lists an
	 * idle port only then. */
	total->has_accepted |=
		counts->ok || counts->refused || (!counts->failed && !counts->waiting);
	if (has_recovered)
		return;
	total->lasting_requests += (uint64_t)counts->ok + counts->failed;
	total->lasting_failed += counts->failed;
	if (!counts->failed)
		return;
	total->is_lasting |= counts->last_failed >= counts->first_failed + SPAN_MS;
	if (!total->latest || counts->last_failed > total->latest->last_failed)
		total->latest = counts;
}

static struct total *requests_sum_routes(const struct faults *faults, size_t *out_n)
{
	struct total *totals = NULL;

	*out_n = 0;
	JACO_VIEW_FOREACH_RECORD(faults->view, "/node/", wire_node, node) {
		const struct wire_obs_requests *report = requests_of_node(faults->view, node->host);

		for (size_t i = 0; report && i < report->routes.n; i++) {
			const struct wire_route_requests *route = &report->routes.v[i];
			size_t at = 0;

			if (!jaco_str_eq(route->deployment, faults->deployment->name))
				continue;
			while (at < *out_n &&
			       (totals[at].route->port != route->port ||
				!requests_is_same_text(totals[at].route->domain, route->domain) ||
				!requests_is_same_text(totals[at].route->path, route->path)))
				at++;
			if (at == *out_n) {
				totals = jaco_arena_append(faults->arena, totals, (*out_n)++,
							   sizeof(*totals));
				totals[at] = (struct total){.route = route};
			}
			*JACO_ARENA_APPEND(faults->arena, totals[at].reports.v,
					   totals[at].reports.n) = route;
			if (report->file_limit && route->counts->refused)
				totals[at].out_of_files = node->host;
			requests_add_to_total(&totals[at], route->counts,
					      requests_has_recovered(faults, route));
		}
	}
	return totals;
}

static bool requests_are_many(const struct total *total, uint64_t failed)
{
	uint64_t all = total->lasting_requests - total->lasting_failed + failed;

	return (failed >= MANY_FAILURES && failed * 100 >= all * MANY_PERCENT) ||
	       (failed >= FEW_FAILURES && failed * 100 >= all * FEW_PERCENT);
}

static bool requests_is_fault(const struct total *total)
{
	return total->latest && total->is_lasting &&
	       requests_are_many(total, total->lasting_failed);
}

static bool requests_are_users_affected(const struct total *total)
{
	return requests_is_fault(total) &&
	       requests_are_many(total, jaco_symptoms_failures_of_users(&total->reports,
									total->lasting_failed));
}

static const struct wire_route *requests_find_record(const struct jaco_view *view,
						     const struct wire_route_requests *counted)
{
	return counted->domain ? jaco_view_getf(view, "/route/%s%s", counted->domain,
						counted->path ? counted->path : "/")
			       : NULL;
}

/* The counts do not tell a broken connection from a 502 that the program sent. */
static const char *requests_describe_failure(const struct wire_request_counts *counts, bool is_http,
					     struct jaco_arena *arena)
{
	if (counts->by_login && counts->status)
		return jaco_arena_printf(arena, "%u, at the login service", counts->status);
	if (counts->by_login)
		return "no response from the login service";
	if (counts->status == 502)
		return "502, the replica closed the connection or sent this status";
	if (counts->status == 504 && counts->timed_out)
		return "504, no response in time";
	if (counts->status)
		return jaco_arena_printf(arena, "%u", counts->status);
	if (!counts->timed_out && !counts->refused && is_http)
		return "the response broke off";
	return counts->timed_out > counts->refused ? "no response" : "no connection";
}

static const char *requests_describe(const struct total *total, const char *name,
				     struct jaco_arena *arena)
{
	const char *how = requests_describe_failure(total->latest, total->route->domain, arena);
	const char *text = jaco_arena_printf(
		arena, "%s: %llu of %llu %s failed in the last minute (%s)", name,
		(unsigned long long)total->failed, (unsigned long long)total->requests,
		total->route->domain ? "requests" : "connections", how);

	return total->waiting ? jaco_arena_printf(arena, "%s, %llu still waiting", text,
						  (unsigned long long)total->waiting)
			      : text;
}

/* Does a route or published port of @service accept connections? */
static bool requests_is_listening(const struct faults *faults, const char *service)
{
	for (size_t i = 0; i < faults->n_totals; i++) {
		const struct total *total = &faults->totals[i];

		if (jaco_str_eq(total->route->service, service) && !requests_is_fault(total) &&
		    (total->route->domain ? total->requests > total->failed : total->has_accepted))
			return true;
	}
	JACO_VIEW_FOREACH_RECORD(faults->view, "/node/", wire_node, node) {
		const struct wire_obs_requests *report = requests_of_node(faults->view, node->host);

		for (size_t i = 0; report && i < report->replicas.n; i++) {
			const struct wire_replica_requests *one = &report->replicas.v[i];

			if (one->connects && jaco_str_eq(one->service, service) &&
			    jaco_str_eq(one->deployment, faults->deployment->name))
				return true;
		}
	}
	return false;
}

static void requests_find_routes(struct faults *faults)
{
	const struct total *totals = faults->totals;

	for (size_t i = 0; i < faults->n_totals; i++) {
		const struct wire_route_requests *route = totals[i].route;
		const struct wire_route *record = requests_find_record(faults->view, route);
		struct jaco_requests_fault *fault;

		if (!requests_is_fault(&totals[i]) || (record && record->maintenance) ||
		    !(fault = requests_add_fault(faults, route->service)))
			continue;
		fault->name = route->domain
				      ? jaco_arena_printf(faults->arena, "%s%s", route->domain,
							  route->path ? route->path : "")
				      : jaco_arena_printf(faults->arena, "port %u", route->port);
		fault->text = requests_describe(&totals[i], fault->name, faults->arena);
		fault->domain = route->domain;
		fault->path = route->path;
		fault->login = record && totals[i].latest->by_login ? record->forward_auth : NULL;
		fault->is_note = !route->domain && !totals[i].has_accepted &&
				 requests_is_listening(faults, route->service);
		fault->finding.route = record;
		fault->out_of_files = totals[i].out_of_files;
		fault->began = totals[i].latest->first_failed;
		if (route->failed) /* it reaches back further than a minute */
			fault->began = route->counts->last_failed - route->failed->span_ms;
		fault->is_unanswered = !route->domain && totals[i].latest->timed_out;
		fault->by_timeout = totals[i].latest->by_timeout;
		if (route->domain && !requests_are_users_affected(&totals[i])) {
			fault->name =
				jaco_arena_printf(faults->arena, "%s (one client)", fault->name);
			fault->finding.excuse = JACO_SYMPTOMS_ONE_CLIENT;
			fault->is_note = true;
		}
	}
}

/* The only replica of @service with responses near @ms, while others serve. */
static const char *requests_find_slow(const struct faults *faults, const char *service, uint32_t ms)
{
	const char *slow = NULL, *quick = NULL;

	JACO_VIEW_FOREACH_RECORD(faults->view, "/node/", wire_node, node) {
		const struct wire_obs_requests *report = requests_of_node(faults->view, node->host);

		for (size_t i = 0; report && i < report->replicas.n; i++) {
			const struct wire_replica_requests *one = &report->replicas.v[i];
			const struct wire_request_sample *sample = one->sample;

			if (!sample || !sample->served || !jaco_str_eq(one->service, service) ||
			    !jaco_str_eq(one->deployment, faults->deployment->name))
				continue;
			if (!sample->slow.n || sample->slow.v[sample->slow.n - 1].over_ms < ms / 4)
				quick = one->replica;
			else if (slow && !jaco_str_eq(slow, one->replica))
				return NULL;
			else
				slow = one->replica;
		}
	}
	return quick && !jaco_str_eq(quick, slow) ? slow : NULL;
}

/* A failing path has the name of its route: hooks see one event while its share crosses 5 %. */
static void requests_find_symptoms(struct faults *faults, const struct total *total)
{
	static const char *const suffixes[JACO_SYMPTOMS_END] = {[JACO_SYMPTOMS_PATH] = "",
								[JACO_SYMPTOMS_HANDSHAKES] =
									" (TLS)",
								[JACO_SYMPTOMS_LIMITED] = " (rate)",
								[JACO_SYMPTOMS_MISSING] = " (404)",
								[JACO_SYMPTOMS_SLOW] = " (slow)"};
	const struct wire_route_requests *route = total->route;
	const struct wire_route *record = requests_find_record(faults->view, route);
	const char *path = route->path ? route->path : "";

	if (!route->domain || (record && record->maintenance) || requests_are_users_affected(total))
		return;
	for (enum jaco_symptoms_kind kind = JACO_SYMPTOMS_PATH; kind < JACO_SYMPTOMS_END; kind++) {
		struct jaco_symptoms_finding found = jaco_symptoms_judge(
			faults->view, record, &total->reports, kind, faults->arena);
		struct jaco_requests_fault *fault =
			found.text ? requests_add_fault(faults, route->service) : NULL;

		if (!fault)
			continue;
		fault->name = jaco_arena_printf(faults->arena, "%s%s%s", route->domain, path,
						suffixes[kind]);
		fault->text = jaco_arena_printf(faults->arena, "%s%s: %s", route->domain, path,
						found.text);
		fault->domain = route->domain;
		fault->path = route->path;
		fault->finding = found;
		if (kind == JACO_SYMPTOMS_SLOW && found.release && !found.by_login)
			fault->slow = requests_find_slow(faults, route->service, found.ms);
		fault->by_timeout = total->latest && total->latest->by_timeout;
		fault->is_note = found.excuse != NULL;
	}
}

/* --- replicas --- */

/* A failing route already stands for the replicas of its service, as one replica does for all. */
static bool requests_is_covered(const struct faults *faults, const char *service)
{
	for (size_t i = 0; i < faults->n; i++)
		if (!faults->v[i].is_note && jaco_str_eq(faults->v[i].service, service))
			return true;
	return false;
}

/* Other conditions describe a replica that its own node knows to be unhealthy. */
static const struct wire_replica_row *requests_find_healthy(const struct faults *faults,
							    const struct wire_replica_requests *one)
{
	size_t n;
	const struct wire_replica_row *rows = jaco_report_replicas(faults->view, one->deployment,
								   one->service, faults->arena, &n);

	for (size_t i = 0; i < n; i++)
		if (rows[i].generation == one->generation && jaco_str_eq(rows[i].id, one->replica))
			return rows[i].healthy ? &rows[i] : NULL;
	return NULL;
}

static bool requests_have_failed(const struct faults *faults, const char *service)
{
	for (size_t i = 0; i < faults->n_totals; i++)
		if (faults->totals[i].lasting_failed && faults->totals[i].route->domain &&
		    jaco_str_eq(faults->totals[i].route->service, service))
			return true;
	return false;
}

/* How long the replica @row may hang or refuse connections.  One that has never listened may still
 * be starting; it is reported shortly before a rollout would give up on it. */
static int64_t requests_patience_ms(const struct faults *faults,
				    const struct wire_replica_requests *one,
				    const struct wire_replica_row *row)
{
	const struct wire_service *service = jaco_records_service(faults->deployment, one->service);
	int64_t timeout_ms = jaco_report_deadline_ms(service, JACO_DEADLINE_WARM_UP);

	if (!one->unreachable) {
		struct jaco_requests_replica seen =
			jaco_requests_of_replica(faults->view, one->replica, one->generation);

		return one->counts->timed_out ? REPLICA_MS
		       : seen.waiting == 1    ? REPORT_MS
					      : BUSY_MS;
	}
	if (one->counts->ok || one->unreachable > row->since + REPLICA_MS ||
	    requests_have_failed(faults, one->service))
		return REPLICA_MS;
	return JACO_MAX(timeout_ms - REPLICA_MS, (int64_t)REPLICA_MS);
}

static void requests_check_replica(struct faults *faults, const struct wire_replica_requests *one)
{
	uint64_t since = one->unreachable ? one->unreachable : one->hung;
	const struct wire_replica_row *row;
	struct jaco_requests_fault *fault;

	if (!since || !jaco_str_eq(one->deployment, faults->deployment->name) ||
	    requests_is_covered(faults, one->service))
		return;
	row = requests_find_healthy(faults, one);
	if (!row || jaco_time_wall_ms() - (int64_t)since < requests_patience_ms(faults, one, row))
		return;
	fault = requests_add_fault(faults, one->service);
	if (!fault)
		return;
	fault->name = jaco_arena_printf(faults->arena, "%s/%s", one->deployment, one->service);
	fault->replica = one->replica;
	fault->since = since;
	fault->text =
		one->unreachable
			? jaco_arena_printf(faults->arena,
					    "%s: the ingress cannot connect to port %u of %s",
					    fault->name, one->port, one->replica)
			: jaco_arena_printf(faults->arena, "%s: requests to %s get no response",
					    fault->name, one->replica);
}

struct jaco_requests_fault *jaco_requests_faults(const struct jaco_view *view,
						 const char *deployment, struct jaco_arena *arena,
						 size_t *out_n)
{
	struct faults faults = {.view = view,
				.deployment = jaco_keys_find_deployment(view, deployment),
				.arena = arena};

	*out_n = 0;
	if (!faults.deployment || faults.deployment->stopped || faults.deployment->deleting)
		return NULL;
	faults.totals = requests_sum_routes(&faults, &faults.n_totals);
	requests_find_routes(&faults);
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const struct wire_obs_requests *report = requests_of_node(view, node->host);

		for (size_t i = 0; report && i < report->replicas.n &&
				   requests_is_failing_replica(&report->replicas.v[i]);
		     i++)
			requests_check_replica(&faults, &report->replicas.v[i]);
	}
	for (size_t i = 0; i < faults.n_totals; i++)
		requests_find_symptoms(&faults, &faults.totals[i]);
	*out_n = faults.n;
	return faults.v;
}
