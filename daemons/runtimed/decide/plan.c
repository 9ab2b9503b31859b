/* SPDX-License-Identifier: Apache-2.0
 *
 * plan.c - chooses the next step of a replica, with one function per situation.  Nothing is removed
 * while the view is stale: a replica that is missing from it may just be newer. */
#include "daemons/runtimed/decide/plan.h"

#include <string.h>

#include "daemons/runtimed/decide/last_output.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/err.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/ids.h"

#define SIGNAL_EXIT 128 /* shells and engines report 128 + signal */
#define STARTS_MAX  3   /* consecutive failed starts before the container is recreated */

#define CONFIRMATION "the cluster to confirm that it runs nowhere else"

const char *plan_step_name(enum plan_step step)
{
	static const char *const names[] = {
		[PLAN_NOTHING] = "nothing",   [PLAN_LEASE] = "lease",
		[PLAN_NETWORKS] = "networks", [PLAN_LOOK] = "look",
		[PLAN_PULL] = "pull",         [PLAN_CREATE] = "create",
		[PLAN_START] = "start",       [PLAN_JOIN] = "join",
		[PLAN_RESTART] = "restart",   [PLAN_STOP] = "stop",
		[PLAN_DELETE] = "delete",     [PLAN_FORGET] = "forget",
		[PLAN_RELOAD] = "reload",     [PLAN_FIND_DATA] = "find data",
		[PLAN_UNPACK] = "unpack",     [PLAN_PAUSE] = "pause",
		[PLAN_RESUME] = "resume",
	};

	JACO_ASSERT(step < PLAN_STEP_END);
	return names[step];
}

static void plan_set(struct plan_decision *d, enum plan_step step, enum jaco_replica_state state)
{
	d->step = step;
	d->state = state;
}

/* Wait in @state until @retry_ms, or for an event if that is 0. */
static void plan_wait(struct plan_decision *d, enum jaco_replica_state state, int64_t retry_ms,
		      const char *what)
{
	plan_set(d, PLAN_NOTHING, state);
	d->reason.retry_ms = retry_ms;
	jaco_str_copy(d->reason.waits_for, sizeof(d->reason.waits_for), what);
}

/* @wait_ms: the delay between the exit and the restart; 0: none. */
static void plan_describe_exit(const struct plan_facts *f, int64_t wait_ms,
			       struct replica_reason *reason)
{
	const char *code = jaco_code_name(JACO_CONTAINER_EXITED);
	char length[JACO_DURATION_TEXT_BYTES], wait[64] = "";

	if (wait_ms > 0) {
		jaco_duration_render(length, wait_ms);
		(void)jaco_str_format(wait, sizeof(wait), ", restarting after %s", length);
	}
	if (f->container_error && *f->container_error) {
		replica_reason_set(reason, code, "could not be started: %s", f->container_error);
	} else if (f->is_fenced_out) {
		replica_reason_set(reason, jaco_code_name(JACO_QUORUM_LOST),
				   "killed by the watchdog, because this node could not confirm "
				   "that it may run the replica%s",
				   wait);
	} else if (f->was_stopped && !f->start_error) {
		replica_reason_set(reason, JACO_REPLICA_RESTARTING,
				   "stopped by JACO, and starts again");
	} else if (f->oom_killed) {
		replica_reason_set(reason, code, "ran out of memory and was killed by the kernel%s",
				   wait);
		reason->fault = JACO_FAULTS_OUT_OF_MEMORY;
	} else if (f->has_lost_engine && (f->exit_code == 0 || f->exit_code > SIGNAL_EXIT)) {
		replica_reason_set(reason, code, "stopped when its container engine restarted%s",
				   wait);
		reason->fault = JACO_FAULTS_ENGINE_RESTARTED;
	} else {
		if (f->exit_code > SIGNAL_EXIT && f->exit_code < SIGNAL_EXIT + 65)
			replica_reason_set(reason, code, "ended by signal %d%s",
					   f->exit_code - SIGNAL_EXIT, wait);
		else
			replica_reason_set(reason, code, "exited with status %d%s", f->exit_code,
					   wait);
		replica_reason_quote(reason, JACO_FAULTS_EXITED,
				     f->last_words ? f->last_words : "");
	}
}

