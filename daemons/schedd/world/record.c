/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/world/record.h"

#include <inttypes.h>
#include <string.h>

#include "libjaco/base/limits.h"
#include "libjaco/base/str.h"
#include "libjaco/model/faults.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/schedules.h"
#include "libjaco/wire/records.h"

#define GUEST "service:" /* of which network_mode */

static const char *text(const char *maybe)
{
	return maybe ? maybe : "";
}

static void take_policy(struct world_service *out, const struct wire_service *service)
{
	const struct wire_rollout_policy *policy = service->rollout;

	out->is_stop_first = service->stateful || service->host_ports.n > 0;
	out->parallel = 1;
	out->timeout.ms = jaco_records_timeout_ms(service, &out->timeout.is_written);
	out->drain_ms = 10000;
	out->monitor_ms = 5000;
	if (!policy)
		return;
	out->is_stop_first =
		policy->order == JACO_ORDER_STOP_FIRST || (service->single && !service->shares);
	out->parallel = JACO_MAX(policy->parallel, 1u);
	out->drain_ms = policy->drain_ms;
	out->drain_is_written = policy->drain_written;
	out->monitor_ms = policy->monitor_ms;
	out->is_monitor_default = policy->monitor_default;
	out->delay_ms = policy->delay_ms;
	out->max_failure_permille = policy->max_failure_permille;
	out->on_failure = policy->on_failure;
	out->is_on_failure_written = policy->on_failure_written;
}

/* Placement treats directories like volumes. */
static struct wire_strs record_list_data(const struct wire_service *service,
					 struct jaco_arena *arena)
{
	struct wire_strs all = {.n = 0};

	if (service->directories.n == 0)
		return service->volumes;
	all.v = jaco_arena_alloc_n(arena, service->volumes.n + service->directories.n,
				   sizeof(*all.v));
	for (size_t i = 0; i < service->volumes.n; i++)
		all.v[all.n++] = service->volumes.v[i];
	for (size_t i = 0; i < service->directories.n; i++)
		all.v[all.n++] = service->directories.v[i];
	return all;
}

static void take_depends(struct world_service *out, const struct wire_service *service,
			 struct jaco_arena *arena)
{
	struct world_depend *depends =
		jaco_arena_alloc_n(arena, service->depends_on.n + 1, sizeof(*depends));

	for (size_t i = 0; i < service->depends_on.n; i++) {
		const struct wire_depend *edge = &service->depends_on.v[i];

		depends[i] = (struct world_depend){edge->service, edge->condition, edge->restart};
	}
	out->depends = depends;
	out->n_depends = service->depends_on.n;
}

static const struct world_job *job_of(const struct wire_job *job, bool is_off,
				      struct jaco_arena *arena)
{
	struct world_job *out;

	if (!job)
		return NULL;
	out = jaco_arena_alloc(arena, sizeof(*out));
	*out = (struct world_job){
		.schedule = job->schedule,
		.zone = job->timezone,
		.overlap = job->overlap,
		.skips_missed = job->skip_missed,
		.is_off = is_off,
		.timeout_ms = record_ms(job->timeout_ms),
		.retries = job->retries,
		.asked = job->asked,
		.is_backup = job->backup,
		.is_hourly = job->hourly,
		.update_ms = record_ms(job->update),
		.roams = job->roams,
		.needs = job->needs.v,
		.n_needs = job->needs.n,
	};
	return out;
}

/* All platforms that its images were built for. */
static const char *platforms_of(const struct wire_service *service, struct jaco_arena *arena)
{
	const char *list = text(service->platform);

	for (size_t i = 0; i < service->images.n; i++)
		list = jaco_arena_printf(arena, "%s%s%s", list, *list ? "," : "",
					 service->images.v[i].key);
	return list;
}

