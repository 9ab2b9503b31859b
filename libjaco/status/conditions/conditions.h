/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions.h - lists all problems of a cluster.  Pure over a view.
 *
 * conditions.def has the messages, and conditions_<subject>.c detects the conditions.  Status,
 * explain, doctor, the dashboard, hooks and exit statuses all rely on this list alone. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/base/strmap.h"
#include "libjaco/daemon/view.h"
#include "libjaco/status/remedy.h"

enum jaco_conditions_id {
#define CONDITION(id, ...) JACO_CONDITIONS_##id,
#include "libjaco/status/conditions.def"
	JACO_CONDITIONS_END
};

enum jaco_conditions_stops {
	JACO_STOPS_CONTAINERS, /* containers on the node do not start or are not managed */
	JACO_STOPS_REQUESTS,   /* external requests to the node fail */
	JACO_STOPS_OTHER,
	JACO_STOPS_NOTHING, /* only a note, usually about a deliberate setting */
};

struct jaco_conditions_item {
	enum jaco_conditions_id id;
	enum jaco_conditions_stops stops;
	const char *key;        /* stable while the condition lasts: "node n2" */
	const char *code;       /* as shown by jaco explain */
	const char *host;       /* the affected node, or NULL */
	const char *deployment; /* the affected deployment, or NULL */
	const char *domain;     /* for certificate conditions, else NULL */
	const char *service;    /* its service that lacks replicas, or NULL */
	const char *name;       /* any other subject, or NULL */
	const char *effect;     /* what users notice */
	const char *cause;
	const char *output;        /* of a container, which the cause quotes; or NULL */
	struct jaco_remedy remedy; /* empty: none is known, or none is needed */
	uint64_t bytes, total;     /* progress of an operation */
	uint64_t since;     /* 0: unknown */
	uint32_t port;      /* the affected port, or 0 */
	bool is_note;       /* not a fault */
	bool is_passing;    /* resolves on its own, and its deadline has not passed */
	bool is_excused;    /* no fault during a planned outage; an earlier alarm has not ended */
	bool is_result;     /* caused by another condition in the list */
};

/* Facts that come from RPC calls instead of the view. */
struct jaco_facts {
	const struct wire_cluster_info *cluster; /* for its alarms; NULL: unknown */
	const char *removed;                /* why this node is no member; replaces its alarms */
	const struct wire_cert_list *certs; /* NULL: unknown */
	const struct wire_top_report *top;  /* lists unresponsive daemons; NULL: unknown */
	struct wire_strs scope;             /* deployments that the reader may see; empty: all */
	bool is_overview;                   /* it needs no rows of replicas, routes and ports */
	/* The deployments that are known to have no condition, by name.  For a report, the values
	 * are their wire_deployment_row, and it has no rows of replicas.  May be NULL. */
	const struct jaco_strmap *calm;
};

struct jaco_conditions {
	const struct jaco_view *view;
	const struct jaco_facts *facts; /* NULL: none */
	struct jaco_arena *arena;
	const char *deployment;         /* that the remedies being added are for, or NULL */
	struct jaco_conditions_item *v; /* most noticeable to users first */
	size_t n;
};

/* conditions.c: list all conditions.  With @deployment, list only those that affect it or the nodes
 * of its replicas. */
struct jaco_conditions jaco_conditions_list(const struct jaco_view *view,
					    const struct jaco_facts *facts, const char *deployment,
					    struct jaco_arena *arena);

/* conditions_sift.c: for a view whose changes keep jaco_facts.calm up to date. */
jaco_view_sift_fn jaco_conditions_sift;

/* Is it a fault?  That does not depend on whether it has a remedy. */
bool jaco_conditions_item_needs_action(const struct jaco_conditions_item *one);

/* Format as "effect: cause" and as "effect: cause; remedy". */
const char *jaco_conditions_item_what(const struct jaco_conditions_item *one,
				      struct jaco_arena *arena);
const char *jaco_conditions_item_text(const struct jaco_conditions_item *one,
				      struct jaco_arena *arena);

/* --- for conditions_<subject>.c --- */

/* Add the condition @id.  @name and @cause fill its templates and may be NULL.
 * The returned pointer is valid until the next condition is added. */
struct jaco_conditions_item *jaco_conditions_item_add(struct jaco_conditions *list,
						      enum jaco_conditions_id id, const char *host,
						      const char *name, const char *cause,
						      uint64_t since);
/* The same for a daemon's @fault; its @text counts only if the fault is NULL or unknown. */
struct jaco_conditions_item *jaco_conditions_item_report(struct jaco_conditions *list,
							 enum jaco_conditions_id id,
							 const char *host, const char *name,
							 const char *text,
							 const struct wire_fault *fault);