/* The ready gate: no process starts before the firewall and DNS have applied its subnets. */
static bool plan_is_gate_open(const struct plan_facts *f, struct plan_decision *d,
			      enum jaco_replica_state state)
{
	bool firewall = f->firewall_is_ready && f->firewall_revision >= f->gate_revision;
	bool dns = f->dns_revision >= f->gate_revision;

	if (f->gate_revision == 0 || (firewall && dns))
		return true;
	plan_wait(d, state, 0, firewall ? "dns" : dns ? "firewall" : "firewall and dns");
	replica_reason_set(&d->reason, "isolation_pending",
			   "%s on this node %s not applied its subnet (revision %llu) yet",
			   d->reason.waits_for, firewall != dns ? "has" : "have",
			   (unsigned long long)f->gate_revision);
	return false;
}

/* The state to show while the replica waits for a start or restart. */
static enum jaco_replica_state plan_waiting_state(const struct replica *r)
{
	return r->restarts > 0 || r->restart.count > 0 ? JACO_REPLICA_DEGRADED
						       : JACO_REPLICA_PENDING;
}

static void plan_wait_for_owner(const struct plan_facts *f, struct plan_decision *d,
				enum jaco_replica_state waiting)
{
	plan_wait(d, waiting, 0, f->owner);
	replica_reason_set(&d->reason, jaco_code_name(JACO_DEPENDS_ON_UNMET),
			   "waits for %s, whose namespaces it shares, to run on this node",
			   f->owner);
}

/* Show the engine's error message until a start succeeds. */
static void plan_report_start_error(const struct plan_facts *f, struct plan_decision *d)
{
	replica_reason_set(&d->reason, jaco_code_name(JACO_DOCKER_ERROR), "%s",
			   f->start_error ? f->start_error : "the engine refused");
}

/* False while backing off after a failed start; @d then has the reason. */
static bool plan_may_retry_start(const struct replica *r, const struct plan_facts *f,
				 int64_t now_ms, struct plan_decision *d,
				 enum jaco_replica_state waiting)
{
	if (backoff_is_due(&r->start, now_ms))
		return true;
	plan_wait(d, waiting, r->start.next_ms, "another try");
	plan_report_start_error(f, d);
	return false;
}

/* The engine would put an empty volume or directory in the place of missing data. */
static void plan_find_data(const struct plan_facts *f, int64_t now_ms, struct plan_decision *d,
			   enum jaco_replica_state waiting)
{
	if (f->needs_view) {
		plan_wait(d, waiting, 0, "the cluster's state");
		return;
	}
	plan_wait(d, waiting, f->data_retry_ms, f->missing_data ? f->missing_data : "its data");
	if (f->missing_data)
		replica_reason_set(&d->reason, JACO_REPLICA_DATA_MISSING, "its data is missing");
	if (now_ms >= f->data_retry_ms) {
		plan_set(d, PLAN_FIND_DATA, waiting);
		d->reason.retry_ms = 0;
	}
}

static void plan_start(const struct plan_facts *f, int64_t now_ms, struct plan_decision *d,
		       enum jaco_replica_state waiting)
{
	if (f->owner) {
		plan_wait_for_owner(f, d, waiting);
		return;
	}
	if (f->unmet) {
		plan_wait(d, waiting, 0, f->unmet);
		replica_reason_set(&d->reason, jaco_code_name(JACO_DEPENDS_ON_UNMET),
				   "waits for %s", f->unmet);
		return;
	}
	if (f->is_held) {
		plan_wait(d, waiting, 0, "its turn");
		replica_reason_set(&d->reason, JACO_REPLICA_PREPARED,
				   "ready; waiting for the previous container to stop");
		return;
	}
	/* Two databases in one directory would corrupt it. */
	if (f->is_data_in_use) {
		plan_wait(d, waiting, 0, "its data");
		replica_reason_set(&d->reason, JACO_REPLICA_DATA_IN_USE,
				   "waiting for the previous container to stop, since the two must "
				   "not run at the same time");
		return;
	}
	if (f->is_data_taken) {
		plan_wait(d, waiting, 0, "its data");
		replica_reason_set(&d->reason, JACO_REPLICA_DATA_IN_USE,
				   "a container of docker compose or Swarm uses its data: stop it");
		return;
	}
	if (f->needs_data)
		plan_find_data(f, now_ms, d, waiting);
	else if (plan_is_gate_open(f, d, waiting))
		plan_set(d, PLAN_START, JACO_REPLICA_STARTING);
}

