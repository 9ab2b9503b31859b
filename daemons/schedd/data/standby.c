/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/data/standby.h"

#include "daemons/schedd/place/absence.h"
#include "daemons/schedd/place/constraint.h"
#include "daemons/schedd/world/record.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/group.h"
#include "libjaco/rules/loss.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/reversal.h"
#include "libjaco/rules/sites.h"
#include "libjaco/rules/standby.h"
#include "libjaco/wire/records.h"
#include "libjaco/wire/txn.h"

#define DRAINED_MS  INT64_C(900000) /* until the standby leaves an old primary that is drained */
#define JOINING_MS  INT64_C(15000)  /* for the first reports of a new node */
#define CHANGES_MAX 32              /* in one transaction */

struct keeper {
	struct standby_plan *out;
	const struct jaco_view *view;
	const struct world *world;
	struct jaco_arena *arena;
	size_t *n_planned; /* for each node of the world, its part in the standbys of this plan */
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

/* Is @node in a planned absence that is not overdue? */
static bool keeper_expects(const struct keeper *keeper, const struct world_node *node)
{
	return node && node->is_absent &&
	       !keeper_is_due(keeper, absence_due_ms(node) - JACO_ABSENCE_MS, JACO_ABSENCE_MS);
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

/* The reachable node where the service runs on its current data; NULL if there is none.  Of several
 * replicas, one that runs is enough. */
static const struct world_node *keeper_find_home(const struct keeper *keeper)
{
	const struct world *world = keeper->world;
	const char *deployment = keeper->deployment->name, *name = keeper->owner->name;
	const struct world_service *service = world_service(world, deployment, name);
	size_t n;
	const struct world_replica *replicas = world_replicas(world, deployment, name, &n);
	const struct world_node *node = service && n ? world_node(world, replicas->now.host) : NULL;
	bool is_up = false;

	for (size_t i = 0; node && i < n; i++) {
		const struct world_replica *replica = &replicas[i];
		const struct world_observed *seen = world_seen(world, replica);

		if (!jaco_str_eq(replica->now.host, node->name) ||
		    replica->now.revision < service->born ||
		    world_is_before(&replica->now, service->epoch))
			return NULL;
		is_up |= seen && seen->state == JACO_REPLICA_RUNNING &&
			 (replica->phase == WORLD_SETTLED || replica->phase == WORLD_MONITORING);
	}
	return is_up && node->is_reachable ? node : NULL;
}

static bool keeper_is_idle(const struct keeper *keeper)
{
	const struct world_service *service =
		world_service(keeper->world, keeper->deployment->name, keeper->owner->name);

	return service && service->is_stopped;
}

/* The node from which a new standby can be filled now; or NULL.  Files can also be copied while the
 * service is stopped, from the node that has them. */
static const struct world_node *keeper_choose_source(const struct keeper *keeper)
{
	const struct wire_standby_policy *policy = keeper->owner->standby;
	const struct world_service *service =
		world_service(keeper->world, keeper->deployment->name, keeper->owner->name);
	const struct world_node *holder;

	if (!JACO_STANDBY_COPIES_FILES(policy) || !policy->data.n || !keeper_is_idle(keeper))
		return keeper_find_home(keeper);
	holder = service->n_holders == 1 ? world_node(keeper->world, service->holders[0]) : NULL;
	return holder && holder->is_reachable ? holder : NULL;
}

static bool keeper_allows_part(const struct keeper *keeper, const struct jaco_group_part *part,
			       const struct world_node *node)
{
	for (size_t i = 0; i < part->services.n; i++) {
		const struct world_service *service =
			world_service(keeper->world, part->deployment->name, part->services.v[i]);

		if (service && !service->job && !constraint_allows(service, node))
			return false;
		for (size_t k = 0; service && k < service->n_host_ports; k++)
			JACO_VIEW_FOREACH_RECORD(keeper->view, "/replica/", wire_replica, other) {
				const struct wire_service *rival = jaco_records_service(
					jaco_keys_find_deployment(keeper->view, other->deployment),
					other->service);

				if (rival && other->generations.n &&
				    jaco_str_eq(other->generations.v[0].host, node->name) &&
				    !jaco_str_eq(other->deployment, service->deployment) &&
				    wire_strs_has(&rival->host_ports, service->host_ports[k]))
					return false;
			}
	}
	return true;
}

static bool keeper_allows(const struct keeper *keeper, const struct world_node *node)
{
	struct jaco_group group = jaco_group_find(keeper->view, keeper->deployment,
						  keeper->owner->standby->services, keeper->arena);

	for (size_t i = 0; i < group.n; i++)
		if (!keeper_allows_part(keeper, &group.v[i], node))
			return false;
	return true;
}

static size_t keeper_count_on(const struct keeper *keeper, const struct world_node *node)
{
	size_t n = keeper->n_planned[node - keeper->world->nodes];
	const char *host = node->name;

	JACO_VIEW_FOREACH_RECORD(keeper->view, "/standby/", wire_standby, record)
		n += jaco_str_eq(record->node, host) || jaco_str_eq(record->from_node, host);
	return n;
}

/* Does another deployment on @host use a path that a promotion there would take? */
static bool keeper_has_rival(const struct keeper *keeper, const char *host)
{
	const struct wire_dict *data = &keeper->owner->standby->data;

	if (data->n == 0 || data->v[data->n - 1].value[0] != '/')
		return false;
	JACO_VIEW_FOREACH_RECORD(keeper->view, "/replica/", wire_replica, replica) {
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

/* Does @host lack something that the services have on @home? */
static bool keeper_lacks_need(const struct keeper *keeper, const char *home, const char *host)
{
	return jaco_standby_find_gap(keeper->view, keeper->deployment, keeper->owner->standby, home,
				     host)
		.need;
}

/* Would a promotion on @host have to set files aside? */
static bool keeper_finds_files(const struct keeper *keeper, const char *host)
{
	const struct wire_dict *data = &keeper->owner->standby->data;
	struct jaco_copies copies =
		jaco_copies_read(keeper->view, keeper->deployment, keeper->arena);

	for (size_t i = 0; i < data->n; i++)
		if (data->v[i].value[0] == '/' &&
		    jaco_sites_has(&copies,
				   jaco_copies_list_reporters(&copies, data->v[i].value,
							      JACO_CONTENT_FILLED, true),
				   host))
			return true;
	return false;
}

/* PostgreSQL's files depend on the architecture. */
static const struct world_node *keeper_choose_node(const struct keeper *keeper,
						   const struct world_node *home)
{
	bool needs_arch = !JACO_STANDBY_COPIES_FILES(keeper->owner->standby);
	const struct world_node *best = NULL;
	size_t limit = JACO_LOSS_STANDBYS_MAX, least = SIZE_MAX;

	if (keeper_count_on(keeper, home) >= limit)
		return NULL;
	for (size_t i = 0; i < keeper->world->n_nodes; i++) {
		const struct world_node *node = &keeper->world->nodes[i];
		size_t n;

		if (node == home || !node->is_reachable || !node->has_engine || node->is_full ||
		    !node->has_isolation || node->intent != JACO_NODE_INTENT_ACTIVE ||
		    (needs_arch && !jaco_str_eq(node->arch, home->arch)) ||
		    !keeper_allows(keeper, node) || keeper_has_rival(keeper, node->name))
			continue;
		n = keeper_count_on(keeper, node);
		if (n >= limit)
			continue;
		n += keeper_finds_files(keeper, node->name) ? limit : 0;
		n += node->has_low_disk ? 2 * limit : 0;
		if (n < least && !keeper_lacks_need(keeper, home->name, node->name)) {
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

	JACO_VIEW_FOREACH_RECORD(keeper->view, prefix, wire_operation, one)
		if (wire_strs_has(&one->services, record->service) && is_wanted(one, record) &&
		    (!found || one->id > found->id))
			found = one;
	return found;
}

/* The restore of a single database follows its server. */
static bool standby_is_pending(const struct wire_operation *one, const struct wire_standby *record)
{
	return jaco_operation_is_pending(one) && !one->database;
}

static bool standby_is_promoted_by(const struct wire_operation *one,
				   const struct wire_standby *record)
{
	return one->standby == record->id;
}

static bool standby_follows_takeover(const struct wire_operation *one,
				     const struct wire_standby *record)
{
	return one->abandons && one->switched && one->created == record->created &&
	       jaco_str_eq(one->node, record->from_node);
}

/* A directory keeps its path when it is moved or restored.  Restored files may go next to it. */
static bool standby_is_replaced_by(const struct wire_operation *one,
				   const struct wire_standby *record)
{
	if (!one->switched || one->started < record->started)
		return false;
	return one->kind == JACO_OPERATION_MOVE ||
	       (jaco_operation_is_directory(one) &&
		(!one->from_node || (jaco_str_eq(one->node, one->from_node) &&
				     (one->source != JACO_SOURCE_FILES ||
				      jaco_str_eq(one->result, one->volumes.v[0].from)))));
}

/* --- a new standby --- */

static const char *keeper_format_replicas(const struct keeper *keeper)
{
	return jaco_keys_replica(keeper->arena,
				 jaco_arena_printf(keeper->arena, "%s/", keeper->deployment->name));
}

/* The time keeps the id from naming the volume of an earlier standby, also of another cluster.  The
 * store's revision does so when the clock stands still or goes back. */
static uint64_t keeper_choose_id(const struct keeper *keeper)
{
	return (uint64_t)keeper->world->now_ms / 1000 * 1000 +
	       (keeper->view->revision + keeper->out->txn.puts.n) % 1000;
}

/* Data that a node has mislaid does not count as scattered, but its service stays there. */
static bool keeper_has_writer_elsewhere(const struct keeper *keeper,
					const struct wire_standby *record)
{
	const char *prefix = keeper_format_replicas(keeper);

	JACO_VIEW_FOREACH_RECORD(keeper->view, prefix, wire_replica, replica)
		if (replica->generations.n &&
		    jaco_standby_is_writer(keeper->view, record, replica) &&
		    !jaco_str_eq(replica->generations.v[0].host, record->from_node) &&
		    !jaco_str_eq(replica->phase, "leaving"))
			return true;
	return false;
}

/* A third server brings all standbys at once, possibly before it can take its share. */
static bool keeper_awaits_new_node(const struct keeper *keeper)
{
	JACO_VIEW_FOREACH_RECORD(keeper->view, "/node/", wire_node, record) {
		const struct world_node *node = world_node(keeper->world, record->host);

		if (node && !(node->has_engine && node->has_isolation) && record->joined &&
		    !keeper_is_due(keeper, record_ms(record->joined), JOINING_MS))
			return true;
	}
	return false;
}

static void keeper_create(const struct keeper *keeper)
{
	const struct wire_standby_policy *policy = keeper->owner->standby;
	const struct world_node *home = keeper_choose_source(keeper);
	const struct world_node *node = home ? keeper_choose_node(keeper, home) : NULL;
	struct wire_standby record = {.deployment = keeper->deployment->name,
				      .service = keeper->owner->name,
				      .id = keeper_choose_id(keeper),
				      .kind = policy->kind,
				      .tail = policy->tail,
				      .created = keeper->deployment->created,
				      .started = (uint64_t)keeper->world->now_ms,
				      .round = 1};

	if (!node || keeper_awaits_new_node(keeper) ||
	    keeper_find_operation(keeper, &record, standby_is_pending) ||
	    jaco_standby_is_scattered(keeper->view, keeper->deployment, policy) ||
	    jaco_view_get(keeper->view,
			  jaco_standby_key(record.deployment, record.id, keeper->arena)))
		return;
	record.from_node = home->name;
	record.node = node->name;
	if (keeper_has_writer_elsewhere(keeper, &record))
		return;
	record.volumes.v =
		jaco_arena_alloc_n(keeper->arena, policy->data.n + 1, sizeof(*record.volumes.v));
	for (size_t i = 0; i < policy->data.n; i++)
		record.volumes.v[record.volumes.n++] = (struct wire_operation_volume){
			.name = policy->data.v[i].key,
			.from = policy->data.v[i].value,
			.to = jaco_reversal_name_copy(record.deployment, policy->data.v[i].key,
						      policy->data.v[i].value, record.id,
						      keeper->arena)};
	keeper_write(keeper, &record, false);
	keeper->n_planned[home - keeper->world->nodes]++;
	keeper->n_planned[node - keeper->world->nodes]++;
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

/* An old primary that was drained keeps the standby for a while, since it often just reboots.  One
 * that was lost has no usable copy yet, and is waited for only briefly. */
static bool keeper_is_leaving(const struct keeper *keeper, const struct wire_standby *record,
			      const struct world_node *node)
{
	int64_t after_ms = keeper->world->reschedule_after_ms;

	if (keeper_expects(keeper, node))
		return false;
	if (node->intent == JACO_NODE_INTENT_DRAINING && !node->is_absent)
		return !record->reuses ||
		       keeper_is_due(keeper, record_ms(record->started), DRAINED_MS);
	if (record->reuses && !record->complete)
		return keeper_is_gone(keeper, record->node,
				      after_ms < 0 ? STANDBY_RETRY_MS : after_ms);
	return keeper_is_gone(keeper, record->node, STANDBY_PATIENCE * after_ms);
}

/* Would a new standby be better, and can there be one? */
static bool keeper_has_better(const struct keeper *keeper, const struct jaco_standby_seen *seen)
{
	const struct wire_standby *record = seen->record;
	const struct world_node *node = world_node(keeper->world, record->node), *home;
	bool is_unfit = !node || keeper_is_leaving(keeper, record, node) ||
			!keeper_allows(keeper, node) || seen->gap.need ||
			(seen->copy.broken &&
			 keeper_is_due(keeper, record_ms(record->started), STANDBY_RETRY_MS));

	if (!node || !is_unfit)
		return !node;
	home = jaco_standby_is_last(seen) ? NULL : keeper_choose_source(keeper);
	return home && keeper_choose_node(keeper, home);
}

/* Is @record a complete copy of the data that the service has now, or of a part of its files? */
static bool keeper_is_of_use(const struct keeper *keeper, const struct wire_standby *record)
{
	const struct wire_standby_policy *policy = keeper->owner ? keeper->owner->standby : NULL;

	if (!policy || !record->complete || keeper_is_superseded(keeper, record))
		return false;
	for (size_t i = 0; i < record->volumes.n; i++)
		if (!wire_dict_get(&policy->data, record->volumes.v[i].name))
			return false;
	return JACO_STANDBY_COPIES_FILES(record) || jaco_standby_matches(record, policy);
}

static void keeper_retire(const struct keeper *keeper, const struct jaco_standby_seen *seen)
{
	struct wire_standby next = *seen->record;

	next.has = 0; /* what is cleared is left out */
	next.retired = true;
	next.outgrown = !seen->is_copy_away && keeper_is_of_use(keeper, &next);
	next.synchronous = false;
	next.takes_over = next.idle = 0;
	keeper_write(keeper, &next, false);
}

/* Such a copy is the only second one until its successor is complete, unless that needs its room.
 * If the primary is lost first, it is the standby again.  A mere part is left as unused data. */
static void keeper_check_outgrown(const struct keeper *keeper, const struct jaco_standby_seen *seen)
{
	const struct wire_standby *record = seen->record;
	struct jaco_standby_seen next =
		jaco_standby_find(keeper->view, keeper->deployment, record->service);
	bool is_in_the_way = next.record && next.copy.problem && !next.is_primary_away &&
			     jaco_str_eq(next.record->node, record->node);
	bool is_needed = !is_in_the_way && !(next.record && next.record->complete) &&
			 !seen->copy.cleaned && world_node(keeper->world, record->node) &&
			 keeper_is_of_use(keeper, record);
	bool has_failed = (jaco_standby_is_last(seen) || seen->facts.has_ended) &&
			  !keeper_expects(keeper, world_node(keeper->world, record->from_node));
	struct wire_standby changed = *record;

	changed.has = 0;
	changed.outgrown = false;
	if (is_needed && has_failed && !seen->is_copy_away && !next.copy.complete &&
	    jaco_standby_matches(record, keeper->owner->standby)) {
		if (next.record)
			keeper_retire(keeper, &next);
		changed.retired = false;
		changed.round++; /* the primary has stopped waiting for it */
		keeper_write(keeper, &changed, false);
	} else if (!world_node(keeper->world, record->from_node)) {
		keeper_write(keeper, record, true);
	} else if (!is_needed) {
		keeper_write(keeper, &changed, false);
	}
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

/* Dropping the record keeps its volumes, as unused data of the deployment.  An old primary that has
 * never followed the new one may have the only data that works. */
static void keeper_end(const struct keeper *keeper, const struct jaco_standby_seen *seen,
		       bool is_superseded)
{
	bool is_untried = seen->record->reuses && !seen->record->complete;

	if (!is_untried && !jaco_standby_is_last(seen) &&
	    !(is_superseded && seen->record->complete &&
	      !keeper_sees_original(keeper, seen->record)))
		keeper_retire(keeper, seen);
	else if (is_untried || is_superseded || !seen->is_primary_away ||
		 !world_node(keeper->world, seen->record->from_node))
		keeper_write(keeper, seen->record, true);
}

/* --- a standby in service --- */

/* A replica that is placed on an unreachable primary does not start. */
static uint64_t keeper_find_idle(const struct keeper *keeper, const struct jaco_standby_seen *seen)
{
	const struct wire_standby *record = seen->record;
	const char *prefix = keeper_format_replicas(keeper);

	if (seen->is_primary_away)
		return record->idle;
	if (!JACO_STANDBY_COPIES_FILES(record))
		return 0;
	JACO_VIEW_FOREACH_RECORD(keeper->view, prefix, wire_replica, replica)
		if (jaco_standby_is_writer(keeper->view, record, replica))
			return 0;
	return record->idle ? record->idle : (uint64_t)(keeper->world->now_ms + seen->skew_ms);
}

/* Record what its nodes report.  False: that changes nothing. */
static bool keeper_update(const struct keeper *keeper, const struct jaco_standby_seen *seen)
{
	const struct wire_standby *record = seen->record;
	struct wire_standby next = *record;
	bool has_all;

	next.has = 0; /* what is cleared is left out */
	next.idle = keeper_find_idle(keeper, seen);
	if (seen->copy.checked)
		next.complete = seen->copy.complete;
	next.tail = keeper->owner->standby->tail;
	has_all = next.complete && !seen->copy.tail_lost;
	if (seen->primary.stalled == record->round || (record->synchronous && !has_all) ||
	    next.tail != record->tail) {
		next.synchronous = false;
		next.round++;
	} else if (has_all && seen->primary.in_sync == record->round) {
		next.synchronous = true;
	}
	if (next.complete == record->complete && next.round == record->round &&
	    next.synchronous == record->synchronous && next.idle == record->idle)
		return false;
	keeper_write(keeper, &next, false);
	return true;
}

/* Only the leader knows its timeouts, and alarms say whether a person must act. */
static void keeper_announce(const struct keeper *keeper, const struct wire_standby *record,
			    int64_t due_ms)
{
	struct wire_standby next = *record;

	next.has = 0; /* what is cleared is left out */
	next.takes_over = (uint64_t)due_ms;
	if (next.takes_over != record->takes_over)
		keeper_write(keeper, &next, false);
}

static void keeper_check_takeover(const struct keeper *keeper, struct jaco_standby_seen *seen)
{
	const struct wire_standby *record = seen->record;
	const struct world_node *primary = world_node(keeper->world, record->from_node);
	const struct world_node *node = world_node(keeper->world, record->node);
	struct standby_plan *out = keeper->out;
	const struct wire_operation *last;
	struct jaco_takeover verdict;
	int64_t since_ms = 0;

	last = seen->facts.is_failing
		       ? keeper_find_operation(keeper, record, standby_follows_takeover)
		       : NULL;
	seen->facts.has_taken_over =
		last && !keeper_is_due(keeper, record_ms(last->since), STANDBY_CALM_MS);
	seen->facts.is_behind = jaco_standby_is_behind(seen, keeper->world->now_ms);
	seen->facts.is_primary_down = primary && primary->is_down;
	seen->facts.reschedule_after_ms = keeper->world->reschedule_after_ms;
	verdict = jaco_takeover_decide(&seen->facts);
	if (primary) /* the world's times allow for jumps of the clock */
		since_ms = primary->is_reachable ? primary->no_engine_since_ms
						 : primary->unreachable_since_ms;
	/* A new leader also waits for the first reports of the standby's node. */
	if (verdict.wait_ms == JACO_TAKEOVER_NEVER || !node || !node->is_reachable ||
	    !node->has_engine || (verdict.loses && keeper_expects(keeper, primary)) ||
	    (verdict.wait_ms && !since_ms)) {
		if (primary || verdict.wait_ms == JACO_TAKEOVER_NEVER)
			keeper_announce(keeper, record, 0);
		return;
	}
	if (verdict.wait_ms && !keeper_is_due(keeper, since_ms, verdict.wait_ms)) {
		keeper_announce(keeper, record, since_ms + verdict.wait_ms);
		return;
	}
	if (keeper_find_operation(keeper, record, standby_is_pending))
		return;
	last = keeper_find_operation(keeper, record, standby_is_promoted_by);
	if (last && ((!last->abandons && verdict.cause) || (last->lossless && verdict.loses)))
		last = NULL; /* it failed with its primary or its tail, so this is no repetition */
	if (last && !keeper_is_due(keeper, record_ms(last->since), STANDBY_RETRY_MS))
		return;
	*JACO_ARENA_APPEND(keeper->arena, out->promotions, out->n_promotions) =
		(struct wire_operation_submit){.deployment = record->deployment,
					       .kind = JACO_OPERATION_PROMOTE,
					       .part = record->service,
					       .abandon = verdict.escapes,
					       .confirmed = verdict.loses};
}

static void keeper_release(const struct keeper *keeper, const struct wire_standby *record)
{
	struct wire_standby next = *record;

	next.has = next.operation = 0;
	keeper_write(keeper, &next, false);
}

/* A stopped PostgreSQL cannot fill a new standby, and has no use for a takeover until it starts. */
static bool keeper_can_wait(const struct keeper *keeper, const struct jaco_standby_seen *seen)
{
	const struct world_node *node = world_node(keeper->world, seen->record->from_node);

	return !JACO_STANDBY_COPIES_FILES(seen->record) && keeper_is_idle(keeper) && node &&
	       (node->intent != JACO_NODE_INTENT_DRAINING || node->is_absent);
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

	keeper->deployment = deployment;
	keeper->owner =
		deployment && !deployment->deleting && deployment->created == record->created
			? jaco_records_service(deployment, record->service)
			: NULL;
	if (record->outgrown) {
		keeper_check_outgrown(keeper, &seen);
		return;
	}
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
	if (!keeper->owner || !keeper->owner->standby) {
		keeper_end(keeper, &seen, false);
		return;
	}
	is_superseded = keeper_is_superseded(keeper, record);
	if (is_superseded || !jaco_standby_matches(record, keeper->owner->standby))
		keeper_end(keeper, &seen, is_superseded);
	else if (keeper_has_better(keeper, &seen))
		keeper_retire(keeper, &seen);
	else if (!keeper_update(keeper, &seen) && !keeper_can_wait(keeper, &seen))
		keeper_check_takeover(keeper, &seen);
}

bool standby_plan(struct standby_plan *out, const struct jaco_view *view,
		  const struct jaco_view *planned, const struct world *world,
		  struct jaco_arena *arena)
{
	size_t *n_planned = jaco_arena_alloc_n(arena, world->n_nodes + 1, sizeof(*n_planned));
	struct keeper keeper = {
		.out = out, .view = view, .world = world, .arena = arena, .n_planned = n_planned};
	const struct jaco_view_entry *entry;

	*out = (struct standby_plan){.next_ms = INT64_MAX};
	JACO_VIEW_FOREACH_RECORD(planned, "/standby/", wire_standby, standby)
		keeper_check(&keeper, standby);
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
		    jaco_standby_is_stuck(x) != jaco_standby_is_stuck(y) ||
		    x->broken != y->broken || x->tail_lost != y->tail_lost ||
		    x->sealed != y->sealed || x->prepared != y->prepared ||
		    x->exchanged != y->exchanged || x->failed != y->failed ||
		    x->in_sync != y->in_sync || x->stalled != y->stalled)
			return false;
	}
	return a->standbys.n == b->standbys.n;
}
