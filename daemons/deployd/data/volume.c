/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/data/volume.h"

#include <string.h>

#include "daemons/deployd/data/expected.h"
#include "daemons/deployd/data/legacy.h"
#include "daemons/deployd/data/switch.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/holder.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/copies.h"
#include "libjaco/rules/group.h"
#include "libjaco/wire/pins.h"
#include "libjaco/wire/records.h"

#define SOURCE_MAX 255 /* data_name.instead in state.def */

static bool volume_is_same_text(struct wire_bin a, struct wire_bin b)
{
	return a.n == b.n && (a.n == 0 || memcmp(a.data, b.data, a.n) == 0);
}

bool volume_is_same_release(const struct wire_revision *a, const struct wire_revision *b,
			   struct jaco_arena *arena)
{
	return a->pooled == b->pooled && jaco_pins_have_same_updates(a, b) &&
	       volume_is_same_text(a->jaco, b->jaco) && volume_is_same_text(a->masked, b->masked) &&
	       volume_is_same_text(appendix_strip_volumes(a->compose, arena),
				   appendix_strip_volumes(b->compose, arena));
}

static int volume_check_names(const struct jaco_manifest *manifest, const struct wire_dict *volumes,
			      struct jaco_err *err)
{
	for (size_t i = 0; i < volumes->n; i++) {
		const struct wire_pair *pair = &volumes->v[i];

		if (!jaco_manifest_volume(manifest, pair->key) ||
		    !jaco_name_is_engine_volume(pair->value))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "volumes: %.63s cannot be mapped to %.200s", pair->key,
					    pair->value);
	}
	return 0;
}

int volume_check_request(const struct jaco_call *call, const struct jaco_manifest *manifest,
			 const struct wire_apply *req, struct jaco_err *err)
{
	const char *own = jaco_arena_printf(call->arena, "jaco_%s_", manifest->deployment);

	if (volume_check_names(manifest, &req->volumes, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; call->scope && i < req->volumes.n; i++)
		if (!jaco_str_starts(req->volumes.v[i].value, own))
			return jaco_err_set(err, JACO_PERMISSION_DENIED,
					    "the token of %s does not cover volume %s",
					    call->identity, req->volumes.v[i].value);
	return 0;
}

static bool volume_is_mount_requested(const struct wire_apply *req,
				      const struct wire_data_name *kept)
{
	for (size_t i = 0; i < req->anonymous.n; i++)
		if (jaco_str_eq(req->anonymous.v[i].key, kept->volume) ||
		    jaco_str_eq(req->anonymous.v[i].value, kept->mount))
			return true;
	return false;
}

static bool volume_is_mounted(const struct jaco_manifest *manifest, const char *name)
{
	const struct jaco_volume *volume = jaco_manifest_volume(manifest, name);

	return volume && jaco_pieces_access_by_any(manifest, volume->engine_name);
}

int volume_list_anonymous(const struct api_facts *facts, const struct jaco_manifest *manifest,
			  const struct wire_apply *req, struct wire_dict *out, struct jaco_err *err)
{
	struct jaco_data data =
		jaco_data_read_named(facts->view, manifest->deployment, facts->arena);

	for (size_t i = 0; i < req->anonymous.n; i++) {
		const struct wire_pair *pair = &req->anonymous.v[i];

		if (!jaco_name_is_engine_volume(pair->key) ||
		    !wire_dict_get(&req->volumes, pair->key) || strlen(pair->value) > JACO_PATH_MAX)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "anonymous: cannot import %.63s", pair->key);
		*JACO_ARENA_APPEND(facts->arena, out->v, out->n) = *pair;
	}
	for (size_t i = 0; i < data.n; i++)
		for (size_t k = 0; k < data.v[i].names.n; k++) {
			const struct wire_data_name *name = &data.v[i].names.v[k];

			if (name->mount && jaco_str_eq(name->deployment, manifest->deployment) &&
			    !volume_is_mount_requested(req, name) &&
			    !volume_is_mounted(manifest, name->volume) &&
			    !wire_dict_get(out, name->volume))
				wire_dict_add(out, name->volume, name->mount, facts->arena);
		}
	JACO_SORT(out->v, out->n, key);
	return 0;
}

/* --- which copy an apply gets --- */

static bool volume_is_written(const struct wire_data_name *name, const char *written)
{
	char usual[JACO_ENGINE_NAME_BYTES];

	(void)jaco_engine_name_render(usual, name->deployment, name->volume);
	return jaco_str_eq(name->instead ? name->instead : usual, written);
}