static void plan_exited(const struct replica *r, const struct plan_facts *f, int64_t now_ms,
			struct plan_decision *d)
{
	bool is_waiting;

	if (!f->is_inspected) {
		plan_set(d, PLAN_NOTHING, r->state); /* wait for the pending inspection */
		d->reason = r->reason;
		return;
	}
	if (f->exit_code == 0 && f->is_zero_final) {
		plan_set(d, PLAN_NOTHING, JACO_REPLICA_COMPLETED);
		return;
	}
	if (f->is_left_stopped) {
		plan_set(d, PLAN_NOTHING, JACO_REPLICA_DEGRADED);
		replica_reason_set(&d->reason, JACO_REPLICA_LEFT_STOPPED,
				   "stopped by docker stop, and its policy is unless-stopped");
		return;
	}
	if (now_ms < f->words_ms) {
		plan_set(d, PLAN_NOTHING, r->state);
		d->reason = r->reason;
		d->reason.retry_ms = f->words_ms;
		return;
	}
	is_waiting = !r->is_exhausted && !backoff_is_due(&r->restart, now_ms);
	/* A container that was stopped for being unhealthy keeps that reason. */
	if (r->state == JACO_REPLICA_DEGRADED &&
	    jaco_str_eq(r->reason.code, jaco_code_name(JACO_HEALTH_GATE_FAILED))) {
		d->reason = r->reason;
		d->reason.waits_for[0] = '\0';
		d->reason.retry_ms = 0;
	} else {
		plan_describe_exit(f, is_waiting ? r->restart.wait_ms : 0, &d->reason);
	}
	if (r->is_exhausted) {
		plan_set(d, PLAN_NOTHING, JACO_REPLICA_FAILED);
		if (f->restart_budget > 0)
			d->reason.code = jaco_code_name(JACO_RESTART_EXHAUSTED);
		return;
	}
	if (is_waiting) {
		plan_wait(d, JACO_REPLICA_DEGRADED, r->restart.next_ms, "restart");
		return;
	}
	if (!backoff_is_due(&r->start, now_ms)) {
		plan_wait(d, JACO_REPLICA_DEGRADED, r->start.next_ms, "another try");
		return;
	}
	if (f->may_engine_end) {
		plan_wait(d, JACO_REPLICA_DEGRADED, now_ms + 1000, "the engine");
		return;
	}
	/* Engine state left over from an earlier run can block a container permanently ("failed to
	 * start shim: mkdir ...: file exists").  A new container has no such state. */
	if (r->start.count >= STARTS_MAX && f->view_is_current) {
		plan_set(d, PLAN_DELETE, JACO_REPLICA_DEGRADED);
		return;
	}
	plan_start(f, now_ms, d, JACO_REPLICA_DEGRADED);
	d->state = JACO_REPLICA_DEGRADED; /* until the engine has started it */
}

/* The output of a check may be the body of a response, and a status has one line. */
static void plan_flatten_reason(struct replica_reason *reason)
{
	char *output = reason->message + reason->output_at;

	last_output_sanitize(output);
	for (size_t n = strlen(output); n > 0 && output[n - 1] == ' '; n--)
		output[n - 1] = '\0';
}

static void plan_unhealthy(const struct replica *r, const struct plan_facts *f, int64_t now_ms,
			   struct plan_decision *d)
{
	bool is_left_running = f->spared_ms == INT64_MAX;
	bool is_busy = f->is_slowed && r->health.busy_ms;
	enum jaco_faults_id fault = r->health.fault ? r->health.fault
				    : is_busy       ? JACO_FAULTS_CHECK_SLOW
						    : JACO_FAULTS_UNHEALTHY;

