/* SPDX-License-Identifier: Apache-2.0
 *
 * layer.c - builds the image of a bundle from the previous image and one new layer.
 *
 * No engine builds the image.  The new layer has the differences (OCI image specification 1.1,
 * "Image Layer Filesystem Changeset").  The archive has the format of docker save, and only the
 * new layer. */
#include "cli/image/layer.h"

#include <jansson.h>
#include <string.h>

#include "cli/image/tree.h"
#include "cli/stream/tar.h"
#include "libjaco/base/digest_run.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/base/time.h"
#include "libjaco/model/manifest/yaml/read.h"

#define LAYERS_MAX   64          /* engines allow about 125 */
#define SLACK_BYTES  (64u << 20) /* of replaced files, besides the size of the current ones */
#define DIGEST       "sha256:"
#define ENTRY_DIGITS 24        /* of a file's digest in the record */
#define REAL_TIME_S  631152000 /* 1990: reproducible builds give all files an earlier time */

/* --- differences --- */

static bool layer_is_usable(const json_t *base, const struct tree *tree)
{
	const json_t *layers = json_object_get(base, "layers"), *one;
	json_int_t bytes = json_integer_value(json_object_get(base, "bytes"));
	size_t i;

	json_array_foreach(layers, i, one)
	{
		if (!json_is_string(one))
			return false;
	}
	return json_array_size(layers) > 0 && json_array_size(layers) < LAYERS_MAX &&
	       json_is_object(json_object_get(base, "files")) &&
	       (uint64_t)bytes <= 2 * tree->bytes + SLACK_BYTES;
}

static void layer_mark(struct layer *layer, size_t index)
{
	for (; !layer->is_changed[index]; index = layer->tree->entries[index].parent)
		layer->is_changed[index] = true;
}

/* Only the topmost of the removed names needs a whiteout. */
static void layer_find_removed(struct layer *layer, const json_t *before, struct jaco_arena *arena)
{
	jaco_auto(jaco_strmap) struct jaco_strmap now = JACO_STRMAP_INIT;
	struct tree_entry *entries = layer->tree->entries;
	const char *name;
	json_t *ignored;

	for (size_t i = 0; i < layer->tree->n; i++)
		jaco_strmap_put(&now, entries[i].name, &entries[i]);
	json_object_foreach((json_t *)before, name, ignored)
	{
		const char *slash = strrchr(name, '/');
		const struct tree_entry *parent;

		if (!slash || jaco_strmap_find(&now, name))
			continue;
		parent = jaco_strmap_find(&now,
					  jaco_arena_strndup(arena, name, (size_t)(slash - name)));
		if (!parent || !S_ISDIR(parent->mode))
			continue;
		layer_mark(layer, (size_t)(parent - entries));
		jaco_strings_add(arena, &layer->removed,
				 jaco_arena_printf(arena, "%s/.wh.%s", parent->name, slash + 1));
	}
}

/* Web servers make their ETag from a file's time, which `cp -p` or a build may have kept. */
static void layer_renew_times(const struct tree *tree, const json_t *before)
{
	int64_t now_s = jaco_time_wall_ms() / 1000;

	for (size_t i = 0; i < tree->n; i++) {
		struct tree_entry *entry = &tree->entries[i];
		const char *digest = json_string_value(json_object_get(before, entry->name));

		if (S_ISREG(entry->mode) &&
		    (entry->mtime_s < REAL_TIME_S ||
		     (digest && strncmp(digest, entry->digest, ENTRY_DIGITS) != 0)))
			entry->mtime_s = JACO_MAX(entry->mtime_s, now_s);
	}
}

/* Returns the files of the new image. */
static json_t *layer_compare(struct layer *layer, const json_t *before, struct jaco_arena *arena)
{
	json_t *files = json_object();

	layer->is_changed = jaco_arena_alloc_n(arena, layer->tree->n, sizeof(*layer->is_changed));
	layer->is_changed[0] = true;
	for (size_t i = 0; i < layer->tree->n; i++) {
		const struct tree_entry *entry = &layer->tree->entries[i];
		json_t *digest = json_stringn(entry->digest, ENTRY_DIGITS);

		if (!json_equal(json_object_get(before, entry->name), digest)) {
			layer_mark(layer, i);
			layer->n_files += !S_ISDIR(entry->mode) && entry->local;
		}
		json_object_set_new_nocheck(files, entry->name, digest);
	}
	layer_find_removed(layer, before, arena);
	return files;
}

/* --- the layer's archive --- */

struct layer_sink {
	struct jaco_sha256_run *run;
	uint64_t bytes;
	tar_write_fn *write; /* NULL: only measure */
	void *ctx;
};

static int layer_on_data(void *ctx, const void *data, size_t n, struct jaco_err *err)
{
	struct layer_sink *sink = ctx;

	jaco_sha256_add(sink->run, data, n);
	sink->bytes += n;
	return sink->write ? sink->write(sink->ctx, data, n, err) : 0;
}

static int layer_put_entry(const struct tree_entry *entry, struct layer_sink *sink,
			   struct jaco_err *err)
{
	struct tar_entry head = {.kind = S_ISDIR(entry->mode) ? TAR_DIR
					 : entry->link        ? TAR_SYMLINK
							      : TAR_FILE,
				 .mode = entry->mode & 0777,
				 .uid = entry->uid,
				 .gid = entry->gid,
				 .size = entry->bytes,
				 .mtime_s = entry->mtime_s};

	(void)jaco_str_copy(head.link, sizeof(head.link), entry->link ? entry->link : "");
	if (!jaco_str_format(head.path, sizeof(head.path), "%s%s", entry->name,
			     S_ISDIR(entry->mode) ? "/" : ""))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%.300s: the name is too long",
				    entry->name);
	if (tar_put(layer_on_data, sink, &head, err) < 0 ||
	    tree_read(entry, layer_on_data, sink, err) < 0)
		return -(int)err->code;
	return tar_pad(layer_on_data, sink, entry->bytes, err);
}

