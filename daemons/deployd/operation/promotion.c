/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/operation/promotion.h"

#include "daemons/deployd/data/move.h"
#include "daemons/deployd/data/volume.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/group.h"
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

/* The standby that @owner has now, or NULL. */
static const struct wire_standby *promotion_find(const struct api_facts *facts,
						 const struct wire_deployment *deployment,
						 const struct wire_service *owner)
{
	const char *prefix = jaco_arena_printf(facts->arena, "/standby/%s/", deployment->name);

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_standby, standby)
		if (jaco_standby_is_of(standby, deployment, owner->name) &&
		    jaco_standby_matches(standby, owner->standby))
			return standby;
	return NULL;
}

/* What @host reports about @standby; empty if nothing. */
static struct wire_obs_standby promotion_read_report(const struct api_facts *facts,
						     const struct wire_standby *standby,
						     const char *host)
{
	const struct wire_obs_standbys *seen = api_facts_find_report(facts, host, "standbys");
	const struct wire_obs_standby *report =
		seen ? jaco_standby_find_report(standby, seen) : NULL;

	return report ? *report : (struct wire_obs_standby){.has = 0};
}

static struct jaco_takeover promotion_decide(const struct api_facts *facts,
					     const struct wire_standby *standby, bool is_forced)
{
	struct jaco_takeover_facts known = jaco_standby_see(facts->view, standby).facts;

	known.is_forced = is_forced;
	known.reschedule_after_ms = facts->config->reschedule_after;
	return jaco_takeover_decide(&known);
}

static bool promotion_primary_has_data(const struct api_facts *facts,
				       const struct wire_standby *standby)
{
	for (size_t i = 0; i < standby->volumes.n; i++)
		if (standby->volumes.v[i].from[0] != '/' &&
		    !volume_is_on_node(facts, standby->from_node, standby->volumes.v[i].from))
			return false;
	return !promotion_decide(facts, standby, false).cause;
}

static const char *promotion_describe_loss(const struct api_facts *facts,
					   const struct wire_operation *operation,
					   const char *trouble)
{
	int64_t age_ms = JACO_MAX((int64_t)facts->now_ms - (int64_t)operation->copied, 1000);
	char age[JACO_DURATION_TEXT_BYTES];

	jaco_duration_render(age, age_ms / 1000 * 1000);
	return jaco_arena_printf(facts->arena,
				 "%s %s. The copy of %s/%s on %s is %s%s, and the service loses "
				 "any later changes.",
				 operation->from_node, trouble, operation->deployment,
				 operation->part, operation->node,
				 operation->copied ? age : "not synchronous",
				 operation->copied ? " old" : "");
}

static int promotion_judge(const struct api_facts *facts, const struct wire_standby *standby,
			   struct wire_operation *operation, const char **out_question,
			   struct jaco_err *err)
{
	struct jaco_takeover verdict = promotion_decide(facts, standby, operation->abandons);
	struct jaco_needs_gap lack = jaco_standby_see(facts->view, standby).gap;
	const char *gap =
		lack.service ? jaco_needs_describe(&lack, standby->node, facts->arena) : NULL;

	if (verdict.refusal == JACO_TAKEOVER_UNFIT)
		return jaco_err_set(
			err, JACO_CONFLICT, "cannot promote %s/%s: %s. See: jaco status %s",
			standby->deployment, standby->service, gap, standby->deployment);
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
		*out_question = promotion_describe_loss(facts, operation, troubles[verdict.cause]);
	}
	if (gap)
		*out_question = jaco_arena_printf(
			facts->arena, "%s%s%s. It %s that.", verdict.loses ? *out_question : "",
			verdict.loses ? " " : "", gap,
			lack.deployment && lack.place ? "waits for" : "starts without");
	return 0;
}

int promotion_draft(const struct api_facts *facts, const struct wire_deployment *deployment,
		    struct wire_operation *operation, const char **out_question,
		    struct jaco_err *err)
{
	const struct wire_service *service = deploy_service(deployment, operation->part);
	const struct wire_service *owner = service && service->standby_of
						   ? deploy_service(deployment, service->standby_of)
						   : NULL;
	const struct wire_standby *standby;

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
	standby = promotion_find(facts, deployment, owner);
	if (!standby)
		return jaco_err_set(err, JACO_CONFLICT,
				    "%s/%s has no standby yet. See: jaco status %s",
				    deployment->name, owner->name, deployment->name);
	if (operation->node && !jaco_str_eq(operation->node, standby->node))
		return jaco_err_set(err, JACO_CONFLICT, "the standby of %s/%s is on %s, not on %s",
				    deployment->name, owner->name, standby->node, operation->node);
	operation->part = owner->name;
	operation->source = JACO_SOURCE_STANDBY;
	operation->phase = JACO_PHASE_HOLD;
	operation->attempt = 1;
	operation->standby = standby->id;
	operation->node = standby->node;
	operation->from_node = standby->from_node;
	operation->volumes.v = standby->volumes.v;
	operation->volumes.n = standby->volumes.n;
	operation->logical_slots =
		promotion_read_report(facts, standby, standby->from_node).logical_slots;
	if (promotion_judge(facts, standby, operation, out_question, err) < 0)
		return jaco_err_pass(err);
	if (JACO_STANDBY_COPIES_FILES(standby) && !operation->abandons)
		operation->phase = JACO_PHASE_FILL;
	return 0;
}

static int promotion_read(const struct api_facts *facts, const struct wire_operation *operation,
			  struct wire_standby *out, uint64_t *out_revision, struct jaco_err *err)
{
	const struct jaco_view_entry *entry =
		jaco_view_entry(facts->view, jaco_standby_key(operation->deployment,
							      operation->standby, facts->arena));