/* Returns the remedy of @template for this list's reader and deployment; see remedy.h. */
struct jaco_remedy jaco_conditions_item_remedy(const struct jaco_conditions *list,
					       const char *template, const char *const *values);

/* The remedy for @node, whose machine runs although it is unreachable. */
struct jaco_remedy jaco_conditions_item_unblock(const struct jaco_conditions *list,
						const struct wire_node *node);

/* Make @one a note if a planned outage may be its cause; see planned.h. */
void jaco_conditions_item_excuse(const struct jaco_conditions *list,
				 struct jaco_conditions_item *one);

/* The same for the planned event @what, which may be NULL. */
void jaco_conditions_item_excuse_by(const struct jaco_conditions *list,
				    struct jaco_conditions_item *one, const char *what);

/* Add the alarms of the cluster status about @host; if it is NULL, those about no single node. */
void jaco_conditions_item_alarms(struct jaco_conditions *list, const char *host);
/* Returns the condition for a lost majority, or NULL.  It is not added to @list. */
const struct jaco_conditions_item *
jaco_conditions_item_no_majority(const struct jaco_conditions *list);

/* May the reader see @deployment?  @facts may be NULL. */
bool jaco_conditions_item_is_visible(const struct jaco_facts *facts, const char *deployment);

/* Is a replica of @deployment ("": any; "shop/web": of that service) placed on @host? */
bool jaco_conditions_item_has_replicas(const struct jaco_view *view, const char *host,
				       const char *deployment);

/* Add all conditions of @host, even if it is no longer a member. */
void jaco_conditions_node_add(struct jaco_conditions *list, const char *host);
/* Add only the note that @host is overloaded, if new replicas avoid it. */
void jaco_conditions_overload_add(struct jaco_conditions *list, const char *host);
void jaco_conditions_network_add(struct jaco_conditions *list, const char *host);
/* Returns when @daemon on @host stopped responding; 0 if it responds or @host is lost. */
uint64_t jaco_conditions_node_silent(const struct jaco_view *view, const char *host,
				     const char *daemon);
void jaco_conditions_requests_add(struct jaco_conditions *list, const char *deployment);
void jaco_conditions_replica_add(struct jaco_conditions *list, const char *deployment);
/* Add the ports that no longer answer and the names that are gone; @service may be NULL. */
void jaco_conditions_silent_add(struct jaco_conditions *list, const struct wire_deployment *record,
				const char *service);
/* Add the notes about containers that have been starting for more than a minute. */
void jaco_conditions_slow_add(struct jaco_conditions *list, const char *deployment);
void jaco_conditions_job_add_off(struct jaco_conditions *list,
				 const struct wire_deployment *record);
void jaco_conditions_job_add(struct jaco_conditions *list, const char *deployment,
			     const struct wire_service *job);
/* @cron must belong to a backup job. */
void jaco_conditions_backup_add(struct jaco_conditions *list, const struct wire_cron *cron);
/* Add the missing data of @deployment, or only that of @service if it is not NULL. */
void jaco_conditions_missing_add(struct jaco_conditions *list, const char *deployment,
				 const char *service);
/* Add the notes about data on unreachable nodes. */
void jaco_conditions_away_add(struct jaco_conditions *list, const struct wire_deployment *record);
void jaco_conditions_standby_add(struct jaco_conditions *list,
				 const struct wire_deployment *record);
void jaco_conditions_protect_add(struct jaco_conditions *list,
				 const struct wire_deployment *record);
/* Add only that the standby of @service should take over.  False: it should not, or has none. */
bool jaco_conditions_takeover_add(struct jaco_conditions *list,
				  const struct wire_deployment *record, const char *service);
void jaco_conditions_deployment_add(struct jaco_conditions *list,
				    const struct wire_deployment *record);
void jaco_conditions_operation_add(struct jaco_conditions *list,
				   const struct wire_deployment *record);
void jaco_conditions_loss_add(struct jaco_conditions *list, const struct wire_deployment *record);
void jaco_conditions_outside_add(struct jaco_conditions *list,
				 const struct wire_deployment *record);
void jaco_conditions_spread_add(struct jaco_conditions *list, const struct wire_deployment *record);
void jaco_conditions_certificate_add(struct jaco_conditions *list, const char *deployment);
void jaco_conditions_dashboard_add(struct jaco_conditions *list);
void jaco_conditions_domain_add(struct jaco_conditions *list);

struct jaco_kept_files;

/* Which nodes keep which files of @service, and for how long. */
const char *jaco_conditions_outside_describe(const struct jaco_kept_files *all, const char *service,
					     struct jaco_arena *arena);