	replica_reason_set(&d->reason, jaco_code_name(JACO_HEALTH_GATE_FAILED), "unhealthy%s%s",
			   is_left_running || is_busy ? ", left running" : "",
			   f->is_attended ? " while jaco exec runs in it"
			   : is_busy      ? " on a busy node"
					  : "");
	replica_reason_quote(&d->reason, fault, *r->health.output ? r->health.output : "no answer");
	plan_flatten_reason(&d->reason);
	if (is_left_running || f->is_slowed) {
		plan_set(d, PLAN_NOTHING, JACO_REPLICA_DEGRADED);
		return;
	}
	if (now_ms < f->spared_ms) {
		plan_wait(d, JACO_REPLICA_DEGRADED, f->spared_ms, "restart");
		return;
	}
	if (r->is_exhausted) {
		plan_set(d, PLAN_NOTHING, JACO_REPLICA_FAILED);
		d->reason.code = jaco_code_name(JACO_RESTART_EXHAUSTED);
		return;
	}
	if (!backoff_is_due(&r->restart, now_ms)) {
		plan_wait(d, JACO_REPLICA_DEGRADED, r->restart.next_ms, "restart");
		return;
	}
	if (f->no_turn) {
		plan_wait(d, JACO_REPLICA_DEGRADED, f->turn_ms, f->no_turn);
		return;
	}
	plan_set(d, PLAN_RESTART, JACO_REPLICA_DEGRADED);
}

/* Handle a running container that has lost a network or a shared namespace.  False: it has not. */
static bool plan_disconnected(const struct replica *r, const struct plan_facts *f, int64_t now_ms,
			      struct plan_decision *d)
{
	if (f->owner) {
		plan_wait_for_owner(f, d, JACO_REPLICA_DEGRADED);
	} else if (f->is_left) {
		plan_set(d, PLAN_RESTART, JACO_REPLICA_DEGRADED);
		replica_reason_set(&d->reason, "", "the container whose namespaces it shares was "
						   "started again");
	} else if (f->lost_network) {
		plan_set(d,
			 !f->has_addresses  ? PLAN_LEASE
			 : !f->has_networks ? PLAN_NETWORKS
					    : PLAN_JOIN,
			 JACO_REPLICA_DEGRADED);
		if (!backoff_is_due(&r->engine, now_ms))
			plan_wait(d, JACO_REPLICA_DEGRADED, r->engine.next_ms, "another try");
		replica_reason_set(&d->reason, jaco_code_name(JACO_DOCKER_ERROR),
				   "it was disconnected from its network %s%s%s", f->lost_network,
				   f->step_error ? ": " : "", f->step_error ? f->step_error : "");
		d->reason.fault = f->step_fault ? f->step_fault : JACO_FAULTS_DISCONNECTED;
	} else {
		return false;
	}
	return true;
}

static void plan_reload(const struct replica *r, const struct plan_facts *f, int64_t now_ms,
			struct plan_decision *d)
{
	if (d->step != PLAN_NOTHING || !f->has_new_secrets)
		return;
	if (backoff_is_due(&r->engine, now_ms)) {
		d->step = PLAN_RELOAD;
		return;
	}
	if (d->state != JACO_REPLICA_RUNNING)
		return; /* the health failure is the more important reason */
	d->reason.retry_ms = r->engine.next_ms;
	replica_reason_set(&d->reason, f->step_code, "it still has its previous secrets: %s",
			   f->step_error ? f->step_error : "the engine refused");
}

static void plan_up(const struct replica *r, const struct plan_facts *f, int64_t now_ms,
		    struct plan_decision *d)
{
	if (f->container == ENGINE_PAUSED) {
		plan_set(d, PLAN_NOTHING, JACO_REPLICA_DEGRADED);
		replica_reason_set(&d->reason, jaco_code_name(JACO_DOCKER_ERROR),
				   "paused by docker pause; unpause it to continue");
		d->reason.fault = JACO_FAULTS_PAUSED;
		return;
	}
	if (plan_disconnected(r, f, now_ms, d))
		return;
	switch (r->health.verdict) {
	case HEALTH_UNKNOWN:
		plan_set(d, PLAN_NOTHING, JACO_REPLICA_STARTING);
		if (jaco_str_eq(r->reason.code, jaco_code_name(JACO_CONTAINER_EXITED)) ||
		    jaco_str_eq(r->reason.code, jaco_code_name(JACO_HEALTH_GATE_FAILED))) {
			d->reason = r->reason; /* keep the cause of the restart until healthy */
		} else if (r->health.output[0]) {
			replica_reason_set(&d->reason, "", "not healthy yet: %s", r->health.output);
			plan_flatten_reason(&d->reason);
			d->reason.fault = r->health.fault;
		}
		return;
	case HEALTH_GOOD:
		plan_set(d, PLAN_NOTHING, JACO_REPLICA_RUNNING);
		plan_reload(r, f, now_ms, d);
		return;
	case HEALTH_BAD:
		plan_unhealthy(r, f, now_ms, d);
		plan_reload(r, f, now_ms, d); /* the old secrets may be the cause */
		return;
	}
}

