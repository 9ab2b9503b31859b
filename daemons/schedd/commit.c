/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/commit.h"

#include <string.h>

#include "daemons/schedd/world/operation_record.h"
#include "daemons/schedd/world/record.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/txn.h"

struct builder {
	struct wire_txn *txn;
	const struct world *world;
	const struct jaco_view *view;
	struct jaco_arena *arena;
};

static void compare_read(struct builder *b, const char *prefix, const char *name)
{
	const char *key = jaco_arena_printf(b->arena, "%s%s", prefix, name);
	const struct jaco_view_entry *entry = jaco_view_entry(b->view, key);

	jaco_txn_compare(b->txn, b->arena, key, entry ? entry->revision : 0);
}

/* What a replica is to do depends on its deployment and on the nodes that it has containers on. */
static void compare_replica(struct builder *b, const struct world_replica *replica)
{
	compare_read(b, "/deployment/", replica->deployment);
	if (replica->now.host[0])
		compare_read(b, "/node/", replica->now.host);
	if (replica->old.host[0])
		compare_read(b, "/node/", replica->old.host);
}

/* The key of a record about one service, which depends on the deployment. */
static const char *service_key(struct builder *b, const char *prefix, const char *deployment,
			       const char *service)
{
	compare_read(b, "/deployment/", deployment);
	return jaco_arena_printf(b->arena, "%s%s/%s", prefix, deployment, service);
}

static void put(struct builder *b, const char *key, uint64_t mod, const struct jaco_desc *desc,
		const void *record)
{
	(void)jaco_txn_put(b->txn, b->arena, key, mod, desc, record, NULL);
}

static void drop(struct builder *b, const char *key, uint64_t mod)
{
	jaco_txn_delete(b->txn, b->arena, key, mod);
}

static void put_replica(struct builder *b, const struct world_replica *replica)
{
	const struct world_service *service =
		world_service(b->world, replica->deployment, replica->service);
	struct wire_replica record =
		record_from_replica(replica, service ? service->drain_ms : 10000, b->arena);

	for (size_t i = 0; service && i < record.generations.n; i++)
		record.generations.v[i].drain_written =
			service->drain_is_written &&
			record.generations.v[i].intent == JACO_INTENT_DRAIN;
	put(b, record_replica_key(replica, b->arena), replica->mod, &wire_replica_desc, &record);
	compare_replica(b, replica);
}

static void put_rollout(struct builder *b, const struct world_rollout *rollout)
{
	struct wire_rollout record = record_from_rollout(rollout, b->world->now_ms);

	put(b, service_key(b, "/rollout/", rollout->deployment, rollout->service), rollout->mod,
	    &wire_rollout_desc, &record);
}

static void put_restart(struct builder *b, const struct world_restart *restart)
{
	struct wire_restart record = {
		.count = restart->count,
		.since = (uint64_t)restart->since_ms,
		.exhausted = true,
		.reason = restart->reason[0] ? restart->reason : NULL,
		.generation = (uint32_t)restart->generation,
	};

	put(b, jaco_arena_printf(b->arena, "/restart/%s", restart->replica), restart->mod,
	    &wire_restart_desc, &record);
}

static void put_cron(struct builder *b, const struct world_cron *cron)
{
	struct wire_cron record = record_from_cron(cron, b->arena);

	put(b, service_key(b, "/cron/", cron->deployment, cron->service), cron->mod,
	    &wire_cron_desc, &record);
}

static void put_sleep(struct builder *b, const struct world_sleep *sleep)
{
	struct wire_sleep record = record_from_sleep(sleep, b->arena);

	put(b, service_key(b, "/sleep/", sleep->deployment, sleep->service), sleep->mod,
	    &wire_sleep_desc, &record);
}

/* Not there any more: the compare of the other operations will tell. */
static void put_node(struct builder *b, const struct world_node *node)
{
	const char *key = jaco_arena_printf(b->arena, "/node/%s", node->name);
	const struct jaco_view_entry *entry = jaco_view_entry(b->view, key);
	struct wire_node record;

	if (!entry)
		return;
	record = record_from_node(entry->msg, node);
	put(b, key, entry->revision, &wire_node_desc, &record);
}

static void write_operation(struct builder *b, const struct plan_op *op)
{
	const struct world_operation *operation = &op->operation;
	const char *key = jaco_operation_key(operation->deployment, operation->id, b->arena);
	const struct wire_operation *stored = jaco_view_get(b->view, key);
	struct wire_operation record;

	if (op->what == PLAN_DROP_OPERATION) {
		drop(b, key, operation->mod);
	} else if (stored) {
		record = operation_record_update(stored, operation);
		put(b, key, operation->mod, &wire_operation_desc, &record);
	}
}

static void commit_switch_route(struct builder *b, const struct world_route *route)
{
	const struct jaco_view_entry *entry = jaco_view_entry(b->view, route->key);
	struct wire_route *record = jaco_view_copy(entry, b->arena);
	size_t n = 0;

	for (size_t i = 0; !route->is_complete && i < record->former.n; i++)
		if (jaco_str_eq(record->former.v[i].service, record->service))
			record->former.v[n++] = record->former.v[i];
	record->former.n = n;
	record->pending = !route->is_complete;
	record->kept = record->pending ? record->kept : 0;
	put(b, route->key, entry->revision, &wire_route_desc, record);
}

