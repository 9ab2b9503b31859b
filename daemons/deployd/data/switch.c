/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/data/switch.h"

#include "daemons/deployd/data/expected.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/group.h"
#include "libjaco/wire/records.h"

/* Another deployment, with the part of a switch that concerns it. */
struct switch_guest {
	struct wire_deployment record;
	const struct jaco_manifest *manifest;
	struct jaco_switch change;
};

int switch_list_guests(const struct api_facts *facts, const struct jaco_call *call,
		       const struct wire_deployment *owner, const struct wire_dict *places,
		       bool is_promotion, struct wire_strs *out, struct jaco_err *err)
{
	struct jaco_arena *arena = facts->arena;

	*out = (struct wire_strs){.n = 0};
	for (size_t i = 0; i < facts->sharers.n; i++) {
		const char *name = facts->sharers.v[i];
		const struct wire_deployment *other = jaco_keys_find_deployment(facts->view, name);
		struct wire_dict shared =
			jaco_switch_select(facts->view, owner, other, places, arena);

		if (shared.n > 0 && call->scope &&
		    !jaco_name_is_in_scope(call->scope->v, call->scope->n, name))
			return jaco_err_set(
				err, JACO_PERMISSION_DENIED,
				"another deployment also uses %.200s, and the token of %s "
				"does not cover it",
				shared.v[0].key, call->identity);
		for (size_t k = 0; !is_promotion && k < places->n; k++)
			if (jaco_group_is_spread(facts->view, other, places->v[k].key))
				return jaco_err_set(
					err, JACO_CONFLICT,
					"%s writes to %.200s on several nodes, and would "
					"keep the old data. Remove that mount first",
					name, places->v[k].key);
		for (size_t k = 0; k < shared.n; k++) {
			struct wire_strs users =
				jaco_group_list_users(other, shared.v[k].key, arena);

			for (size_t at = 0; at < users.n; at++)
				wire_strs_add(out,
					      jaco_arena_printf(arena, "%s/%s", name, users.v[at]),
					      arena);
		}
	}
	return 0;
}

/* --- the records --- */

/* Let every name that @manifest has or had for the current copy of @record refer to it. */
static void switch_bind(struct ledger *ledger, struct wire_data *record,
			const struct jaco_manifest *manifest)
{
	const struct jaco_directory *directory = jaco_manifest_directory(manifest, record->place);
	const char *name = manifest->deployment;

	for (size_t i = 0; i < ledger->data.n; i++)
		if (jaco_str_eq(ledger->data.v[i].place, record->place))
			ledger_transfer(ledger, name, &ledger->data.v[i], record);
	for (size_t i = 0; i < manifest->n_volumes; i++)
		if (jaco_str_eq(manifest->volumes[i].engine_name, record->place))
			ledger_bind(ledger, record, jaco_data_name(name, &manifest->volumes[i]));
	if (*record->place == '/')
		ledger_bind(ledger, record,
			    (struct wire_data_name){.deployment = name,
						    .volume = directory ? directory->name : NULL});
	for (const struct wire_data *one = ledger->data.v; one < ledger->data.v + ledger->data.n;
	     one++)
		JACO_ASSERT(one == record || !jaco_str_eq(one->place, record->place) ||
			    !JACO_FIND(one->names.v, one->names.n, .deployment,
				       name)); /* rule 1 of rules/data.h */
}

static bool switch_declares(const struct jaco_manifest *manifest, const char *place)
{
	return JACO_FIND(manifest->volumes, manifest->n_volumes, .engine_name, place) ||
	       jaco_manifest_directory(manifest, place) ||
	       jaco_pieces_access_by_any(manifest, place);
}

/* A deployment that has its own data at that place, on another node, gets a record of its own. */
static void switch_record(struct ledger *ledger, const struct jaco_manifest *manifest,
			  const struct switch_guest *guests, struct wire_pair place,
			  const char *node)
{
	struct wire_data *record;
	size_t at;

	/* a move also takes data that only another deployment mounts */
	for (size_t i = 0; i < ledger->facts->sharers.n && !switch_declares(manifest, place.key);
	     i++)
		if (wire_dict_get(&guests[i].change.places, place.key))
			manifest = guests[i].manifest;
	record = ledger_get(ledger, manifest->deployment, place.key);
	at = (size_t)(record - ledger->data.v);
	if (record->epoch == ledger->epoch) /* it is mounted twice */
		return;
	switch_bind(ledger, record, manifest);
	record->node = expected_find_node(ledger->facts->view, manifest->deployment, place.key);
	for (size_t i = 0; i < ledger->facts->sharers.n; i++) {
		const struct switch_guest *guest = &guests[i];

		if (wire_dict_get(&guest->change.places, place.key)) {
			switch_bind(ledger, &ledger->data.v[at], guest->manifest);
		} else if (jaco_records_piece(&guest->record, place.key)) {
			struct wire_data *apart = ledger_get(ledger, "", place.key);

			apart->epoch = ledger->data.v[at].epoch;
			ledger_transfer(ledger, guest->record.name, &ledger->data.v[at], apart);
		}
	}
	jaco_data_switch(&ledger->data.v[at], place.value, node, ledger->epoch, ledger->txn->arena);
}