static void plan_report_pull_error(const struct plan_facts *f, struct plan_decision *d)
{
	replica_reason_set(&d->reason,
			   jaco_code_name(f->pull_code ? f->pull_code : JACO_IMAGE_PULL_FAILED),
			   "%s", f->pull_error ? f->pull_error : "the pull failed");
	d->reason.fault = f->pull_fault;
}

static void plan_create(const struct plan_facts *f, struct plan_decision *d,
			enum jaco_replica_state state)
{
	if (!f->missing_certificate) {
		plan_set(d, PLAN_CREATE, state);
		return;
	}
	plan_wait(d, JACO_REPLICA_PENDING, 0, f->missing_certificate);
	replica_reason_set(&d->reason, JACO_REPLICA_CERTIFICATE_MISSING,
			   "waits for the certificate of %s", f->missing_certificate);
}

/* Like a pull, this does not count against the timeout of a rollout. */
static void plan_files(const struct plan_facts *f, struct plan_decision *d)
{
	bool has_failed = f->files_error && !f->files_progress;

	plan_set(d, PLAN_UNPACK, has_failed ? JACO_REPLICA_PENDING : JACO_REPLICA_PULLING);
	d->reason.retry_ms = f->files_retry_ms;
	if (has_failed)
		replica_reason_set(&d->reason, jaco_code_name(JACO_IMAGE_PULL_FAILED), "%s",
				   f->files_error);
	else
		replica_reason_set(&d->reason, "", "mounted files%s%s",
				   f->files_progress ? " " : "",
				   f->files_progress ? f->files_progress : "");
}

static void plan_image(const struct replica *r, const struct plan_facts *f, int64_t now_ms,
		       struct plan_decision *d)
{
	bool wants_pull = f->pull_policy == JACO_PULL_ALWAYS && !f->is_pulled;
	/* A rollout does not count pull time, so keep this state until the container is created. */
	enum jaco_replica_state state = r->state == JACO_REPLICA_PULLING ? JACO_REPLICA_PULLING
									 : JACO_REPLICA_PENDING;

	if (f->lacks_imaged && (f->image != PLAN_IMAGE_PRESENT || wants_pull)) {
		plan_wait(d, state, 0, PLAN_IMAGED);
		return;
	}
	if (f->image == PLAN_IMAGE_UNKNOWN) {
		plan_set(d, PLAN_LOOK, f->pull_error ? JACO_REPLICA_PENDING : state);
		if (f->pull_error) /* the last error probably still applies */
			plan_report_pull_error(f, d);
		return;
	}
	if (f->image == PLAN_IMAGE_PRESENT && !wants_pull && f->image_foreign) {
		plan_wait(d, JACO_REPLICA_PENDING, 0, "image");
		replica_reason_set(&d->reason, jaco_code_name(JACO_IMAGE_NOT_FOUND), "%s",
				   f->image_foreign);
		d->reason.fault = JACO_FAULTS_OTHER_PLATFORM;
		return;
	}
	if (f->image == PLAN_IMAGE_PRESENT && !wants_pull) {
		if (f->needs_files)
			plan_files(f, d);
		else
			plan_create(f, d, state);
		return;
	}
	if (f->is_room_made) {
		plan_wait(d, state, 0, JACO_REPLICA_WAITS_FOR_DISK);
		replica_reason_set(&d->reason, "", "removing unused images to make room");
		return;
	}
	if (f->disk_full) {
		plan_wait(d, JACO_REPLICA_PENDING, 0, JACO_REPLICA_WAITS_FOR_DISK);
		replica_reason_set(&d->reason, jaco_code_name(JACO_IMAGE_PULL_FAILED), "%s",
				   f->disk_full);
		return;
	}
	if (!backoff_is_due(&r->pull, now_ms)) {
		plan_wait(d, JACO_REPLICA_PENDING, r->pull.next_ms, "image");
		plan_report_pull_error(f, d);
		return;
	}
	/* until data arrives, the last error is more useful than "pulling" */
	plan_set(d, PLAN_PULL,
		 f->pull_error && !f->pull_progress ? JACO_REPLICA_PENDING : JACO_REPLICA_PULLING);
	if (f->pull_progress)
		replica_reason_set(&d->reason, "", "%s", f->pull_progress);
	else if (f->pull_error)
		plan_report_pull_error(f, d);
}

