/* SPDX-License-Identifier: Apache-2.0
 *
 * The pass over one service works on copies of its records: scale.c decides how many there are,
 * drain.c takes them off nodes that are gone, rollout.c replaces what differs.  What differs from
 * the stored record at the end becomes one operation, so a step that undoes another costs nothing
 * and a world at rest yields an empty plan. */
#include "daemons/schedd/plan.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/schedd/data/operation.h"
#include "daemons/schedd/pass.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"

static bool shape_eq(const struct world_shape *a, const struct world_shape *b)
{
	if (a->generation != b->generation)
		return false;
	return a->generation == 0 ||
	       (a->revision == b->revision && a->fence_ms == b->fence_ms &&
		a->fence_before_ms == b->fence_before_ms && strcmp(a->host, b->host) == 0 &&
		strcmp(a->spec_hash, b->spec_hash) == 0 && strcmp(a->image, b->image) == 0);
}

/* NULL and "": none. */
static bool is_same_hint(const char *a, const char *b)
{
	return jaco_str_eq(a && *a ? a : NULL, b && *b ? b : NULL);
}

static bool replica_eq(const struct world_replica *a, const struct world_replica *b)
{
	return a->phase == b->phase && a->since_ms == b->since_ms && a->nonce == b->nonce &&
	       a->is_done == b->is_done && a->moves == b->moves && a->fails == b->fails &&
	       is_same_hint(a->returns_to, b->returns_to) && a->is_withheld == b->is_withheld &&
	       a->is_suspended == b->is_suspended && a->is_compared == b->is_compared &&
	       a->failed_revision == b->failed_revision && jaco_str_eq(a->failure, b->failure) &&
	       a->last_generation == b->last_generation && shape_eq(&a->now, &b->now) &&
	       shape_eq(&a->old, &b->old) && strcmp(a->code, b->code) == 0 &&
	       strcmp(a->message, b->message) == 0 && is_same_hint(a->near, b->near) &&
	       is_same_hint(a->hurdle, b->hurdle) && is_same_hint(a->unmet, b->unmet);
}

static bool rollout_eq(const struct world_rollout *a, const struct world_rollout *b)
{
	return a->revision == b->revision && a->epoch == b->epoch && a->state == b->state &&
	       a->n_done == b->n_done && a->n_failed == b->n_failed && a->n_total == b->n_total &&
	       a->baseline.is_set == b->baseline.is_set && a->since_ms == b->since_ms &&
	       a->trial.is_troubled == b->trial.is_troubled && jaco_str_eq(a->needs, b->needs) &&
	       a->symptom == b->symptom && a->deadline_ms == b->deadline_ms &&
	       strcmp(a->code, b->code) == 0 && strcmp(a->message, b->message) == 0;
}

static bool plan_is_same_migration(const struct world_migration *a, const struct world_migration *b)
{
	return a->ran == b->ran && a->looked == b->looked && a->changed == b->changed &&
	       jaco_str_eq(a->change, b->change) && a->schema == b->schema &&
	       a->format == b->format && a->extended == b->extended &&
	       jaco_str_eq(a->extension, b->extension) && a->visited_ms == b->visited_ms &&
	       a->asked_ms == b->asked_ms;
}

static void begin_pass(struct plan_pass *pass, const struct world_replica *before, size_t n)
{
	struct jaco_arena *arena = pass->plan->arena;
	const struct world_rollout *rollout =
		world_rollout(pass->world, pass->deployment, pass->name);
	const struct world_counter *counter =
		world_counter(pass->world, pass->deployment, pass->name);

	pass->before = before;
	pass->n_before = pass->n_work = pass->cap_work = n;
	pass->work = jaco_arena_alloc_n(arena, n + 1, sizeof(*pass->work));
	pass->is_dropped = jaco_arena_alloc_n(arena, n + 1, sizeof(*pass->is_dropped));
	pass->why = jaco_arena_alloc_n(arena, n + 1, sizeof(*pass->why));
	if (n)
		memcpy(pass->work, before, n * sizeof(*pass->work));
	pass->has_rollout = rollout != NULL;
	if (rollout)
		pass->rollout = *rollout;
	pass->next_index = counter ? counter->next : 0;
	if (counter)
		pass->migration = counter->migration;
	for (size_t i = 0; i < n; i++) /* a lost counter must not give a number twice */
		if (!before[i].is_global && before[i].index >= pass->next_index)
			pass->next_index = before[i].index + 1;
}

