/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/data/volume.h"

#include <string.h>

#include "daemons/raftd/data/expected.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/copies.h"
#include "libjaco/wire/pins.h"

#define OVERRIDES_MARK                                                                             \
	VOLUME_APPENDED_MARK "where data is that was taken over.\n" VOLUME_LIST_KEY ":\n"
#define KEY "/volume/%s/%s"

struct wire_bin volume_strip(struct wire_bin compose)
{
	const char *mark = compose.n ? memmem(compose.data, compose.n, VOLUME_APPENDED_MARK,
					      strlen(VOLUME_APPENDED_MARK))
				     : NULL;

	return mark ? (struct wire_bin){compose.data, (size_t)(mark - (const char *)compose.data)}
		    : compose;
}

struct wire_bin volume_strip_list(struct wire_bin compose, struct jaco_arena *arena)
{
	const char *text = compose.data;
	const char *list =
		compose.n ? memmem(text, compose.n, OVERRIDES_MARK, strlen(OVERRIDES_MARK)) : NULL;
	size_t before, after;
	char *rest;

	if (!list)
		return compose;
	before = (size_t)(list - text);
	after = before + 1 + volume_strip((struct wire_bin){list + 1, compose.n - before - 1}).n;
	rest = jaco_arena_alloc(arena, before + compose.n - after + 1);
	memcpy(rest, text, before);
	memcpy(rest + before, text + after, compose.n - after);
	return (struct wire_bin){rest, before + compose.n - after};
}

static void volume_append_quoted(struct jaco_buf *text, const char *value)
{
	jaco_buf_add_char(text, '"');
	for (const unsigned char *at = (const unsigned char *)value; *at; at++)
		if (*at < ' ' || *at == '"' || *at == '\\' || *at == 0x7f)
			jaco_buf_printf(text, "\\x%02x", *at);
		else
			jaco_buf_add_char(text, (char)*at);
	jaco_buf_add_char(text, '"');
}

struct wire_bin volume_append(struct wire_bin compose, const char *mark,
			      const struct wire_dict *list, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	if (list->n == 0)
		return compose;
	jaco_buf_add(&text, compose.data, compose.n);
	if (text.n > 0 && text.data[text.n - 1] != '\n')
		jaco_buf_add_char(&text, '\n');
	jaco_buf_add_str(&text, mark);
	for (size_t i = 0; i < list->n; i++) {
		jaco_buf_printf(&text, "  \"%s\": ", list->v[i].key);
		volume_append_quoted(&text, list->v[i].value);
		jaco_buf_add_char(&text, '\n');
	}
	return (struct wire_bin){jaco_arena_memdup(arena, text.data, text.n + 1), text.n};
}

void volume_append_list(struct wire_revision *revision, struct jaco_arena *arena)
{
	revision->compose =
		volume_append(revision->compose, OVERRIDES_MARK, &revision->volumes, arena);
	revision->volumes.n = 0;
}

static bool volume_is_same_text(struct wire_bin a, struct wire_bin b)
{
	return a.n == b.n && (a.n == 0 || memcmp(a.data, b.data, a.n) == 0);
}

bool volume_is_same_release(const struct wire_revision *a, const struct wire_revision *b,
			   struct jaco_arena *arena)
{
	return a->pooled == b->pooled && jaco_pins_have_same_updates(a, b) &&
	       volume_is_same_text(a->jaco, b->jaco) && volume_is_same_text(a->masked, b->masked) &&
	       volume_is_same_text(volume_strip_list(a->compose, arena),
				   volume_strip_list(b->compose, arena));
}

int volume_check_names(const struct jaco_manifest *manifest, const struct wire_dict *volumes,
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

static bool volume_is_default_name(const char *deployment, const char *volume,
				   const char *engine_name)
{
	char name[JACO_ENGINE_NAME_BYTES];

	(void)jaco_engine_name_render(name, deployment, volume);
	return jaco_str_eq(name, engine_name);
}

/* The name: of @volume in the compose file; NULL: none, or the default name. */
static const char *volume_explicit_name(const char *deployment, const struct jaco_volume *volume)
{
	const char *name = volume->said_name ? volume->said_name : volume->engine_name;

	return volume_is_default_name(deployment, volume->name, name) ? NULL : name;
}

bool volume_is_replaced(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_volumes; i++)
		if (manifest->volumes[i].is_kept &&
		    volume_explicit_name(manifest->deployment, &manifest->volumes[i]))
			return true;
	return false;
}

/* Did the default name appear as name: since @old?  One that stays there asks for nothing, or each
 * apply would undo a restore. */
static bool volume_is_asked_back(const struct jaco_manifest *old, const struct jaco_volume *volume)
{
	const struct jaco_volume *before = old ? jaco_manifest_volume(old, volume->name) : NULL;

	return before && volume->has_name && !volume_explicit_name(old->deployment, volume) &&
	       (!before->has_name || volume_explicit_name(old->deployment, before));
}

