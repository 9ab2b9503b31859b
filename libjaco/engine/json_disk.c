/* SPDX-License-Identifier: Apache-2.0
 *
 * json_disk.c - parses the engine's account of its disk. */
#include "libjaco/engine/json.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/engine/json_cursor.h"

#define BYTES_MAX (1LL << 49) /* no sum of such sizes overflows */
#define ITEMS_MAX 8192

/* An engine reports -1 for a size that it does not know. */
static uint64_t disk_parse_bytes(const json_t *object, const char *member)
{
	json_int_t bytes = json_integer_value(json_object_get(object, member));

	return bytes > 0 && bytes <= BYTES_MAX ? (uint64_t)bytes : 0;
}

static int disk_compare_sizes(const void *a, const void *b)
{
	const struct engine_size *x = a, *y = b;

	return (x->bytes < y->bytes) - (x->bytes > y->bytes);
}

/* An id becomes part of a path. */
static void disk_parse_id(struct engine_size *out, const json_t *id)
{
	size_t n = json_string_length(id);

	if (n > 0 && n < sizeof(out->id) && strspn(json_string_value(id), "0123456789abcdef") == n)
		memcpy(out->id, json_string_value(id), n);
}

static struct engine_sizes disk_parse_sizes(const json_t *list, bool are_volumes,
					    struct jaco_arena *arena)
{
	size_t n = JACO_MIN(json_array_size(list), (size_t)ITEMS_MAX);
	struct engine_sizes out = {.v = jaco_arena_alloc_n(arena, n + 1, sizeof(*out.v))};

	for (size_t i = 0; i < n; i++) {
		const json_t *one = json_array_get(list, i);
		const char *name = json_string_value(
			are_volumes ? json_object_get(one, "Name")
				    : json_array_get(json_object_get(one, "Names"), 0));
		struct engine_size *size = &out.v[out.n];

		if (!name)
			continue;
		name += *name == '/';
		json_cursor_copy_line(size->name, sizeof(size->name), name, strlen(name));
		disk_parse_id(size, json_object_get(one, "Id"));
		size->bytes = are_volumes
				      ? disk_parse_bytes(json_object_get(one, "UsageData"), "Size")
				      : disk_parse_bytes(one, "SizeRw");
		out.n++;
	}
	qsort(out.v, out.n, sizeof(*out.v), disk_compare_sizes);
	return out;
}

/* Podman 4 has no total.  Shared layers count once, as if all images had the same base. */
static uint64_t disk_estimate_images(const json_t *images)
{
	uint64_t own = 0, base = 0;

	for (size_t i = 0; i < json_array_size(images) && i < ITEMS_MAX; i++) {
		uint64_t bytes = disk_parse_bytes(json_array_get(images, i), "Size");
		uint64_t shared = disk_parse_bytes(json_array_get(images, i), "SharedSize");

		own += bytes - JACO_MIN(shared, bytes);
		base = JACO_MAX(base, shared);
	}
	return own + base;
}

static void disk_keep_largest(struct engine_largest *largest, enum jaco_faults_id kind,
			      const char *name, uint64_t bytes)
{
	if ((int64_t)bytes <= largest->bytes)
		return;
	*largest = (struct engine_largest){.kind = kind, .bytes = (int64_t)bytes};
	json_cursor_copy_line(largest->name, sizeof(largest->name), name, strlen(name));
}

static struct engine_largest disk_find_largest(const struct engine_disk *disk)
{
	struct engine_largest largest = {.bytes = 0};

	if (disk->containers.n)
		disk_keep_largest(&largest, JACO_FAULTS_FULL_OF_FILES, disk->containers.v->name,
				  disk->containers.v->bytes);
	if (disk->volumes.n)
		disk_keep_largest(&largest, JACO_FAULTS_FULL_OF_DATA, disk->volumes.v->name,
				  disk->volumes.v->bytes);
	disk_keep_largest(&largest, JACO_FAULTS_FULL_OF_CACHE, "", disk->cache_bytes);
	return largest;
}

struct engine_disk engine_json_disk(const char *data, size_t n, struct jaco_arena *arena)
{
	struct engine_disk out = {.cache_bytes = 0};
	json_auto_t *root = json_loadb(data, n, JSON_ALLOW_NUL, NULL);
	const json_t *cache = json_object_get(root, "BuildCache");

	out.containers = disk_parse_sizes(json_object_get(root, "Containers"), false, arena);
	out.volumes = disk_parse_sizes(json_object_get(root, "Volumes"), true, arena);
	out.images_bytes = disk_parse_bytes(root, "LayersSize");
	if (!out.images_bytes)
		out.images_bytes = disk_estimate_images(json_object_get(root, "Images"));
	/* an image keeps the shared entries */
	for (size_t i = 0; i < json_array_size(cache) && i < ITEMS_MAX; i++)
		if (!json_is_true(json_object_get(json_array_get(cache, i), "Shared")))
			out.cache_bytes += disk_parse_bytes(json_array_get(cache, i), "Size");
	out.largest = disk_find_largest(&out);
	return out;
}
