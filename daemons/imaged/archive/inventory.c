/* SPDX-License-Identifier: Apache-2.0
 *
 * inventory.c - keeps two hashes for each file of the layers: of its path, and of its path with its
 * content. */
#include "daemons/imaged/archive/inventory.h"

#include <stdlib.h>
#include <string.h>

#include "daemons/imaged/archive/blob.h"
#include "libjaco/base/auto.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/tar.h"
#include "libjaco/model/image_archive.h"

#define HASHES_MAX      (4U << 20)
#define EXTENSION_BYTES 8192

/* The position in a layer, or in the export. */
struct inventory_cursor {
	struct jaco_tar_reader tar;
	bool is_over;
	struct jaco_tar_entry entry;
	char extension[EXTENSION_BYTES]; /* pax records, or a long name of GNU tar */
	size_t n_extension;
	uint64_t content; /* hash */
};

struct inventory {
	struct jaco_image_archive archive;
	struct blob *blob;
	struct inventory_cursor at;
	uint64_t *hashes; /* sorted once the export begins */
	size_t n, cap;
	bool is_export, is_unsure;
	char damage[JACO_TAR_PATH_BYTES];
};

struct inventory *inventory_new(void)
{
	return jaco_alloc(sizeof(struct inventory));
}

void inventory_free(struct inventory *inventory)
{
	if (!inventory)
		return;
	jaco_image_archive_fini(&inventory->archive);
	blob_free(inventory->blob);
	jaco_free(inventory->hashes);
	jaco_free(inventory);
}

static int inventory_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(uint64_t));
}

static void inventory_add(struct inventory *inventory, uint64_t hash)
{
	if (inventory->n == HASHES_MAX)
		inventory->is_unsure = true;
	else
		*JACO_APPEND(inventory->hashes, inventory->n, inventory->cap) = hash;
}

static bool inventory_has(const struct inventory *inventory, uint64_t hash)
{
	return inventory->n > 0 &&
	       bsearch(&hash, inventory->hashes, inventory->n, sizeof(hash), inventory_compare);
}

/* The engine replaces these in every container. */
static bool inventory_is_replaced(const char *path)
{
	return jaco_str_eq(path, "etc/hosts") || jaco_str_eq(path, "etc/hostname") ||
	       jaco_str_eq(path, "etc/resolv.conf") || jaco_str_eq(path, ".dockerenv") ||
	       jaco_str_starts(path, "dev/");
}

/* A path that is not a regular file in some layer, such as a hard link, may have any content. */
static void inventory_end_file(struct inventory *inventory)
{
	const struct inventory_cursor *at = &inventory->at;
	bool is_regular = at->tar.head.type == '0' || at->tar.head.type == '\0';
	const char *path = at->entry.path;
	uint64_t name, exact;

	while (*path == '/' || jaco_str_starts(path, "./"))
		path++;
	name = jaco_hash_text(JACO_HASH_START, path);
	exact = jaco_hash(name, &at->content, sizeof(at->content));
	if (!inventory->is_export) {
		inventory_add(inventory, name);
		inventory_add(inventory, is_regular ? exact : ~name);
	} else if (is_regular && !inventory->damage[0] && inventory_has(inventory, name) &&
		   !inventory_has(inventory, exact) && !inventory_has(inventory, ~name) &&
		   !inventory_is_replaced(path)) {
		(void)jaco_str_copy(inventory->damage, sizeof(inventory->damage), path);
		jaco_str_make_utf8(inventory->damage);
	}
}

static void inventory_end_entry(struct inventory *inventory)
{
	struct inventory_cursor *at = &inventory->at;

	if (jaco_tar_is_extension(&at->tar.head)) {
		inventory->is_unsure |= !jaco_tar_extend(&at->entry, at->tar.head.type,
							 at->extension, at->n_extension);
		return;
	}
	inventory->is_unsure |= at->entry.is_sparse;
	inventory_end_file(inventory);
	jaco_tar_reset(&at->entry);
}

/* An archive ends with zeros, and the other files of an image are JSON. */
static void inventory_begin_entry(struct inventory *inventory)
{
	struct inventory_cursor *at = &inventory->at;
	const struct jaco_tar_head *head = &at->tar.head;

	at->content = JACO_HASH_START;
	at->n_extension = 0;
	at->is_over = !jaco_tar_is_sealed(head) ||
		      !jaco_tar_number(head->size, sizeof(head->size), &at->tar.left);
	if (!at->is_over && !jaco_tar_is_extension(head)) {
		at->is_over = !jaco_tar_complete(&at->entry, head);
		at->tar.left = at->entry.size;
	}
	inventory->is_unsure |= at->is_over && !strchr("{[", head->name[0]);
}

static void inventory_read_tar(void *ctx, const void *data, size_t n)
{
	struct inventory *inventory = ctx;
	struct inventory_cursor *at = &inventory->at;
	const char *next = data;

	for (size_t taken; n > 0 && !at->is_over; next += taken, n -= taken) {
		enum jaco_tar_part part;

		taken = jaco_tar_take(&at->tar, next, n, &part);
		if (part == JACO_TAR_HEAD) {
			inventory_begin_entry(inventory);
		} else if (part == JACO_TAR_CONTENT) {
			size_t kept = JACO_MIN(taken, sizeof(at->extension) - at->n_extension);

			memcpy(at->extension + at->n_extension, next, kept);
			at->n_extension += kept;
			at->content = jaco_hash(at->content, next, taken);
		} else {
			continue;
		}
		if (!at->is_over && !at->tar.left)
			inventory_end_entry(inventory);
	}
}

uint64_t inventory_feed_image(struct inventory *inventory, const void *data, size_t n)
{
	const char *next = data;
	uint64_t total = 0;

	for (size_t taken; n > 0 && !inventory->is_unsure; next += taken, n -= taken) {
		enum jaco_tar_part part;

		taken = jaco_image_archive_take(&inventory->archive, next, n, &part);
		if (part == JACO_TAR_HEAD) {
			blob_free(inventory->blob);
			inventory->blob = blob_new();
			blob_set_reader(inventory->blob, inventory_read_tar, inventory);
			inventory->at = (struct inventory_cursor){.is_over = false};
		} else if (part == JACO_TAR_CONTENT) {
			int64_t unpacked = blob_feed(inventory->blob, next, taken, &JACO_ERR_INIT);

			inventory->is_unsure |= unpacked < 0;
			total += (uint64_t)JACO_MAX(unpacked, 0);
		}
	}
	return total;
}

void inventory_feed_export(struct inventory *inventory, const void *data, size_t n)
{
	if (!inventory->is_export) {
		inventory->is_export = true;
		inventory->is_unsure |= !inventory->archive.is_over;
		jaco_image_archive_end(&inventory->archive);
		inventory->is_unsure |= jaco_image_archive_lacks_layer(&inventory->archive);
		inventory->at = (struct inventory_cursor){.is_over = false};
		if (inventory->n > 0)
			qsort(inventory->hashes, inventory->n, sizeof(uint64_t), inventory_compare);
	}
	inventory_read_tar(inventory, data, n);
}

const char *inventory_find_damage(const struct inventory *inventory)
{
	return inventory->damage[0] && !inventory->is_unsure ? inventory->damage : NULL;
}