/* The recorded engine name of @volume, or NULL.  A record lapses while the compose file has another
 * name: for the volume. */
static const char *volume_find_recorded(const struct api_facts *facts, const char *deployment,
					const struct jaco_volume *volume)
{
	const struct wire_kept_volume *kept =
		jaco_view_getf(facts->view, KEY, deployment, volume->name);

	return kept && jaco_str_eq(kept->instead, volume_explicit_name(deployment, volume))
		       ? kept->engine_name
		       : NULL;
}

/* Has an older version recorded a switch of the volume @name, and kept using the data before it? */
static bool volume_is_record_stale(const struct api_facts *facts, const struct jaco_manifest *old,
				   const char *name)
{
	const struct jaco_volume *used = old ? jaco_manifest_volume(old, name) : NULL;
	const char *recorded = used && used->is_undeclared && !used->is_kept
				       ? volume_find_recorded(facts, old->deployment, used)
				       : NULL;

	return recorded && !jaco_str_eq(recorded, used->engine_name);
}

static bool volume_is_mount_requested(const struct wire_apply *req,
				      const struct wire_kept_volume *kept)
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
	const char *prefix = jaco_arena_printf(facts->arena, KEY, manifest->deployment, "");

	for (size_t i = 0; i < req->anonymous.n; i++) {
		const struct wire_pair *pair = &req->anonymous.v[i];

		if (!jaco_name_is_engine_volume(pair->key) ||
		    !wire_dict_get(&req->volumes, pair->key) || strlen(pair->value) > JACO_PATH_MAX)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "anonymous: cannot import %.63s", pair->key);
		*JACO_ARENA_APPEND(facts->arena, out->v, out->n) = *pair;
	}
	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_kept_volume, kept)
		if (kept->mount && !volume_is_mount_requested(req, kept) &&
		    !volume_is_mounted(manifest, kept->volume))
			*JACO_ARENA_APPEND(facts->arena, out->v, out->n) =
				(struct wire_pair){kept->volume, kept->mount};
	return 0;
}

void volume_choose(const struct api_facts *facts, const struct jaco_manifest *manifest,
		   const struct jaco_manifest *old, struct wire_apply *req, struct wire_dict *out)
{
	size_t n = manifest->n_volumes + 1, n_asked = 0;
	struct wire_pair *chosen = jaco_arena_alloc_n(facts->arena, n, sizeof(*chosen));
	struct wire_pair *asked = jaco_arena_alloc_n(facts->arena, n, sizeof(*asked));

	*out = (struct wire_dict){.v = chosen};
	for (size_t i = 0; i < manifest->n_volumes; i++) {
		const struct jaco_volume *volume = &manifest->volumes[i];
		const char *name = wire_dict_get(&req->volumes, volume->name);
		const char *recorded = volume_find_recorded(facts, manifest->deployment, volume);

		if (volume_is_record_stale(facts, old, volume->name))
			recorded = NULL;
		if (!name && recorded && !jaco_str_eq(recorded, volume->engine_name) &&
		    volume_is_asked_back(old, volume))
			name = volume->engine_name;
		if (name)
			asked[n_asked++] = (struct wire_pair){volume->name, name};
		else
			name = recorded;
		if (name && !jaco_str_eq(name, volume->engine_name))
			chosen[out->n++] = (struct wire_pair){
				jaco_manifest_volume_key(volume, facts->arena), name};
	}
	req->volumes = (struct wire_dict){.v = asked, .n = n_asked};
}

static void volume_put_record(struct draft *txn, struct wire_kept_volume kept)
{
	draft_put(txn, jaco_arena_printf(txn->arena, KEY, kept.deployment, kept.volume),
		  &wire_kept_volume_desc, &kept);
}

/* A rollback may bring back the name that a volume had before --adopt renamed it.  That name gets a
 * record, so that volume_follow_switch() finds it. */
static void volume_keep_old_names(struct draft *txn, const struct jaco_manifest *old,
				  const struct jaco_manifest *manifest,
				  struct wire_kept_volume kept)
{
	for (size_t i = 0; i < old->n_volumes; i++) {
		const struct jaco_volume *volume = &old->volumes[i];

		if (volume->is_kept || !jaco_str_eq(volume->engine_name, kept.engine_name) ||
		    jaco_manifest_volume(manifest, volume->name))
			continue;
		kept.volume = volume->name;
		kept.mount = NULL;
		kept.instead = volume_explicit_name(old->deployment, volume);
		volume_put_record(txn, kept);
	}
}