/* True while backing off after a failed lease, network or create step; @d then has the reason. */
static bool plan_is_backing_off(const struct replica *r, const struct plan_facts *f, int64_t now_ms,
				struct plan_decision *d, enum jaco_replica_state waiting)
{
	if (backoff_is_due(&r->engine, now_ms))
		return false;
	plan_wait(d, waiting, r->engine.next_ms, "another try");
	replica_reason_set(&d->reason,
			   f->step_code ? f->step_code : jaco_code_name(JACO_DOCKER_ERROR), "%s",
			   f->step_error ? f->step_error : "the engine refused");
	d->reason.fault = f->step_fault;
	return true;
}

static void plan_absent(const struct replica *r, const struct plan_facts *f, int64_t now_ms,
			struct plan_decision *d)
{
	enum jaco_replica_state waiting = plan_waiting_state(r);

	if (r->is_exhausted) {
		plan_set(d, PLAN_NOTHING, JACO_REPLICA_FAILED);
		replica_reason_set(&d->reason, jaco_code_name(JACO_RESTART_EXHAUSTED),
				   "gave up after %u restarts", r->restarts);
	} else if (!f->has_spec) {
		plan_wait(d, waiting, 0, "manifest");
		if (f->spec_error)
			replica_reason_set(&d->reason, jaco_code_name(JACO_PARSE_FAILED), "%s",
					   f->spec_error);
	} else if (f->needs_data) {
		if (!plan_is_backing_off(r, f, now_ms, d, waiting))
			plan_find_data(f, now_ms, d, waiting);
	} else if (f->unmet || f->owner) {
		plan_start(f, now_ms, d, JACO_REPLICA_PENDING);
	} else if (!plan_may_retry_start(r, f, now_ms, d, waiting) ||
		   plan_is_backing_off(r, f, now_ms, d, waiting)) {
		return;
	} else if (f->needs_addresses && !f->has_addresses) {
		plan_set(d, PLAN_LEASE, waiting);
	} else if (f->needs_addresses && !f->has_networks && !f->is_network_coming) {
		plan_set(d, PLAN_NETWORKS, waiting);
	} else {
		plan_image(r, f, now_ms, d);
		if (d->state == JACO_REPLICA_PENDING)
			d->state = waiting;
	}
}

/* Keep the container stopped while its volume is being copied. */
static void plan_volume_copy(const struct plan_facts *f, struct plan_decision *d)
{
	bool is_up = f->container == ENGINE_RUNNING || f->container == ENGINE_RESTARTING;

	if (is_up)
		plan_set(d, PLAN_STOP, JACO_REPLICA_DEGRADED);
	else
		plan_wait(d, JACO_REPLICA_DEGRADED, 0, "its data");
	replica_reason_set(&d->reason, JACO_REPLICA_DATA_IN_USE,
			   "stopped while its data is copied");
}

static bool plan_is_up(const struct plan_facts *f)
{
	return f->has_container &&
	       (f->container == ENGINE_RUNNING || f->container == ENGINE_PAUSED ||
		f->container == ENGINE_RESTARTING);
}

static void plan_await_job(const struct plan_facts *f, struct plan_decision *d)
{
	if (plan_is_up(f))
		plan_set(d, PLAN_STOP, JACO_REPLICA_DEGRADED);
	else
		plan_wait(d,
			  f->container == ENGINE_CREATED ? JACO_REPLICA_PENDING
							 : JACO_REPLICA_DEGRADED,
			  0, f->awaited_job);
	replica_reason_set(&d->reason, jaco_code_name(JACO_DEPENDS_ON_UNMET),
			   "has older data, and waits for job %s", f->awaited_job);
}