static void emit_counter(const struct plan_pass *pass)
{
	static const struct world_migration none;
	const struct world_counter *counter =
		world_counter(pass->world, pass->deployment, pass->name);

	if (pass->next_index == (counter ? counter->next : 0) &&
	    plan_is_same_migration(&pass->migration, counter ? &counter->migration : &none))
		return;
	plan_op(pass->plan, PLAN_PUT_COUNTER, "next index")->counter =
		(struct world_counter){.deployment = pass->deployment,
				       .service = pass->name,
				       .next = pass->next_index,
				       .migration = pass->migration,
				       .mod = counter ? counter->mod : 0};
}

static void emit_rollout(const struct plan_pass *pass)
{
	const struct world_rollout *stored =
		world_rollout(pass->world, pass->deployment, pass->name);

	if (pass->has_rollout && (!stored || !rollout_eq(stored, &pass->rollout)))
		plan_op(pass->plan, PLAN_PUT_ROLLOUT,
			jaco_enum_word(&jaco_rollout_state_enum, pass->rollout.state))
			->rollout = pass->rollout;
	else if (!pass->has_rollout && stored)
		plan_op(pass->plan, PLAN_DROP_ROLLOUT, "retired")->rollout = *stored;
}

static void end_pass(const struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_replica *replica = &pass->work[i];
		const char *why = pass->why[i] ? pass->why[i] : "changed";

		if (pass->is_dropped[i]) {
			if (replica->mod)
				plan_op(pass->plan, PLAN_DROP_REPLICA, why)->replica = *replica;
			continue;
		}
		if (i >= pass->n_before || !replica_eq(replica, &pass->before[i]))
			plan_op(pass->plan, PLAN_PUT_REPLICA, why)->replica = *replica;
	}
	emit_counter(pass);
	emit_rollout(pass);
}

/* Nobody new comes before the last of them is gone: one name never means two lives. */
static void end_service(struct plan_pass *pass)
{
	const struct world_counter *counter =
		world_counter(pass->world, pass->deployment, pass->name);
	bool is_needed = order_is_needed(pass) || routes_keep_removed(pass);
	bool is_stopped = pass->service && pass->service->is_stopped;

	pass->has_rollout = false;
	if (pass->is_ending)
		pass->next_index = counter ? counter->next : 0;
	/* After a stop, replicas get their names again, and with them their data.  A run of a job
	 * needs a new name, since the history still has the earlier ones. */
	for (size_t i = 0; i < pass->n_work && is_stopped && !pass->service->job; i++)
		if (!pass->work[i].is_global)
			pass->next_index = JACO_MIN(pass->next_index, pass->work[i].index);
	for (size_t i = 0; i < pass->n_work && !is_needed; i++)
		scale_leave(pass, i,
			    is_stopped && pass->service->is_asleep ? "no requests"
			    : is_stopped                           ? "deployment stopped"
			    : pass->is_ending                      ? "deployment deleted"
								   : "service retired");
}

static void plan_add_contender(struct plan *plan, const char *deployment)
{
	*JACO_ARENA_APPEND(plan->arena, plan->contenders, plan->n_contenders) = deployment;
}