struct world_service record_service(const struct wire_deployment *deployment,
				    const struct wire_service *service, struct jaco_arena *arena)
{
	struct wire_strs data = record_list_data(service, arena);
	struct world_service out = {
		.deployment = deployment->name,
		.name = service->name,
		.revision = deployment->revision,
		.born = deployment->born,
		.next_epoch = deployment->epoch,
		.applied_ms = record_ms(deployment->asked),
		.updated_ms = record_ms(deployment->updated),
		.certified_ms = deployment->certificates.n ? record_ms(deployment->updated) : 0,
		.is_deleted = deployment->deleting,
		.is_stopped = deployment->stopped,
		.release = deployment->release ? deployment->release : deployment->revision,
		.converts = deployment->converts,
		.is_built = deployment->way_back && !deployment->way_back->pulled,
		.has_schema = service->has_schema,
		.is_inspectable = service->inspectable,
		.previous_revision = deployment->with_data  ? 0
				     : deployment->rejected ? deployment->rejected
							    : deployment->previous,
		.is_undo = deployment->undoes && !deployment->retries,
		.is_retry = deployment->undoes && deployment->retries,
		.upgraded = service->upgraded,
		.restores = deployment->restores,
		.spec_hash = service->spec_hash,
		.image = text(service->image),
		.nonce = service->restart_nonce,
		.placement = service->placement,
		.replicas = service->replicas,
		.per_host = service->per_host,
		.hosts = service->hosts.v,
		.n_hosts = service->hosts.n,
		.constraints = service->constraints.v,
		.n_constraints = service->constraints.n,
		.platform = platforms_of(service, arena),
		.network_of = jaco_str_starts(text(service->network_mode), GUEST)
				      ? service->network_mode + strlen(GUEST)
				      : text(service->beside),
		.max_per_node = service->max_per_node,
		.cpu_milli = service->reserve_cpu_milli,
		.memory_bytes = service->reserve_memory,
		.host_ports = service->host_ports.v,
		.n_host_ports = service->host_ports.n,
		.is_stateful = service->stateful,
		.is_disposable = service->disposable,
		.is_rescheduled = service->reschedule,
		.is_single = service->single || service->job,
		.has_standby = service->standby_of != NULL,
		.is_one_shot = service->one_shot,
		.is_job = jaco_records_is_migration(deployment, service->name),
		.volumes = data.v,
		.n_volumes = data.n,
		.is_together = service->together,
		.job = job_of(service->job, jaco_schedules_is_off(deployment, service), arena),
		.sleep_ms = record_ms(service->sleep_ms),
	};

	take_policy(&out, service);
	take_depends(&out, service, arena);
	return out;
}

int64_t record_ms(uint64_t ms)
{
	return (int64_t)JACO_MIN(ms, (uint64_t)INT64_MAX / 4);
}

struct world_node record_node(const struct wire_node *node, struct jaco_arena *arena)
{
	const char **labels = jaco_arena_alloc_n(arena, node->labels.n + 1, sizeof(*labels));
	struct world_node out = {
		.name = node->host,
		.arch = text(node->arch),
		.labels = labels,
		.n_labels = node->labels.n,
		.intent = node->intent,
		.is_absent = node->absent,
		.drain_force = node->drain_force,
		.drain_started_ms = record_ms(node->drain_started),
		.drain_limit_ms = node->drain_limit_ms ? record_ms(node->drain_limit_ms)
						       : JACO_DRAIN_LIMIT_MS,
		.drain_left = node->drain_left,
		.drain_progress_ms = record_ms(node->drain_progress),
		.drain_code = text(node->drain_code),
		.drain_message = text(node->drain_message),
		.lost_ms = record_ms(node->lost),
		.cpu_milli = (uint64_t)node->cpus * 1000,
		.memory_bytes = node->memory_bytes,
	};

	for (size_t i = 0; i < node->labels.n; i++)
		labels[i] = jaco_arena_printf(arena, "%s=%s", node->labels.v[i].key,
					      text(node->labels.v[i].value));
	return out;
}

static struct world_shape shape_of(const struct wire_replica_gen *gen)
{
	return (struct world_shape){
		.host = gen->host,
		.spec_hash = gen->spec_hash,
		.image = text(gen->image),
		.generation = gen->generation,
		.revision = gen->revision,
		.epoch = gen->epoch,
		.placed_ms = record_ms(gen->placed),
		.content = text(gen->content),
		.ran_before = gen->ran_before,
		.fence_ms = record_ms(gen->fence_ms),
		.fence_before_ms =
			gen->fence_before < 0 ? -1 : record_ms((uint64_t)gen->fence_before),
	};
}

