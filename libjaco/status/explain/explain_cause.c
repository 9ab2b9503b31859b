/* SPDX-License-Identifier: Apache-2.0
 *
 * explain_cause.c - finds out why requests fail, from what the nodes report about the replicas. */
#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/neighbours.h"
#include "libjaco/status/explain/explain_chain.h"
#include "libjaco/status/explain/needs.h"

#define RESTART_MS  60000 /* a restart explains failures that begin this close to it */
#define START_MS    60000 /* until a new program that listens elsewhere has the wrong port */
#define TOGETHER_MS 10000 /* replicas that start this close belong to one release */

/* A running replica of the failing service, or of one behind it. */
struct suspect {
	const struct jaco_requests_fault *fault;
	const struct wire_replica_row *row;
	struct jaco_requests_replica seen;
	const struct wire_diagnosis *found; /* never NULL */
};

/* Adds a link and ends the chain, or returns false. */
typedef bool cause_fn(struct chain *chain, const struct suspect *suspect);

/* --- sockets --- */

static bool cause_is_loopback(const char *address)
{
	return jaco_str_starts(address, "127.") || jaco_str_starts(address, "[::1]");
}

/* Returns the address with @port, if possible one that is not a loopback address; or NULL. */
static const char *cause_find_listener(const struct wire_strs *addresses, uint32_t port)
{
	const char *found = NULL;
	char end[16];

	(void)jaco_str_format(end, sizeof(end), ":%u", port);
	for (size_t i = 0; i < addresses->n; i++)
		if (jaco_str_ends(addresses->v[i], end) && (!found || cause_is_loopback(found)))
			found = addresses->v[i];
	return found;
}

/* The ingress knows this only when the last accepted connection is a minute old. */
static uint32_t cause_find_closed_port(const struct wire_obs_gen *seen)
{
	for (size_t i = 0; i < seen->ports.n; i++)
		if (seen->ports.v[i].closed && seen->ports.v[i].protocol == JACO_PROTOCOL_TCP)
			return seen->ports.v[i].port;
	return 0;
}

/* A program may open its ports one after the other, as Gitea does. */
static bool cause_still_starts(struct chain *chain, const struct suspect *s)
{
	chain_add(chain, s->row->since, "%s may still be starting: it has not opened port %u yet",
		  s->row->id, s->seen.closed_port);
	chain_remedy(chain, "slow_start", "wait; `jaco logs %s` shows what it is doing",
		     s->row->id);
	return true;
}

static bool cause_listens_elsewhere(struct chain *chain, const struct suspect *s)
{
	uint32_t port = s->seen.closed_port;
	const char *address = cause_find_listener(&s->found->listeners, port);

	if (!port || !s->found->has_listeners || !s->found->listeners.n ||
	    (address && !cause_is_loopback(address)))
		return false;
	if (chain_may_be_restarting(chain, s->row) ||
	    (!address && jaco_time_wall_ms() - (int64_t)s->row->since < START_MS))
		return cause_still_starts(chain, s);
	if (address) {
		chain_add(chain, 0, "%s listens on %s only", s->row->id, address);
		chain_remedy(chain, "listens_on_localhost",
			     "make %s listen on 0.0.0.0:%u, then run `jaco apply`", s->row->service,
			     port);
		return true;
	}
	chain_add(chain, 0, "%s listens on %s, not on port %u", s->row->id,
		  jaco_neighbours_join(&s->found->listeners, chain->arena), port);
	chain_remedy(chain, "wrong_port",
		     "correct the port in the route or under ports:, or make %s listen on port %u, "
		     "then run `jaco apply`",
		     s->row->service, port);
	return true;
}

static bool cause_does_not_listen(struct chain *chain, const struct suspect *s)
{
	if (!s->seen.closed_port || !s->found->has_listeners || s->found->listeners.n)
		return false;
	if (!s->found->errors && chain_may_be_restarting(chain, s->row))
		return cause_still_starts(chain, s);
	chain_add(chain, 0, "%s listens on no port%s%s", s->row->id,
		  s->found->errors ? ", and logged: " : "",
		  s->found->errors ? s->found->errors : "");
	chain_remedy(chain, "not_listening",
		     "`jaco logs %s` may show why; to start it again, run `jaco restart %s/%s`",
		     s->row->id, s->row->deployment, s->row->service);
	return true;
}

/* A server behind the failing service gets no probes, but leaves its sockets unread. */
static bool cause_hangs(struct chain *chain, const struct suspect *s)
{
	bool is_own = jaco_str_eq(s->row->service, s->fault->service);

	if (is_own ? !s->seen.hung && !(s->fault->is_unanswered && s->seen.has_failed)
		   : !s->found->listeners.n || !s->found->is_deaf)
		return false;
	chain_add(chain, s->seen.hung, "%s on %s accepts connections but hangs", s->row->id,
		  s->row->node);
	chain_remedy(chain, "replica_hangs",
		     "`jaco logs %s` may show why; to start it again, run `jaco restart %s/%s`, "
		     "which ends its requests in progress",
		     s->row->id, s->row->deployment, s->row->service);
	return true;
}

