/* SPDX-License-Identifier: Apache-2.0
 *
 * bundle.c - remembers in the user's cache directory what it last sent of each path, and sends the
 * differences.  Without that record, or if the node lacks the earlier layers, it sends all. */
#include "cli/image/bundle.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "cli/image/layer.h"
#include "cli/image/ship.h"
#include "cli/image/tree.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/imageref.h"

#define RECORD_MAX (64u << 20)

enum bundle_state {
	BUNDLE_SCANNED,
	BUNDLE_HASHED,   /* packed.image is a placeholder */
	BUNDLE_PREPARED, /* packed.image is the name of @layer's image, which no node has yet */
	BUNDLE_DONE,     /* a node has packed.image, or @err says why not */
};

struct bundle {
	struct bundle *next;
	const char *key; /* all that determines its files */
	const char *deployment, *path;
	enum bundle_state state;
	bool is_used; /* by the latest resolve */
	struct tree tree;
	struct jaco_packed packed;
	struct jaco_err err;
	struct layer layer;
	const char *record_path, *record; /* to save once the image is sent; both may be NULL */
};

static struct bundle *bundle_get(struct cli *cli, const struct jaco_parcel *parcel)
{
	const char *key = jaco_arena_printf(&cli->arena, "%d %s", parcel->is_seed, parcel->path);
	struct bundle **at = &cli->bundles, *one;

	for (size_t i = 0; i < parcel->holes.n; i++)
		key = jaco_arena_printf(&cli->arena, "%s\n%s", key, parcel->holes.items[i]);
	for (; *at; at = &(*at)->next)
		if (jaco_str_eq((*at)->key, key))
			return *at;
	one = *at = jaco_arena_alloc(&cli->arena, sizeof(*one));
	one->key = key;
	one->deployment = parcel->deployment;
	one->path = parcel->path;
	(void)tree_scan(parcel, &cli->arena, &one->tree, &one->packed, &one->err);
	return one;
}

/* @id: "sha256:..." */
static const char *bundle_name(struct cli *cli, const struct bundle *one, const char *id)
{
	const struct tree *tree = &one->tree;

	return jaco_arena_printf(&cli->arena, JACO_BUILT "%s/%s/%.*s:%.*s", one->deployment,
				 tree->is_file ? "file" : "files", JACO_SENT_DIGITS, tree->digest,
				 JACO_BUILT_DIGITS, id + strlen("sha256:"));
}

/* --- images that the cluster has --- */

static bool bundle_is_reusable(struct cli *cli, const char *image, const char *placeholder)
{
	return image && placeholder &&
	       strncmp(image, placeholder, strlen(placeholder) - JACO_BUILT_DIGITS) == 0 &&
	       ship_exists(cli, image);
}

static const char *bundle_find_deployed(struct cli *cli, const struct jaco_manifest *deployed,
					const char *placeholder)
{
	for (size_t i = 0; deployed && i < deployed->n_services; i++)
		for (size_t k = 0; k < deployed->services[i].n_mounts; k++) {
			const struct jaco_mount *mount = &deployed->services[i].mounts[k];
			const char *image =
				mount->directory ? mount->directory->seed : mount->source;

			if (jaco_imageref_is_same_content(image, placeholder) &&
			    bundle_is_reusable(cli, image, placeholder))
				return image;
		}
	return NULL;
}

/* --- the record of the last send --- */

/* NULL if the user has no cache directory. */
static const char *bundle_find_record(struct cli *cli, const struct bundle *one)
{
	const char *cache = getenv("XDG_CACHE_HOME"), *home = getenv("HOME"), *key;
	struct jaco_err ignored = JACO_ERR_INIT;
	char digest[JACO_SHA256_TEXT_BYTES];
	const struct wire_cluster_info *info;

	if (!cache || *cache != '/')
		cache = home && *home ? jaco_arena_printf(&cli->arena, "%s/.cache", home) : NULL;
	info = cache ? cli_cluster(cli, NULL) : NULL;
	if (!info)
		return NULL;
	key = jaco_arena_printf(&cli->arena, "%s %s", info->cluster_id ? info->cluster_id : "",
				one->key);
	jaco_sha256_text(key, strlen(key), digest);
	cache = jaco_arena_printf(&cli->arena, "%s/jaco/files", cache);
	return jaco_fs_mkdirs(cache, 0700, &ignored) < 0
		       ? NULL
		       : jaco_arena_printf(&cli->arena, "%s/%.32s.json", cache, digest);
}

static json_t *bundle_load_record(const char *path)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	return path && jaco_fs_read(path, RECORD_MAX, &text, NULL) == 0
		       ? json_loadb(text.data, text.n, 0, NULL)
		       : NULL;
}

static int bundle_on_json(const char *data, size_t n, void *text)
{
	jaco_buf_add(text, data, n);
	return 0;
}