static int layer_put_all(const struct layer *layer, struct layer_sink *sink,
			 char out_digest[static JACO_SHA256_TEXT_BYTES], struct jaco_err *err)
{
	int rc = 0;

	sink->run = jaco_sha256_begin();
	for (size_t i = 0; i < layer->tree->n && rc >= 0; i++)
		if (layer->is_changed[i])
			rc = layer_put_entry(&layer->tree->entries[i], sink, err);
	for (size_t i = 0; i < layer->removed.n && rc >= 0; i++)
		rc = layer_put_entry(
			&(struct tree_entry){.name = layer->removed.items[i], .mode = S_IFREG},
			sink, err);
	if (rc >= 0)
		rc = tar_finish(layer_on_data, sink, err);
	jaco_sha256_end(sink->run, out_digest);
	return rc;
}

/* --- the image --- */

static const char *layer_join(const struct wire_strs *digests, bool as_files,
			      struct jaco_arena *arena)
{
	const char *text = "";

	for (size_t i = 0; i < digests->n; i++) {
		const char *digest = digests->v[i];

		text = jaco_arena_printf(arena, "%s%s\"%s%s\"", text, i ? "," : "",
					 as_files && jaco_str_starts(digest, DIGEST)
						 ? digest + strlen(DIGEST)
						 : digest,
					 as_files ? ".tar" : "");
	}
	return text;
}

/* Engines need some architecture.  The image never runs, so nodes ignore it. */
static void layer_configure(struct layer *layer, const json_t *layers, struct jaco_arena *arena)
{
	char now[JACO_RFC3339_BYTES], digest[JACO_SHA256_TEXT_BYTES];

	layer->digests.v = jaco_arena_alloc_n(arena, json_array_size(layers), sizeof(char *));
	for (size_t i = 0; i < json_array_size(layers); i++)
		layer->digests.v[layer->digests.n++] =
			jaco_arena_strdup(arena, json_string_value(json_array_get(layers, i)));
	jaco_rfc3339_render(now, jaco_time_wall_ms());
	layer->config = jaco_arena_printf(arena,
					  "{\"architecture\":\"amd64\",\"os\":\"linux\","
					  "\"created\":\"%s\",\"config\":{},\"rootfs\":{\"type\":"
					  "\"layers\",\"diff_ids\":[%s]}}",
					  now, layer_join(&layer->digests, false, arena));
	jaco_sha256_text(layer->config, strlen(layer->config), digest);
	(void)jaco_str_format(layer->id, sizeof(layer->id), DIGEST "%s", digest);
}

int layer_build(struct layer *out, const struct tree *tree, const json_t *base,
		struct jaco_arena *arena, struct jaco_err *err)
{
	char digest[JACO_SHA256_TEXT_BYTES];
	struct layer_sink sink = {.bytes = 0};
	json_t *layers, *files;
	int rc;

	layer_renew_times(tree, json_object_get(base, "files"));
	base = layer_is_usable(base, tree) ? base : NULL;
	*out = (struct layer){.tree = tree};
	files = layer_compare(out, json_object_get(base, "files"), arena);
	rc = layer_put_all(out, &sink, digest, err);
	out->bytes = sink.bytes;
	layers = base ? json_deep_copy(json_object_get(base, "layers")) : json_array();
	json_array_append_new(layers, json_sprintf(DIGEST "%s", digest));
	layer_configure(out, layers, arena);
	out->record = json_pack("{s:o, s:I, s:o}", "layers", layers, "bytes",
				json_integer_value(json_object_get(base, "bytes")) +
					(json_int_t)sink.bytes,
				"files", files);
	return rc;
}

static int layer_put_head(const char *name, uint64_t bytes, tar_write_fn *write, void *ctx,
			  struct jaco_err *err)
{
	struct tar_entry head = {.kind = TAR_FILE, .mode = 0644, .size = bytes};

	(void)jaco_str_copy(head.path, sizeof(head.path), name);
	return tar_put(write, ctx, &head, err);
}

static int layer_put_text(const char *name, const char *text, tar_write_fn *write, void *ctx,
			  struct jaco_err *err)
{
	if (layer_put_head(name, strlen(text), write, ctx, err) < 0 ||
	    write(ctx, text, strlen(text), err) < 0)
		return -(int)err->code;
	return tar_pad(write, ctx, strlen(text), err);
}

int layer_write(void *layer, tar_write_fn *write, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct layer *own = layer;
	const char *top = own->digests.v[own->digests.n - 1] + strlen(DIGEST);
	const char *config = jaco_arena_printf(&arena, "%s.json", own->id + strlen(DIGEST));
	const char *manifest = jaco_arena_printf(&arena, "[{\"Config\":\"%s\",\"Layers\":[%s]}]",
						 config, layer_join(&own->digests, true, &arena));
	struct layer_sink sink = {.write = write, .ctx = ctx};
	char digest[JACO_SHA256_TEXT_BYTES];

	if (layer_put_head(jaco_arena_printf(&arena, "%s.tar", top), own->bytes, write, ctx, err) <
		    0 ||
	    layer_put_all(own, &sink, digest, err) < 0)
		return -(int)err->code;
	if (!jaco_str_eq(digest, top))
		return jaco_err_set(err, JACO_CONFLICT, "the files changed while they were sent");
	if (layer_put_text(config, own->config, write, ctx, err) < 0 ||
	    layer_put_text("manifest.json", manifest, write, ctx, err) < 0)
		return -(int)err->code;
	return tar_finish(write, ctx, err);
}
