/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/data/ledger.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/deployd/data/legacy.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/switch.h"

#define ID_DIGITS 16 /* data.id in state.def */

struct ledger ledger_open(struct draft *txn, const struct api_facts *facts)
{
	struct ledger ledger = {txn, facts,
				.epoch = jaco_switch_make_epoch(facts->view, facts->now_ms)};

	JACO_VIEW_FOREACH_RECORD(facts->view, "/data/", wire_data, record)
		*JACO_ARENA_APPEND(txn->arena, ledger.data.v, ledger.data.n) = *record;
	return ledger;
}

static struct wire_data *ledger_add(struct ledger *ledger, struct wire_data record)
{
	struct jaco_arena *arena = ledger->txn->arena;
	const char *seed = jaco_arena_printf(arena, "%s %" PRIu64 " %zu", record.place,
					     ledger->epoch, ledger->data.n);
	char digest[JACO_SHA256_TEXT_BYTES];

	jaco_sha256_text(seed, strlen(seed), digest);
	record.id = jaco_arena_strndup(arena, digest, ID_DIGITS);
	*JACO_ARENA_APPEND(arena, ledger->data.v, ledger->data.n) = record;
	return &ledger->data.v[ledger->data.n - 1];
}

void ledger_enter(struct ledger *ledger, struct wire_deployment *deployment,
		  const struct jaco_manifest *manifest)
{
	struct jaco_data older = {.n = 0};

	jaco_data_add_legacy(&older, ledger->facts->view, deployment, ledger->txn->arena);
	legacy_drop_ignored(&older, manifest);
	for (size_t i = 0; i < older.n; i++)
		(void)ledger_add(ledger, older.v[i]);
	for (size_t i = 0; i < deployment->services.n; i++) {
		struct wire_service *service = &deployment->services.v[i];

		service->epoch = jaco_data_get_epoch(ledger->facts->view, deployment, service);
	}
}

static bool ledger_names(const struct wire_data *record, const char *deployment)
{
	return JACO_FIND(record->names.v, record->names.n, .deployment, deployment) != NULL;
}

struct wire_data *ledger_get(struct ledger *ledger, const char *deployment, const char *place)
{
	for (size_t i = 0; i < ledger->data.n; i++)
		if (jaco_str_eq(ledger->data.v[i].place, place) &&
		    ledger_names(&ledger->data.v[i], deployment))
			return &ledger->data.v[i];
	return ledger_add(ledger, (struct wire_data){.place = place});
}

/* The list is borrowed, so it is replaced.  @gone is one of its items, and @added is not; either
 * may be NULL. */
static void ledger_edit_names(const struct ledger *ledger, struct wire_data *record,
			      const struct wire_data_name *gone, const struct wire_data_name *added)
{
	struct wire_data_name *all =
		jaco_arena_alloc_n(ledger->txn->arena, record->names.n + 1, sizeof(*all));
	size_t n = 0;

	for (size_t i = 0; i < record->names.n; i++)
		if (&record->names.v[i] != gone)
			all[n++] = record->names.v[i];
	if (added)
		all[n++] = *added;
	record->names.v = all;
	record->names.n = n;
}

/* A directory is known by its path, so a deployment has one name for it. */
static const struct wire_data_name *ledger_find_rival(const struct wire_data *other,
						      const struct wire_data *record,
						      const struct wire_data_name *name)
{
	if (*record->place == '/' || *other->place == '/')
		return jaco_str_eq(other->place, record->place)
			       ? JACO_FIND(other->names.v, other->names.n, .deployment,
					   name->deployment)
			       : NULL;
	for (size_t i = 0; i < other->names.n; i++)
		if (jaco_data_is_same_name(&other->names.v[i], name))
			return &other->names.v[i];
	return NULL;
}

void ledger_bind(struct ledger *ledger, struct wire_data *record, struct wire_data_name name)
{
	name.epoch = record->epoch;
	for (size_t i = 0; i < ledger->data.n; i++) {
		struct wire_data *other = &ledger->data.v[i];
		const struct wire_data_name *old = ledger_find_rival(other, record, &name);

		if (!old)
			continue;
		name.mount = name.mount ? name.mount : old->mount;
		name.epoch = other == record ? old->epoch : name.epoch;
		ledger_edit_names(ledger, other, old, NULL);
	}
	ledger_edit_names(ledger, record, NULL, &name);
	JACO_ASSERT(ledger_find_rival(record, record, &name)); /* rule 2 of rules/data.h */
}

void ledger_transfer(struct ledger *ledger, const char *deployment, struct wire_data *from,
		     struct wire_data *to)
{
	const struct wire_data_name *name;

	while (from != to &&
	       (name = JACO_FIND(from->names.v, from->names.n, .deployment, deployment))) {
		ledger_edit_names(ledger, from, name, NULL);
		if (to)
			ledger_bind(ledger, to, *name);
	}
}

void ledger_leave(struct ledger *ledger, struct wire_deployment *deployment)
{
	struct jaco_arena *arena = ledger->txn->arena;

	deployment->data = (struct wire_strs){.n = 0};
	for (size_t i = 0; i < ledger->data.n; i++) {
		const struct wire_data *record = &ledger->data.v[i];

		if (!ledger_names(record, deployment->name))
			continue;
		wire_strs_add(&deployment->data, record->id, arena);
		deployment->epoch = JACO_MAX(deployment->epoch, record->epoch);
	}
	for (size_t i = 0; i < deployment->services.n; i++)
		deployment->epoch = JACO_MAX(deployment->epoch, deployment->services.v[i].epoch);
	legacy_delete(ledger->txn, ledger->facts, deployment->name);
}

void ledger_close(struct ledger *ledger)
{
	for (size_t i = 0; i < ledger->data.n; i++) {
		const struct wire_data *record = &ledger->data.v[i];
		const struct wire_data *stored =
			jaco_keys_find_data(ledger->facts->view, record->id);
		const char *key;

		if (stored ? stored->names.v == record->names.v && stored->epoch == record->epoch
			   : record->names.n == 0)
			continue;
		key = jaco_keys_data(ledger->txn->arena, record->id);
		draft_compare(ledger->txn, key, api_facts_get_version(ledger->facts, key));
		if (record->names.n > 0)
			draft_put(ledger->txn, key, &wire_data_desc, record);
		else
			draft_delete(ledger->txn, key);
	}
}

/* Do the nodes remove the current copy of @record with the volumes of @deployment? */
static bool ledger_is_removed(const struct ledger *ledger, const struct wire_data *record,
			      const char *deployment)
{
	if (!jaco_str_starts(record->place,
			     jaco_arena_printf(ledger->txn->arena, "jaco_%s_", deployment)))
		return false;
	JACO_VIEW_FOREACH_RECORD(ledger->facts->view, "/deployment/", wire_deployment, other)
		if (!other->deleting && wire_strs_has(&other->data, record->id))
			return false;
	return !jaco_data_find_keeper(record, deployment);
}

void ledger_forget(struct draft *txn, const struct api_facts *facts, const char *deployment)
{
	struct ledger ledger = ledger_open(txn, facts);

	for (size_t i = 0; i < ledger.data.n; i++) {
		struct wire_data *record = &ledger.data.v[i];

		ledger_transfer(&ledger, deployment, record, NULL);
		while (record->names.n > 0 && ledger_is_removed(&ledger, record, deployment))
			ledger_edit_names(&ledger, record, record->names.v, NULL);
	}
	ledger_leave(&ledger, &(struct wire_deployment){.name = deployment});
	ledger_close(&ledger);
}