struct wire_node record_from_node(const struct wire_node *stored, const struct world_node *node)
{
	struct wire_node out = *stored;

	out.intent = node->intent;
	out.has &=
		~(UINT64_C(1) << wire_node_drain_left_ | UINT64_C(1) << wire_node_drain_progress_ |
		  UINT64_C(1) << wire_node_lost_); /* zero is absent */
	out.drain_left = node->drain_left;
	out.drain_progress = (uint64_t)node->drain_progress_ms;
	out.lost = (uint64_t)node->lost_ms;
	out.drain_code = node->drain_code[0] ? node->drain_code : NULL;
	out.drain_message = node->drain_message[0] ? node->drain_message : NULL;
	return out;
}

struct world_replica record_replica(const struct wire_replica *replica, uint64_t mod)
{
	size_t n = replica->generations.n;
	struct world_replica out = {
		.id = replica->id,
		.deployment = replica->deployment,
		.service = replica->service,
		.index = replica->index,
		.is_global = !JACO_HAS(replica, replica, index),
		.phase = n ? WORLD_SETTLED : WORLD_PENDING,
		.since_ms = record_ms(replica->since),
		.now = {.host = "", .spec_hash = "", .image = ""},
		.old = {.host = "", .spec_hash = "", .image = ""},
		.last_generation = replica->last_generation,
		.nonce = replica->restart_nonce,
		.moves = replica->moves,
		.returns_to = replica->returns_to,
		.is_withheld = replica->withheld,
		.fails = replica->fails,
		.is_suspended = n == 1 && replica->generations.v[0].suspended,
		.is_done = replica->done,
		.is_compared = replica->compared,
		.failed_revision = replica->failed_revision,
		.failure = replica->failure,
		.fault = replica->fault,
		.code = text(replica->code),
		.message = text(replica->message),
		.near = text(replica->near),
		.hurdle = text(replica->hurdle),
		.unmet = text(replica->unmet),
		.mod = mod,
	};

	(void)world_phase_parse(text(replica->phase), &out.phase);
	if (replica->returning && out.phase == WORLD_GATING)
		out.phase = WORLD_RETURNING;
	if (n)
		out.now = shape_of(&replica->generations.v[n - 1]);
	if (n > 1)
		out.old = shape_of(&replica->generations.v[0]);
	else if (replica->previous)
		out.old = shape_of(replica->previous);
	out.last_generation = JACO_MAX(out.last_generation, out.now.generation);
	return out;
}

struct world_rollout record_rollout(const struct wire_rollout *rollout, uint64_t mod)
{
	return (struct world_rollout){
		.deployment = rollout->deployment,
		.service = rollout->service,
		.revision = rollout->to_revision,
		.epoch = rollout->epoch,
		.from_revision = rollout->from_revision,
		.state = rollout->state,
		.started_ms = record_ms(rollout->started),
		.since_ms = record_ms(rollout->step_started),
		.n_total = rollout->total,
		.n_done = rollout->done,
		.n_failed = rollout->failed,
		.code = text(rollout->code),
		.message = text(rollout->reason),
		.fault = rollout->fault,
		.is_overdue = rollout->overdue,
		.is_migrated = rollout->migrated,
		.host = rollout->host,
		.baseline = {rollout->judged, rollout->old_ok, rollout->old_failed,
			     rollout->old_closed},
		.needs = rollout->needs,
		.trial = {rollout->trial, record_ms(rollout->trial_began), rollout->troubled},
		.symptom = jaco_deadline_parse(rollout->symptom),
		.deadline_ms = record_ms(rollout->deadline_ms),
		.mod = mod,
	};
}

