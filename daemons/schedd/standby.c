/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/standby.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/schedd/constraint.h"
#include "daemons/schedd/operation.h"
#include "daemons/schedd/record.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/status/standby.h"
#include "libjaco/wire/operation.h"
#include "libjaco/wire/records.h"
#include "libjaco/wire/standby.h"
#include "libjaco/wire/txn.h"

#define CHANGES_MAX 32  /* in one transaction */
#define REPORTS_MAX 256 /* records that name one node, as in obs_standbys */

struct keeper {
	struct standby_plan *out;
	const struct jaco_view *view;
	const struct world *world;
	struct jaco_arena *arena;
	/* The service at hand.  A record may have lost both. */
	const struct wire_deployment *deployment;
	const struct wire_service *owner;
};

static bool keeper_is_due(const struct keeper *keeper, int64_t since_ms, int64_t wait_ms)
{
	int64_t now_ms = keeper->world->now_ms;

	if (jaco_skew_is_future(since_ms, now_ms) || now_ms >= since_ms + wait_ms)
		return true;
	keeper->out->next_ms = JACO_MIN(keeper->out->next_ms, since_ms + wait_ms);
	return false;
}

/* Was @host removed, or has it been unreachable for @wait_ms?  If that is negative, only the former
 * counts. */
static bool keeper_is_gone(const struct keeper *keeper, const char *host, int64_t wait_ms)
{
	const struct world_node *node = world_node(keeper->world, host);

	return !node || (!node->is_reachable && wait_ms >= 0 &&
			 keeper_is_due(keeper, node->unreachable_since_ms, wait_ms));
}

static void keeper_write(const struct keeper *keeper, const struct wire_standby *record,
			 bool is_dropped)
{
	const char *key = jaco_standby_key(record->deployment, record->id, keeper->arena);
	const char *owner = jaco_keys_deployment(keeper->arena, record->deployment);
	const struct jaco_view_entry *stored = jaco_view_entry(keeper->view, key);
	const struct jaco_view_entry *read = jaco_view_entry(keeper->view, owner);
	struct wire_txn *txn = &keeper->out->txn;
	uint64_t revision = stored ? stored->revision : 0;

	if (txn->puts.n + txn->deletes.n >= CHANGES_MAX)
		return;
	if (is_dropped)
		jaco_txn_delete(txn, keeper->arena, key, revision);
	else
		(void)jaco_txn_put(txn, keeper->arena, key, revision, &wire_standby_desc, record,
				   NULL);
	jaco_txn_compare(txn, keeper->arena, owner, read ? read->revision : 0);
}

/* --- where the data is, and where its copy goes --- */

/* The reachable node where the service runs on its current data; NULL if there is none. */
static const struct world_node *keeper_find_home(const struct keeper *keeper)
{
	const struct world *world = keeper->world;
	const char *deployment = keeper->deployment->name, *name = keeper->owner->name;
	const struct world_service *service = world_service(world, deployment, name);
	size_t n;
	const struct world_replica *replica = world_replicas(world, deployment, name, &n);
	const struct world_observed *seen = n == 1 ? world_seen(world, replica) : NULL;
	const struct world_node *node = seen ? world_node(world, replica->now.host) : NULL;

	if (!service || !node || !node->is_reachable || seen->state != JACO_REPLICA_RUNNING ||
	    replica->now.revision < JACO_MAX(service->switched_in, service->born))
		return NULL;
	return replica->phase == WORLD_SETTLED || replica->phase == WORLD_MONITORING ? node : NULL;
}

static bool keeper_allows(const struct keeper *keeper, const struct world_node *node)
{
	const struct wire_strs *names = &keeper->owner->standby->services;

	for (size_t i = 0; i < names->n; i++) {
		const struct world_service *service =
			world_service(keeper->world, keeper->deployment->name, names->v[i]);

		if (service && !service->job && !constraint_allows(service, node))
			return false;
	}
	return true;
}

static size_t keeper_count_on(const struct keeper *keeper, const char *host)
{
	const struct jaco_view_entry *entry;
	size_t n = 0;

	JACO_VIEW_FOREACH(keeper->view, "/standby/", entry) {
		const struct wire_standby *record = entry->msg;

		n += jaco_str_eq(record->node, host) || jaco_str_eq(record->from_node, host);
	}
	return n;
}

