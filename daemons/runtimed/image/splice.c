/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/splice.h"

#include "daemons/runtimed/engine/json_out.h"
#include "libjaco/base/str.h"

static const char *const oci_files[] = {"index.json", "oci-layout"};
static const char zeros[2 * JACO_TAR_BLOCK];

static struct jaco_image_archive *splice_get_archive(struct splice *splice)
{
	return splice->is_local ? &splice->local : &splice->received;
}

/* Only regular files pass: containerd rejects a link to a layer that was omitted. */
static bool splice_is_passed(const struct splice *splice, const struct jaco_image_file *file)
{
	return file && !jaco_str_eq(file->name, JACO_IMAGE_ARCHIVE_MANIFEST) &&
	       !jaco_str_eq(file->name, oci_files[0]) && !jaco_str_eq(file->name, oci_files[1]) &&
	       !(splice->is_local && jaco_image_archive_find(&splice->received, file->name));
}

void splice_feed(struct splice *splice, const void *data, size_t n, struct jaco_buf *out)
{
	struct jaco_image_archive *archive = splice_get_archive(splice);
	const char *at = data;

	for (size_t taken; n > 0; at += taken, n -= taken) {
		enum jaco_tar_part part;

		taken = jaco_image_archive_take(archive, at, n, &part);
		if (part == JACO_TAR_HEAD)
			splice->is_passed = splice_is_passed(splice, archive->file);
		if (splice->is_passed && part == JACO_TAR_HEAD)
			jaco_buf_add(out, &archive->tar.head, sizeof(archive->tar.head));
		else if (splice->is_passed && part != JACO_TAR_PARTIAL_HEAD)
			jaco_buf_add(out, at, taken);
	}
}

static void splice_put_file(const char *name, const char *data, size_t n, struct jaco_buf *out)
{
	struct jaco_tar_head head = jaco_tar_head('0', 0644, 0, 0, n, 0);

	(void)jaco_str_copy(head.name, sizeof(head.name), name);
	jaco_tar_seal(&head);
	jaco_buf_add(out, &head, sizeof(head));
	jaco_buf_add(out, data, n);
	jaco_buf_add(out, zeros, -n % JACO_TAR_BLOCK);
}

static void splice_put_index(const struct splice *splice, struct jaco_buf *out)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(oci_files) && !splice->is_renamed; i++) {
		const struct jaco_image_file *file =
			jaco_image_archive_find(&splice->received, oci_files[i]);

		if (file && file->json)
			splice_put_file(file->name, file->json, file->bytes, out);
	}
	json_out_dump(splice->received.manifest, false, &text);
	splice_put_file(JACO_IMAGE_ARCHIVE_MANIFEST, text.data, text.n, out);
	jaco_buf_add(out, zeros, sizeof(zeros));
}

/* Make manifest.json name a file that the engine has got, for layer @i.  False: there is none. */
static bool splice_resolve_layer(struct splice *splice, size_t i)
{
	const struct jaco_image_archive *received = &splice->received;
	const char *name = json_string_value(json_array_get(received->names, i));
	const char *digest = json_string_value(json_array_get(received->digests, i));

	if (jaco_image_archive_find(received, name) ||
	    jaco_image_archive_find(&splice->local, name))
		return true;
	name = jaco_image_archive_find_layer(received, digest); /* a layer that occurs twice */
	if (!name)
		name = jaco_image_archive_find_layer(&splice->local, digest);
	if (!name)
		return false;
	splice->is_renamed = true;
	return json_array_set_new(received->names, i, json_string(name)) == 0;
}

bool splice_end(struct splice *splice, struct jaco_buf *out)
{
	struct jaco_image_archive *archive = splice_get_archive(splice);
	bool is_complete;

	jaco_image_archive_end(archive);
	is_complete = archive->is_over && splice->received.digests;
	splice->is_local = true;
	splice->is_passed = false;
	for (size_t i = 0; is_complete && i < json_array_size(splice->received.names); i++)
		is_complete = splice_resolve_layer(splice, i);
	if (is_complete)
		splice_put_index(splice, out);
	return is_complete;
}

void splice_fini(struct splice *splice)
{
	jaco_image_archive_fini(&splice->received);
	jaco_image_archive_fini(&splice->local);
}
