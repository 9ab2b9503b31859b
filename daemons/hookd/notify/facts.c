/* SPDX-License-Identifier: Apache-2.0
 *
 * facts.c - lists the cluster conditions that do not resolve by themselves, and completed rollouts.
 * A condition caused by another one is not reported separately. */
#include "daemons/hookd/notify/facts.h"

#include <string.h>

#include "daemons/hookd/notify/outage.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/provenance.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/conditions/kinship.h"
#include "libjaco/status/report/report_operation.h"
#include "libjaco/status/report/report_rollback.h"

struct facts {
	const struct jaco_view *view;
	struct jaco_arena *arena;
	const struct jaco_shown *releases;
	struct decide_fact *v;
	size_t n;
};

static void facts_add(struct facts *facts, struct decide_fact fact)
{
	facts->v = jaco_arena_append(facts->arena, facts->v, facts->n, sizeof(*facts->v));
	facts->v[facts->n++] = fact;
}

static struct decide_kin facts_convert_kin(struct jaco_kinship kinship)
{
	struct decide_kin kin = {
		.depth = kinship.depth, .is_grave = kinship.is_grave, .is_apart = kinship.is_apart};

	static_assert(DECIDE_GROUPS == JACO_KINSHIP_GROUPS, "the same groups");
	memcpy(kin.groups, kinship.groups, sizeof(kin.groups));
	return kin;
}

/* The newest rollout to the current revision or to the one that it rolls back; NULL if none. */
static const struct wire_rollout *facts_find_rollout(const struct facts *facts,
						     const struct wire_deployment *deployment)
{
	const char *prefix = jaco_arena_printf(facts->arena, "/rollout/%s/", deployment->name);
	const struct wire_rollout *newest = NULL;
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(facts->view, prefix, entry) {
		const struct wire_rollout *one = entry->msg;

		if ((one->to_revision == deployment->revision ||
		     one->to_revision == deployment->undoes) &&
		    (!newest || one->updated > newest->updated))
			newest = one;
	}
	return newest;
}

/* After a rollback, no record that hookd may read has the commit that failed. */
static void facts_note_releases(const struct facts *facts, struct jaco_shown **releases)
{
	struct jaco_shown *now = NULL;

	JACO_VIEW_FOREACH_RECORD(facts->view, "/deployment/", wire_deployment, one) {
		const char *text = one->undoes ? jaco_shown_find(*releases, one->name) : NULL;

		if (!one->undoes && one->provenance && one->provenance->commit)
			text = jaco_arena_printf(
				facts->arena, " (revision %llu was %s)",
				(unsigned long long)one->revision,
				jaco_provenance_describe(one->provenance, facts->arena));
		if (text)
			(void)jaco_shown_is_news(&now, one->name, text);
	}
	jaco_shown_fini(releases);
	*releases = now;
}

/* " (revision 8 was 1a2b3c4 \"Fix the cart\", by ann)" if that was rolled back; or "". */
static const char *facts_describe_undone(const struct facts *facts,
					 const struct wire_deployment *deployment)
{
	const char *text = deployment ? jaco_shown_find(facts->releases, deployment->name) : NULL;

	return text && jaco_str_starts(text,
				       jaco_arena_printf(facts->arena, " (revision %llu ",
							 (unsigned long long)deployment->undoes))
		       ? text
		       : "";
}

/* For a rollback without an alarm, such as one that has removed the service that failed. */
static void facts_add_undone(struct facts *facts, const struct wire_deployment *deployment)
{
	unsigned long long failed = deployment->undoes;

	facts_add(facts, (struct decide_fact){
				 .about = jaco_arena_printf(facts->arena, "rollback of %s %llu",
							    deployment->name, failed),
				 .event = "rollout",
				 .text = jaco_arena_printf(
					 facts->arena,
					 "%s: revision %llu failed and was rolled back%s%s; "
					 "`jaco history %s` shows why",
					 deployment->name, failed,
					 facts_describe_undone(facts, deployment),
					 jaco_report_undone(facts->view, deployment, facts->arena),
					 deployment->name),
				 .since_ms = (int64_t)(deployment->asked ? deployment->asked
									 : deployment->updated),
				 .is_once = true});
}