struct world_counter record_counter(const struct wire_counter *counter, uint64_t mod)
{
	return (struct world_counter){.next = counter->next,
				      .migration = {.ran = counter->migrated,
						    .looked = counter->looked,
						    .changed = counter->changed,
						    .change = counter->change,
						    .schema = counter->schema,
						    .schema_since = counter->schema_since,
						    .format = counter->format,
						    .extended = counter->extended,
						    .extension = counter->extension,
						    .visited_ms = record_ms(counter->visited),
						    .asked_ms = record_ms(counter->asked)},
				      .mod = mod};
}

struct wire_counter record_from_counter(const struct world_counter *counter)
{
	const struct world_migration *migration = &counter->migration;

	return (struct wire_counter){.next = counter->next,
				     .deployment = migration->change || migration->extension
							   ? counter->deployment
							   : NULL,
				     .migrated = migration->ran,
				     .looked = migration->looked,
				     .changed = migration->changed,
				     .change = migration->change,
				     .schema = migration->schema,
				     .schema_since = migration->schema_since,
				     .format = migration->format,
				     .extended = migration->extended,
				     .extension = migration->extension,
				     .visited = (uint64_t)migration->visited_ms,
				     .asked = (uint64_t)migration->asked_ms};
}

static struct world_look record_look(const struct wire_data_look *look)
{
	if (!look)
		return (struct world_look){.is_present = false};
	return (struct world_look){.is_present = true,
				   .has_failed = look->failed,
				   .is_final = look->final,
				   .asked_ms = record_ms(look->asked),
				   .revision = look->revision,
				   .schema = look->schema,
				   .format = look->format,
				   .change = look->change,
				   .extension = look->extension,
				   .time_ms = record_ms(look->time)};
}

static struct world_activity record_activity(const struct wire_work *work)
{
	if (!work)
		return (struct world_activity){.is_watched = false};
	return (struct world_activity){.is_watched = true,
				       .is_young = work->young,
				       .is_unsure = work->unsure,
				       .cpu_ms = work->cpu_ms,
				       .has_transaction = work->busy,
				       .creates = work->creates,
				       .writes = work->writes,
				       .talks = work->talks};
}

struct world_observed record_observed(const struct wire_obs_replica *replica,
				      const struct wire_obs_gen *gen)
{
	enum jaco_faults_id fault =
		gen->fault ? jaco_faults_find(gen->fault->code) : JACO_FAULTS_NONE;

	return (struct world_observed){
		.id = replica->id,
		.host = replica->host,
		.generation = gen->generation,
		.state = gen->state,
		.since_ms = record_ms(gen->since),
		.ended_ms = record_ms(gen->ended),
		.restarts = gen->restarts,
		.is_revived = gen->revived,
		.code = text(gen->code),
		.message = text(gen->message),
		.fault = gen->fault,
		.keeps_data = gen->keeps_data,
		.keeps_none = JACO_HAS(gen, obs_gen, keeps_data) && !gen->keeps_data,
		.content = text(gen->content),
		.exit_code = (int)gen->exit_code,
		.fence_ms = record_ms(gen->fence_ms),
		.failures = gen->failures,
		.is_crashing = jaco_records_is_crashing(gen),
		.is_gone = gen->gone,
		.lacks_container = !gen->container_id,
		.listens_elsewhere = fault == JACO_FAULTS_WRONG_PORT,
		.is_loopback_only = fault == JACO_FAULTS_LOOPBACK_ONLY,
		.is_stray = gen->stray,
		.is_unhealthy = gen->unhealthy,
		.is_erring = gen->erring,
		.is_attended = gen->attended,
		.has_no_check = gen->unchecked,
		.look = record_look(gen->look),
		.activity = record_activity(gen->work),
		.errors = gen->diagnosis ? gen->diagnosis->errors : NULL,
		.listeners = gen->diagnosis ? gen->diagnosis->listeners.v : NULL,
		.n_listeners = gen->diagnosis ? gen->diagnosis->listeners.n : 0,
	};
}

struct world_sleep record_sleep(const struct wire_sleep *sleep, uint64_t mod)
{
	struct world_sleep out = {.since_ms = record_ms(sleep->since), .of = sleep->of, .mod = mod};

