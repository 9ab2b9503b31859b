/* SPDX-License-Identifier: Apache-2.0
 *
 * pass.h - the state of the planning pass over one service, and the planner's internal interfaces.
 *
 * Each module listed here calls only those above it; plan.c calls them all. */
#pragma once

#include "daemons/schedd/plan.h"
#include "daemons/schedd/release/verdict.h"

/* The service being planned: working copies of its records. */
/* Why a replica has failed. */
struct pass_failure {
	const char *text;
	const struct wire_fault *fault; /* of the report that @text quotes, or NULL */
};

struct plan_pass {
	const struct world *world;
	struct plan *plan;
	struct placement *placement;
	const struct world_service *service; /* NULL: retired */
	const char *image;                   /* image for new replicas; NULL: not searched yet */
	bool is_ending;                      /* the replicas belong to a deleted deployment */
	bool has_woken;                      /* to a new release; the old one ran until it slept */
	const char *deployment, *name;
	const struct world_replica *before; /* the n_before stored replicas */
	size_t n_before;
	struct world_replica *work; /* copies in the same order, then new ones */
	bool *is_dropped;           /* per work entry: delete the record */
	const char **why;           /* per work entry: reason for the last change */
	size_t n_work, cap_work;
	struct world_rollout rollout; /* valid when has_rollout */
	bool has_rollout;
	uint64_t next_index;
	struct world_migration migration;
	enum jaco_deadline_symptom symptom; /* of the new containers that it has judged */
};

struct plan_op *plan_op(struct plan *plan, enum plan_what what, const char *why);

/* Return @text, or a copy in the plan's arena truncated to JACO_TEXT_MAX, a record's limit. */
const char *plan_text(struct plan *plan, const char *text);

/* Plan again at @ms, when the passage of time changes a decision. */
void plan_wake(struct plan *plan, int64_t ms);

/* Has @due_ms been reached?  If not, plan again at that time. */
bool plan_is_due(struct plan *plan, const struct world *world, int64_t due_ms);

/* Enter @phase now. */
void pass_enter(struct plan_pass *pass, size_t i, enum world_phase phase, const char *why);

/* Is a replica in @phase being replaced? */
bool pass_is_under_way(enum world_phase phase);

/* Is the service stopped or deleted, or does it have replicas of a deleted predecessor? */
bool pass_is_of_deleted(const struct world *world, const struct world_service *service);

/* Has a failure ended the rollout of the current revision? */
bool pass_is_stopped(const struct plan_pass *pass);

/* Has the user said that a failed container is replaced, whatever it has done to its data? */
bool pass_forbids_pause(const struct plan_pass *pass);

/* Does @shape match the service's current spec? */
bool pass_is_current(const struct plan_pass *pass, const struct world_shape *shape);

/* content.c: replicas of one revision run one image. */

/* The image that the replicas with the current spec run; "": unknown. */
const char *content_next(struct plan_pass *pass);

/* The current shape, pinned to the image that it runs, as a rollback target. */
struct world_shape content_keep(const struct plan_pass *pass, const struct world_replica *replica);

/* Has @replica another image than its predecessor?  @seen: its node's report, or NULL. */
bool content_is_new(const struct world_replica *replica, const struct world_observed *seen);

/* replica.c: compares one replica with its service, and fences it. */

/* Does the replica need replacing, because of a new spec or a restart request? */
bool replica_is_outdated(const struct plan_pass *pass, const struct world_replica *replica);
bool replica_is_running(const struct plan_pass *pass, const struct world_replica *replica);

/* How long a disconnected node may keep running a container of the service; 0: indefinitely,
 * because no other node will start it. */
int64_t replica_fence_ms(const struct plan_pass *pass);

/* Update the fence of @pass->work[i].  A fence that changed after placement counts only once the
 * node confirms it, because a disconnected node never sees the change. */
void replica_update_fence(struct plan_pass *pass, size_t i);

/* The promotion that has replaced the data of @shape without waiting for its node; or NULL. */
const struct world_operation *replica_find_takeover(const struct plan_pass *pass,
						    const struct world_shape *shape);

/* Without its synchronous standby, a primary cannot commit, whether or not it still runs. */
bool replica_is_disarmed(const struct plan_pass *pass, const struct world_shape *shape);

/* Could a member run the container of @shape indefinitely, because it has not seen the fence? */
bool replica_is_unfenced(const struct plan_pass *pass, const struct world_shape *shape);

/* Has the container of @shape on a possibly unreachable node definitely stopped?  Since @replica
 * entered its phase, any update that reaches the node tells it to stop the container.  If a node
 * was removed before it saw the fence, the user who removed it is responsible for it. */
bool replica_is_fenced_off(const struct plan_pass *pass, const struct world_replica *replica,
			   const struct world_shape *shape);