static void plan_service(struct plan *plan, struct placement *placement, const struct world *world,
			 const struct world_service *service, const struct world_replica *replicas,
			 size_t n)
{
	struct plan_pass pass = {
		.world = world,
		.plan = plan,
		.placement = placement,
		.service = service,
		.deployment = service ? service->deployment : replicas->deployment,
		.name = service ? service->name : replicas->service,
		.is_ending = service && pass_is_of_deleted(world, service),
	};

	if (service && service->surveyed_ms &&
	    !jaco_skew_is_future(service->surveyed_ms - WORLD_SURVEY_MS, world->now_ms) &&
	    !plan_is_due(plan, world, service->surveyed_ms))
		return;
	begin_pass(&pass, replicas, n);
	if (service && !service->is_retired && !pass.is_ending) {
		placement_begin(placement, service, replicas, n);
		for (size_t i = 0; i < pass.n_work; i++)
			replica_update_fence(&pass, i);
		replace_leave_down_nodes(&pass);
		drain_lost(&pass);
		if (service->job) {
			job_pass(&pass);
		} else {
			scale_pass(&pass);
			sleep_resume(&pass);
			rollout_pass(&pass);
			rollout_leaving(&pass);
			withhold_pass(&pass);
			drain_follow_absences(&pass);
		}
	} else {
		end_service(&pass);
		rollout_leaving(&pass);
	}
	end_pass(&pass);
	if (placement->has_read_others || placement->has_read_counts)
		plan_add_contender(plan, pass.deployment);
	plan->has_read_others |= placement->has_read_others;
	placement->has_read_others = placement->has_read_counts = false;
}

static int order(const struct world_service *service, const struct world_replica *replica)
{
	int rc;

	if (!service || !replica)
		return service ? -1 : 1;
	rc = strcmp(service->deployment, replica->deployment);
	return rc ? rc : strcmp(service->name, replica->service);
}

static bool is_same_service(const struct world_replica *a, const struct world_replica *b)
{
	return strcmp(a->service, b->service) == 0 && strcmp(a->deployment, b->deployment) == 0;
}

/* A rollout record whose service and replicas are gone would stay for ever. */
static void drop_orphans(struct plan *plan, const struct world *world)
{
	for (size_t i = 0; i < world->n_rollouts; i++) {
		const struct world_rollout *rollout = &world->rollouts[i];
		bool has_op = false;

		if (world_service(world, rollout->deployment, rollout->service))
			continue;
		for (size_t j = 0; j < plan->n && !has_op; j++)
			has_op =
				plan->ops[j].what == PLAN_DROP_ROLLOUT &&
				strcmp(plan->ops[j].rollout.deployment, rollout->deployment) == 0 &&
				strcmp(plan->ops[j].rollout.service, rollout->service) == 0;
		if (!has_op)
			plan_op(plan, PLAN_DROP_ROLLOUT, "retired")->rollout = *rollout;
	}
}

/* The last replica of a deployment that was deleted is gone, or a preview has expired. */
static void forget_deployments(struct plan *plan, const struct world *world)
{
	for (size_t i = 0; i < world->n_deleted; i++)
		if (!world_has_replicas(world, world->deleted[i]))
			plan_op(plan, PLAN_FORGET, "all its replicas have stopped")->forgotten =
				world->deleted[i];
	for (size_t i = 0; i < world->n_previews; i++)
		if (world->previews[i].expires_ms <= world->now_ms)
			plan_op(plan, PLAN_FORGET, "the preview has expired")->forgotten =
				world->previews[i].deployment;
		else
			plan_wake(plan, world->previews[i].expires_ms);
}