/* Is @written the name that another deployment has given to @record? */
static bool volume_is_borrowed(const struct wire_data *record, const char *own, const char *written)
{
	char prefix[JACO_ENGINE_NAME_BYTES];

	(void)jaco_engine_name_render(prefix, own, "");
	for (size_t i = 0; !jaco_str_starts(written, prefix) && i < record->names.n; i++)
		if (!jaco_str_eq(record->names.v[i].deployment, own) &&
		    volume_is_written(&record->names.v[i], written))
			return true;
	return false;
}

/* Does a new name: of @volume name a copy that its data had before?  One that stays in the file
 * asks for nothing, or each apply would undo a restore. */
static bool volume_is_asked_back(const struct jaco_data *data, const struct jaco_manifest *old,
				 const struct jaco_volume *volume)
{
	const struct jaco_volume *before = jaco_manifest_volume(old, volume->name);
	const struct wire_data *had =
		before ? jaco_data_lookup(data, old->deployment, before, NULL) : NULL;
	const struct wire_data *has = jaco_data_lookup(data, old->deployment, volume, NULL);

	if (!before || !volume->has_name ||
	    (before->has_name && jaco_str_eq(jaco_pieces_get_written(before), volume->engine_name)))
		return false;
	if (had && JACO_FIND(had->former.v, had->former.n, .place, volume->engine_name))
		return !volume_is_borrowed(had, old->deployment, volume->engine_name);
	return has && !jaco_data_name(old->deployment, volume).instead &&
	       !jaco_str_eq(has->place, volume->engine_name);
}

/* May a new volume of @manifest find @record by @name?  One that is declared beside that name asks
 * for the former copy. */
static bool volume_may_follow(const struct jaco_view *view, const struct jaco_manifest *manifest,
			      const struct wire_data *record, const struct wire_data_name *name)
{
	const struct wire_deployment *other = jaco_keys_find_deployment(view, name->deployment);

	if (jaco_str_eq(name->deployment, manifest->deployment))
		return !jaco_manifest_volume(manifest, name->volume);
	return other ? jaco_records_piece(other, record->place) && !other->renamed : !name->instead;
}

/* Did @deployment have its own volume @written, on another node than that of @record? */
static bool volume_was_apart(const struct jaco_view *view, const char *deployment,
			     const struct wire_data *record, const char *written)
{
	const char *node = expected_find_node(view, deployment, written);
	const struct wire_data_copy *former =
		JACO_FIND(record->former.v, record->former.n, .place, written);

	return node && former && former->node && !jaco_str_eq(node, former->node);
}

/* The current copy of the data that other files call @written, preferably those of its owner.
 * NULL: there is none, or a deployment mounts that very volume. */
static const char *volume_find_shared(const struct jaco_view *view,
				      const struct jaco_manifest *manifest, const char *written)
{
	const char *place = NULL;

	JACO_VIEW_FOREACH_RECORD(view, "/data/", wire_data, record)
		for (size_t i = 0; *record->place != '/' && i < record->names.n; i++) {
			const struct wire_data_name *name = &record->names.v[i];

			if ((!place || !name->instead) && volume_is_written(name, written) &&
			    volume_may_follow(view, manifest, record, name) &&
			    !volume_was_apart(view, manifest->deployment, record, written))
				place = record->place;
		}
	return place && jaco_holder_find(view, written).kind != JACO_HOLDER_SERVICE ? place : NULL;
}

void volume_add_requests(const struct api_facts *facts, const struct jaco_manifest *manifest,
			 const struct jaco_manifest *old, bool is_rollback, struct wire_dict *asked)
{
	const char *own = manifest->deployment;
	struct jaco_data data = jaco_data_read_named(facts->view, own, facts->arena);

	for (size_t i = 0; i < manifest->n_volumes; i++) {
		const struct jaco_volume *volume = &manifest->volumes[i];
		const char *place = NULL;

		if (old && !is_rollback && volume_is_asked_back(&data, old, volume))
			place = volume->engine_name;
		else if ((!old || jaco_data_name(own, volume).instead) && !manifest->preview_of &&
			 !jaco_data_lookup(&data, own, volume, NULL) &&
			 jaco_pieces_access_by_any(manifest, volume->engine_name) &&
			 !jaco_pieces_access_by_any(old, volume->engine_name))
			place = volume_find_shared(facts->view, manifest, volume->engine_name);
		if (place && !wire_dict_get(asked, volume->name))
			wire_dict_add(asked, volume->name, place, facts->arena);
	}
}

