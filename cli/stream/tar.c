/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/stream/tar.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/tar.h"

#define BLOCK     JACO_TAR_BLOCK
#define SKIPPED   32768 /* bytes skipped per read; at least one block */
#define EXTRA_MAX 65536 /* a pax header or a long name */

/* The type flags of each kind; the first one is written. */
static const char *const tar_types[] = {
	[TAR_FILE] = "07",   [TAR_DIR] = "5",     [TAR_LINK] = "1",
	[TAR_SYMLINK] = "2", [TAR_OTHER] = "634",
};

static int tar_err_invalid(struct jaco_err *err)
{
	return jaco_err_set(err, JACO_PARSE_FAILED,
			    "this is not a tar archive. If it is compressed, decompress it first");
}

/* --- reading --- */

static bool tar_is_zero_block(const struct jaco_tar_head *head)
{
	static const char zeros[BLOCK];

	return memcmp(head, zeros, BLOCK) == 0;
}

static bool tar_parse_kind(char type, enum tar_kind *out)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(tar_types); i++) {
		*out = (enum tar_kind)i;
		if (strchr(tar_types[i], type ? type : '0'))
			return true;
	}
	return false;
}

static int tar_parse_header(const struct jaco_tar_head *head, struct jaco_tar_entry *found,
			    struct tar_entry *entry, struct jaco_err *err)
{
	uint64_t mode, mtime;

	if (!jaco_tar_complete(found, head) ||
	    !jaco_tar_number(head->mode, sizeof(head->mode), &mode) ||
	    !jaco_tar_number(head->mtime, sizeof(head->mtime), &mtime))
		return tar_err_invalid(err);
	if (found->is_cut)
		return jaco_err_set(err, JACO_PARSE_FAILED, "a name in it is too long");
	if (found->is_sparse)
		return jaco_err_set(err, JACO_PARSE_FAILED, "sparse files are not supported");
	if (!tar_parse_kind(head->type, &entry->kind))
		return jaco_err_set(err, JACO_PARSE_FAILED, "an entry has an unsupported type (%d)",
				    head->type);
	(void)jaco_str_copy(entry->path, sizeof(entry->path), found->path);
	(void)jaco_str_copy(entry->link, sizeof(entry->link), found->link);
	entry->mode = (uint32_t)(mode & 07777);
	entry->uid = (uint32_t)found->uid;
	entry->gid = (uint32_t)found->gid;
	entry->size = found->size;
	entry->mtime_s = (int64_t)JACO_MIN(mtime, (uint64_t)INT64_MAX);
	return 0;
}

static int tar_read_extension(struct tar_reader *reader, const struct jaco_tar_head *head,
			      struct jaco_tar_entry *found, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	uint64_t size;
	size_t whole;

	if (!jaco_tar_number(head->size, sizeof(head->size), &size) || size > EXTRA_MAX)
		return jaco_err_set(err, JACO_PARSE_FAILED, "a header in it is too long");
	whole = ((size_t)size + BLOCK - 1) / BLOCK * BLOCK;
	(void)jaco_buf_reserve(&text, whole + 1);
	if (reader->read(reader->ctx, text.data, whole, err) < 0)
		return -(int)err->code;
	return jaco_tar_extend(found, head->type, text.data, (size_t)size) ? 0
									   : tar_err_invalid(err);
}

static int tar_skip_entry(struct tar_reader *reader, struct jaco_err *err)
{
	char data[SKIPPED];
	int64_t n;

	do
		n = tar_content(reader, data, sizeof(data), err);
	while (n > 0);
	if (n < 0)
		return (int)n;
	if (reader->padding && reader->read(reader->ctx, data, reader->padding, err) < 0)
		return -(int)err->code;
	reader->padding = 0;
	return 0;
}

int tar_next(struct tar_reader *reader, struct jaco_err *err)
{
	struct tar_entry *entry = &reader->entry;
	struct jaco_tar_entry found;
	struct jaco_tar_head head;

	if (tar_skip_entry(reader, err) < 0)
		return -(int)err->code;
	*entry = (struct tar_entry){.kind = TAR_FILE};
	jaco_tar_reset(&found);
	for (;;) {
		if (reader->read(reader->ctx, &head, BLOCK, err) < 0)
			return -(int)err->code;
		if (tar_is_zero_block(&head)) /* two zero blocks end the archive */
			return reader->read(reader->ctx, &head, BLOCK, err) < 0 ? -(int)err->code
			       : tar_is_zero_block(&head)                       ? 0
							  : tar_err_invalid(err);
		if (!jaco_tar_is_sealed(&head))
			return tar_err_invalid(err);
		if (!jaco_tar_is_extension(&head))
			break;
		if (tar_read_extension(reader, &head, &found, err) < 0)
			return -(int)err->code;
	}
	if (tar_parse_header(&head, &found, entry, err) < 0)
		return -(int)err->code;
	reader->left = entry->size;
	reader->padding = (uint32_t)(-entry->size % BLOCK);
	return 1;
}