void plan_make(struct plan *plan, const struct world *world, struct jaco_arena *arena)
{
	struct placement placement;
	size_t s = 0, r = 0;

	*plan = (struct plan){.arena = arena, .next_ms = INT64_MAX};
	placement_init(&placement, world, arena);
	drain_nodes(plan, world);
	while (s < world->n_services || r < world->n_replicas) {
		const struct world_service *service =
			s < world->n_services ? &world->services[s] : NULL;
		const struct world_replica *first =
			r < world->n_replicas ? &world->replicas[r] : NULL;
		int rc = order(service, first);
		size_t n = 0;

		if (rc >= 0)
			while (r + n < world->n_replicas && is_same_service(first, first + n))
				n++;
		plan_service(plan, &placement, world, rc <= 0 ? service : NULL, first, n);
		s += rc <= 0;
		r += n;
	}
	drop_orphans(plan, world);
	job_drop_orphans(plan, world);
	sleep_pass(plan, world);
	operation_pass(plan, world);
	forget_deployments(plan, world);
	restart_pass(plan, world);
}

static void render_shape(struct jaco_buf *out, const char *label, const struct world_shape *shape)
{
	if (shape->generation)
		jaco_buf_printf(out, " %s=%s/%" PRIu64 "/%s@%" PRIu64, label,
				shape->host[0] ? shape->host : "-", shape->generation,
				shape->spec_hash, shape->revision);
	if (shape->generation && shape->content && shape->content[0])
		jaco_buf_printf(out, "+%s", shape->content);
}

static void render_replica(struct jaco_buf *out, const struct world_replica *replica)
{
	jaco_buf_printf(out, "put replica %s %s", replica->id, world_phase_name(replica->phase));
	render_shape(out, "now", &replica->now);
	render_shape(out, "old", &replica->old);
	if (replica->returns_to)
		jaco_buf_printf(out, " returns_to=%s", replica->returns_to);
	if (replica->is_suspended)
		jaco_buf_add_str(out, " suspended");
	if (replica->is_withheld)
		jaco_buf_add_str(out, " withheld");
	if (replica->fails)
		jaco_buf_printf(out, " fails=%" PRIu64, replica->fails);
	if (replica->code[0])
		jaco_buf_printf(out, " %s: %s", replica->code, replica->message);
	if (replica->near && replica->near[0])
		jaco_buf_printf(out, "; %s but for %s%s%s", replica->near, replica->hurdle,
				replica->unmet[0] ? " " : "", replica->unmet);
}

static void render_node(struct jaco_buf *out, const struct world_node *node)
{
	jaco_buf_printf(out, "put node %s %s", node->name,
			jaco_enum_word(&jaco_node_intent_enum, node->intent));
	if (node->intent == JACO_NODE_INTENT_DRAINING)
		jaco_buf_printf(out, " left=%u", node->drain_left);
	if (node->lost_ms)
		jaco_buf_add_str(out, " lost");
	if (node->drain_message[0])
		jaco_buf_printf(out, " %s%s%s", node->drain_code, node->drain_code[0] ? ": " : "",
				node->drain_message);
}

static void render_cron(struct jaco_buf *out, const struct world_cron *cron)
{
	jaco_buf_printf(out, "put cron %s/%s next=%" PRId64, cron->deployment, cron->service,
			cron->next_ms);
	if (cron->retry_ms)
		jaco_buf_printf(out, " retry=%" PRId64, cron->retry_ms);
	if (cron->problem[0])
		jaco_buf_printf(out, " %s", cron->problem);
	if (cron->n_runs) {
		const struct world_run *run = &cron->runs[cron->n_runs - 1];

		jaco_buf_printf(out, " last=%s/%s", run->replica[0] ? run->replica : "-",
				jaco_enum_word(&jaco_run_state_enum, (int)run->state));
	}
}

