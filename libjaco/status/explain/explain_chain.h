/* SPDX-License-Identifier: Apache-2.0
 *
 * explain_chain.h - builds a chain of causes, from the visible effect down to the root cause.
 *
 * Each explain_*.c handles one kind of object.  It adds a link for the problem, then either follows
 * the cause or ends the chain.  Only the first end counts, so a chain has one root cause.
 * explain_deployment.c follows causes from one service to the next. */
#pragma once

#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/explain/explain.h"
#include "libjaco/status/conditions/requests.h"

#define CHAIN_LINKS_MAX 32
#define CHAIN_DEPTH_MAX 8 /* dependent services to follow */

#define CHAIN_RELEASE_MS 600000 /* a release is a likely cause for this long */

struct chain {
	const struct jaco_view *view;
	const struct jaco_facts *facts; /* NULL: none */
	struct jaco_arena *arena;
	struct wire_explain_link *v;
	size_t n;
	const char *deployment; /* that the remedy is for; NULL: none */
	unsigned depth;     /* services followed so far */
	const char *code;   /* of the root cause; NULL: not found yet, or no problem */
	struct jaco_remedy remedy; /* empty: none is known, or none is needed */
	const char *service;       /* of the first link, if it lacks replicas; or NULL */
	const char *output;        /* of a container, which the last link quotes; or NULL */
	const struct wire_replica_row *row; /* the last replica followed; NULL: none */
	bool is_passing;                    /* the root cause resolves on its own */
	bool is_result;     /* the root cause is itself in the list of conditions */
};

struct chain chain_begin(const struct jaco_view *view, const struct jaco_facts *facts,
			 struct jaco_arena *arena);

/* Returns an empty list of conditions for the same cluster, reader and deployment. */
struct jaco_conditions chain_conditions(const struct chain *chain);

/* Append the next cause.  @since is 0 if unknown. */
void chain_add(struct chain *chain, uint64_t since, const char *fmt, ...) JACO_PRINTF(3, 4);

/* End the chain: the last link is the root cause, and has @remedy. */
void chain_end(struct chain *chain, const char *code, struct jaco_remedy remedy);
/* The same with a template (remedy.h).  Its arguments must be validated names or numbers. */
void chain_remedy(struct chain *chain, const char *code, const char *fmt, ...) JACO_PRINTF(3, 4);

/* End the chain: the last link is the root cause, and it resolves on its own.  After the deadline
 * for @code in deadlines.def, it is a fault instead. */
void chain_pass(struct chain *chain, const char *code);

/* Returns the explanation, root cause first.  @well is the text to use if the chain is empty. */
struct wire_explanation chain_finish(struct chain *chain, const char *subject, const char *well);

/* End the chain with the remedy for @row, which does not run because of @code.  Does nothing if no
 * row of remedies.def matches. */
void chain_remedy_replica(struct chain *chain, const struct wire_replica_row *row,
			  const char *code);

/* End the chain with the condition @one as its root cause. */
void chain_condition(struct chain *chain, const struct jaco_conditions_item *one);
/* End the chain with the condition that stops containers on @host.  False: there is none. */
bool chain_node(struct chain *chain, const char *host);
/* explain_replica.c.  Returns the service of the same deployment that causes the problem, for the
 * caller to follow next, or NULL if the chain has ended. */
const char *chain_replica(struct chain *chain, const struct wire_replica_row *row);
/* explain_placement.c: @replica has no node.  As above, but NULL may leave the chain open. */
const char *chain_placement(struct chain *chain, const struct wire_replica *replica,
			    const struct wire_service *service);
