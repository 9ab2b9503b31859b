/* SPDX-License-Identifier: Apache-2.0
 *
 * explain_release.c - names a recent release as a possible cause, and offers its rollback. */
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/status/explain/explain_chain.h"
#include "libjaco/wire/records.h"

#define OFFERED_MS (60 * 60 * 1000) /* an alarm may be read long after it began */

struct release {
	uint64_t number, previous; /* 0: none is recent */
	bool may_have_migrated;
};

static bool release_is_recent(const struct wire_rollout *rollout, int64_t limit_ms)
{
	uint64_t ended = rollout->trial_began ? rollout->trial_began : rollout->updated;

	return (rollout->from_revision || rollout->trial) &&
	       rollout->old_failed <= rollout->old_ok &&
	       jaco_time_wall_ms() - (int64_t)ended < limit_ms;
}

/* The current release, or an earlier one if that was the last to change @subject. */
static struct release release_find(const struct jaco_view *view,
				   const struct wire_deployment *record, const char *subject,
				   int64_t limit_ms)
{
	struct release found = {record->release ? record->release : record->revision,
				record->previous, record->converts};
	const struct wire_rollout *own =
		subject ? jaco_view_getf(view, "/rollout/%s/%s", record->name, subject) : NULL;
	bool is_recent = false;

	if (own && own->trial && own->trial < found.number && own->from_revision &&
	    !record->restores && release_is_recent(own, limit_ms))
		found = (struct release){own->trial, own->from_revision, false};
	for (size_t i = 0; i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];
		const struct wire_rollout *rollout =
			jaco_view_getf(view, "/rollout/%s/%s", record->name, service->name);

		if (!rollout || rollout->to_revision < found.number)
			continue;
		if (rollout->state == JACO_ROLLOUT_ROLLED_BACK)
			return (struct release){.number = 0};
		found.may_have_migrated |=
			service->stateful || jaco_records_is_migration(record, service->name);
		is_recent |= release_is_recent(rollout, limit_ms);
	}
	return is_recent && found.previous && !record->previous_failed && !record->undoes
		       ? found
		       : (struct release){.number = 0};
}

/* An automatic rollback may return to a release that was replaced before its fault showed. */
static struct release release_find_restored(const struct wire_deployment *record)
{
	bool is_recent = jaco_time_wall_ms() - (int64_t)record->updated < OFFERED_MS;

	return is_recent && record->previous && record->previous < record->restores
		       ? (struct release){record->restores, record->previous, true}
		       : (struct release){.number = 0};
}

bool chain_is_new_release(const struct jaco_view *view, const struct wire_deployment *record)
{
	struct release release = release_find(view, record, NULL, CHAIN_RELEASE_MS);

	return release.number && !release.may_have_migrated;
}

static bool release_is_offered(const struct jaco_remedy *remedy)
{
	for (size_t i = 0; i < remedy->n_commands; i++)
		if (remedy->commands[i].words.n > 1 &&
		    jaco_str_eq(remedy->commands[i].words.v[1], "rollback"))
			return true;
	return false;
}

void chain_add_rollback(struct jaco_remedy *remedy, const struct jaco_view *view,
			const struct wire_deployment *record, const char *service,
			struct jaco_arena *arena)
{
	struct release release;

	if (!record || record->stopped || !remedy->text || release_is_offered(remedy))
		return;
	release = record->undoes ? release_find_restored(record)
				 : release_find(view, record, service, OFFERED_MS);
	if (!release.number)
		return;
	jaco_remedy_add(
		remedy, &(struct jaco_remedy_scope){.arena = arena},
		jaco_arena_printf(
			arena,
			"; if revision %llu is the cause, run `jaco rollback %s --to %llu`%s",
			(unsigned long long)release.number, record->name,
			(unsigned long long)release.previous,
			release.may_have_migrated ? ", which undoes no migration" : ""),
		NULL);
}

void chain_offer_rollback(struct chain *chain, const struct wire_deployment *record,
			  const char *service)
{
	bool is_fault = !chain->is_passing || (chain->row && chain->row->restarts);

	if (is_fault && !chain->is_result && !jaco_str_eq(chain->code, "node_absent"))
		chain_add_rollback(&chain->remedy, chain->view, record, service, chain->arena);
}