static void render_op(struct jaco_buf *out, const struct plan_op *op)
{
	switch (op->what) {
	case PLAN_PUT_REPLICA:
		render_replica(out, &op->replica);
		break;
	case PLAN_DROP_REPLICA:
		jaco_buf_printf(out, "drop replica %s", op->replica.id);
		break;
	case PLAN_PUT_COUNTER:
		jaco_buf_printf(out, "put counter %s/%s %" PRIu64, op->counter.deployment,
				op->counter.service, op->counter.next);
		if (op->counter.migration.ran)
			jaco_buf_printf(out, " migrated=%" PRIu64, op->counter.migration.ran);
		jaco_buf_add_char(out, '\n');
		return;
	case PLAN_PUT_ROLLOUT:
		jaco_buf_printf(out, "put rollout %s/%s %s revision=%" PRIu64 " done=%u/%u",
				op->rollout.deployment, op->rollout.service,
				jaco_enum_word(&jaco_rollout_state_enum, op->rollout.state),
				op->rollout.revision, op->rollout.n_done, op->rollout.n_total);
		if (op->rollout.n_failed)
			jaco_buf_printf(out, " failed=%u", op->rollout.n_failed);
		if (op->rollout.is_overdue || op->rollout.is_migrated)
			jaco_buf_add_str(out, op->rollout.is_overdue ? " overdue" : " migrated");
		if (op->rollout.symptom)
			jaco_buf_printf(out, " %s=%" PRId64 "s",
					jaco_deadline_name(op->rollout.symptom),
					op->rollout.deadline_ms / 1000);
		if (op->rollout.code[0])
			jaco_buf_printf(out, " %s: %s", op->rollout.code, op->rollout.message);
		jaco_buf_add_char(out, '\n');
		return;
	case PLAN_DROP_ROLLOUT:
		jaco_buf_printf(out, "drop rollout %s/%s", op->rollout.deployment,
				op->rollout.service);
		break;
	case PLAN_PUT_RESTART:
		jaco_buf_printf(out, "put restart %s generation=%" PRIu64 " count=%u",
				op->restart.replica, op->restart.generation, op->restart.count);
		break;
	case PLAN_DROP_RESTART:
		jaco_buf_printf(out, "drop restart %s", op->restart.replica);
		break;
	case PLAN_PUT_CRON:
		render_cron(out, &op->cron);
		break;
	case PLAN_DROP_CRON:
		jaco_buf_printf(out, "drop cron %s/%s", op->cron.deployment, op->cron.service);
		break;
	case PLAN_PUT_SLEEP:
		jaco_buf_printf(out, "put sleep %s/%s %s", op->sleep.deployment, op->sleep.service,
				op->sleep.since_ms ? "asleep" : "awake");
		break;
	case PLAN_DROP_SLEEP:
		jaco_buf_printf(out, "drop sleep %s/%s", op->sleep.deployment, op->sleep.service);
		break;
	case PLAN_PUT_OPERATION:
	case PLAN_DROP_OPERATION:
	case PLAN_SWITCH:
		jaco_buf_printf(out, "%s operation %s/%" PRIu64 " %s",
				op->what == PLAN_SWITCH          ? "switch"
				: op->what == PLAN_PUT_OPERATION ? "put"
								 : "drop",
				op->operation.deployment, op->operation.id,
				jaco_enum_word(&jaco_operation_phase_enum, op->operation.phase));
		break;
	case PLAN_SWITCH_ROUTE:
		jaco_buf_printf(out, "switch %s", op->route.key);
		break;
	case PLAN_PUT_NODE:
		render_node(out, &op->node);
		break;
	case PLAN_ROLLBACK:
		jaco_buf_printf(out, "rollback %s revision=%" PRIu64, op->rollout.deployment,
				op->rollout.from_revision);
		break;
	case PLAN_FORGET:
		jaco_buf_printf(out, "forget %s", op->forgotten);
		break;
	case PLAN_AUDIT:
		jaco_buf_printf(out, "audit %s %s/%s %s %s", op->audit.type, op->audit.deployment,
				op->audit.service, op->audit.replica, op->audit.host);
		break;
	}
	jaco_buf_printf(out, "  # %s\n", op->why);
}

void plan_render(const struct plan *plan, struct jaco_buf *out)
{
	for (size_t i = 0; i < plan->n; i++)
		render_op(out, &plan->ops[i]);
}