/* Does another deployment on @host use a path that a promotion there would take? */
static bool keeper_has_rival(const struct keeper *keeper, const char *host)
{
	const struct wire_dict *data = &keeper->owner->standby->data;
	const struct jaco_view_entry *entry;

	if (data->n == 0 || data->v[data->n - 1].value[0] != '/')
		return false;
	JACO_VIEW_FOREACH(keeper->view, "/replica/", entry) {
		const struct wire_replica *replica = entry->msg;
		const struct wire_service *service = NULL;

		if (replica->generations.n && jaco_str_eq(replica->generations.v[0].host, host) &&
		    !jaco_str_eq(replica->deployment, keeper->deployment->name))
			service = jaco_records_service(
				jaco_keys_find_deployment(keeper->view, replica->deployment),
				replica->service);
		for (size_t i = 0; service && i < data->n; i++)
			if (wire_strs_has(&service->directories, data->v[i].value))
				return true;
	}
	return false;
}

/* PostgreSQL's files depend on the architecture. */
static const struct world_node *keeper_choose_node(const struct keeper *keeper,
						   const struct world_node *home)
{
	bool needs_arch = keeper->owner->standby->kind == JACO_STANDBY_POSTGRES;
	const struct world_node *best = NULL;
	size_t least = REPORTS_MAX - keeper->out->txn.puts.n; /* these are not in the view yet */

	if (keeper_count_on(keeper, home->name) >= least)
		return NULL;
	for (size_t i = 0; i < keeper->world->n_nodes; i++) {
		const struct world_node *node = &keeper->world->nodes[i];
		size_t n;

		if (node == home || !node->is_reachable || !node->has_engine || node->is_full ||
		    !node->has_isolation || node->intent != JACO_NODE_INTENT_ACTIVE ||
		    (needs_arch && !jaco_str_eq(node->arch, home->arch)) ||
		    !keeper_allows(keeper, node) || keeper_has_rival(keeper, node->name))
			continue;
		n = keeper_count_on(keeper, node->name);
		if (n < least) {
			least = n;
			best = node;
		}
	}
	return best;
}

/* --- operations --- */

/* The newest operation of the deployment for which @is_wanted holds; or NULL. */
static const struct wire_operation *
keeper_find_operation(const struct keeper *keeper, const struct wire_standby *record,
		      bool (*is_wanted)(const struct wire_operation *, const struct wire_standby *))
{
	const char *prefix = jaco_arena_printf(keeper->arena, "/operation/%s/", record->deployment);
	const struct wire_operation *found = NULL;
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(keeper->view, prefix, entry) {
		const struct wire_operation *one = entry->msg;

		if (wire_strs_has(&one->services, record->service) && is_wanted(one, record) &&
		    (!found || one->id > found->id))
			found = one;
	}
	return found;
}

static bool standby_is_pending(const struct wire_operation *one, const struct wire_standby *record)
{
	return jaco_operation_is_pending(one);
}

static bool standby_is_promoted_by(const struct wire_operation *one,
				   const struct wire_standby *record)
{
	return one->standby == record->id;
}

/* A directory keeps its path when it is moved or restored.  Restored files may go next to it. */
static bool standby_is_replaced_by(const struct wire_operation *one,
				   const struct wire_standby *record)
{
	if (!one->switched || one->started < record->started)
		return false;
	return one->kind == JACO_OPERATION_MOVE ||
	       (jaco_operation_is_directory(one) &&
		(!one->from_node ||
		 (one->source == JACO_SOURCE_DUMP && jaco_str_eq(one->node, one->from_node))));
}

/* --- a new standby --- */

static const char *keeper_name_copy(const struct keeper *keeper, const struct wire_pair *data,
				    uint64_t id)
{
	const char *base = strrchr(data->value, '/');

	return base ? jaco_arena_printf(keeper->arena, "%.*s/.%s.standby-%" PRIu64,
					(int)(base - data->value), data->value, base + 1, id)
		    : jaco_arena_printf(keeper->arena, "jaco_%s_%s.0.%" PRIu64,
					keeper->deployment->name, data->key, id);
}

