/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/data/volume.h"

#include <string.h>

#include "daemons/raftd/data/expected.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/pieces.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/copies.h"

#define OVERRIDES_MARK VOLUME_APPENDED_MARK "where data is that was taken over.\nx-jaco-volumes:\n"
#define KEY            "/volume/%s/%s"
#define ANONYMOUS_MARK                                                                             \
	VOLUME_APPENDED_MARK "the anonymous volumes that were imported.\n" JACO_ANONYMOUS_KEY ":\n"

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

void volume_append_list(struct wire_revision *revision, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	if (revision->volumes.n == 0)
		return;
	jaco_buf_add(&text, revision->compose.data, revision->compose.n);
	if (text.n > 0 && text.data[text.n - 1] != '\n')
		jaco_buf_add_char(&text, '\n');
	jaco_buf_add_str(&text, OVERRIDES_MARK);
	for (size_t i = 0; i < revision->volumes.n; i++)
		jaco_buf_printf(&text, "  \"%s\": \"%s\"\n", revision->volumes.v[i].key,
				revision->volumes.v[i].value);
	revision->compose =
		(struct wire_bin){jaco_arena_memdup(arena, text.data, text.n + 1), text.n};
	revision->volumes.n = 0;
}

static bool volume_is_same_text(struct wire_bin a, struct wire_bin b)
{
	return a.n == b.n && (a.n == 0 || memcmp(a.data, b.data, a.n) == 0);
}

bool volume_has_same_files(const struct wire_revision *a, const struct wire_revision *b,
			   struct jaco_arena *arena)
{
	return a->pooled == b->pooled && volume_is_same_text(a->jaco, b->jaco) &&
	       volume_is_same_text(volume_strip_list(a->compose, arena),
				   volume_strip_list(b->compose, arena));
}

/* The names are later written into YAML without escaping. */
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

	for (size_t i = 0; i < manifest->n_volumes; i++)
		if (manifest->volumes[i].is_kept)
			return jaco_err_set(
				err, JACO_VALIDATION_FAILED,
				"x-jaco-volumes is reserved for the cluster; use name: instead");
	for (size_t i = 0; i < manifest->n_services; i++)
		if (manifest->services[i].is_followed)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    JACO_FOLLOWED_KEY " is set by the cluster. Write the "
							      "digest in image:");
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

/* Find the recorded engine name of @volume; *@out is NULL if there is none.  A record lapses while
 * the compose file has another name: for the volume.  Returns < 0 if the store cannot be read. */
static int volume_find_recorded(struct raftd *raftd, struct jaco_arena *arena,
				const char *deployment, const struct jaco_volume *volume,
				const char **out, struct jaco_err *err)
{
	struct wire_kept_volume kept;
	int rc = store_get(&raftd->node.store,
			   jaco_arena_printf(arena, KEY, deployment, volume->name),
			   &wire_kept_volume_desc, arena, &kept, NULL, err);

	*out = rc > 0 && jaco_str_eq(kept.instead, volume_explicit_name(deployment, volume))
		       ? kept.engine_name
		       : NULL;
	return rc;
}

static void volume_append_mount(struct jaco_buf *text, const char *volume, const char *mount)
{
	jaco_buf_printf(text, "  \"%s\": \"", volume);
	for (const unsigned char *at = (const unsigned char *)mount; *at; at++)
		if (*at < ' ' || *at == '"' || *at == '\\' || *at == 0x7f)
			jaco_buf_printf(text, "\\x%02x", *at);
		else
			jaco_buf_add_char(text, (char)*at);
	jaco_buf_add_str(text, "\"\n");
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

int volume_append_anonymous(struct raftd *raftd, struct jaco_arena *arena,
			    const struct jaco_manifest *manifest, struct wire_apply *req,
			    struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf list = JACO_BUF_INIT, text = JACO_BUF_INIT;
	const char *prefix = jaco_arena_printf(arena, KEY, manifest->deployment, "");
	int rc;

	for (size_t i = 0; i < req->anonymous.n; i++) {
		const struct wire_pair *pair = &req->anonymous.v[i];

		if (!jaco_name_is_engine_volume(pair->key) ||
		    !wire_dict_get(&req->volumes, pair->key) || strlen(pair->value) > JACO_PATH_MAX)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "anonymous: cannot import %.63s", pair->key);
		volume_append_mount(&list, pair->key, pair->value);
	}
	RAFTD_FOREACH(raftd, prefix, wire_kept_volume, kept, arena, rc, err)
		if (kept.mount && !volume_is_mount_requested(req, &kept) &&
		    !volume_is_mounted(manifest, kept.volume))
			volume_append_mount(&list, kept.volume, kept.mount);
	if (rc < 0 || list.n == 0)
		return rc;
	jaco_buf_add(&text, req->compose.data, req->compose.n);
	if (text.n > 0 && text.data[text.n - 1] != '\n')
		jaco_buf_add_char(&text, '\n');
	jaco_buf_add_str(&text, ANONYMOUS_MARK);
	jaco_buf_add(&text, list.data, list.n);
	req->compose = (struct wire_bin){jaco_arena_memdup(arena, text.data, text.n + 1), text.n};
	return 1;
}

int volume_choose(struct raftd *raftd, const struct jaco_call *call,
		  const struct jaco_manifest *manifest, const struct jaco_manifest *old,
		  struct wire_apply *req, struct wire_dict *out, struct jaco_err *err)
{
	size_t n = manifest->n_volumes + 1, n_asked = 0;
	struct wire_pair *chosen = jaco_arena_alloc_n(call->arena, n, sizeof(*chosen));
	struct wire_pair *asked = jaco_arena_alloc_n(call->arena, n, sizeof(*asked));