/* Data that only gets another name keeps the spec hashes of its services. */
struct volume_choice volume_choose(const struct api_facts *facts,
				   const struct jaco_manifest *manifest,
				   const struct jaco_manifest *old, const struct wire_dict *asked)
{
	struct jaco_data data =
		jaco_data_read_named(facts->view, manifest->deployment, facts->arena);
	struct volume_choice choice = {.bound.n = 0};

	legacy_drop_ignored(&data, old);
	for (size_t i = 0; i < manifest->n_volumes; i++) {
		const struct jaco_volume *volume = &manifest->volumes[i], *same = NULL;
		const struct wire_data_name *name = NULL;
		const struct wire_data *record =
			jaco_data_lookup(&data, manifest->deployment, volume, &name);
		const char *place = wire_dict_get(asked, volume->name), *bound;

		if (!place && !record)
			continue;
		if (place && old)
			same = JACO_FIND(old->volumes, old->n_volumes, .engine_name, place);
		bound = same ? jaco_pieces_get_bound(same) : place ? place : name->bound;
		if (!jaco_str_eq(bound, jaco_pieces_get_written(volume)))
			wire_dict_add(&choice.bound, jaco_manifest_volume_key(volume, facts->arena),
				      bound, facts->arena);
		wire_dict_add(&choice.current, volume->name, place ? place : record->place,
			      facts->arena);
	}
	return choice;
}

/* --- the records of an apply --- */

/* A volume that gets another name: is other data, unless that names an earlier copy. */
struct wire_dict volume_list_switched(const struct jaco_manifest *old,
				      const struct jaco_manifest *manifest,
				      const struct wire_dict *asked, struct jaco_arena *arena)
{
	struct wire_dict places = {.n = 0};

	for (size_t i = 0; old && i < asked->n; i++) {
		const struct wire_pair *pair = &asked->v[i];
		const struct jaco_volume *before = jaco_manifest_volume(old, pair->key);
		const char *written =
			jaco_pieces_get_written(jaco_manifest_volume(manifest, pair->key));

		if (volume_is_mounted(old, pair->key) &&
		    (jaco_str_eq(written, pair->value) ||
		     jaco_str_eq(written, jaco_pieces_get_written(before))) &&
		    !jaco_str_eq(before->engine_name, pair->value) &&
		    !jaco_pieces_access_by_any(manifest, before->engine_name) &&
		    !wire_dict_get(&places, before->engine_name))
			wire_dict_add(&places, before->engine_name, pair->value, arena);
	}
	return places;
}

/* A rollback may bring back the name that the data had before --adopt renamed it. */
static void volume_bind(struct ledger *ledger, const struct volume_change *change,
			const struct jaco_volume *volume)
{
	const struct jaco_manifest *old = change->old;
	struct wire_data_name name = jaco_data_name(change->manifest->deployment, volume);
	struct wire_data *record = ledger_get(ledger, name.deployment, volume->engine_name);

	if (record->names.n == 0 && !change->node) /* another deployment may have one */
		record = jaco_data_find(&ledger->data, volume->engine_name);
	if (change->node && record->epoch < ledger->epoch)
		jaco_data_switch(record, record->place, change->node, ledger->epoch,
				 ledger->txn->arena);
	for (size_t i = 0; old && i < old->n_volumes; i++)
		if (!old->volumes[i].is_kept &&
		    jaco_str_eq(old->volumes[i].engine_name, record->place) &&
		    !jaco_manifest_volume(change->manifest, old->volumes[i].name))
			ledger_bind(ledger, record,
				    jaco_data_name(name.deployment, &old->volumes[i]));
	name.mount = name.mount ? name.mount : wire_dict_get(&change->adopted, volume->name);
	ledger_bind(ledger, record, name);
}

/* An import finds the directories where docker compose has used them. */
static void volume_bind_directories(struct ledger *ledger, const struct volume_change *change)
{
	const struct jaco_manifest *manifest = change->manifest;

	for (size_t i = 0; change->node && i < manifest->n_directories; i++) {
		const struct jaco_directory *one = &manifest->directories[i];
		struct wire_data *record = ledger_get(ledger, manifest->deployment, one->path);

		if (record->names.n > 0 ||
		    (change->old && jaco_manifest_directory(change->old, one->path)))
			continue;
		record->node = change->node;
		ledger_bind(ledger, record,
			    (struct wire_data_name){.deployment = manifest->deployment,
						    .volume = one->name});
	}
}