static void put_counter(struct builder *b, const struct world_counter *counter)
{
	const char *key = service_key(b, "/counter/", counter->deployment, counter->service);
	const struct wire_counter *stored = jaco_view_get(b->view, key);
	struct wire_counter record = record_from_counter(counter);

	record.home = stored ? stored->home : NULL; /* see expected_convert_counters() */
	put(b, key, counter->mod, &wire_counter_desc, &record);
}

struct wire_audit commit_audit(const struct plan_op *op, struct jaco_arena *arena)
{
	struct wire_pair *pairs = jaco_arena_alloc_n(arena, 5, sizeof(*pairs));
	int type = jaco_enum_find(&jaco_audit_type_enum, op->audit.type);
	struct wire_audit audit = {.identity = "system:schedd"};
	const struct wire_pair all[] = {
		{"deployment", op->audit.deployment}, {"service", op->audit.service},
		{"replica", op->audit.replica},	      {"host", op->audit.host},
		{"reason", op->why},
	};

	JACO_ASSERT(type >= 0);
	audit.type = (enum jaco_audit_type)type;
	audit.payload.v = pairs;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(all); i++)
		if (strcmp(all[i].value, "-") != 0)
			pairs[audit.payload.n++] = all[i];
	return audit;
}

static void add_op(struct builder *b, const struct plan_op *op)
{
	switch (op->what) {
	case PLAN_PUT_REPLICA:
		put_replica(b, &op->replica);
		break;
	case PLAN_DROP_REPLICA:
		drop(b, record_replica_key(&op->replica, b->arena), op->replica.mod);
		compare_replica(b, &op->replica);
		break;
	case PLAN_SWITCH_ROUTE:
		commit_switch_route(b, &op->route);
		break;
	case PLAN_PUT_COUNTER:
		put_counter(b, &op->counter);
		break;
	case PLAN_PUT_ROLLOUT:
		put_rollout(b, &op->rollout);
		break;
	case PLAN_DROP_ROLLOUT:
		drop(b, service_key(b, "/rollout/", op->rollout.deployment, op->rollout.service),
		     op->rollout.mod);
		break;
	case PLAN_PUT_RESTART:
		put_restart(b, &op->restart);
		break;
	case PLAN_DROP_RESTART:
		drop(b, jaco_arena_printf(b->arena, "/restart/%s", op->restart.replica),
		     op->restart.mod);
		break;
	case PLAN_PUT_CRON:
		put_cron(b, &op->cron);
		break;
	case PLAN_DROP_CRON:
		drop(b, service_key(b, "/cron/", op->cron.deployment, op->cron.service),
		     op->cron.mod);
		break;
	case PLAN_PUT_SLEEP:
		put_sleep(b, &op->sleep);
		break;
	case PLAN_DROP_SLEEP:
		drop(b, service_key(b, "/sleep/", op->sleep.deployment, op->sleep.service),
		     op->sleep.mod);
		break;
	case PLAN_AUDIT:
		if (!b->txn->audit) {
			b->txn->audit = jaco_arena_alloc(b->arena, sizeof(*b->txn->audit));
			*b->txn->audit = commit_audit(op, b->arena);
		}
		break;
	case PLAN_PUT_NODE:
		put_node(b, &op->node);
		break;
	case PLAN_PUT_OPERATION:
	case PLAN_DROP_OPERATION:
		write_operation(b, op);
		break;
	case PLAN_SWITCH:
	case PLAN_ROLLBACK:
	case PLAN_FORGET:
		break;
	}
}

/* A run of a job begins with the record that says so, or not at all: the operations that follow
 * that record go along with it. */
static size_t count_ops(const struct plan *plan)
{
	size_t n = JACO_MIN(plan->n, (size_t)COMMIT_OPS_MAX), i = n;

	if (n == plan->n)
		return n;
	while (i > 0 && (plan->ops[i].what == PLAN_PUT_REPLICA ||
			 plan->ops[i].what == PLAN_DROP_REPLICA ||
			 plan->ops[i].what == PLAN_PUT_COUNTER))
		i--;
	return i > 0 && plan->ops[i].what == PLAN_PUT_CRON ? i : n;
}

bool commit_build(struct wire_txn *out, size_t *out_n_done, const struct plan *plan,
		  const struct world *world, const struct jaco_view *view,
		  struct jaco_arena *arena)
{
	struct builder b = {.txn = out, .world = world, .view = view, .arena = arena};

	*out = (struct wire_txn){.has = 0};
	*out_n_done = count_ops(plan);
	for (size_t i = 0; i < *out_n_done; i++)
		add_op(&b, &plan->ops[i]);
	return out->puts.n || out->deletes.n;
}

static void keep(const char **text, struct jaco_arena *arena)
{
	*text = jaco_arena_strdup(arena, *text);
}

void commit_keep(struct plan *plan, struct jaco_arena *arena)
{
	for (size_t i = 0; i < plan->n; i++) {
		struct plan_op *op = &plan->ops[i];

		if (op->what == PLAN_AUDIT) {
			keep(&op->audit.deployment, arena);
			keep(&op->audit.service, arena);
			keep(&op->audit.replica, arena);
			keep(&op->audit.host, arena);
		} else if (op->what == PLAN_FORGET) {
			keep(&op->forgotten, arena);
		} else if (op->what == PLAN_SWITCH) {
			keep(&op->operation.deployment, arena);
		} else if (op->what == PLAN_ROLLBACK) {
			keep(&op->rollout.deployment, arena);
			keep(&op->rollout.service, arena);
			keep(&op->rollout.message, arena);
		}
	}
}
