/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/operation/promotion.h"

#include "daemons/raftd/data/move.h"
#include "daemons/raftd/data/volume.h"
#include "daemons/raftd/admission/feature_gate.h"
#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/holder.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/reversal.h"
#include "libjaco/rules/standby.h"

/* The codes that describe a node. */
static const char *const troubles[] = {
	[JACO_TAKEOVER_REMOVED] = "is no longer a member",
	[JACO_TAKEOVER_UNREACHABLE] = "is unreachable",
	[JACO_TAKEOVER_NO_ENGINE] = "has no responding container engine",
	[JACO_TAKEOVER_NO_DATA] = "no longer has the original data",
	[JACO_TAKEOVER_FORCED] = "will not send its last changes",
};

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

static struct jaco_standby_node promotion_read_node(struct raftd *raftd, struct jaco_arena *arena,
						    const char *host)
{
	struct wire_obs_liveness *liveness = jaco_arena_alloc(arena, sizeof(*liveness));
	struct wire_obs_engine *engine = jaco_arena_alloc(arena, sizeof(*engine));
	struct wire_node *member = jaco_arena_alloc(arena, sizeof(*member));
	const struct records *records = &raftd->node.records;
	struct jaco_err ignored = JACO_ERR_INIT;

	if (store_get(&raftd->node.store, jaco_keys_node(arena, host), &wire_node_desc, arena,
		      member, NULL, &ignored) == 0)
		member = NULL;
	if (!read_observed(records, host, "liveness", &wire_obs_liveness_desc, arena, liveness))
		liveness = NULL;
	if (!read_observed(records, host, "engine", &wire_obs_engine_desc, arena, engine))
		engine = NULL;
	return (struct jaco_standby_node){member, liveness, engine};
}

static bool promotion_lacks_data(struct raftd *raftd, struct jaco_arena *arena,
				 const struct wire_standby *standby)
{
	const char *prefix = jaco_arena_printf(arena, "/obs/replica/%s-%s-", standby->deployment,
					       standby->service);
	const struct record *record = NULL;
	struct wire_obs_replica seen;

	while ((record = records_next(&raftd->node.records, prefix, record ? record->key : NULL)))
		if (jaco_unpack(&wire_obs_replica_desc, record->value.data, record->value.n, arena,
				&seen, NULL) >= 0 &&
		    jaco_standby_is_missed_by(standby, &seen))
			return true;
	return false;
}

/* What @host reports about @standby; empty if nothing. */
static struct wire_obs_standby promotion_read_report(struct raftd *raftd, struct jaco_arena *arena,
						     const struct wire_standby *standby,
						     const char *host)
{
	const struct wire_obs_standby *report = NULL;
	struct wire_obs_standbys seen;

	if (read_observed(&raftd->node.records, host, "standbys", &wire_obs_standbys_desc, arena,
			  &seen))
		report = jaco_standby_find_report(standby, &seen);
	return report ? *report : (struct wire_obs_standby){.has = 0};
}

static struct jaco_takeover promotion_decide(struct raftd *raftd, struct jaco_arena *arena,
					     const struct wire_standby *standby, bool is_forced)
{
	const struct wire_obs_standby report =
		promotion_read_report(raftd, arena, standby, standby->node);
	struct jaco_takeover_facts facts;

	facts = jaco_standby_facts(standby, &report, promotion_lacks_data(raftd, arena, standby),
				   promotion_read_node(raftd, arena, standby->from_node),
				   promotion_read_node(raftd, arena, standby->node));
	facts.is_forced = is_forced;
	facts.reschedule_after_ms = raftd->node.daemon->config.reschedule_after;
	return jaco_takeover_decide(&facts);
}

static bool promotion_primary_has_data(struct raftd *raftd, struct jaco_arena *arena,
				       const struct wire_standby *standby)
{
	for (size_t i = 0; i < standby->volumes.n; i++)
		if (standby->volumes.v[i].from[0] != '/' &&
		    !volume_is_on_node(raftd, arena, standby->from_node,
				       standby->volumes.v[i].from))
			return false;
	return !promotion_decide(raftd, arena, standby, false).cause;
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
	struct jaco_takeover verdict = promotion_decide(raftd, arena, standby, operation->abandons);

	if (verdict.refusal == JACO_TAKEOVER_INCOMPLETE)
		return jaco_err_set(err, JACO_CONFLICT,
				    "the standby of %s/%s has no complete copy yet. See: jaco "
				    "status %s",
				    standby->deployment, standby->service, standby->deployment);
	if (verdict.refusal == JACO_TAKEOVER_BROKEN)
		return jaco_err_set(err, JACO_CONFLICT,
				    "the standby of %s/%s cannot catch up, and is replaced once "
				    "the service runs. To take it as it is, add --force",
				    standby->deployment, standby->service);
	if (verdict.refusal)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "the standby of %s/%s is on %s, which %s", standby->deployment,
				    standby->service, standby->node, troubles[verdict.refusal]);
	operation->abandons = verdict.cause != JACO_TAKEOVER_OK;
	operation->lossless = operation->abandons && !verdict.loses;
	if (verdict.loses) {
		operation->copied = verdict.copied;
		*out_question = promotion_describe_loss(operation, troubles[verdict.cause], arena);
	}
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
	operation->logical_slots =
		promotion_read_report(raftd, arena, &standby, standby.from_node).logical_slots;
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
	enum jaco_takeover_code cause;
	uint64_t revision = 0;

	if (promotion_read(txn, operation, &standby, &revision, err) < 0)
		return -(int)err->code;
	cause = promotion_decide(txn->raftd, txn->arena, &standby, false).cause;
	standby.has = 0; /* what is cleared is left out */
	standby.reversible = (cause == JACO_TAKEOVER_OK && !operation->abandons) ||
			     cause == JACO_TAKEOVER_UNREACHABLE || cause == JACO_TAKEOVER_NO_ENGINE;
	/* a standby is deleted in the end, and files that were never copied would go with it */
	standby.reversible &=
		!promotion_read_report(txn->raftd, txn->arena, &standby, standby.node).partial;
	standby.operation = operation->id;
	draft_replace(txn, jaco_standby_key(operation->deployment, operation->standby, txn->arena),
		      revision, &wire_standby_desc, &standby);
	return 0;
}

