/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/deploy/promotion.h"

#include "daemons/raftd/deploy/move.h"
#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/wire/standby.h"

/* Returns 1 with the standby that @owner has now, else 0. */
static int promotion_find(struct raftd *raftd, struct jaco_arena *arena,
			  const struct wire_deployment *deployment,
			  const struct wire_service *owner, struct wire_standby *out,
			  struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(arena, "/standby/%s/", deployment->name);
	char key[JACO_KEY_MAX + 1] = "";
	int rc;

	while ((rc = store_next(&raftd->node.store, prefix, key, &wire_standby_desc, arena, out,
				NULL, err)) > 0)
		if (jaco_standby_is_of(out, deployment, owner->name) &&
		    jaco_standby_matches(out, owner->standby))
			break;
	return rc;
}

/* Why @host cannot take part in a promotion; NULL if it can. */
static const char *promotion_find_trouble(struct raftd *raftd, struct jaco_arena *arena,
					  const char *host)
{
	const struct records *records = &raftd->node.records;
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_obs_liveness liveness;
	struct wire_obs_engine engine;
	struct wire_node node;

	if (store_get(&raftd->node.store, jaco_keys_node(arena, host), &wire_node_desc, arena,
		      &node, NULL, &ignored) == 0)
		return "is no longer a member";
	if (read_observed(records, host, "liveness", &wire_obs_liveness_desc, arena, &liveness) &&
	    liveness.state == JACO_LIVENESS_UNREACHABLE)
		return "is unreachable";
	if (read_observed(records, host, "engine", &wire_obs_engine_desc, arena, &engine) &&
	    jaco_standby_lacks_engine(&engine))
		return "has no responding container engine";
	return NULL;
}

static struct wire_obs_standby promotion_read_report(struct raftd *raftd, struct jaco_arena *arena,
						     const struct wire_standby *standby)
{
	const struct wire_obs_standby *report = NULL;
	struct wire_obs_standbys seen;

	if (read_observed(&raftd->node.records, standby->node, "standbys", &wire_obs_standbys_desc,
			  arena, &seen))
		report = jaco_standby_find_report(standby, &seen);
	return report ? *report : (struct wire_obs_standby){.has = 0};
}

/* Why the old node cannot send its last changes; NULL if it can. */
static const char *promotion_find_loss(struct raftd *raftd, struct jaco_arena *arena,
				       const struct wire_standby *standby)
{
	const char *prefix = jaco_arena_printf(arena, "/obs/replica/%s-%s-", standby->deployment,
					       standby->service);
	bool is_lost = promotion_read_report(raftd, arena, standby).foreign;
	struct jaco_err ignored = JACO_ERR_INIT;
	const struct record *record = NULL;
	struct wire_obs_replica seen;

	while (!is_lost &&
	       (record = records_next(&raftd->node.records, prefix, record ? record->key : NULL)))
		is_lost = jaco_unpack(&wire_obs_replica_desc, record->value.data, record->value.n,
				      arena, &seen, &ignored) >= 0 &&
			  jaco_standby_is_missed_by(standby, &seen);
	return is_lost ? "no longer has the original data"
		       : promotion_find_trouble(raftd, arena, standby->from_node);
}

static bool promotion_has_original(struct raftd *raftd, struct jaco_arena *arena,
				   const struct wire_standby *standby)
{
	for (size_t i = 0; i < standby->volumes.n; i++)
		if (standby->volumes.v[i].from[0] != '/' &&
		    !move_node_has_volume(raftd, arena, standby->from_node,
					  standby->volumes.v[i].from))
			return false;
	return !promotion_find_loss(raftd, arena, standby);
}

static const char *promotion_describe_loss(const struct wire_operation *operation,
					   const char *trouble, struct jaco_arena *arena)
{
	int64_t age_ms = JACO_MAX(jaco_time_wall_ms() - (int64_t)operation->copied, 1000);
	char age[JACO_DURATION_TEXT_BYTES];

	jaco_duration_render(age, age_ms / 1000 * 1000);
	return jaco_arena_printf(arena,
				 "%s %s. The copy of %s/%s on %s is %s%s, and the service loses "
				 "any later changes.",
				 operation->from_node, trouble, operation->deployment,
				 operation->part, operation->node,
				 operation->copied ? age : "not synchronous",
				 operation->copied ? " old" : "");
}

static int promotion_judge(struct raftd *raftd, struct jaco_arena *arena,
			   const struct wire_standby *standby, struct wire_operation *operation,
			   const char **out_question, struct jaco_err *err)
{
	struct wire_obs_standby report = promotion_read_report(raftd, arena, standby);
	const char *trouble = promotion_find_trouble(raftd, arena, standby->node);

	if (trouble)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "the standby of %s/%s is on %s, which %s", standby->deployment,
				    standby->service, standby->node, trouble);
	if (!standby->complete)
		return jaco_err_set(err, JACO_CONFLICT,
				    "the standby of %s/%s has no complete copy yet. See: jaco "
				    "status %s",
				    standby->deployment, standby->service, standby->deployment);
	trouble = promotion_find_loss(raftd, arena, standby);
	if (!trouble && operation->abandons)
		trouble = "will not send its last changes";
	operation->abandons = trouble != NULL;
	operation->lossless = trouble && standby->synchronous && !report.foreign;
	if (trouble && !operation->lossless) {
		operation->copied = report.copied;
		*out_question = promotion_describe_loss(operation, trouble, arena);
	}
	if (!trouble && report.broken)
		return jaco_err_set(err, JACO_CONFLICT,
				    "the standby of %s/%s cannot catch up, and is replaced once "
				    "the service runs. To take it as it is, add --force",
				    standby->deployment, standby->service);
	return 0;
}