	if (sleep->last)
		out.last = shape_of(sleep->last);
	return out;
}

static struct world_run run_of(const struct wire_job_run *run)
{
	return (struct world_run){
		.state = run->state,
		.replica = text(run->replica),
		.due_ms = record_ms(run->due),
		.started_ms = record_ms(run->started),
		.ended_ms = record_ms(run->ended),
		.host = text(run->host),
		.exit_code = JACO_HAS(run, job_run, exit_code) ? (int)run->exit_code : -1,
		.retry = run->retry,
		.message = text(run->message),
		.fault = run->fault,
	};
}

static struct world_hourly record_hourly(const struct wire_hourly *hourly)
{
	struct world_hourly out = {.next_ms = record_ms(hourly->next),
				   .succeeded_ms = record_ms(hourly->succeeded),
				   .failures = hourly->failures,
				   .is_slow = hourly->slow,
				   .is_paused = hourly->paused,
				   .update_ms = record_ms(hourly->update),
				   .saved_ms = record_ms(hourly->saved),
				   .unchanged_ms = record_ms(hourly->unchanged),
				   .shrank = hourly->shrank,
				   .shrank_fault = hourly->shrank_fault};

	if (hourly->run)
		out.run = run_of(hourly->run);
	return out;
}

struct world_cron record_cron(const struct wire_cron *cron, uint64_t mod, struct jaco_arena *arena)
{
	struct world_cron out = {
		.deployment = cron->deployment,
		.service = cron->job,
		.clock = cron->clock,
		.next_ms = record_ms(cron->next),
		.retry_ms = record_ms(cron->retry),
		.asked = cron->asked,
		.passed = cron->passed,
		.problem = text(cron->problem),
		.runs = jaco_arena_alloc_n(arena, WORLD_RUNS_MAX, sizeof(*out.runs)),
		.succeeded_ms = record_ms(cron->succeeded),
		.tested = cron->tested,
		.mod = mod,
	};

	for (; out.n_runs < JACO_MIN(cron->runs.n, (size_t)WORLD_RUNS_MAX); out.n_runs++)
		out.runs[out.n_runs] = run_of(&cron->runs.v[out.n_runs]);
	if (cron->hourly)
		out.hourly = record_hourly(cron->hourly);
	return out;
}

size_t record_draining(const struct world_replica *replica, uint64_t out_generations[static 2])
{
	size_t n = 0;

	switch (replica->phase) {
	case WORLD_YIELDING:
		out_generations[n++] = replica->old.generation;
		break;
	case WORLD_STOPPING:
		out_generations[n++] =
			replica->old.generation ? replica->old.generation : replica->now.generation;
		break;
	case WORLD_RETURNING:
		out_generations[n++] = replica->now.generation;
		break;
	case WORLD_LEAVING:
		if (replica->old.generation)
			out_generations[n++] = replica->old.generation;
		if (replica->now.generation)
			out_generations[n++] = replica->now.generation;
		break;
	case WORLD_GATING:
	case WORLD_MONITORING:
		if (replica->is_suspended && replica->now.fence_ms)
			out_generations[n++] = replica->now.generation;
		break;
	case WORLD_PENDING:
	case WORLD_SETTLED:
	case WORLD_STARTING:
	case WORLD_PREPARING:
		break;
	}
	return n;
}

static struct wire_replica_gen gen_of(const struct world_replica *replica,
				      const struct world_shape *shape, int64_t drain_ms)
{
	uint64_t draining[2];
	size_t n = record_draining(replica, draining);
	struct wire_replica_gen gen = {
		.generation = (uint32_t)shape->generation,
		.host = shape->host,
		.revision = shape->revision,
		.epoch = shape->epoch,
		.spec_hash = shape->spec_hash,
		.image = shape->image,
		.intent = JACO_INTENT_RUN,
		.placed = (uint64_t)shape->placed_ms,
		.content = shape->content && shape->content[0] ? shape->content : NULL,
		.fence_ms = (uint64_t)shape->fence_ms,
		.fence_before = shape->fence_before_ms,
		.ran_before = shape->ran_before,
		.suspended = replica->is_suspended && shape == &replica->now,
	};

	for (size_t i = 0; i < n; i++)
		if (draining[i] == shape->generation) {
			gen.intent = JACO_INTENT_DRAIN;
			gen.drain_until = (uint64_t)(replica->since_ms + drain_ms);
		}
	if (shape == &replica->now && world_is_prepared(replica))
		gen.intent = JACO_INTENT_PREPARE;
	return gen;
}