/* Does another deployment mount @data?  Also true if the store cannot be read. */
static bool promotion_is_shared(struct draft *txn, const char *own, const char *data)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	int rc;

	RAFTD_FOREACH(txn->raftd, jaco_keys_deployment(txn->arena, ""), wire_deployment, other,
		      txn->arena, rc, &ignored)
		if (!jaco_str_eq(other.name, own) &&
		    jaco_holder_of(&wire_deployment_desc, &other, data).kind != JACO_HOLDER_NONE)
			return true;
	return rc < 0;
}

/* JACO overwrites and deletes the copy of a standby, so that is never a volume of somebody else. */
static bool promotion_owns_original(struct draft *txn, const struct wire_standby *standby,
				    const struct jaco_manifest *manifest)
{
	const char *own = jaco_arena_printf(txn->arena, "jaco_%s_", standby->deployment);

	for (size_t i = 0; i < standby->volumes.n; i++) {
		const struct wire_operation_volume *one = &standby->volumes.v[i];
		const struct jaco_volume *volume = jaco_manifest_volume(manifest, one->name);
		const struct jaco_directory *directory =
			jaco_manifest_directory(manifest, one->from);

		if (directory && *directory->source == '/') /* programs of the host may use it */
			return false;
		if (one->from[0] != '/' &&
		    (!volume || !jaco_str_starts(one->from, own) ||
		     (!volume->is_kept && (volume->is_external || volume->driver_opts.n > 0))))
			return false;
		if (promotion_is_shared(txn, standby->deployment, one->from))
			return false;
	}
	return true;
}

/* In the transaction of the switch, so that the old data is never without a holder. */
static void promotion_reverse(struct draft *txn, const struct wire_standby *standby,
			      const struct jaco_manifest *manifest,
			      const struct wire_operation *operation)
{
	struct wire_standby next = jaco_reversal_make(standby, operation, txn->arena);
	struct jaco_err ignored = JACO_ERR_INIT;

	if (standby->reversible && (!operation->abandons || operation->lossless) &&
	    feature_gate_is_open(txn->raftd, txn->arena, JACO_FEATURE_REVERSAL, &ignored) > 0 &&
	    promotion_owns_original(txn, standby, manifest))
		draft_put(txn, jaco_standby_key(next.deployment, next.id, txn->arena),
			  &wire_standby_desc, &next);
}

int promotion_finish(struct draft *txn, const struct wire_deployment *deployment,
		     const struct jaco_manifest *manifest, const struct wire_operation *operation,
		     struct jaco_err *err)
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
	promotion_reverse(txn, &standby, manifest, operation);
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
		    !standby.complete || promotion_primary_has_data(raftd, arena, &standby))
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

const char *promotion_why_stays(struct raftd *raftd, struct jaco_arena *arena,
				const struct wire_deployment *deployment,
				const struct wire_service *service)
{
	const struct wire_service *owner =
		service->standby_of ? deploy_service(deployment, service->standby_of) : NULL;
	struct jaco_err ignored = JACO_ERR_INIT;
	struct jaco_takeover verdict = {.refusal = JACO_TAKEOVER_INCOMPLETE};
	struct wire_standby standby;

	if (owner && promotion_find(raftd, arena, deployment, owner, &standby, &ignored) > 0)
		verdict = promotion_decide(raftd, arena, &standby, false);
	if (verdict.serves_drain)
		return NULL;
	if (verdict.refusal || verdict.cause != JACO_TAKEOVER_UNREACHABLE)
		return "its data is on that node";
	return jaco_arena_printf(arena,
				 "its data is on that node, which is unreachable; first run `jaco "
				 "promote %s/%s`",
				 deployment->name, owner->name);
}

int promotion_list_for_drain(struct raftd *raftd, struct jaco_arena *arena, const char *host,
			     struct wire_drain_plan *out, struct jaco_err *err)
{
	int rc;

	RAFTD_FOREACH(raftd, jaco_keys_standby(arena, ""), wire_standby, one, arena, rc, err) {
		if (one.retired || !jaco_str_eq(one.from_node, host) ||
		    !promotion_decide(raftd, arena, &one, false).serves_drain)
			continue;
		*JACO_ARENA_APPEND(arena, out->standbys.v, out->standbys.n) = one;
	}
	return rc;
}