int64_t tar_content(struct tar_reader *reader, void *out, size_t n, struct jaco_err *err)
{
	n = reader->left < n ? (size_t)reader->left : n;
	if (n > 0 && reader->read(reader->ctx, out, n, err) < 0)
		return -(int)err->code;
	reader->left -= n;
	return (int64_t)n;
}

int tar_skip_all(struct tar_reader *reader, struct jaco_err *err)
{
	int rc;

	do
		rc = tar_next(reader, err);
	while (rc > 0);
	return rc;
}

int tar_pass(void *ctx, void *out, size_t n, struct jaco_err *err)
{
	const struct tar_pass *pass = ctx;

	return pass->read(pass->from, out, n, err) < 0 ? -(int)err->code
						       : pass->write(pass->to, out, n, err);
}

/* --- writing --- */

/* A record's length includes the length field itself. */
static void tar_add_pax_record(struct jaco_buf *out, const char *key, const char *value)
{
	size_t rest = strlen(key) + strlen(value) + strlen(" =\n"), n = 0, digits;

	do {
		digits = 1;
		for (size_t left = n; left >= 10; left /= 10)
			digits++;
	} while (n != rest + digits && (n = rest + digits));
	jaco_buf_printf(out, "%zu %s=%s\n", n, key, value);
}

static int tar_write_pax_header(tar_write_fn *write, void *ctx, const struct jaco_buf *records,
				struct jaco_err *err)
{
	struct jaco_tar_head head = jaco_tar_head('x', 0600, 0, 0, records->n, 0);

	memcpy(head.name, "pax", 3);
	jaco_tar_seal(&head);
	if (write(ctx, &head, BLOCK, err) < 0 || write(ctx, records->data, records->n, err) < 0)
		return -(int)err->code;
	return tar_pad(write, ctx, records->n, err);
}

static void tar_set_text_field(char *field, size_t bytes, const char *key, const char *text,
			       struct jaco_buf *records)
{
	size_t n = strlen(text);

	memcpy(field, text, JACO_MIN(n, bytes));
	if (n > bytes)
		tar_add_pax_record(records, key, text);
}

static void tar_add_pax_number(struct jaco_buf *records, const char *key, uint64_t value)
{
	char text[24];

	(void)jaco_str_format(text, sizeof(text), "%llu", (unsigned long long)value);
	tar_add_pax_record(records, key, text);
}

int tar_put(tar_write_fn *write, void *ctx, const struct tar_entry *entry, struct jaco_err *err)
{
	struct jaco_tar_head head =
		jaco_tar_head(tar_types[entry->kind][0], entry->mode, entry->uid, entry->gid,
			      entry->size, entry->mtime_s > 0 ? (uint64_t)entry->mtime_s : 0);
	jaco_auto(jaco_buf) struct jaco_buf records = JACO_BUF_INIT;

	tar_set_text_field(head.name, sizeof(head.name), "path", entry->path, &records);
	tar_set_text_field(head.link, sizeof(head.link), "linkpath", entry->link, &records);
	if (!jaco_tar_fits(head.uid, entry->uid))
		tar_add_pax_number(&records, "uid", entry->uid);
	if (!jaco_tar_fits(head.gid, entry->gid))
		tar_add_pax_number(&records, "gid", entry->gid);
	if (!jaco_tar_fits(head.size, entry->size))
		tar_add_pax_number(&records, "size", entry->size);
	jaco_tar_seal(&head);
	if (records.n > 0 && tar_write_pax_header(write, ctx, &records, err) < 0)
		return -(int)err->code;
	return write(ctx, &head, BLOCK, err);
}

int tar_pad(tar_write_fn *write, void *ctx, uint64_t size, struct jaco_err *err)
{
	static const char zeros[BLOCK];

	return size % BLOCK ? write(ctx, zeros, (size_t)(BLOCK - size % BLOCK), err) : 0;
}

int tar_finish(tar_write_fn *write, void *ctx, struct jaco_err *err)
{
	static const char zeros[2 * BLOCK];

	return write(ctx, zeros, sizeof(zeros), err);
}