/* The earlier names of a volume follow it from @before to the data of @now. */
static void volume_follow_switch(struct draft *txn, const struct api_facts *facts,
				 const struct jaco_manifest *manifest, const char *before,
				 const struct wire_kept_volume *now)
{
	const char *prefix = jaco_arena_printf(txn->arena, KEY, now->deployment, "");

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_kept_volume, stored) {
		struct wire_kept_volume kept = *stored;

		if (!jaco_str_eq(kept.engine_name, before) ||
		    jaco_manifest_volume(manifest, kept.volume))
			continue;
		kept.engine_name = now->engine_name;
		kept.node = now->node;
		kept.revision = now->revision;
		volume_put_record(txn, kept);
	}
}

/* Once the volume is declared or unused, nothing would show that its record is stale. */
static void volume_delete_stale(struct draft *txn, const struct api_facts *facts,
				const struct volume_change *change)
{
	for (size_t i = 0; change->old && i < change->old->n_volumes; i++) {
		const char *name = change->old->volumes[i].name;
		const struct jaco_volume *now = jaco_manifest_volume(change->manifest, name);

		if (volume_is_record_stale(facts, change->old, name) && !(now && now->is_kept) &&
		    !wire_dict_get(&change->volumes, name))
			draft_delete(txn, jaco_arena_printf(txn->arena, KEY,
							    change->old->deployment, name));
	}
}

/* The way back to the default name is recorded too: schedd needs the revision of every switch. */
int volume_put(struct draft *txn, const struct api_facts *facts, const struct wire_deployment *now,
	       const struct volume_change *change, struct jaco_err *err)
{
	const struct jaco_manifest *old = change->old, *manifest = change->manifest;
	size_t n = change->volumes.n + change->directories.n + 1;
	struct expected_switch data = {
		.places.v = jaco_arena_alloc_n(txn->arena, n, sizeof(char *)),
		.replaced.v = jaco_arena_alloc_n(txn->arena, n, sizeof(char *)),
		.node = change->node,
		.leaves_rest = change->leaves_rest};

	volume_delete_stale(txn, facts, change);
	for (size_t i = 0; i < change->volumes.n; i++) {
		const struct wire_pair *pair = &change->volumes.v[i];
		const struct jaco_volume *volume = jaco_manifest_volume(manifest, pair->key);
		const struct jaco_volume *before =
			old ? jaco_manifest_volume(old, pair->key) : NULL;
		const struct wire_kept_volume *stored =
			jaco_view_getf(facts->view, KEY, now->name, pair->key);
		const char *mount =
			stored ? stored->mount : wire_dict_get(&change->adopted, pair->key);
		struct wire_kept_volume kept = {.deployment = now->name,
						.volume = pair->key,
						.engine_name = pair->value,
						.node = change->node,
						.mount = volume->anonymous_at ? volume->anonymous_at
									      : mount,
						.revision = now->revision,
						.instead = volume_explicit_name(now->name, volume)};

		kept.renamed =
			!before && !change->node && jaco_pieces_access_by_any(old, pair->value);
		volume_put_record(txn, kept);
		if (old && !before)
			volume_keep_old_names(txn, old, manifest, kept);
		if (before)
			volume_follow_switch(txn, facts, manifest, before->engine_name, &kept);
		data.places.v[data.places.n++] = pair->value;
		if (before && !change->keeps_old && !jaco_str_eq(before->engine_name, pair->value))
			data.replaced.v[data.replaced.n++] = before->engine_name;
	}
	for (size_t i = 0; i < change->directories.n; i++)
		data.places.v[data.places.n++] = change->directories.v[i];
	return expected_switch(txn, facts, now, &data, err);
}

void volume_rehome(struct draft *txn, const struct api_facts *facts, const char *deployment,
		   const struct wire_strs *paths, const char *node)
{
	const char *prefix = jaco_arena_printf(txn->arena, KEY, deployment, JACO_DIRECTORY_MARK);
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(facts->view, prefix, entry) {
		struct wire_kept_volume kept = *(const struct wire_kept_volume *)entry->msg;

		kept.node = node;
		if (wire_strs_has(paths, kept.engine_name))
			draft_replace(txn, entry->key, entry->revision, entry->desc, &kept);
	}
}

void volume_inherit(struct draft *txn, const struct api_facts *facts, const char *deployment)
{
	const char *prefix = jaco_arena_printf(txn->arena, KEY, deployment, "");
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(facts->view, prefix, entry) {
		struct wire_kept_volume kept = *(const struct wire_kept_volume *)entry->msg;

		kept.revision = 0;
		draft_replace(txn, entry->key, entry->revision, entry->desc, &kept);
	}
}

bool volume_is_on_node(const struct api_facts *facts, const char *host, const char *engine_name)
{
	const struct wire_obs_volumes *seen = api_facts_find_report(facts, host, "volumes");

	return seen && jaco_copies_is_listed(seen, engine_name);
}