/* " (MAIL_KEY set): 1a2b3c4 \"Fix the cart\", by ann" */
static const char *facts_describe_release(const struct wire_deployment *deployment,
					  struct jaco_arena *arena)
{
	const char *text = jaco_provenance_describe(deployment->provenance, arena);
	const char *note = jaco_provenance_find_note(deployment->provenance, deployment->message);
	const char *gap = deployment->provenance && deployment->provenance->commit ? ": " : ", ";

	if (!text)
		return "";
	if (note)
		return jaco_arena_printf(arena, " (%.*s)%s%s", (int)strcspn(note, "\n"), note, gap,
					 text);
	return jaco_arena_printf(arena, "%s%s", gap, text);
}

/* The rollout that has the reason of a failure may end last, and raises the alarm only then. */
static bool facts_is_rolling(const struct facts *facts, const struct wire_deployment *deployment)
{
	const char *prefix = jaco_keys_rollout(
		facts->arena, jaco_arena_printf(facts->arena, "%s/", deployment->name));

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_rollout, one)
		if (one->state == JACO_ROLLOUT_IN_PROGRESS)
			return true;
	return false;
}

/* Report a completed rollout, once per release. */
static void facts_add_rollout_done(struct facts *facts, const struct wire_deployment *deployment)
{
	const struct wire_rollout *rollout = facts_find_rollout(facts, deployment);
	unsigned long long revision = deployment->revision;
	bool is_done = rollout && rollout->state == JACO_ROLLOUT_COMPLETED;

	if (deployment->undoes && facts_is_rolling(facts, deployment))
		return;
	if (deployment->undoes && (is_done || deployment->retired.n > 0)) {
		facts_add_undone(facts, deployment);
		return;
	}
	if (!is_done || deployment->release)
		return;
	facts_add(facts,
		  (struct decide_fact){
			  .about = jaco_arena_printf(facts->arena, "rollout of %s %llu",
						     deployment->name, revision),
			  .event = "rollout",
			  .text = jaco_arena_printf(
				  facts->arena, "%s: revision %llu is running%s", deployment->name,
				  revision, facts_describe_release(deployment, facts->arena)),
			  .since_ms = (int64_t)rollout->updated,
			  .is_once = true});
}

/* The upgrade of a database is a release, and a loss of writes has its alarm. */
static void facts_add_switch(struct facts *facts, const struct wire_operation *operation)
{
	if (operation->phase != JACO_PHASE_DONE || !operation->switched ||
	    operation->kind == JACO_OPERATION_UPGRADE ||
	    (operation->abandons && operation->rewound))
		return;
	facts_add(facts,
		  (struct decide_fact){
			  .about = jaco_arena_printf(facts->arena, "switch of %s %llu",
						     operation->deployment,
						     (unsigned long long)operation->id),
			  .event = "rollout",
			  .text = jaco_report_operation_outcome(operation, facts->arena),
			  .since_ms = (int64_t)operation->since,
			  .kin = facts_convert_kin(jaco_kinship_of_switch(facts->view, operation)),
			  .is_final = true,
			  .is_once = true});
}

static const char *facts_event_type(const struct facts *facts,
				    const struct jaco_conditions_item *one)
{
	const struct wire_deployment *deployment =
		one->id == JACO_CONDITIONS_DEPLOYMENT
			? jaco_keys_find_deployment(facts->view, one->deployment)
			: NULL;
	const struct wire_rollout *rollout =
		deployment ? facts_find_rollout(facts, deployment) : NULL;

	if (rollout && rollout->state != JACO_ROLLOUT_COMPLETED)
		return "rollout";
	return one->id == JACO_CONDITIONS_NODE_UNREACHABLE ? "node"
	       : one->domain                               ? "certificate"
							   : "alarm";
}

/* Add the commit to the alarm about a release that was rolled back. */
static void facts_name_undone(const struct facts *facts, const struct jaco_conditions_item *one,
			      struct decide_fact *fact)
{
	const char *undone;