	if (!entry)
		return jaco_err_set(err, JACO_CONFLICT, "its standby no longer exists");
	*out = *(const struct wire_standby *)entry->msg;
	*out_revision = entry->revision;
	return 0;
}

int promotion_claim(struct draft *txn, const struct api_facts *facts,
		    const struct wire_operation *operation, struct jaco_err *err)
{
	struct wire_standby standby = {.has = 0};
	enum jaco_takeover_code cause;
	uint64_t revision = 0;

	if (promotion_read(facts, operation, &standby, &revision, err) < 0)
		return -(int)err->code;
	cause = promotion_decide(facts, &standby, false).cause;
	standby.has = 0; /* what is cleared is left out */
	standby.reversible = (cause == JACO_TAKEOVER_OK && !operation->abandons) ||
			     cause == JACO_TAKEOVER_UNREACHABLE || cause == JACO_TAKEOVER_NO_ENGINE;
	/* a standby is deleted in the end, and files that were never copied would go with it */
	standby.reversible &= !promotion_read_report(facts, &standby, standby.node).partial;
	standby.operation = operation->id;
	draft_replace(txn, jaco_standby_key(operation->deployment, operation->standby, txn->arena),
		      revision, &wire_standby_desc, &standby);
	return 0;
}

/* JACO overwrites and deletes the copy of a standby, so that is never a volume of somebody else. */
static bool promotion_owns_original(const struct api_facts *facts,
				    const struct wire_standby *standby,
				    const struct jaco_manifest *manifest)
{
	const char *own = jaco_arena_printf(facts->arena, "jaco_%s_", standby->deployment);

	for (size_t i = 0; i < standby->volumes.n; i++) {
		const struct wire_operation_volume *one = &standby->volumes.v[i];
		const struct jaco_volume *volume = jaco_manifest_volume(manifest, one->name);
		const struct jaco_directory *directory =
			jaco_manifest_directory(manifest, one->from);

		for (size_t k = 0; k < facts->sharers.n; k++)
			if (jaco_group_is_spread(
				    facts->view,
				    jaco_keys_find_deployment(facts->view, facts->sharers.v[k]),
				    one->from))
				return false;
		if (directory && *directory->source == '/') /* programs of the host may use it */
			return false;
		if (one->from[0] != '/' &&
		    (!volume || !jaco_str_starts(one->from, own) ||
		     (!volume->is_kept && (volume->is_external || volume->driver_opts.n > 0))))
			return false;
	}
	return true;
}

/* In the transaction of the switch, so that the old data is never without a holder. */
static void promotion_reverse(struct draft *txn, const struct api_facts *facts,
			      const struct wire_standby *standby,
			      const struct jaco_manifest *manifest,
			      const struct wire_operation *operation)
{
	struct wire_standby next = jaco_reversal_make(standby, operation, txn->arena);

	if (!operation->abandons)
		next.original = promotion_read_report(facts, standby, standby->node).origin;
	if (standby->reversible && (!operation->abandons || operation->lossless) &&
	    promotion_owns_original(facts, standby, manifest))
		draft_put(txn, jaco_standby_key(next.deployment, next.id, txn->arena),
			  &wire_standby_desc, &next);
}

int promotion_finish(struct draft *txn, const struct api_facts *facts,
		     const struct wire_deployment *deployment, const struct jaco_manifest *manifest,
		     struct wire_operation *operation, struct jaco_err *err)
{
	const char *key = jaco_standby_key(operation->deployment, operation->standby, txn->arena);
	const struct wire_service *owner = deploy_service(deployment, operation->part);
	struct wire_standby standby = {.has = 0};
	uint64_t revision = 0;

	if (promotion_read(facts, operation, &standby, &revision, err) < 0)
		return -(int)err->code;
	if (!owner || !jaco_standby_matches(&standby, owner->standby))
		return jaco_err_set(err, JACO_CONFLICT,
				    "the volumes or the standby of %s were changed in the meantime",
				    operation->part);
	draft_compare(txn, key, revision);
	draft_delete(txn, key);
	promotion_reverse(txn, facts, &standby, manifest, operation);
	operation->removes = operation->abandons && !operation->lossless && standby.reversible &&
			     promotion_owns_original(facts, &standby, manifest);
	/* No alarm if nothing has run since the copy.  The old data is still compared. */
	operation->settled = operation->removes && standby.idle && operation->copied > standby.idle;
	return 0;
}

const char *promotion_describe_instead(const struct api_facts *facts,
				       const struct wire_deployment *deployment,
				       const struct wire_operation *restore)
{
	for (size_t i = 0; i < restore->services.n; i++) {
		const struct wire_service *owner =
			deploy_service(deployment, restore->services.v[i]);
		const struct wire_standby *standby =
			owner && owner->standby ? promotion_find(facts, deployment, owner) : NULL;

		if (!standby || !standby->complete || promotion_primary_has_data(facts, standby))
			continue;
		return jaco_arena_printf(
			facts->arena,
			"The standby of %s/%s may be newer than the backup, and `jaco promote "
			"%s/%s` uses it. After a restore, it is left as unused data in %.200s on "
			"%s.",
			deployment->name, owner->name, deployment->name, owner->name,
			standby->volumes.v[0].to, standby->node);
	}
	return NULL;
}

void promotion_list_for_drain(const struct api_facts *facts, const char *host,
			      struct wire_drain_plan *out)
{
	JACO_VIEW_FOREACH_RECORD(facts->view, "/standby/", wire_standby, one)
		if (!one->retired && jaco_str_eq(one->from_node, host) &&
		    promotion_decide(facts, one, false).serves_drain)
			*JACO_ARENA_APPEND(facts->arena, out->standbys.v, out->standbys.n) = *one;
}
