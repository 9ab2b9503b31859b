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

struct cli_parcel {
	struct cli_parcel *next;
	const char *key; /* all that determines its files */
	struct tree tree;
	struct jaco_packed packed;
	struct jaco_err err;
	bool is_unsent; /* packed.image is a placeholder */
};

static struct cli_parcel *parcel_get(struct cli *cli, const struct jaco_parcel *parcel)
{
	const char *key = jaco_arena_printf(&cli->arena, "%d %s", parcel->is_seed, parcel->path);
	struct cli_parcel *one;

	for (size_t i = 0; i < parcel->holes.n; i++)
		key = jaco_arena_printf(&cli->arena, "%s\n%s", key, parcel->holes.items[i]);
	for (one = cli->parcels; one; one = one->next)
		if (jaco_str_eq(one->key, key))
			return one;
	one = jaco_arena_alloc(&cli->arena, sizeof(*one));
	one->key = key;
	one->next = cli->parcels;
	cli->parcels = one;
	(void)tree_scan(parcel, &cli->arena, &one->tree, &one->packed, &one->err);
	return one;
}

/* @id: "sha256:..." */
static const char *parcel_name(struct cli *cli, const struct jaco_parcel *parcel,
			       const struct tree *tree, const char *id)
{
	return jaco_arena_printf(&cli->arena, JACO_BUILT "%s/%s/%.*s:%.*s", parcel->deployment,
				 tree->is_file ? "file" : "files", JACO_SENT_DIGITS, tree->digest,
				 JACO_BUILT_DIGITS, id + strlen("sha256:"));
}

/* --- images that the cluster has --- */

static bool parcel_is_reusable(struct cli *cli, const char *image, const char *placeholder)
{
	return image && placeholder &&
	       strncmp(image, placeholder, strlen(placeholder) - JACO_BUILT_DIGITS) == 0 &&
	       ship_exists(cli, image);
}

static const char *parcel_find_deployed(struct cli *cli, const struct jaco_manifest *deployed,
					const char *placeholder)
{
	for (size_t i = 0; deployed && i < deployed->n_services; i++)
		for (size_t k = 0; k < deployed->services[i].n_mounts; k++) {
			const struct jaco_mount *mount = &deployed->services[i].mounts[k];
			const char *image =
				mount->directory ? mount->directory->seed : mount->source;

			if (jaco_imageref_is_same_content(image, placeholder) &&
			    parcel_is_reusable(cli, image, placeholder))
				return image;
		}
	return NULL;
}

/* --- the record of the last send --- */

/* NULL if the user has no cache directory. */
static const char *parcel_find_record(struct cli *cli, const struct cli_parcel *one)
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

static json_t *parcel_load_record(const char *path)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	return path && jaco_fs_read(path, RECORD_MAX, &text, NULL) == 0
		       ? json_loadb(text.data, text.n, 0, NULL)
		       : NULL;
}

static int parcel_on_json(const char *data, size_t n, void *text)
{
	jaco_buf_add(text, data, n);
	return 0;
}

/* This fails for names that are not UTF-8.  The older record then stays, which is still valid. */
static void parcel_save_record(const char *path, json_t *record, const char *image)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_err ignored = JACO_ERR_INIT;

	json_object_set_new(record, "image", json_string(image));
	if (path && json_dump_callback(record, parcel_on_json, &text, JSON_COMPACT) == 0)
		(void)jaco_fs_replace(path, text.data, text.n, 0600, &ignored);
}

/* --- sending --- */

/* Returns 1 if it was sent, or 0 if it had a @base and the node needs all files. */
static int parcel_send_layer(struct cli *cli, const struct jaco_parcel *parcel,
			     struct cli_parcel *one, const json_t *base, const char *record,
			     struct jaco_err *err)
{
	struct layer layer;
	struct ship_image image = {.what = parcel->path, .write = layer_write, .ctx = &layer};
	int rc = layer_build(&layer, &one->tree, base, &cli->arena, err);

	(void)jaco_str_copy(image.id, sizeof(image.id), layer.id);
	image.name = parcel_name(cli, parcel, &one->tree, layer.id);
	image.layers = layer.digests;
	if (rc >= 0)
		rc = ship_send(cli, &image, err);
	if (rc >= 0) {
		out_say(cli, "%s: sent %zu %sfile%s, %.1f MB", parcel->path, layer.n_files,
			layer.digests.n > 1 ? "changed " : "", OUT_S(layer.n_files),
			(double)layer.bytes / 1e6);
		parcel_save_record(record, layer.record, image.name);
		one->packed.image = image.name;
	}
	json_decref(layer.record);
	if (rc >= 0 || layer.digests.n == 1)
		return rc < 0 ? rc : 1;
	jaco_err_clear(err);
	return 0;
}

static int parcel_send(struct cli *cli, const struct jaco_parcel *parcel, struct cli_parcel *one,
		       struct jaco_err *err)
{
	const char *record = parcel_find_record(cli, one);
	json_t *base = parcel_load_record(record);
	const char *last = json_string_value(json_object_get(base, "image"));
	int rc = 1;

	if (parcel_is_reusable(cli, last, one->packed.image))
		one->packed.image = jaco_arena_strdup(&cli->arena, last);
	else
		rc = parcel_send_layer(cli, parcel, one, base, record, err);
	json_decref(base);
	if (rc == 0)
		rc = parcel_send_layer(cli, parcel, one, NULL, record, err);
	one->is_unsent = false;
	return rc;
}

int parcel_pack(struct cli *cli, enum parcel_mode mode, const struct jaco_manifest *deployed,
		const struct jaco_parcel *parcel, struct jaco_packed *out, struct jaco_err *err)
{
	struct cli_parcel *one = parcel_get(cli, parcel);

	if (mode != PARCEL_CHECK && !one->packed.image && !one->packed.obstacle && !one->err.code &&
	    tree_hash(&one->tree, &one->err) == 0) {
		const char *placeholder =
			parcel_name(cli, parcel, &one->tree, "sha256:000000000000000000000000");
		const char *image = parcel_find_deployed(cli, deployed, placeholder);

		one->packed.image = image ? image : placeholder;
		one->is_unsent = !image;
	}
	if (mode == PARCEL_SEND && one->is_unsent)
		(void)parcel_send(cli, parcel, one, &one->err);
	*out = one->packed;
	if (mode == PARCEL_CHECK)
		out->image = NULL;
	*err = one->err;
	return -(int)err->code;
}

bool parcel_is_any_unsent(const struct cli *cli)
{
	for (const struct cli_parcel *one = cli->parcels; one; one = one->next)
		if (one->is_unsent)
			return true;
	return false;
}
