/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/image_archive.h"

#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"

#define LAYERS_MAX 256
#define JSON_MAX   (1u << 20)  /* bytes of one file */
#define MEMORY_MAX (16u << 20) /* for all names and JSON; the rest of the archive is ignored */

/* Engines write the size of a file of 8 GiB or more in an extended header before it. */
static void image_archive_take_pax_size(struct jaco_image_archive *archive, uint64_t *size)
{
	char *key, *value;

	for (size_t at = 0, n;
	     (n = jaco_tar_record(archive->pax + at, archive->n_pax - at, &key, &value)); at += n) {
		archive->pax[at + n - 1] = '\0';
		if (jaco_str_starts(key, "size="))
			(void)jaco_str_to_u64(value, INT64_MAX, size);
	}
	archive->n_pax = 0;
}

static void image_archive_on_pax(struct jaco_image_archive *archive, const char *data, size_t n)
{
	n = JACO_MIN(n, sizeof(archive->pax) - archive->n_pax);
	memcpy(archive->pax + archive->n_pax, data, n);
	archive->n_pax += n;
}

static void image_archive_on_header(struct jaco_image_archive *archive)
{
	const struct jaco_tar_head *head = &archive->tar.head;
	struct jaco_image_file *file;
	uint64_t size;

	archive->file = NULL;
	archive->is_over = !head->name[0] || archive->arena.used_bytes > MEMORY_MAX ||
			   !jaco_tar_number(head->size, sizeof(head->size), &size);
	if (archive->is_over)
		return;
	image_archive_take_pax_size(archive, &size);
	archive->tar.left = size;
	if ((head->type != '0' && head->type != '\0') || head->prefix[0])
		return;
	file = jaco_arena_alloc(&archive->arena, sizeof(*file));
	file->name =
		jaco_arena_printf(&archive->arena, "%.*s", (int)sizeof(head->name), head->name);
	jaco_strmap_put(&archive->files, file->name, file);
	archive->file = file;
}

/* Any JSON file may turn out to be the image's configuration, so all are kept. */
static void image_archive_on_content(struct jaco_image_archive *archive, const char *data, size_t n)
{
	struct jaco_image_file *file = archive->file;

	if (file->bytes == 0 && (*data == '{' || *data == '[') && n <= JSON_MAX &&
	    archive->tar.left <= JSON_MAX - n)
		file->json = jaco_arena_alloc(&archive->arena, n + (size_t)archive->tar.left);
	if (file->json)
		memcpy(file->json + file->bytes, data, n);
	file->bytes += n;
}

size_t jaco_image_archive_take(struct jaco_image_archive *archive, const void *data, size_t n,
			       enum jaco_tar_part *out_part)
{
	*out_part = JACO_TAR_PARTIAL_HEAD;
	if (archive->is_over)
		return n;
	n = jaco_tar_take(&archive->tar, data, n, out_part);
	if (*out_part == JACO_TAR_HEAD)
		image_archive_on_header(archive);
	else if (*out_part == JACO_TAR_CONTENT && archive->file)
		image_archive_on_content(archive, data, n);
	else if (*out_part == JACO_TAR_CONTENT && archive->tar.head.type == 'x')
		image_archive_on_pax(archive, data, n);
	return n;
}

void jaco_image_archive_feed(struct jaco_image_archive *archive, const void *data, size_t n)
{
	enum jaco_tar_part part;

	for (size_t at = 0; at < n;)
		at += jaco_image_archive_take(archive, (const char *)data + at, n - at, &part);
}

const struct jaco_image_file *jaco_image_archive_find(const struct jaco_image_archive *archive,
						      const char *name)
{
	return name ? jaco_strmap_find(&archive->files, name) : NULL;
}

static json_t *image_archive_parse(const struct jaco_image_archive *archive, const char *name)
{
	const struct jaco_image_file *file = jaco_image_archive_find(archive, name);

	return file && file->json
		       ? json_loadb(file->json, file->bytes, JSON_REJECT_DUPLICATES, NULL)
		       : NULL;
}

void jaco_image_archive_end(struct jaco_image_archive *archive)
{
	json_t *image, *names;

	if (!archive->is_over)
		return;
	archive->manifest = image_archive_parse(archive, JACO_IMAGE_ARCHIVE_MANIFEST);
	image = json_array_get(archive->manifest, 0);
	names = json_object_get(image, "Layers");
	if (json_array_size(archive->manifest) != 1 || json_array_size(names) > LAYERS_MAX)
		return;
	archive->names = names;
	archive->config =
		image_archive_parse(archive, json_string_value(json_object_get(image, "Config")));
	archive->digests = json_object_get(json_object_get(archive->config, "rootfs"), "diff_ids");
}

const char *jaco_image_archive_find_layer(const struct jaco_image_archive *archive,
					  const char *digest)
{
	for (size_t i = 0; digest && i < json_array_size(archive->names); i++) {
		const char *name = json_string_value(json_array_get(archive->names, i));

		if (jaco_str_eq(json_string_value(json_array_get(archive->digests, i)), digest) &&
		    jaco_image_archive_find(archive, name))
			return name;
	}
	return NULL;
}

bool jaco_image_archive_lacks_layer(const struct jaco_image_archive *archive)
{
	for (size_t i = 0; i < json_array_size(archive->names); i++)
		if (!jaco_image_archive_find(archive,
					     json_string_value(json_array_get(archive->names, i))))
			return true;
	return false;
}

void jaco_image_archive_fini(struct jaco_image_archive *archive)
{
	json_decref(archive->manifest);
	json_decref(archive->config);
	jaco_strmap_fini(&archive->files);
	jaco_arena_fini(&archive->arena);
	*archive = (struct jaco_image_archive){.file = NULL};
}