/* True if the container has completed and will not be restarted. */
static bool plan_is_completed(const struct plan_facts *f)
{
	return f->has_container && f->container == ENGINE_EXITED && f->is_inspected &&
	       f->exit_code == 0 && f->is_zero_final;
}

/* Keep the container stopped until the cluster confirms that it still belongs on this node.  Every
 * start waits for that, so the wait is a fault only after a request has failed. */
static void plan_fenced(const struct replica *r, const struct plan_facts *f,
			struct plan_decision *d)
{
	bool is_normal = f->is_confirming && !plan_is_up(f);
	bool is_new = !f->has_container || (is_normal && f->container == ENGINE_CREATED);

	if (plan_is_up(f))
		plan_set(d, PLAN_STOP, JACO_REPLICA_DEGRADED);
	else
		plan_wait(d, is_new ? plan_waiting_state(r) : JACO_REPLICA_DEGRADED, 0,
			  CONFIRMATION);
	if (is_normal)
		return;
	replica_reason_set(&d->reason, jaco_code_name(JACO_QUORUM_LOST),
			   "this node cannot confirm that it may run the replica, which must never "
			   "run twice");
}

/* False if no pause is concerned.  If the engine cannot pause a container, its fence stops it. */
static bool plan_pause(const struct replica *r, const struct plan_facts *f, int64_t now_ms,
		       struct plan_decision *d)
{
	bool is_wanted = f->must_pause || f->is_cut_off,
	     is_due = backoff_is_due(&r->engine, now_ms);

	if (!plan_is_up(f) || !(f->must_pause || f->is_paused))
		return false;
	if (is_wanted && f->container == ENGINE_PAUSED)
		plan_wait(d, JACO_REPLICA_DEGRADED, 0, CONFIRMATION);
	else if (is_due)
		plan_set(d, is_wanted ? PLAN_PAUSE : PLAN_RESUME, JACO_REPLICA_DEGRADED);
	else if (!f->is_cut_off)
		plan_wait(d, JACO_REPLICA_DEGRADED, r->engine.next_ms, "another try");
	else
		return false;
	replica_reason_set(
		&d->reason, jaco_code_name(JACO_QUORUM_LOST),
		"paused until this node reaches a majority, since its standby may take over");
	return true;
}

static void plan_created(const struct replica *r, const struct plan_facts *f, int64_t now_ms,
			 struct plan_decision *d)
{
	enum jaco_replica_state waiting = plan_waiting_state(r);

	/* A failed start leaves the container in the created state. */
	if (!plan_may_retry_start(r, f, now_ms, d, waiting))
		return;
	if (!f->needs_addresses || f->has_networks)
		plan_start(f, now_ms, d, waiting);
	else if (!plan_is_backing_off(r, f, now_ms, d, waiting))
		/* created by a previous runtimed, so its leases are unknown */
		plan_set(d, f->has_addresses ? PLAN_NETWORKS : PLAN_LEASE, waiting);
}