int promotion_draft(struct raftd *raftd, struct jaco_arena *arena,
		    const struct wire_deployment *deployment, struct wire_operation *operation,
		    const char **out_question, struct jaco_err *err)
{
	const struct wire_service *service = deploy_service(deployment, operation->part);
	const struct wire_service *owner = service && service->standby_of
						   ? deploy_service(deployment, service->standby_of)
						   : NULL;
	struct wire_standby standby;
	int rc;

	*out_question = NULL;
	if (!service)
		return jaco_err_set(err, JACO_UNKNOWN_SERVICE, "%s has no service %s",
				    deployment->name, operation->part);
	if (deployment->preview_of)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "a preview has no standby");
	if (!owner)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND,
				    "%s/%s has no standby. Add standby: true to it in jaco.yaml, "
				    "and run jaco apply",
				    deployment->name, service->name);
	rc = promotion_find(raftd, arena, deployment, owner, &standby, err);
	if (rc <= 0)
		return rc ? rc
			  : jaco_err_set(err, JACO_CONFLICT,
					 "%s/%s has no standby yet. See: jaco status %s",
					 deployment->name, owner->name, deployment->name);
	if (operation->node && !jaco_str_eq(operation->node, standby.node))
		return jaco_err_set(err, JACO_CONFLICT, "the standby of %s/%s is on %s, not on %s",
				    deployment->name, owner->name, standby.node, operation->node);
	operation->part = owner->name;
	operation->source = JACO_SOURCE_STANDBY;
	operation->phase = JACO_PHASE_HOLD;
	operation->attempt = 1;
	operation->standby = standby.id;
	operation->node = standby.node;
	operation->from_node = standby.from_node;
	operation->volumes.v = standby.volumes.v;
	operation->volumes.n = standby.volumes.n;
	return promotion_judge(raftd, arena, &standby, operation, out_question, err);
}

static int promotion_read(struct draft *txn, const struct wire_operation *operation,
			  struct wire_standby *out, uint64_t *out_revision, struct jaco_err *err)
{
	int rc = store_get(&txn->raftd->node.store,
			   jaco_standby_key(operation->deployment, operation->standby, txn->arena),
			   &wire_standby_desc, txn->arena, out, out_revision, err);

	return rc ? rc : jaco_err_set(err, JACO_CONFLICT, "its standby no longer exists");
}

int promotion_claim(struct draft *txn, const struct wire_operation *operation, struct jaco_err *err)
{
	struct wire_standby standby;
	uint64_t revision = 0;

	if (promotion_read(txn, operation, &standby, &revision, err) < 0)
		return -(int)err->code;
	standby.operation = operation->id;
	draft_replace(txn, jaco_standby_key(operation->deployment, operation->standby, txn->arena),
		      revision, &wire_standby_desc, &standby);
	return 0;
}

int promotion_finish(struct draft *txn, const struct wire_deployment *deployment,
		     const struct wire_operation *operation, struct jaco_err *err)
{
	const char *key = jaco_standby_key(operation->deployment, operation->standby, txn->arena);
	const struct wire_service *owner = deploy_service(deployment, operation->part);
	struct wire_standby standby;
	uint64_t revision = 0;

	if (promotion_read(txn, operation, &standby, &revision, err) < 0)
		return -(int)err->code;
	if (!owner || !jaco_standby_matches(&standby, owner->standby))
		return jaco_err_set(err, JACO_CONFLICT,
				    "the volumes or the standby of %s were changed in the meantime",
				    operation->part);
	draft_compare(txn, key, revision);
	draft_delete(txn, key);
	return 0;
}

const char *promotion_describe_instead(struct raftd *raftd, struct jaco_arena *arena,
				       const struct wire_deployment *deployment,
				       const struct wire_operation *restore)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_standby standby;

	for (size_t i = 0; i < restore->services.n; i++) {
		const struct wire_service *owner =
			deploy_service(deployment, restore->services.v[i]);

		if (!owner || !owner->standby ||
		    promotion_find(raftd, arena, deployment, owner, &standby, &ignored) <= 0 ||
		    !standby.complete || promotion_has_original(raftd, arena, &standby))
			continue;
		return jaco_arena_printf(
			arena,
			"The standby of %s/%s may be newer than the backup, and `jaco promote "
			"%s/%s` uses it. After a restore, it is left as unused data in %.200s on "
			"%s.",
			deployment->name, owner->name, deployment->name, owner->name,
			standby.volumes.v[0].to, standby.node);
	}
	return NULL;
}

bool promotion_is_possible(struct raftd *raftd, struct jaco_arena *arena,
			   const struct wire_deployment *deployment,
			   const struct wire_service *service)
{
	const struct wire_service *owner =
		service->standby_of ? deploy_service(deployment, service->standby_of) : NULL;
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_standby standby;
	struct wire_node node;

	return owner && promotion_find(raftd, arena, deployment, owner, &standby, &ignored) > 0 &&
	       standby.complete && !promotion_find_trouble(raftd, arena, standby.node) &&
	       store_get(&raftd->node.store, jaco_keys_node(arena, standby.node), &wire_node_desc,
			 arena, &node, NULL, &ignored) > 0 &&
	       node.intent == JACO_NODE_INTENT_ACTIVE;
}