/* --- the deployments --- */

void switch_prepare_for_older(struct draft *txn, const struct api_facts *facts,
			      struct wire_deployment *deployment, const char *service)
{
	const char *key = deploy_key(facts->arena, deployment->name);

	if (jaco_switch_require_jobs(deployment, &(struct wire_strs){&service, 1}))
		draft_replace(txn, key, api_facts_get_version(facts, key), &wire_deployment_desc,
			      deployment);
}

/* The record of a deployment has the places of its data resolved. */
static void switch_copy_places(struct wire_deployment *deployment,
			       const struct wire_deployment *fresh)
{
	deployment->pieces = fresh->pieces;
	deployment->has_pieces = true;
	for (size_t i = 0; i < deployment->services.n; i++) {
		struct wire_service *service = &deployment->services.v[i];
		const struct wire_service *now = deploy_service(fresh, service->name);

		if (!now)
			continue;
		service->volumes = now->volumes;
		service->standby = now->standby;
		service->needs = now->needs;
		if (now->job && service->job)
			service->job->data = now->job->data;
	}
}

/* Of all that makes a release, and that a switch must leave alone. */
static uint64_t switch_hash_release(const struct wire_deployment *deployment)
{
	uint64_t hash = JACO_HASH_START;

	for (size_t i = 0; i < deployment->services.n; i++)
		hash = jaco_hash_text(hash, deployment->services.v[i].spec_hash);
	return hash ^ deployment->revision;
}

/* @manifest still has the replaced copies, and gets the new ones. */
static int switch_deployment(struct ledger *ledger, struct wire_deployment *deployment,
			     const struct jaco_manifest *manifest, const struct jaco_switch *change,
			     struct jaco_err *err)
{
	const struct api_facts *facts = ledger->facts;
	const char *key = deploy_key(facts->arena, deployment->name);
	uint64_t release = switch_hash_release(deployment);
	struct wire_strs users =
		jaco_switch_services(deployment, manifest, change, ledger->epoch, facts->arena);

	if (change->places.n > 0 && !change->is_in_place) {
		jaco_data_resolve(&ledger->data, ledger->epoch, manifest, facts->arena);
		switch_copy_places(deployment, jaco_records_deployment(manifest, facts->arena));
		deployment->updated = facts->now_ms;
		if (!deployment->release)
			deployment->release = deployment->revision;
	}
	ledger_leave(ledger, deployment);
	JACO_ASSERT(switch_hash_release(deployment) == release); /* rule 3 of rules/data.h */
	/* Rule 4: new containers get the epoch of the deployment, and are not replaced again. */
	JACO_ASSERT(users.n == 0 || change->is_in_place || deployment->epoch >= ledger->epoch);
	draft_replace(ledger->txn, key, api_facts_get_version(facts, key), &wire_deployment_desc,
		      deployment);
	return expected_switch(ledger->txn, facts, deployment, change, err);
}

int switch_records(struct ledger *ledger, const struct wire_deployment *owner,
		   const struct jaco_manifest *manifest, const struct jaco_switch *change,
		   struct jaco_err *err)
{
	const struct api_facts *facts = ledger->facts;
	size_t n = change->places.n > 0 ? facts->sharers.n : 0;
	struct switch_guest *guests = jaco_arena_alloc_n(facts->arena, n + 1, sizeof(*guests));

	for (size_t i = 0; i < n; i++) {
		struct switch_guest *guest = &guests[i];

		if (deploy_read(facts, facts->sharers.v[i], &guest->record, NULL, err) < 0)
			return jaco_err_pass(err);
		guest->manifest = deploy_read_manifest(facts, &guest->record, err);
		if (!guest->manifest)
			return jaco_err_pass(err);
		guest->change =
			jaco_switch_share(facts->view, owner, &guest->record, change, facts->arena);
		ledger_enter(ledger, &guest->record, guest->manifest);
	}
	for (size_t i = 0; !change->is_in_place && i < change->places.n; i++)
		switch_record(ledger, manifest, guests, change->places.v[i], change->node);
	for (size_t i = 0; i < n; i++)
		if (switch_deployment(ledger, &guests[i].record, guests[i].manifest,
				      &guests[i].change, err) < 0)
			return jaco_err_pass(err);
	return 0;
}

int switch_put(struct draft *txn, const struct api_facts *facts, struct wire_deployment *owner,
	       const struct jaco_switch *change, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = deploy_read_manifest(facts, owner, err);
	struct ledger ledger = ledger_open(txn, facts);

	if (!manifest)
		return jaco_err_pass(err);
	ledger_enter(&ledger, owner, manifest);
	if (switch_records(&ledger, owner, manifest, change, err) < 0 ||
	    switch_deployment(&ledger, owner, manifest, change, err) < 0)
		return jaco_err_pass(err);
	ledger_close(&ledger);
	return 0;
}
