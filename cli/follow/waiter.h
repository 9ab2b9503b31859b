/* SPDX-License-Identifier: Apache-2.0
 *
 * waiter.h - the state of one wait for a deployment, shared by wait.c and the files that it
 * calls. */
#pragma once

#include "cli/command/cli.h"
#include "cli/terminal/progress.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/status/report/report.h"
#include "libjaco/status/report/shown.h"

struct waiter {
	struct cli *cli;
	const char *deployment;
	const char *service; /* NULL: all of them, or: */
	struct wire_strs some;
	const struct wire_applied *applied; /* the revision to wait for; NULL: the current one */
	uint64_t started_ms;                /* wall time: rollouts that ended before are history */
	struct jaco_shown *shown;           /* by replica generation */
	struct wire_strs absent;            /* the unreachable nodes that were named */
	bool is_done;
	bool has_looked;
	struct jaco_time began;
	struct jaco_time busy_at;    /* when a replica was last seen not ready */
	struct jaco_time rolled_at;  /* when a rollout of the deployment was last seen at work */
	struct jaco_time stalled_at; /* since when a replica fails, and none makes progress */
	bool has_unchecked;          /* a container runs that may not be ready yet */
	size_t n_wanted;             /* replicas of all services */
	bool has_failed;
	struct jaco_err failure;
	struct jaco_err explained;             /* the failure, with the state of the rollback */
	char replica[JACO_REPLICA_ID_MAX + 1]; /* that failed */
	char stuck[JACO_ERR_TEXT_MAX];         /* why it is not done */
	bool is_port_taken;                    /* by another program; nothing else is missing */
	struct jaco_time taken_since;
	bool must_last;            /* what has no check is watched for its rollout's monitor */
	struct jaco_time lasts_at; /* when that is over */
	bool is_lasting_told;
	struct progress progress;
	char moving[JACO_REPLICA_ID_MAX + 1]; /* a replica that could not start on its new node, */
	uint32_t moving_generation;           /* in this generation, */
	struct jaco_err move_failure;         /* and why */
};

static inline bool waiter_is_for(const struct waiter *waiter, const char *service)
{
	if (waiter->service)
		return jaco_str_eq(service, waiter->service);
	return waiter->some.n == 0 || wire_strs_has(&waiter->some, service);
}

/* --- waiter_print.c --- */

/* What a service waits for that is not in its desired state. */
const char *waiter_describe_stuck(const char *service, const struct jaco_report_progress *p,
				  struct jaco_arena *arena);

/* Update the line of @service on a terminal, or add one to a log. */
void waiter_print_service(struct waiter *waiter, const struct wire_service *service,
			  const struct jaco_report_progress *p, bool is_done,
			  struct jaco_arena *arena);

/* A symptom of a new container, a missing certificate, a slow start or a kept file does not end the
 * wait, but is worth a line. */
void waiter_print_delays(struct waiter *waiter, const struct jaco_view *view,
			 struct jaco_arena *arena);

/* Say that the release waits for its backups, and name each part that it continues without. */
void waiter_print_backups(struct waiter *waiter, const struct jaco_view *view,
			  struct jaco_arena *arena);

/* As with docker compose, the image of a tag is not pulled again: a surprise for a pipeline. */
void waiter_print_tags(struct waiter *waiter, const struct jaco_view *view,
		       struct jaco_arena *arena);

/* Say why the wait continues although all replicas run. */
void waiter_print_lasting(struct waiter *waiter);

/* Print the end of the log of the replica that failed. */
void waiter_print_last_lines(struct waiter *waiter);

/* --- waiter_failure.c --- */

/* Note which failures are older than the command, and whether the deployment makes progress.  Call
 * this for each view, before the other functions of this section. */
void waiter_observe(struct waiter *waiter, const struct jaco_view *view,
		    const struct wire_deployment *deployment, const struct wire_replica_row *rows,
		    size_t n, struct jaco_arena *arena);

/* Fail the wait if the worst replica of @service has failed, or cannot be expected to start. */
void waiter_check_service(struct waiter *waiter, const struct jaco_view *view,
			  const struct wire_deployment *deployment,
			  const struct wire_service *service, const struct jaco_report_progress *p,
			  struct jaco_arena *arena);

/* Whether the rollout of a service stands in the way; one that was given up since ends the wait. */
bool waiter_is_rolling(struct waiter *waiter, const struct jaco_view *view,
		       const struct wire_deployment *deployment, const char *service,
		       struct jaco_arena *arena);

/* A move has no rollout, and the old container counts as ready until schedd gives the move up. */
bool waiter_is_move_blocked(struct waiter *waiter, const struct wire_replica_row *rows, size_t n);

/* --- waiter_ports.c --- */

/* The last step: every ingress that is heard has taken the ports of the deployment. */
bool waiter_are_ports_open(struct waiter *waiter, const struct jaco_view *view,
			   struct jaco_arena *arena);

/* Whoever had the port may be about to end, and the ingress goes on trying. */
bool waiter_is_port_lost(const struct waiter *waiter);