/* A leader of a version that does not know `returning` takes a word that it does not know for
 * "settled", and would leave the replica stopped.  Told `gating` it finds one that does not pass
 * its gate, and starts the one before it again at once: on the same node that waits for the end of
 * the new one, and elsewhere two would run. */
static const char *phase_word(const struct world_replica *replica)
{
	bool is_gate = replica->phase == WORLD_RETURNING &&
		       strcmp(replica->old.host, replica->now.host) == 0;

	return world_phase_name(is_gate ? WORLD_GATING : replica->phase);
}

/* Absent for those that the plan made. */
static const char *given(const char *text)
{
	return text && text[0] ? text : NULL;
}

struct wire_replica record_from_replica(const struct world_replica *replica, int64_t drain_ms,
					struct jaco_arena *arena)
{
	struct wire_replica_gen *gens = jaco_arena_alloc_n(arena, 3, sizeof(*gens));
	struct wire_replica out = {
		.id = replica->id,
		.deployment = replica->deployment,
		.service = replica->service,
		.restart_nonce = replica->nonce,
		.moves = replica->moves,
		.returns_to = replica->returns_to,
		.withheld = replica->is_withheld,
		.fails = (uint32_t)replica->fails,
		.done = replica->is_done,
		.compared = replica->is_compared,
		.failed_revision = replica->failed_revision,
		.failure = replica->failure,
		.fault = replica->failure ? (struct wire_fault *)replica->fault : NULL,
		.phase = phase_word(replica),
		.returning = replica->phase == WORLD_RETURNING,
		.since = (uint64_t)replica->since_ms,
		.last_generation = (uint32_t)replica->last_generation,
		.code = replica->code[0] ? replica->code : NULL,
		.message = replica->message[0] ? replica->message : NULL,
		.near = given(replica->near),
		.hurdle = given(replica->hurdle),
		.unmet = given(replica->unmet),
	};

	out.generations.v = gens;
	if (world_has_old_container(replica))
		gens[out.generations.n++] = gen_of(replica, &replica->old, drain_ms);
	if (replica->now.generation)
		gens[out.generations.n++] = gen_of(replica, &replica->now, drain_ms);
	if (replica->old.generation && !world_has_old_container(replica)) {
		gens[2] = gen_of(replica, &replica->old, drain_ms);
		out.previous = &gens[2];
	}
	if (!replica->is_global)
		JACO_SET(&out, replica, index, replica->index);
	return out;
}

struct wire_rollout record_from_rollout(const struct world_rollout *rollout, int64_t now_ms)
{
	return (struct wire_rollout){
		.deployment = rollout->deployment,
		.service = rollout->service,
		.state = rollout->state,
		.from_revision = rollout->from_revision,
		.to_revision = rollout->revision,
		.epoch = rollout->epoch,
		.done = rollout->n_done,
		.total = rollout->n_total,
		.failed = rollout->n_failed,
		.started = (uint64_t)rollout->started_ms,
		.step_started = (uint64_t)rollout->since_ms,
		.updated = (uint64_t)now_ms,
		.code = rollout->code[0] ? rollout->code : NULL,
		.reason = rollout->message[0] ? rollout->message : NULL,
		.fault = rollout->message[0] ? (struct wire_fault *)rollout->fault : NULL,
		.host = rollout->message[0] ? rollout->host : NULL,
		.overdue = rollout->is_overdue,
		.migrated = rollout->is_migrated,
		.judged = rollout->baseline.is_set,
		.old_ok = (uint32_t)JACO_MIN(rollout->baseline.ok, (uint64_t)UINT32_MAX),
		.old_failed = (uint32_t)JACO_MIN(rollout->baseline.failed, (uint64_t)UINT32_MAX),
		.old_closed = rollout->baseline.has_closed_port,
		.trial = rollout->trial.release,
		.trial_began = (uint64_t)rollout->trial.began_ms,
		.troubled = rollout->trial.is_troubled,
		.symptom = jaco_deadline_name(rollout->symptom),
		.deadline_ms = (uint64_t)rollout->deadline_ms,
		.needs = rollout->needs,
	};
}