/* explain_deployment.c.  False: nothing is wrong. */
bool chain_service(struct chain *chain, const char *deployment, const char *service);
bool chain_deployment(struct chain *chain, const struct wire_deployment *deployment);
/* explain_job.c.  True if the last run failed or the schedule is invalid. */
bool chain_job(struct chain *chain, const char *deployment, const char *job);
/* If the job's last run was skipped, end the chain with the reason. */
void chain_skipped(struct chain *chain, const char *deployment, const char *job);
/* explain_cause.c: add @fault and its cause.  The chain always ends with a remedy. */
void chain_requests_fault(struct chain *chain, const struct jaco_requests_fault *fault);
/* The same for the first fault of @deployment; @service and @route narrow that down unless they are
 * NULL.  False: there is none. */
bool chain_requests(struct chain *chain, const char *deployment, const char *service,
		    const struct wire_route *route);
/* explain_login.c: end the chain if the login service @auth has no replica.  False: it has one. */
bool chain_login_down(struct chain *chain, const struct wire_route_auth *auth);
/* End the chain with the reason why requests fail at @auth. */
void chain_login_fault(struct chain *chain, const struct wire_route_auth *auth);
/* explain_ingress.c: end the chain if the ingress knows the cause of @fault. */
bool chain_ingress_fault(struct chain *chain, const struct jaco_requests_fault *fault);
/* The same if it has ended the requests itself, for a reason that nothing else explains. */
bool chain_ingress_timeout(struct chain *chain, const struct jaco_requests_fault *fault);
/* explain_outside.c: end the chain with a fault of the mesh, a bridge, DNS or the forwarding rules
 * that affects @row.  False: there is none. */
bool chain_node_network(struct chain *chain, const struct wire_replica_row *row);
/* The same for another deployment that is stopped, down or just released.  @errors: see needs.h. */
bool chain_neighbour(struct chain *chain, const struct wire_replica_row *row, const char *errors);
/* conditions_silent.c: the same for the first fault of jaco_conditions_silent_add(). */
bool chain_silent(struct chain *chain, const struct wire_deployment *record, const char *service);
/* explain_cert.c */
bool chain_cert(struct chain *chain, const char *domain);

/* Explain one route or certificate.  @chain must be empty. */
struct wire_explanation explain_route(struct chain *chain, const struct wire_route *route);
struct wire_explanation explain_cert(struct chain *chain, const char *domain,
				     const struct wire_route *route);
/* explain_job.c: the status line of a healthy job; the replica of its current run, or NULL. */
const char *explain_job_well(const struct chain *chain, const char *deployment, const char *job);
const char *explain_job_run(const struct chain *chain, const char *deployment, const char *job);

const struct wire_service *chain_find_service(const struct jaco_view *view, const char *deployment,
					      const char *service);

/* Returns the failed rollout of @service to the current revision, or to the revision that the
 * current one rolled back; NULL if there is none. */
const struct wire_rollout *chain_find_failed(const struct jaco_view *view,
					     const struct wire_deployment *deployment,
					     const char *service);

/* Does @service have fewer ready replicas than desired?  Always false once the chain has followed
 * CHAIN_DEPTH_MAX services. */
bool chain_is_short(const struct chain *chain, const char *deployment, const char *service);

/* Has the current revision just replaced a release that served?  Not if it has migrated data, since
 * a rollback is unsafe advice then. */
bool chain_is_new_release(const struct chain *chain, const struct wire_deployment *record);

/* Add the rollback of a recent release of @record to the @remedy for a fault of @service.  @record
 * and @service may be NULL. */
void chain_add_rollback(struct jaco_remedy *remedy, const struct jaco_view *view,
			const struct wire_deployment *record, const char *service,
			struct jaco_arena *arena);

/* The same for a chain that has ended, unless its cause is outside the deployment. */
void chain_offer_rollback(struct chain *chain, const struct wire_deployment *record,
			  const char *service);

/* Did @fault begin long after the trials of all releases of @record, which may be NULL? */
bool chain_has_served(const struct chain *chain, const struct wire_deployment *record,
		      const struct jaco_requests_fault *fault);

/* Has @row started a short time ago, for a reboot or a takeover and not for a release? */
bool chain_may_be_restarting(const struct chain *chain, const struct wire_replica_row *row);