/* --- disks --- */

static bool cause_disk(struct chain *chain, const struct suspect *s)
{
	struct jaco_conditions list = chain_conditions(chain);
	const struct wire_replica_row *row = s->row;

	if (s->found->read_only) {
		chain_add(chain, 0, "the disk of %s in %s is read-only", s->found->read_only,
			  row->id);
		chain_remedy(chain, "disk_read_only",
			     "repair and remount that disk on %s (`journalctl -k` there shows its "
			     "errors)",
			     row->node);
		return true;
	}
	if (s->found->full) {
		chain_add(chain, 0, "the disk of %s in %s is full", s->found->full, row->id);
		chain_remedy(chain, "disk_full",
			     "free space on %s (`df -h` and `df -i` there show the disk)",
			     row->node);
		return true;
	}
	jaco_conditions_node_add(&list, row->node);
	for (size_t i = 0; i < list.n && s->seen.has_failed; i++)
		if (list.v[i].id == JACO_CONDITIONS_DISK_FULL) {
			chain_add(chain, list.v[i].since, "on %s, %s", row->node, list.v[i].cause);
			chain_end(chain, "disk_full", list.v[i].remedy);
			return true;
		}
	return false;
}

/* --- names --- */

static bool cause_shares_network(const struct wire_replica_row *row,
				 const struct wire_service *other)
{
	for (size_t i = 0; i < row->addresses.n; i++)
		if (JACO_FIND(other->networks.v, other->networks.n, .name,
			      row->addresses.v[i].network))
			return true;
	return false;
}

/* A command about one deployment may not have loaded the others. */
static bool cause_sees_all_deployments(const struct jaco_view *view)
{
	for (size_t i = 0; view->prefixes[i]; i++)
		if (jaco_str_eq(view->prefixes[i], "/deployment/"))
			return true;
	return false;
}

/* @name is "db" or "db.shop". */
static bool cause_explain_name(struct chain *chain, const struct wire_replica_row *row,
			       const char *name)
{
	size_t n = strcspn(name, ".");
	const char *deployment = name[n] ? name + n + 1 : row->deployment;
	const struct wire_service *other = chain_find_service(
		chain->view, deployment, jaco_arena_strndup(chain->arena, name, n));

	if (!other && !jaco_str_eq(deployment, row->deployment) &&
	    !cause_sees_all_deployments(chain->view)) {
		chain_add(chain, 0, "%s asked for the name %s, which is not in its networks",
			  row->id, name);
		chain_remedy(chain, "unknown_name", "run `jaco explain %s` to see why",
			     row->deployment);
	} else if (!other) {
		chain_add(chain, 0, "%s asked for the name %s, which does not exist", row->id,
			  name);
		chain_remedy(chain, "unknown_name",
			     "correct that name in the settings of %s, or add such a service, then "
			     "run `jaco apply`",
			     row->service);
	} else if (!jaco_str_eq(deployment, row->deployment)) {
		chain_add(chain, 0, "%s asked for the name %s, which is in another deployment",
			  row->id, name);
		chain_remedy(chain, "other_network",
			     "put %s and %s/%s in a shared network (see jaco-deploy(7)), then run "
			     "`jaco apply`",
			     row->service, deployment, other->name);
	} else if (!cause_shares_network(row, other)) {
		chain_add(chain, 0, "%s asked for the name %s, which is in another network",
			  row->id, name);
		chain_remedy(chain, "other_network",
			     "put %s and %s in a common network, then run `jaco apply`",
			     row->service, other->name);
	}
	return chain->code != NULL;
}

static bool cause_name(struct chain *chain, const struct suspect *s)
{
	const struct wire_unknown_name *one;

	if (!s->seen.has_failed)
		return false;
	if (jaco_needs_explain_queries(chain, s->row))
		return true;
	for (size_t at = 0; (one = jaco_needs_next_query(chain->view, s->row, &at));) {
		const struct wire_deployment *owner =
			jaco_needs_resolve(chain, s->row, one->name).owner;
		bool is_neighbour = owner && !jaco_str_eq(owner->name, s->row->deployment);
		bool is_own_hostname = strlen(one->name) == 12 && s->row->container &&
				       jaco_str_starts(s->row->container, one->name);

		if (!one->exists && !is_neighbour && !is_own_hostname &&
		    cause_explain_name(chain, s->row, one->name))
			return true;
	}
	return false;
}