/* The time keeps the id from naming the volume of an earlier standby, also of another cluster.  The
 * store's revision does so when the clock stands still or goes back. */
static uint64_t keeper_choose_id(const struct keeper *keeper)
{
	return (uint64_t)keeper->world->now_ms / 1000 * 1000 +
	       (keeper->view->revision + keeper->out->txn.puts.n) % 1000;
}

static void keeper_create(const struct keeper *keeper)
{
	const struct wire_standby_policy *policy = keeper->owner->standby;
	const struct world_node *home = keeper_find_home(keeper);
	const struct world_node *node = home ? keeper_choose_node(keeper, home) : NULL;
	struct wire_standby record = {.deployment = keeper->deployment->name,
				      .service = keeper->owner->name,
				      .id = keeper_choose_id(keeper),
				      .kind = policy->kind,
				      .created = keeper->deployment->created,
				      .started = (uint64_t)keeper->world->now_ms,
				      .round = 1};

	if (!node || keeper_find_operation(keeper, &record, standby_is_pending) ||
	    jaco_view_get(keeper->view,
			  jaco_standby_key(record.deployment, record.id, keeper->arena)))
		return;
	record.from_node = home->name;
	record.node = node->name;
	record.volumes.v =
		jaco_arena_alloc_n(keeper->arena, policy->data.n + 1, sizeof(*record.volumes.v));
	for (size_t i = 0; i < policy->data.n; i++)
		record.volumes.v[record.volumes.n++] = (struct wire_operation_volume){
			.name = policy->data.v[i].key,
			.from = policy->data.v[i].value,
			.to = keeper_name_copy(keeper, &policy->data.v[i], record.id)};
	keeper_write(keeper, &record, false);
}

/* --- a standby that is no longer right --- */

/* Has a restore or a move given the service other data than the original of @record? */
static bool keeper_is_superseded(const struct keeper *keeper, const struct wire_standby *record)
{
	const struct world_node *home = keeper_find_home(keeper);

	for (size_t i = 0; i < record->volumes.n; i++) {
		const char *now =
			wire_dict_get(&keeper->owner->standby->data, record->volumes.v[i].name);

		if (now && !jaco_str_eq(now, record->volumes.v[i].from))
			return true;
	}
	return (home && !jaco_str_eq(home->name, record->from_node)) ||
	       keeper_find_operation(keeper, record, standby_is_replaced_by);
}

/* Would a new standby be better, and can there be one? */
static bool keeper_has_better(const struct keeper *keeper, const struct jaco_standby_seen *seen)
{
	const struct wire_standby *record = seen->record;
	const struct world_node *node = world_node(keeper->world, record->node), *home;
	bool is_unfit = !node || node->intent == JACO_NODE_INTENT_DRAINING ||
			!keeper_allows(keeper, node) ||
			keeper_is_gone(keeper, record->node,
				       STANDBY_PATIENCE * keeper->world->reschedule_after_ms) ||
			(seen->copy.broken &&
			 keeper_is_due(keeper, record_ms(record->started), STANDBY_RETRY_MS));

	if (!node || !is_unfit)
		return !node;
	home = jaco_standby_is_last(seen) ? NULL : keeper_find_home(keeper);
	return home && keeper_choose_node(keeper, home);
}

static void keeper_retire(const struct keeper *keeper, const struct wire_standby *record)
{
	struct wire_standby next = *record;

	next.has = 0; /* what is cleared is left out */
	next.retired = true;
	next.synchronous = false;
	keeper_write(keeper, &next, false);
}

static bool keeper_sees_original(const struct keeper *keeper, const struct wire_standby *record)
{
	const struct world_node *node = world_node(keeper->world, record->from_node);

	for (size_t i = 0; node && i < record->volumes.n; i++)
		if (record->volumes.v[i].from[0] != '/' &&
		    !jaco_str_is_in(record->volumes.v[i].from, node->volumes, node->n_volumes))
			return false;
	return node != NULL;
}