/* NULL for names that are not UTF-8.  The older record then stays, which is still valid. */
static const char *bundle_render_record(struct cli *cli, json_t *record, const char *image)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	json_object_set_new(record, "image", json_string(image));
	return json_dump_callback(record, bundle_on_json, &text, JSON_COMPACT) == 0
		       ? jaco_arena_strndup(&cli->arena, text.data, text.n)
		       : NULL;
}

/* --- naming --- */

static void bundle_hash(struct cli *cli, struct bundle *one, const struct jaco_manifest *deployed)
{
	const char *placeholder, *image;

	if (one->packed.obstacle || one->err.code || tree_hash(&one->tree, &one->err) < 0)
		return;
	placeholder = bundle_name(cli, one, "sha256:000000000000000000000000");
	image = bundle_find_deployed(cli, deployed, placeholder);
	one->packed.image = image ? image : placeholder;
	one->state = image ? BUNDLE_DONE : BUNDLE_HASHED;
}

/* Name the image that has the differences from @base, which may be NULL. */
static int bundle_build_layer(struct cli *cli, struct bundle *one, const json_t *base)
{
	int rc = layer_build(&one->layer, &one->tree, base, &cli->arena, &one->err);

	one->packed.image = bundle_name(cli, one, one->layer.id);
	one->record = bundle_render_record(cli, one->layer.record, one->packed.image);
	json_decref(one->layer.record);
	one->layer.record = NULL;
	return rc;
}

/* After an error of a layer that has only the differences, build one with all files. */
static bool bundle_fall_back(struct cli *cli, struct bundle *one)
{
	if (one->layer.digests.n == 1)
		return false;
	jaco_err_clear(&one->err);
	return bundle_build_layer(cli, one, NULL) >= 0;
}

static void bundle_prepare(struct cli *cli, struct bundle *one)
{
	const char *last;
	json_t *base;

	one->record_path = bundle_find_record(cli, one);
	base = bundle_load_record(one->record_path);
	last = json_string_value(json_object_get(base, "image"));
	one->state = BUNDLE_DONE;
	if (bundle_is_reusable(cli, last, one->packed.image))
		one->packed.image = jaco_arena_strdup(&cli->arena, last);
	else if (bundle_build_layer(cli, one, base) >= 0 || bundle_fall_back(cli, one))
		one->state = BUNDLE_PREPARED;
	json_decref(base);
}

void bundle_begin(struct cli *cli, enum bundle_mode mode)
{
	cli->bundle_mode = (int)mode;
	for (struct bundle *one = cli->bundles; one; one = one->next)
		one->is_used = false;
}

int bundle_pack(struct cli *cli, enum bundle_mode mode, const struct jaco_manifest *deployed,
		const struct jaco_parcel *parcel, struct jaco_packed *out, struct jaco_err *err)
{
	struct bundle *one = bundle_get(cli, parcel);

	if (mode != BUNDLE_CHECK && one->state == BUNDLE_SCANNED)
		bundle_hash(cli, one, deployed);
	if (mode == BUNDLE_APPLY && one->state == BUNDLE_HASHED)
		bundle_prepare(cli, one);
	one->is_used |= mode == BUNDLE_APPLY;
	*out = one->packed;
	if (mode == BUNDLE_CHECK)
		out->image = NULL;
	*err = one->err;
	return -(int)err->code;
}

/* --- sending --- */

static int bundle_send(struct cli *cli, struct bundle *one)
{
	struct layer *layer = &one->layer;
	struct ship_image image = {.name = one->packed.image,
				   .what = one->path,
				   .layers = layer->digests,
				   .write = layer_write,
				   .ctx = layer};
	struct jaco_err ignored = JACO_ERR_INIT;

	(void)jaco_str_copy(image.id, sizeof(image.id), layer->id);
	if (ship_send(cli, &image, &one->err) < 0)
		return jaco_err_pass(&one->err);
	out_say(cli, "%s: sent %zu %sfile%s, %.1f MB", one->path, layer->n_files,
		layer->digests.n > 1 ? "changed " : "", OUT_S(layer->n_files),
		(double)layer->bytes / 1e6);
	if (one->record_path && one->record)
		(void)jaco_fs_replace(one->record_path, one->record, strlen(one->record), 0600,
				      &ignored);
	return 0;
}

bool bundle_send_all(struct cli *cli)
{
	bool is_as_named = true;

	for (struct bundle *one = cli->bundles; one; one = one->next) {
		if (!one->is_used || one->state != BUNDLE_PREPARED)
			continue;
		one->state = BUNDLE_DONE;
		if (bundle_send(cli, one) >= 0)
			continue;
		is_as_named = false;
		if (bundle_fall_back(cli, one))
			(void)bundle_send(cli, one);
	}
	return is_as_named;
}