	*out = (struct wire_dict){.v = chosen};
	for (size_t i = 0; i < manifest->n_volumes; i++) {
		const struct jaco_volume *volume = &manifest->volumes[i];
		const char *name = wire_dict_get(&req->volumes, volume->name), *recorded;

		if (volume_find_recorded(raftd, call->arena, manifest->deployment, volume,
					 &recorded, err) < 0)
			return -(int)err->code;
		if (!name && recorded && !jaco_str_eq(recorded, volume->engine_name) &&
		    volume_is_asked_back(old, volume))
			name = volume->engine_name;
		if (name)
			asked[n_asked++] = (struct wire_pair){volume->name, name};
		else
			name = recorded;
		if (name && !jaco_str_eq(name, volume->engine_name))
			chosen[out->n++] = (struct wire_pair){volume->name, name};
	}
	req->volumes = (struct wire_dict){.v = asked, .n = n_asked};
	return 0;
}

int volume_is_any_recorded(struct raftd *raftd, struct jaco_arena *arena, struct jaco_err *err)
{
	int rc;

	RAFTD_FOREACH(raftd, "/revision/", wire_revision, revision, arena, rc, err)
		if (revision.volumes.n > 0)
			return 1;
	return rc;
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
static int volume_follow_switch(struct draft *txn, const struct jaco_manifest *manifest,
				const char *before, const struct wire_kept_volume *now,
				struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(txn->arena, KEY, now->deployment, "");
	int rc;

	RAFTD_FOREACH(txn->raftd, prefix, wire_kept_volume, kept, txn->arena, rc, err) {
		if (!jaco_str_eq(kept.engine_name, before) ||
		    jaco_manifest_volume(manifest, kept.volume))
			continue;
		kept.engine_name = now->engine_name;
		kept.node = now->node;
		kept.revision = now->revision;
		volume_put_record(txn, kept);
	}
	return rc;
}

/* The way back to the default name is recorded too: schedd needs the revision of every switch. */
int volume_put(struct draft *txn, const struct wire_deployment *now,
	       const struct volume_change *change, struct jaco_err *err)
{
	const struct jaco_manifest *old = change->old, *manifest = change->manifest;
	size_t n = change->volumes.n + change->directories.n + 1;
	struct expected_switch data = {
		.places.v = jaco_arena_alloc_n(txn->arena, n, sizeof(char *)),
		.replaced.v = jaco_arena_alloc_n(txn->arena, n, sizeof(char *)),
		.node = change->node,
		.leaves_rest = change->leaves_rest};

	for (size_t i = 0; i < change->volumes.n; i++) {
		const struct wire_pair *pair = &change->volumes.v[i];
		const struct jaco_volume *volume = jaco_manifest_volume(manifest, pair->key);
		const struct jaco_volume *before =
			old ? jaco_manifest_volume(old, pair->key) : NULL;
		struct wire_kept_volume kept;
		int rc = store_get(&txn->raftd->node.store,
				   jaco_arena_printf(txn->arena, KEY, now->name, pair->key),
				   &wire_kept_volume_desc, txn->arena, &kept, NULL, err);
		const char *mount =
			rc > 0 ? kept.mount : wire_dict_get(&change->adopted, pair->key);

		kept = (struct wire_kept_volume){
			.deployment = now->name,
			.volume = pair->key,
			.engine_name = pair->value,
			.node = change->node,
			.mount = volume->anonymous_at ? volume->anonymous_at : mount,
			.revision = now->revision,
			.instead = volume_explicit_name(now->name, volume)};
		volume_put_record(txn, kept);
		if (old && !before)
			volume_keep_old_names(txn, old, manifest, kept);
		if (rc < 0 || (before && volume_follow_switch(txn, manifest, before->engine_name,
							      &kept, err) < 0))
			return jaco_err_pass(err);
		data.places.v[data.places.n++] = pair->value;
		if (before && !change->keeps_old && !jaco_str_eq(before->engine_name, pair->value))
			data.replaced.v[data.replaced.n++] = before->engine_name;
	}
	for (size_t i = 0; i < change->directories.n; i++)
		data.places.v[data.places.n++] = change->directories.v[i];
	return expected_switch(txn, now, &data, err);
}

int volume_rehome(struct draft *txn, const char *deployment, const char *const *paths, size_t n,
		  const char *node, struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(txn->arena, KEY, deployment, JACO_DIRECTORY_MARK);
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_kept_volume kept;
	uint64_t stored;
	int rc;

	while ((rc = store_next(&txn->raftd->node.store, prefix, key, &wire_kept_volume_desc,
				txn->arena, &kept, &stored, err)) > 0) {
		kept.node = node;
		if (jaco_str_is_in(kept.engine_name, paths, n))
			draft_replace(txn, key, stored, &wire_kept_volume_desc, &kept);
	}
	return rc;
}

int volume_inherit(struct draft *txn, const char *deployment, struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(txn->arena, KEY, deployment, "");
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_kept_volume kept;
	uint64_t stored;
	int rc;

	while ((rc = store_next(&txn->raftd->node.store, prefix, key, &wire_kept_volume_desc,
				txn->arena, &kept, &stored, err)) > 0) {
		kept.revision = 0;
		draft_replace(txn, key, stored, &wire_kept_volume_desc, &kept);
	}
	return rc;
}

bool volume_is_on_node(struct raftd *raftd, struct jaco_arena *arena, const char *host,
		       const char *engine_name)
{
	struct wire_obs_volumes seen;

	return read_observed(&raftd->node.records, host, "volumes", &wire_obs_volumes_desc, arena,
			     &seen) &&
	       jaco_copies_is_listed(&seen, engine_name);
}