static void volume_put_sharers(struct draft *txn, const struct api_facts *facts,
			       struct wire_deployment *now)
{
	now->sharers = jaco_group_list_sharers(facts->view, now, txn->arena);
	for (size_t i = 0; i < now->sharers.n; i++) {
		struct wire_deployment other;
		uint64_t version = 0;

		if (deploy_read(facts, now->sharers.v[i], &other, &version, &JACO_ERR_INIT) < 0 ||
		    wire_strs_has(&other.sharers, now->name))
			continue;
		other.sharers = jaco_group_list_sharers(facts->view, &other, txn->arena);
		wire_strs_add(&other.sharers, now->name, txn->arena);
		draft_replace(txn, deploy_key(txn->arena, other.name), version,
			      &wire_deployment_desc, &other);
	}
}

int volume_put(struct draft *txn, const struct api_facts *facts, struct wire_deployment *now,
	       const struct volume_change *change, struct jaco_err *err)
{
	struct wire_deployment before = {.name = now->name};
	struct ledger ledger = ledger_open(txn, facts);
	struct jaco_switch data = {.places = volume_list_switched(change->old, change->manifest,
								  &change->volumes, txn->arena),
				   .node = change->node,
				   .keeps_old = change->keeps_old};

	(void)deploy_read(facts, now->name, &before, NULL, &JACO_ERR_INIT);
	ledger_enter(&ledger, &before, change->old);
	now->epoch = before.epoch;
	for (size_t i = 0; i < now->services.n; i++) {
		const struct wire_service *old = deploy_service(&before, now->services.v[i].name);

		now->services.v[i].epoch = old ? old->epoch : 0;
	}
	volume_put_sharers(txn, facts, now);
	for (size_t i = 0; data.places.n > 0 && i < facts->sharers.n; i++)
		wire_strs_add(&now->sharers, facts->sharers.v[i], txn->arena);
	if (switch_records(&ledger, &before, change->old, &data, err) < 0)
		return jaco_err_pass(err);
	(void)jaco_switch_services(now, change->old, &data, ledger.epoch, txn->arena);
	for (size_t i = 0; i < change->volumes.n; i++) {
		const struct wire_pair *pair = &change->volumes.v[i];

		volume_bind(&ledger, change, jaco_manifest_volume(change->manifest, pair->key));
		wire_dict_add(&data.places, pair->value, pair->value, txn->arena);
	}
	volume_bind_directories(&ledger, change);
	ledger_leave(&ledger, now);
	ledger_close(&ledger);
	return expected_switch(txn, facts, now, &data, err);
}

/* The source of the directory @one, if it was adopted under that name; else NULL. */
static const char *volume_find_new_source(const struct jaco_directory *one,
					  struct jaco_arena *arena)
{
	const char *tail = one->source;

	while (jaco_str_starts(tail, "./") || jaco_str_starts(tail, "../"))
		tail = strchr(tail, '/') + 1;
	return *tail != '/' && tail[strspn(tail, ".")] && strlen(one->source) <= SOURCE_MAX &&
			       !jaco_str_ends(one->path, jaco_arena_printf(arena, "/%s", tail))
		       ? one->source
		       : NULL;
}

/* The sources of an earlier deletion lapse: they may mean other directories by now. */
void volume_keep_sources(struct draft *txn, const struct api_facts *facts,
			 struct wire_deployment *deleted, const struct jaco_manifest *manifest)
{
	struct ledger ledger = ledger_open(txn, facts);

	ledger_enter(&ledger, deleted, manifest);
	for (size_t i = 0; i < ledger.data.n; i++) {
		struct wire_data *record = &ledger.data.v[i];
		const struct wire_data_name *name =
			JACO_FIND(record->names.v, record->names.n, .deployment, deleted->name);

		if (name && name->instead && *record->place == '/')
			ledger_bind(&ledger, record,
				    (struct wire_data_name){.deployment = deleted->name,
							    .volume = name->volume});
	}
	for (size_t i = 0; manifest && i < manifest->n_directories; i++) {
		const struct jaco_directory *one = &manifest->directories[i];
		struct wire_data_name name = {.deployment = deleted->name,
					      .volume = one->name,
					      .instead = volume_find_new_source(one, txn->arena)};

		if (name.instead)
			ledger_bind(&ledger, ledger_get(&ledger, deleted->name, one->path), name);
	}
	ledger_leave(&ledger, deleted);
	ledger_close(&ledger);
}

bool volume_is_on_node(const struct api_facts *facts, const char *host, const char *engine_name)
{
	const struct wire_obs_volumes *seen = api_facts_find_report(facts, host, "volumes");

	return seen && jaco_copies_is_listed(seen, engine_name);
}