/* Dropping the record keeps its volumes, as unused data of the deployment. */
static void keeper_end(const struct keeper *keeper, const struct jaco_standby_seen *seen,
		       bool is_superseded)
{
	if (!jaco_standby_is_last(seen) && !(is_superseded && seen->record->complete &&
					     !keeper_sees_original(keeper, seen->record)))
		keeper_retire(keeper, seen->record);
	else if (is_superseded || !seen->is_primary_away ||
		 !world_node(keeper->world, seen->record->from_node))
		keeper_write(keeper, seen->record, true);
}

/* --- a standby in service --- */

/* Record what its nodes report.  False: that changes nothing. */
static bool keeper_update(const struct keeper *keeper, const struct jaco_standby_seen *seen)
{
	const struct wire_standby *record = seen->record;
	struct wire_standby next = *record;

	next.has = 0; /* what is cleared is left out */
	if (seen->copy.checked)
		next.complete = seen->copy.complete;
	if (seen->primary.stalled == record->round || (record->synchronous && !next.complete)) {
		next.synchronous = false;
		next.round++;
	} else if (next.complete && seen->primary.in_sync == record->round) {
		next.synchronous = true;
	}
	if (next.complete == record->complete && next.round == record->round &&
	    next.synchronous == record->synchronous)
		return false;
	keeper_write(keeper, &next, false);
	return true;
}

/* The service may still run there, so this justifies no promotion that loses changes. */
static bool keeper_has_lost_engine(const struct keeper *keeper, const struct world_node *node)
{
	return node && node->no_engine_since_ms &&
	       keeper_is_due(keeper, node->no_engine_since_ms, keeper->world->reschedule_after_ms);
}

static void keeper_check_takeover(const struct keeper *keeper, const struct jaco_standby_seen *seen)
{
	const struct wire_standby *record = seen->record;
	const struct world_node *primary = world_node(keeper->world, record->from_node);
	const struct world_node *node = world_node(keeper->world, record->node);
	int64_t after_ms = keeper->world->reschedule_after_ms;
	bool may_lose = keeper->owner->standby->failover && after_ms >= 0 &&
			keeper_is_gone(keeper, record->from_node, after_ms);
	bool is_safe = record->synchronous && !seen->copy.foreign && after_ms >= 0 &&
		       (keeper_is_gone(keeper, record->from_node,
				       JACO_MIN(after_ms, OPERATION_TAKEOVER_MS)) ||
			keeper_has_lost_engine(keeper, primary));
	bool is_drained = primary && primary->is_reachable && !jaco_standby_is_last(seen) &&
			  primary->intent == JACO_NODE_INTENT_DRAINING && node &&
			  node->intent == JACO_NODE_INTENT_ACTIVE;
	struct standby_plan *out = keeper->out;
	const struct wire_operation *last;

	if (!record->complete || !node || !node->is_reachable || !node->has_engine ||
	    !(may_lose || is_safe || is_drained) ||
	    keeper_find_operation(keeper, record, standby_is_pending))
		return;
	last = keeper_find_operation(keeper, record, standby_is_promoted_by);
	if (last && !last->abandons && !is_drained)
		last = NULL; /* it failed with its primary, so this is no repetition */
	if (last && !keeper_is_due(keeper, record_ms(last->since), STANDBY_RETRY_MS))
		return;
	out->promotions = jaco_arena_append(keeper->arena, out->promotions, out->n_promotions,
					    sizeof(*out->promotions));
	out->promotions[out->n_promotions++] =
		(struct wire_operation_submit){.deployment = record->deployment,
					       .kind = JACO_OPERATION_PROMOTE,
					       .part = record->service,
					       .confirmed = may_lose};
}

static void keeper_release(const struct keeper *keeper, const struct wire_standby *record)
{
	struct wire_standby next = *record;

	next.has = next.operation = 0;
	keeper_write(keeper, &next, false);
}

