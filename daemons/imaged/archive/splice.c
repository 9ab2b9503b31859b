/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/archive/splice.h"

#include "libjaco/base/str.h"
#include "libjaco/engine/json_out.h"

static const char *const oci_files[] = {"index.json", "oci-layout"};
static const char zeros[2 * JACO_TAR_BLOCK];

static struct jaco_image_archive *splice_get_archive(struct splice *splice)
{
	return splice->is_local ? &splice->local : &splice->received;
}

/* A size of 8 GiB or more is written as a binary number, as GNU tar does. */
static void splice_put_head(const char *name, uint64_t bytes, struct jaco_buf *out)
{
	struct jaco_tar_head head = jaco_tar_head('0', 0644, 0, 0, bytes, 0);

	if (!jaco_tar_fits(head.size, bytes)) {
		for (size_t i = sizeof(head.size) - 1; i > 0; i--, bytes >>= 8)
			head.size[i] = (char)(bytes & 0xff);
		head.size[0] = (char)0x80;
	}
	(void)jaco_str_copy(head.name, sizeof(head.name), name);
	jaco_tar_seal(&head);
	jaco_buf_add(out, &head, sizeof(head));
}

static int splice_end_file(struct splice *splice, const struct jaco_image_archive *archive,
			   struct jaco_buf *out, struct jaco_err *err)
{
	struct blob_digests digests = blob_get_digests(splice->blob);

	blob_free(splice->blob);
	splice->blob = NULL;
	jaco_buf_add(out, zeros, archive->tar.padding);
	return verify_add_file(&splice->verify, archive->file, &digests, err);
}

int splice_feed(struct splice *splice, const void *data, size_t n, struct jaco_buf *out,
		struct jaco_err *err)
{
	struct jaco_image_archive *archive = splice_get_archive(splice);
	const char *at = data;

	for (size_t taken; n > 0; at += taken, n -= taken) {
		enum jaco_tar_part part;

		taken = jaco_image_archive_take(archive, at, n, &part);
		if (part == JACO_TAR_HEAD && archive->file &&
		    verify_wants_file(&splice->verify, archive->file->name)) {
			splice->blob = blob_new();
			splice_put_head(archive->file->name, archive->tar.left, out);
		} else if (part == JACO_TAR_CONTENT && splice->blob) {
			int64_t unpacked = blob_feed(splice->blob, at, taken, err);

			if (unpacked < 0)
				return jaco_err_pass(err);
			splice->unpacked_bytes += (uint64_t)unpacked;
			jaco_buf_add(out, at, taken);
		}
		if (splice->blob && !archive->tar.left &&
		    splice_end_file(splice, archive, out, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

static void splice_put_file(const char *name, const char *data, size_t n, struct jaco_buf *out)
{
	splice_put_head(name, n, out);
	jaco_buf_add(out, data, n);
	jaco_buf_add(out, zeros, -n % JACO_TAR_BLOCK);
}

static void splice_put_index(const struct splice *splice, const struct verify_index *index,
			     struct jaco_buf *out)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(oci_files) && index->keeps_oci; i++) {
		const struct jaco_image_file *file =
			jaco_image_archive_find(&splice->received, oci_files[i]);

		if (file && file->json)
			splice_put_file(file->name, file->json, file->bytes, out);
	}
	json_out_dump(index->manifest, false, &text);
	splice_put_file(JACO_IMAGE_ARCHIVE_MANIFEST, text.data, text.n, out);
	jaco_buf_add(out, zeros, sizeof(zeros));
}

int splice_end(struct splice *splice, struct jaco_buf *out, struct jaco_err *err)
{
	struct jaco_image_archive *archive = splice_get_archive(splice);
	struct verify_index index;

	if (!archive->is_over)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "the image archive is incomplete");
	jaco_image_archive_end(archive);
	splice->is_local = true;
	if (verify_make_index(&splice->verify, splice->received.manifest, &index, err) < 0)
		return jaco_err_pass(err);
	splice_put_index(splice, &index, out);
	json_decref(index.manifest);
	return 0;
}

void splice_fini(struct splice *splice)
{
	blob_free(splice->blob);
	verify_fini(&splice->verify);
	jaco_image_archive_fini(&splice->received);
	jaco_image_archive_fini(&splice->local);
}