	if (one->id != JACO_CONDITIONS_DEPLOYMENT || !jaco_str_eq(fact->event, "rollout"))
		return;
	undone = facts_describe_undone(facts,
				       jaco_keys_find_deployment(facts->view, one->deployment));
	fact->text =
		jaco_arena_printf(facts->arena, "%.*s%s%s", (int)fact->summary_bytes, fact->text,
				  undone, fact->text + strnlen(fact->text, fact->summary_bytes));
	fact->summary_bytes += strlen(undone);
}

/* raftd normally reports stopped daemons, so it cannot report its own failure. */
static void facts_add_raftd_down(struct facts *facts, const char *host)
{
	const char *summary = jaco_arena_printf(
		facts->arena, "%s accepts no changes: jaco-raftd is not responding", host);

	facts_add(facts,
		  (struct decide_fact){
			  .about = jaco_arena_printf(facts->arena, "daemon raftd of %s", host),
			  .event = "alarm",
			  .text = jaco_arena_printf(
				  facts->arena,
				  "%s; restart it on %s: `systemctl restart jaco-raftd`; its log: "
				  "`journalctl -u jaco-raftd`",
				  summary, host),
			  .summary_bytes = strlen(summary)});
}

/* The scan of all services is needed only until the notification is sent. */
static bool facts_is_unfolding(const struct jaco_conditions *list,
			       const struct jaco_conditions_item *one, int64_t settle_ms)
{
	int64_t until_ms = (int64_t)one->since + DECIDE_HOLD * settle_ms;

	return one->id == JACO_CONDITIONS_NODE_UNREACHABLE && jaco_time_wall_ms() < until_ms &&
	       outage_describe(list->view, "", true, until_ms, list->arena).is_unfolding;
}

struct decide_fact *facts_list(const struct jaco_conditions *list, const char *raftd_down,
			       int64_t settle_ms, struct jaco_shown **releases, size_t *out_n)
{
	struct jaco_arena *arena = list->arena;
	struct facts facts = {.view = list->view, .arena = arena};
	const struct jaco_view_entry *entry;

	facts_note_releases(&facts, releases);
	facts.releases = *releases;
	if (raftd_down)
		facts_add_raftd_down(&facts, raftd_down);
	for (size_t i = 0; i < list->n; i++) {
		const struct jaco_conditions_item *one = &list->v[i];

		if (!(jaco_conditions_item_needs_action(one) || one->is_excused) ||
		    one->is_result ||
		    one->id == JACO_CONDITIONS_HOOKS_FAILING) /* hookd's own failure */
			continue;
		facts_add(&facts,
			  (struct decide_fact){
				  .about = one->key,
				  .event = facts_event_type(&facts, one),
				  .text = jaco_conditions_item_text(one, arena),
				  .summary_bytes = strlen(jaco_conditions_item_what(one, arena)),
				  .kin = facts_convert_kin(jaco_kinship_of(list, one)),
				  .is_outage = one->id == JACO_CONDITIONS_NODE_UNREACHABLE ||
					       one->id == JACO_CONDITIONS_NO_MAJORITY,
				  .is_unfolding = facts_is_unfolding(list, one, settle_ms),
				  .is_final = one->id == JACO_CONDITIONS_WRITES_LOST,
				  .is_excused = one->is_excused,
				  .since_ms = (int64_t)one->since});
		facts_name_undone(&facts, one, &facts.v[facts.n - 1]);
	}
	JACO_VIEW_FOREACH(list->view, "/deployment/", entry) {
		bool is_healthy = true;

		for (size_t i = 0; i < list->n; i++)
			is_healthy &= list->v[i].id != JACO_CONDITIONS_DEPLOYMENT ||
				      !jaco_str_eq(list->v[i].deployment,
						   entry->key + strlen("/deployment/"));
		if (is_healthy)
			facts_add_rollout_done(&facts, entry->msg);
	}
	JACO_VIEW_FOREACH_RECORD(list->view, "/operation/", wire_operation, operation)
		facts_add_switch(&facts, operation);
	*out_n = facts.n;
	return facts.v;
}