static void keeper_check(struct keeper *keeper, const struct wire_standby *record)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(keeper->view, record->deployment);
	struct jaco_standby_seen seen = jaco_standby_see(keeper->view, record);
	const struct wire_operation *promotion =
		jaco_view_get(keeper->view, jaco_operation_key(record->deployment,
							       record->operation, keeper->arena));
	bool is_superseded;

	if (record->retired) {
		if ((seen.primary.cleaned || !world_node(keeper->world, record->from_node)) &&
		    (seen.copy.cleaned || !world_node(keeper->world, record->node)))
			keeper_write(keeper, record, true);
		return;
	}
	if (record->operation) {
		/* a missing one has not reached this view yet */
		if (promotion && promotion->phase == JACO_PHASE_FAILED)
			keeper_release(keeper, record);
		return;
	}
	keeper->deployment = deployment;
	keeper->owner =
		deployment && !deployment->deleting && deployment->created == record->created
			? jaco_records_service(deployment, record->service)
			: NULL;
	if (!keeper->owner || !keeper->owner->standby) {
		keeper_end(keeper, &seen, false);
		return;
	}
	is_superseded = keeper_is_superseded(keeper, record);
	if (is_superseded || !jaco_standby_matches(record, keeper->owner->standby))
		keeper_end(keeper, &seen, is_superseded);
	else if (keeper_has_better(keeper, &seen))
		keeper_retire(keeper, record);
	else if (!keeper_update(keeper, &seen))
		keeper_check_takeover(keeper, &seen);
}

bool standby_plan(struct standby_plan *out, const struct jaco_view *view,
		  const struct jaco_view *planned, const struct world *world,
		  struct jaco_arena *arena)
{
	struct keeper keeper = {.out = out, .view = view, .world = world, .arena = arena};
	const struct jaco_view_entry *entry;

	*out = (struct standby_plan){.next_ms = INT64_MAX};
	JACO_VIEW_FOREACH(planned, "/standby/", entry)
		keeper_check(&keeper, entry->msg);
	JACO_VIEW_FOREACH(planned, "/deployment/", entry) {
		const struct wire_deployment *deployment = keeper.deployment = entry->msg;

		for (size_t i = 0; !deployment->deleting && i < deployment->services.n; i++) {
			keeper.owner = &deployment->services.v[i];
			if (keeper.owner->standby &&
			    !jaco_standby_find(view, deployment, keeper.owner->name).record)
				keeper_create(&keeper);
		}
	}
	return out->txn.puts.n + out->txn.deletes.n > 0;
}

bool standby_is_routine(const struct wire_obs_standbys *a, const struct wire_obs_standbys *b)
{
	for (size_t i = 0; i < a->standbys.n && i < b->standbys.n; i++) {
		const struct wire_obs_standby *x = &a->standbys.v[i], *y = &b->standbys.v[i];

		if (x->id != y->id || !jaco_str_eq(x->deployment, y->deployment) ||
		    x->cleaned != y->cleaned || x->checked != y->checked ||
		    x->complete != y->complete || x->foreign != y->foreign ||
		    x->broken != y->broken || x->sealed != y->sealed ||
		    x->exchanged != y->exchanged || x->failed != y->failed ||
		    x->in_sync != y->in_sync || x->stalled != y->stalled)
			return false;
	}
	return a->standbys.n == b->standbys.n;
}

void standby_predict(struct wire_without_row *row, const struct jaco_view *view,
		     int64_t reschedule_after_ms, struct jaco_arena *arena)
{
	const struct wire_deployment *deployment = jaco_keys_find_deployment(view, row->deployment);
	struct jaco_standby_seen seen = jaco_standby_find(view, deployment, row->service);
	const struct wire_service *owner =
		seen.record ? jaco_records_service(deployment, seen.record->service) : NULL;

	if (!owner || !owner->standby || !seen.record->complete || seen.is_copy_away)
		return;
	row->code = "standby";
	if (reschedule_after_ms >= 0 && (seen.record->synchronous || owner->standby->failover)) {
		row->to = seen.record->node;
		row->message = jaco_arena_printf(arena, "its standby takes over, and loses %s",
						 jaco_standby_loss(&seen, arena));
	} else {
		row->message = jaco_arena_printf(
			arena, "it needs `jaco promote %s/%s`, which starts it on %s and loses %s",
			row->deployment, owner->name, seen.record->node,
			jaco_standby_loss(&seen, arena));
	}
}