static void plan_run(const struct replica *r, const struct plan_facts *f, int64_t now_ms,
		     struct plan_decision *d)
{
	/* It stays completed without its container: users remove exited containers. */
	if (f->is_done && (!f->has_container || f->container == ENGINE_CREATED)) {
		plan_set(d, PLAN_NOTHING, JACO_REPLICA_COMPLETED);
		return;
	}
	if (plan_pause(r, f, now_ms, d))
		return;
	if (f->is_cut_off && !plan_is_completed(f)) {
		plan_fenced(r, f, d);
		return;
	}
	if (f->is_once && f->has_container && f->container == ENGINE_EXITED) {
		plan_set(d, PLAN_NOTHING, r->state);
		return;
	}
	if (f->has_container && f->is_data_copied && !f->is_spec_different) {
		plan_volume_copy(f, d);
		return;
	}
	if (f->has_container && f->awaited_job && !f->is_spec_different && !f->is_held) {
		plan_await_job(f, d);
		return;
	}
	if (!f->has_container) {
		plan_absent(r, f, now_ms, d);
		return;
	}
	if (f->is_spec_different && f->view_is_current) {
		bool is_up = f->container == ENGINE_RUNNING || f->container == ENGINE_PAUSED;

		plan_set(d, is_up ? PLAN_STOP : PLAN_DELETE, JACO_REPLICA_PENDING);
		return;
	}
	switch (f->container) {
	case ENGINE_CREATED:
		plan_created(r, f, now_ms, d);
		return;
	case ENGINE_RUNNING:
	case ENGINE_PAUSED:
	case ENGINE_RESTARTING:
		plan_up(r, f, now_ms, d);
		/* An adopted container needs a lease: its subnet may belong to another node now. */
		if (d->step == PLAN_NOTHING && f->needs_addresses && !f->has_addresses &&
		    backoff_is_due(&r->engine, now_ms))
			d->step = PLAN_LEASE;
		return;
	case ENGINE_EXITED:
		plan_exited(r, f, now_ms, d);
		return;
	case ENGINE_REMOVING:
		plan_wait(d, plan_waiting_state(r), 0, "the engine to remove the old container");
		return;
	case ENGINE_DEAD:
		plan_set(d, PLAN_DELETE, plan_waiting_state(r));
		return;
	}
}

static void plan_drain(const struct plan_facts *f, int64_t now_ms, struct plan_decision *d)
{
	if (!plan_is_up(f)) {
		plan_set(d, PLAN_NOTHING, JACO_REPLICA_STOPPED);
		return;
	}
	if (f->must_pause || (f->is_paused && f->container == ENGINE_PAUSED)) {
		/* a stop would let it run */
		plan_set(d, PLAN_DELETE, JACO_REPLICA_DRAINING);
		return;
	}
	if (!f->is_drained && now_ms < f->drain_deadline_ms) {
		plan_wait(d, JACO_REPLICA_DRAINING, f->drain_deadline_ms,
			  "the ingress and DNS to stop using it");
		return;
	}
	plan_set(d, PLAN_STOP, JACO_REPLICA_DRAINING);
}

static void plan_remove(const struct replica *r, const struct plan_facts *f, int64_t now_ms,
			struct plan_decision *d)
{
	if (!f->view_is_current) {
		plan_set(d, PLAN_NOTHING, r->state);
		d->reason = r->reason;
		return;
	}
	if (plan_is_up(f)) {
		plan_drain(f, now_ms, d);
		return;
	}
	if (f->has_container)
		plan_set(d, f->container == ENGINE_REMOVING ? PLAN_NOTHING : PLAN_DELETE,
			 JACO_REPLICA_STOPPED);
	else
		plan_set(d, PLAN_FORGET, JACO_REPLICA_STOPPED);
}

void plan_next(const struct replica *r, const struct plan_facts *facts, int64_t now_ms,
	       struct plan_decision *out_decision)
{
	struct plan_decision d = {.step = PLAN_NOTHING, .state = r->state, .reason = {.code = ""}};

	if (!facts->engine_is_up && facts->is_gone && facts->intent != PLAN_RUN) {
		plan_set(&d, PLAN_NOTHING, JACO_REPLICA_STOPPED);
	} else if (!facts->engine_is_up && (!plan_is_up(facts) || facts->is_gone)) {
		/* While the engine is down, only running replicas keep their state. */
		plan_wait(&d, facts->intent == PLAN_RUN ? plan_waiting_state(r) : r->state, 0,
			  JACO_REPLICA_WAITS_FOR_ENGINE);
		replica_reason_set(&d.reason, jaco_code_name(JACO_DOCKER_ERROR),
				   "engine unavailable: %s",
				   facts->engine_error ? facts->engine_error : "no answer yet");
	} else if (!facts->engine_is_up) {
		d.reason = r->reason;
	} else {
		switch (facts->intent) {
		case PLAN_RUN:
			plan_run(r, facts, now_ms, &d);
			/* Keep showing the last start error during a retry. */
			if (facts->start_error && !*d.reason.message && !plan_is_up(facts))
				plan_report_start_error(facts, &d);
			break;
		case PLAN_DRAIN:
			plan_drain(facts, now_ms, &d);
			break;
		case PLAN_REMOVE:
			plan_remove(r, facts, now_ms, &d);
			break;
		}
	}
	*out_decision = d;
}