/* Does @replica stay with its earlier release when it moves or restarts?  It does while the current
 * one waits for a migration or has paused after one, since that release may be unable to start. */
bool replica_keeps_release(const struct plan_pass *pass, const struct world_replica *replica);

/* Is it outdated, and free to be updated? */
bool replica_is_superseded(const struct plan_pass *pass, const struct world_replica *replica);

/* Place @pass->work[i] on @node as a new generation of the service's current revision, or of the
 * release that it keeps.  A new replica gets the release that a running one keeps. */
void replica_place(struct plan_pass *pass, size_t i, size_t node);

/* progress.c: the status of a rollout. */

/* Is a rollout to the service's current revision in progress? */
bool progress_is_active(const struct plan_pass *pass);

/* Record that replacing @pass->work[i] failed with @reason.  This may stop the rollout; with
 * @is_migrated it is then paused, never rolled back. */
void progress_fail(struct plan_pass *pass, size_t i, const char *host, struct pass_failure reason,
		   bool is_migrated);

/* Pause the rollout for a replica that keeps running, and so does not count as failed. */
void progress_pause(struct plan_pass *pass, const char *host, struct pass_failure reason,
		    bool is_overdue);

/* Record why the rollout waits, with the code @held; a NULL @message clears it.  Returns true if
 * the wait has just begun. */
bool progress_wait(struct plan_pass *pass, const char *held, const char *message);

/* Record that a step waits because other replicas are down, as @why explains; NULL clears it. */
void progress_hold(struct plan_pass *pass, const char *why);

/* Record the symptom that this pass has found, if the rollout @was_active when it began. */
void progress_note_symptom(struct plan_pass *pass, bool was_active);

/* hold.c: whether a replica may stop while others of its service are down. */

/* Must @pass->work[i] keep serving because too many others are down?  The rollout names one. */
bool hold_must_wait(struct plan_pass *pass, size_t i);

/* Is it blocked until a lost node returns, which can take weeks? */
bool hold_needs_lost_node(const struct plan_pass *pass, size_t i);

/* Was @host removed, or has it been unreachable for longer than a reboot takes? */
bool hold_is_node_lost(const struct plan_pass *pass, const char *host);

/* Does the replica's successor take over its volumes, so that it must stop first? */
bool hold_passes_volumes(const struct plan_pass *pass, const struct world_replica *replica);

/* drain.c: lost and draining nodes, and replicas that must leave their node. */
void drain_nodes(struct plan *plan, const struct world *world);
void drain_lost(struct plan_pass *pass);
/* Does its old container stay on a lost node, to serve again if that returns first? */
bool drain_awaits_successor(const struct plan_pass *pass, const struct world_replica *replica);
/* Must it then keep serving, since nothing shows yet that its successor does? */
bool drain_doubts_successor(const struct plan_pass *pass, const struct world_replica *replica);
void drain_follow_absences(struct plan_pass *pass); /* last in a pass */
/* Why @replica cannot leave its node, or NULL.  This changes the service at hand of @placement. */
const char *drain_find_obstacle(struct placement *placement, const struct world_replica *replica);
bool drain_must_move(const struct plan_pass *pass, const struct world_replica *replica,
		     const char **out_why);

/* order.c: dependencies between services. */

/* The dependency that blocks the service's rollout, or NULL.  For example:
 * "migrate (service_completed_successfully)".  Without @is_change, a mere restart, only those
 * with `restart: true` count. */
const char *order_waits_for(const struct plan_pass *pass, bool is_change);

/* The same for a change of another @service of the deployment. */
bool order_delays(const struct plan_pass *pass, const struct world_service *service);

/* Has a rollout of the deployment's revision paused until a person acts? */
bool order_is_paused(const struct plan_pass *pass);

/* The services of the deployment, in name order; NULL follows the last. */
const struct world_service *order_first_service(const struct plan_pass *pass);
const struct world_service *order_next_service(const struct plan_pass *pass,
					       const struct world_service *service);
#define ORDER_FOREACH(pass, one)                                                                   \
	for (const struct world_service *one = order_first_service(pass); one;                     \
	     one = order_next_service(pass, one))

/* Does @service list @name in its depends_on? */
bool order_needs(const struct world_service *service, const char *name);

/* Must the service delay its own stop for dependent replicas that are still stopping? */
bool order_is_needed(const struct plan_pass *pass);

/* Must @replica, whose move off a draining node causes downtime, wait for its dependents on that
 * node to move first? */
bool order_must_move_later(const struct plan_pass *pass, const struct world_replica *replica);

/* migration.c: whether a release has migrated data. */

struct migration_finding {
	bool is_found;      /* the revision may be unable to use the data */
	const char *change; /* "db: the schema has changed"; NULL: it could not be inspected */
};