static bool cause_logged(struct chain *chain, const struct suspect *s)
{
	if (!s->found->errors || !s->seen.has_failed)
		return false;
	chain_add(chain, 0, "%s logged: %s", s->row->id, s->found->errors);
	chain_remedy(chain, "requests_failing", "fix the error that `jaco logs %s` shows",
		     s->row->id);
	return true;
}

/* While a replica runs, its node does not report how the previous run ended. */
static bool cause_crash_loop(struct chain *chain, const struct suspect *s)
{
	const struct wire_service *service =
		chain_find_service(chain->view, s->row->deployment, s->row->service);

	if (!jaco_requests_is_crash_loop(s->row))
		return false;
	chain_add(chain, s->row->since, "%s was restarted after it failed %u times in a row",
		  s->row->id, s->row->failures);
	chain_remedy(chain, "requests_failing", "`jaco logs %s` may show why%s", s->row->id,
		     service && service->limit_memory
			     ? "; if not, it may need a higher memory limit"
			     : "");
	return true;
}

/* --- other services, and the network --- */

static bool cause_needed_service(struct chain *chain, const struct suspect *s)
{
	return (s->seen.has_failed || s->seen.hung) &&
	       jaco_needs_explain(chain, s->row, s->found->errors);
}

/* A canary serves beside the route's service, so it is no backend of that. */
static bool cause_is_canary(const struct chain *chain, const struct suspect *s)
{
	JACO_VIEW_FOREACH_RECORD(chain->view, "/route/", wire_route, route)
		if (jaco_str_eq(route->deployment, s->fault->deployment) &&
		    jaco_str_eq(route->service, s->fault->service) &&
		    jaco_str_eq(route->canary_service, s->row->service))
			return true;
	return false;
}

static bool cause_canary(struct chain *chain, const struct suspect *s)
{
	if (!s->seen.has_failed || !cause_is_canary(chain, s))
		return false;
	chain_add(chain, 0, "the canary %s fails requests", s->row->id);
	chain_remedy(
		chain, "canary_failing",
		"fix the error that `jaco logs %s` shows, or remove the canary's route; then run "
		"`jaco apply`",
		s->row->id);
	return true;
}

/* Does no replica of the route's own service fail? */
static bool cause_is_main_well(const struct chain *chain, const struct jaco_requests_fault *fault)
{
	size_t n;
	const struct wire_replica_row *rows = jaco_report_replicas(
		chain->view, fault->deployment, fault->service, chain->arena, &n);

	for (size_t i = 0; i < n; i++)
		if (jaco_requests_of_replica(chain->view, rows[i].id, rows[i].generation)
			    .has_failed)
			return false;
	return true;
}

static bool cause_restarted(struct chain *chain, const struct suspect *s)
{
	const struct jaco_requests_fault *fault = s->fault;
	const struct wire_replica_row *row = s->row;
	size_t n;
	const struct wire_replica_row *clients = jaco_report_replicas(
		chain->view, fault->deployment, fault->service, chain->arena, &n);

	if (cause_is_canary(chain, s) || !s->found->listeners.n || n == 0 ||
	    clients[0].since + TOGETHER_MS > row->since || row->since + RESTART_MS < fault->began ||
	    fault->began + RESTART_MS < row->since)
		return false;
	chain_add(chain, row->since, "%s on %s was restarted", row->id, row->node);
	chain_remedy(chain, "backend_restarted",
		     "`jaco logs %s` may show why; if %s does not connect again, run `jaco restart "
		     "%s/%s`",
		     row->id, fault->service, fault->deployment, fault->service);
	return true;
}

static bool cause_outside(struct chain *chain, const struct suspect *s)
{
	return chain_node_network(chain, s->row) ||
	       ((s->seen.has_failed || s->seen.hung) &&
		chain_neighbour(chain, s->row, s->found->errors));
}

/* --- the search --- */

static bool cause_try_service(struct chain *chain, const struct jaco_requests_fault *fault,
			      const char *service, cause_fn *cause)
{
	static const struct wire_diagnosis nothing;
	size_t n;
	const struct wire_replica_row *rows =
		jaco_report_replicas(chain->view, fault->deployment, service, chain->arena, &n);
	const char *only = jaco_str_eq(service, fault->service) ? fault->replica : NULL;

	for (size_t i = 0; i < n; i++) {
		const struct wire_replica_gen gen = {.generation = rows[i].generation,
						     .host = rows[i].node};
		const struct wire_obs_gen *seen = jaco_view_seen(chain->view, rows[i].id, &gen);
		struct suspect suspect = {.fault = fault, .row = &rows[i], .found = &nothing};

		if (!seen || (only && !jaco_str_eq(only, rows[i].id)) ||
		    jaco_liveness_is_lost(chain->view, gen.host))
			continue;
		suspect.seen = jaco_requests_of_replica(chain->view, rows[i].id, gen.generation);
		if (!suspect.seen.closed_port && suspect.seen.has_failed && !fault->domain)
			suspect.seen.closed_port = cause_find_closed_port(seen);
		if (seen->diagnosis)
			suspect.found = seen->diagnosis;
		if (cause(chain, &suspect))
			return true;
	}
	return false;
}