struct wire_sleep record_from_sleep(const struct world_sleep *sleep, struct jaco_arena *arena)
{
	static const struct world_replica settled = {.phase = WORLD_SETTLED};
	struct wire_sleep out = {.since = (uint64_t)sleep->since_ms, .of = sleep->of};

	if (sleep->last.generation) {
		out.last = jaco_arena_alloc(arena, sizeof(*out.last));
		*out.last = gen_of(&settled, &sleep->last, 0);
	}
	return out;
}

static void record_from_run(const struct world_run *run, struct wire_job_run *to)
{
	*to = (struct wire_job_run){
		.state = run->state,
		.replica = given(run->replica),
		.due = (uint64_t)run->due_ms,
		.started = (uint64_t)run->started_ms,
		.ended = (uint64_t)run->ended_ms,
		.host = given(run->host),
		.retry = run->retry,
		.message = given(run->message),
		.fault = (struct wire_fault *)run->fault,
	};
	if (run->exit_code >= 0)
		JACO_SET(to, job_run, exit_code, run->exit_code);
}

static struct wire_hourly *record_from_hourly(const struct world_hourly *hourly,
					      struct jaco_arena *arena)
{
	struct wire_hourly out = {.next = (uint64_t)hourly->next_ms,
				  .succeeded = (uint64_t)hourly->succeeded_ms,
				  .failures = hourly->failures,
				  .slow = hourly->is_slow,
				  .paused = hourly->is_paused,
				  .update = (uint64_t)hourly->update_ms,
				  .saved = (uint64_t)hourly->saved_ms,
				  .unchanged = (uint64_t)hourly->unchanged_ms,
				  .shrank = hourly->shrank,
				  .shrank_fault = (struct wire_fault *)hourly->shrank_fault};

	if (hourly->run.replica) {
		out.run = jaco_arena_alloc(arena, sizeof(*out.run));
		record_from_run(&hourly->run, out.run);
	}
	return out.next || out.run || out.paused || out.shrank || out.succeeded
		       ? jaco_arena_memdup(arena, &out, sizeof(out))
		       : NULL;
}

struct wire_cron record_from_cron(const struct world_cron *cron, struct jaco_arena *arena)
{
	struct wire_cron out = {
		.deployment = cron->deployment,
		.job = cron->service,
		.clock = cron->clock,
		.next = (uint64_t)cron->next_ms,
		.retry = (uint64_t)cron->retry_ms,
		.asked = cron->asked,
		.passed = cron->passed,
		.problem = given(cron->problem),
		.succeeded = (uint64_t)cron->succeeded_ms,
		.tested = cron->tested,
	};

	out.runs.v = jaco_arena_alloc_n(arena, cron->n_runs + 1, sizeof(*out.runs.v));
	for (; out.runs.n < cron->n_runs; out.runs.n++)
		record_from_run(&cron->runs[out.runs.n], &out.runs.v[out.runs.n]);
	out.hourly = record_from_hourly(&cron->hourly, arena);
	return out;
}

const char *record_replica_key(const struct world_replica *replica, struct jaco_arena *arena)
{
	const char *suffix = "";

	if (!replica->is_global)
		return jaco_arena_printf(arena, "/replica/%s/%s/%" PRIu64, replica->deployment,
					 replica->service, replica->index);
	(void)jaco_replica_id_suffix(replica->id, replica->deployment, replica->service, &suffix);
	return jaco_arena_printf(arena, "/replica/%s/%s/%s", replica->deployment, replica->service,
				 suffix);
}