/* Update @pass->migration from what the nodes report. */
void migration_note(struct plan_pass *pass);

/* @replica is still starting after its whole timeout, so it may be migrating. */
void migration_note_slow(struct plan_pass *pass, const struct world_replica *replica);

/* Must the first container of a release wait, until the schemas from before it are known? */
bool migration_awaits_schemas(const struct plan_pass *pass);

/* Have the nodes look at the deployment's data, if it has any. */
void migration_ask(struct plan_pass *pass);

/* The same unless they were asked since @since_ms.  True while their answers are worth the wait. */
bool migration_awaits_look(struct plan_pass *pass, int64_t since_ms);

/* What any service of the deployment has done since @revision, or may be doing. */
struct migration_finding migration_find(const struct plan_pass *pass, uint64_t revision);

/* The @reason of a rollback, and that it keeps a compatible change of a schema. */
const char *migration_add_extension(const struct plan_pass *pass, const char *reason);

/* Has a task that nothing waits for run since @revision, and may it have changed data? */
bool migration_suspects_task(const struct plan_pass *pass, uint64_t revision);

/* Could the containers of @service have changed data that no look since the last question shows? */
bool migration_is_unseen(const struct plan_pass *pass, const struct world_service *service);

/* Has the data of @replica changed since its predecessor was current? */
bool migration_pins_replica(const struct plan_pass *pass, const struct world_replica *replica);

/* Is @replica a migration that has failed, and whose data could not be inspected? */
bool migration_is_half_done(const struct plan_pass *pass, const struct world_replica *replica);

/* Can a container of @service migrate files?  @seen may be NULL. */
bool migration_has_files(const struct world_service *service, const struct world_observed *seen);

/* Does a rollback replace @replica?  If that fails, the newer release returns. */
bool migration_is_rollback(const struct world_service *service,
			   const struct world_replica *replica);

/* Is the service's revision a rollback to before the last migration of its deployment? */
bool migration_is_crossing(const struct plan_pass *pass);

/* cause.c: what a release needs, and whether that is down. */

/* A proxy's own error may be about any service. */
struct verdict_cause cause_find(const struct plan_pass *pass, bool is_of_proxy);

/* Record in the rollout a service that is down and that its replicas have asked for.  They stop
 * asking in vain when it returns, but take longer to recover. */
void cause_note(struct plan_pass *pass);

/* work.c: whether a new container that does not serve is at work. */

/* @requests: those that reach @seen, directly or through its dependents. */
struct verdict_work work_weigh(const struct plan_pass *pass, const struct world_observed *seen,
			       const struct world_requests *requests);

/* Has a new container of another service an open transaction? */
bool work_is_elsewhere(const struct plan_pass *pass);

/* serving.c: gathers the requests of a new replica, for evidence.h. */

/* Which deadline the running container @seen of @replica has until it serves. */
enum jaco_deadline_symptom serving_find_symptom(const struct plan_pass *pass,
						const struct world_replica *replica,
						const struct world_observed *seen);

/* Does its check show a fault of a new release: status 500, or a port on a loopback address? */
bool serving_is_at_fault(const struct plan_pass *pass, const struct world_replica *replica,
			 const struct world_observed *seen);

/* How the replicas that a rollout is about to replace have served. */
struct world_baseline serving_baseline(const struct plan_pass *pass);

/* Does the new generation of @replica serve as well as the old ones?  Doubts end in time. */
struct verdict serving_judge(const struct plan_pass *pass, const struct world_replica *replica);
enum verdict_finding serving_compare(const struct plan_pass *pass,
				     const struct world_replica *replica);

/* Has the healthy container of @replica never served, and may it be changing data? */
bool serving_may_write(const struct plan_pass *pass, const struct world_replica *replica);

/* Must the old generation stay until the ingress has tried to connect to the new one? */
bool serving_awaits_check(const struct plan_pass *pass, const struct world_replica *replica);

/* Must the predecessor of the healthy @replica keep serving, for comparison and as a fallback? */
bool serving_needs_old(const struct plan_pass *pass, const struct world_replica *replica);

/* Call when it leaves.  If the verdict is complete, requests no longer decide the rollout. */
void serving_conclude(struct plan_pass *pass, const struct world_replica *replica);

/* Did the old replicas or the dependents serve requests, while @replica has none so far? */
bool serving_awaits_requests(const struct plan_pass *pass, const struct world_replica *replica);

/* Record in the rollout why it waits, if a verdict has been in doubt for a minute. */
void serving_note_doubt(struct plan_pass *pass);

/* For a container whose closed_port is set. */
const char *serving_describe_closed(const struct world_observed *seen, struct jaco_arena *arena);

/* Why its requests are VERDICT_BAD or VERDICT_DOUBTED. */
const char *serving_describe(const struct plan_pass *pass, const struct world_replica *replica);