static bool cause_try(struct chain *chain, const struct jaco_requests_fault *fault, cause_fn *cause)
{
	return cause_try_service(chain, fault, fault->service, cause);
}

/* Services are in dependency order, so a database comes before an application that waits for it. */
static bool cause_try_backends(struct chain *chain, const struct jaco_requests_fault *fault,
			       const struct wire_deployment *record, cause_fn *cause)
{
	for (size_t i = 0; i < record->services.n; i++)
		if (!jaco_str_eq(record->services.v[i].name, fault->service) &&
		    cause_try_service(chain, fault, record->services.v[i].name, cause))
			return true;
	return false;
}

/* Continue with the explanation of @service, if none of its replicas serves. */
static bool cause_service_down(struct chain *chain, const struct jaco_requests_fault *fault,
			       const struct wire_service *service)
{
	const char *deployment = fault->deployment;
	struct jaco_report_progress p =
		jaco_report_service(chain->view, deployment, service, chain->arena);
	struct chain down = chain_begin(chain->view, chain->facts, chain->arena);

	down.deployment = deployment;
	if (p.ready || p.old_ready || !chain_service(&down, deployment, service->name))
		return false;
	for (size_t i = 0; i < down.n; i++)
		chain_add(chain, down.v[i].since, "%s", down.v[i].what);
	chain->output = down.output;
	/* Another service is only a guess, so the failing requests remain news of their own. */
	chain->is_result = down.remedy.text && jaco_str_eq(service->name, fault->service);
	if (down.remedy.text)
		chain_end(chain, down.code, down.remedy);
	else
		chain_remedy(chain, down.code ? down.code : "requests_failing",
			     "if it does not start, `jaco logs %s/%s` may show why", deployment,
			     service->name);
	return true;
}

static void cause_find(struct chain *chain, const struct jaco_requests_fault *fault,
		       const struct wire_deployment *record)
{
	static cause_fn *const causes[] = {cause_does_not_listen, cause_disk, cause_name,
					   cause_needed_service};

	if (fault->login) {
		chain_login_fault(chain, fault->login);
		return;
	}
	if (cause_try(chain, fault, cause_listens_elsewhere) ||
	    cause_service_down(chain, fault,
			       chain_find_service(chain->view, record->name, fault->service)))
		return;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(causes); i++)
		if (cause_try(chain, fault, causes[i]))
			return;
	for (size_t i = 0; i < record->services.n; i++) /* its database, for example */
		if (!record->services.v[i].one_shot &&
		    cause_service_down(chain, fault, &record->services.v[i]))
			return;
	if ((cause_is_main_well(chain, fault) &&
	     cause_try_backends(chain, fault, record, cause_canary)) ||
	    cause_try(chain, fault, cause_outside) ||
	    cause_try_backends(chain, fault, record, cause_hangs) ||
	    cause_try_backends(chain, fault, record, cause_restarted))
		return;
	if (!cause_try(chain, fault, cause_hangs) && !chain_ingress_timeout(chain, fault) &&
	    !cause_try(chain, fault, cause_logged) && !cause_try(chain, fault, cause_crash_loop))
		chain_remedy(chain, "requests_failing", "`jaco logs %s/%s` may show why",
			     fault->deployment, fault->service);
}

void chain_requests_fault(struct chain *chain, const struct jaco_requests_fault *fault)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(chain->view, fault->deployment);

	chain_add(chain, fault->since, "%s", fault->text);
	if (chain_ingress_fault(chain, fault))
		record = fault->slow ? NULL : fault->finding.release;
	else
		cause_find(chain, fault, record);
	if (!jaco_str_eq(chain->code, "slow_start") && !chain_has_served(chain, record, fault))
		chain_offer_rollback(chain, record, fault->service);
}

bool chain_requests(struct chain *chain, const char *deployment, const char *service,
		    const struct wire_route *route)
{
	size_t n;
	const struct jaco_requests_fault *faults =
		jaco_requests_faults(chain->view, deployment, chain->arena, &n);

	for (size_t i = 0; i < n; i++) {
		const struct jaco_requests_fault *fault = &faults[i];

		if (fault->is_note || (service && !jaco_str_eq(fault->service, service)) ||
		    (route && !fault->replica &&
		     (!jaco_str_eq(fault->domain, route->domain) ||
		      !jaco_str_eq(fault->path ? fault->path : "/", route->path))))
			continue;
		chain_requests_fault(chain, fault);
		return true;
	}
	return false;
}