/* facts.c: gathers what verdict.h needs, and puts it into words. */

/* Is the new container of @replica running, as far as is known, but not healthy yet? */
bool facts_is_starting(const struct plan_pass *pass, const struct world_replica *replica);

/* Also notes the symptom in @pass. */
enum verdict_finding facts_judge(struct plan_pass *pass, const struct world_replica *replica,
				 enum verdict_stage stage);

/* The same for a healthy container on which the new port of a route is closed. */
enum verdict_finding facts_judge_port(struct plan_pass *pass, const struct world_replica *replica);

/* Has @replica, whose release is on trial, a fault that began with that? */
bool facts_is_troubled(const struct plan_pass *pass, const struct world_replica *replica,
		       bool fails_requests);

/* Might the new container of @replica be changing data, so that it must keep running? */
bool facts_may_write(const struct plan_pass *pass, const struct world_replica *replica);

/* What follows if @replica is VERDICT_BAD, and the rollout could return to @revision, which may be
 * 0.  Without @replica: if the release has failed, and no container is to return. */
enum verdict_action facts_decide(struct plan_pass *pass, const struct world_replica *replica,
				 uint64_t revision);

/* Why the new container of @replica has failed; and the same with its name and node. */
struct pass_failure facts_describe(const struct plan_pass *pass,
				   const struct world_replica *replica);
struct pass_failure facts_name_failure(const struct plan_pass *pass,
				       const struct world_replica *replica);

/* @reason, and what has changed in the data since the revision that the rollout replaces. */
struct pass_failure facts_add_change(const struct plan_pass *pass, struct pass_failure reason);

/* replace.c: replaces a replica with its next generation. */
/* Is the draining container unused on all nodes, or has the drain timed out? */
bool replace_is_drained(const struct plan_pass *pass, const struct world_replica *replica);

/* Have all containers of a leaving replica stopped? */
bool replace_has_ended(const struct plan_pass *pass, const struct world_replica *replica);

/* Start replacing @pass->work[i]; false if it must wait.  Then advance it once per pass. */
bool replace_begin(struct plan_pass *pass, size_t i, const char *why);
void replace_advance(struct plan_pass *pass, size_t i);
/* Call off the replacements whose node went down during their start.  They begin again later. */
void replace_leave_down_nodes(struct plan_pass *pass);

/* trial.c: a release whose rollout has completed. */

/* The trial for a rollout that begins now, and that could return to @from_revision. */
struct world_trial trial_begin(const struct plan_pass *pass, uint64_t from_revision);

void trial_pass(struct plan_pass *pass);

/* routes.c: routes that get another service or port. */

/* Must the healthy container of @replica keep its revision, since a new port has not answered? */
bool routes_holds_back(const struct plan_pass *pass, const struct world_replica *replica);

/* Does the rollout wait for such a port? */
bool routes_are_awaited(const struct plan_pass *pass);

/* Does another service run that has served one of these routes? */
bool routes_has_predecessor(const struct plan_pass *pass);

/* Must a service that was removed from the files keep running, since it still serves a route? */
bool routes_keep_removed(const struct plan_pass *pass);

/* Fail the rollout for a port that stays closed, and switch the routes whose target answers. */
void routes_pass(struct plan_pass *pass);

/* rollout.c: replaces outdated replicas step by step. */
void rollout_pass(struct plan_pass *pass);
void rollout_leaving(struct plan_pass *pass);

/* withhold.c: takes the requests from failing replicas that no rollout will replace. */
void withhold_pass(struct plan_pass *pass);

/* Is the new container of @replica withheld, while the old one serves in its place? */
bool withhold_spares_old(const struct world_replica *replica);

/* restart.c: restart limits. */
void restart_pass(struct plan *plan, const struct world *world);

/* scale.c: adds and removes replicas to match the desired count. */
void scale_pass(struct plan_pass *pass);
void scale_leave(struct plan_pass *pass, size_t i, const char *why);

/* Add a replica with the next index; choose a node for a replica that has none. */
size_t scale_add(struct plan_pass *pass);
void scale_place(struct plan_pass *pass, size_t i);

/* sleep.c: services that stop without requests. */
void sleep_pass(struct plan *plan, const struct world *world);

/* Is a run of @job due, while a service with idle that it needs is not running yet? */
bool sleep_delays_job(const struct world *world, const struct world_service *job);

/* If the service wakes to a new release, give the replicas that were just placed the release that
 * ran last.  Call between scale_pass() and rollout_pass(). */
void sleep_resume(struct plan_pass *pass);

/* job.c: scheduled jobs. */
void job_pass(struct plan_pass *pass);
void job_drop_orphans(struct plan *plan, const struct world *world);
