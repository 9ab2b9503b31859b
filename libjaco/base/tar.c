/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/base/tar.h"

#include <assert.h>
#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"

static_assert(sizeof(struct jaco_tar_head) == JACO_TAR_BLOCK, "a header is one block");

void jaco_tar_set(char *field, size_t n, uint64_t value)
{
	field[n - 1] = '\0';
	for (size_t i = n - 1; i > 0; i--, value >>= 3)
		field[i - 1] = (char)('0' + (value & 7));
}

struct jaco_tar_head jaco_tar_head(char type, uint32_t mode, uint32_t uid, uint32_t gid,
				   uint64_t size, uint64_t mtime)
{
	struct jaco_tar_head head = {.type = type, .magic = "ustar", .version = {'0', '0'}};

	jaco_tar_set(head.mode, sizeof(head.mode), mode & 07777);
	jaco_tar_set(head.uid, sizeof(head.uid), uid);
	jaco_tar_set(head.gid, sizeof(head.gid), gid);
	jaco_tar_set(head.size, sizeof(head.size), size);
	jaco_tar_set(head.mtime, sizeof(head.mtime), mtime);
	return head;
}

static unsigned tar_checksum(const struct jaco_tar_head *head)
{
	struct jaco_tar_head blank = *head;
	unsigned sum = 0;

	memset(blank.checksum, ' ', sizeof(blank.checksum));
	for (size_t i = 0; i < sizeof(blank); i++)
		sum += ((const uint8_t *)&blank)[i];
	return sum;
}

void jaco_tar_seal(struct jaco_tar_head *head)
{
	jaco_tar_set(head->checksum, 7, tar_checksum(head));
	head->checksum[7] = ' ';
}

bool jaco_tar_is_sealed(const struct jaco_tar_head *head)
{
	uint64_t sum;

	return jaco_tar_number(head->checksum, sizeof(head->checksum), &sum) &&
	       sum == tar_checksum(head);
}

bool jaco_tar_number(const char *field, size_t n, uint64_t *out)
{
	const uint8_t *at = (const uint8_t *)field;
	bool is_binary = at[0] == 0x80;
	size_t i = is_binary;

	*out = 0;
	while (i < n && at[i] == ' ' && !is_binary)
		i++;
	for (; i < n && (is_binary || (at[i] >= '0' && at[i] <= '7')); i++) {
		if (*out >> 56)
			return false;
		*out = is_binary ? *out << 8 | at[i] : *out << 3 | (uint64_t)(at[i] - '0');
	}
	return i == n || at[i] == ' ' || at[i] == '\0';
}

size_t jaco_tar_record(char *text, size_t n, char **out_key, char **out_value)
{
	size_t length = 0, i = 0;

	for (; i < n && text[i] >= '0' && text[i] <= '9' && length <= n; i++)
		length = length * 10 + (size_t)(text[i] - '0');
	if (length <= i + 1 || length > n || text[i] != ' ' || text[length - 1] != '\n')
		return 0;
	*out_key = text + i + 1;
	*out_value = memchr(*out_key, '=', length - i - 1);
	if (!*out_value)
		return 0;
	++*out_value;
	return length;
}

bool jaco_tar_is_extension(const struct jaco_tar_head *head)
{
	return head->type && strchr("xgLK", head->type);
}

static void tar_set_name(struct jaco_tar_entry *entry, char *name, const char *text, size_t n)
{
	size_t kept = strnlen(text, JACO_MIN(n, (size_t)JACO_TAR_PATH_BYTES - 1));

	memcpy(name, text, kept);
	name[kept] = '\0';
	entry->is_cut |= kept < n;
}

static bool tar_read_record(struct jaco_tar_entry *entry, const char *key, const char *value,
			    size_t n)
{
	if (jaco_str_eq(key, "size"))
		return entry->has_size = jaco_str_to_u64(value, INT64_MAX, &entry->size);
	if (jaco_str_eq(key, "path"))
		tar_set_name(entry, entry->path, value, n);
	else if (jaco_str_eq(key, "linkpath"))
		tar_set_name(entry, entry->link, value, n);
	else if (jaco_str_eq(key, "uid"))
		entry->has_uid = jaco_str_to_u64(value, UINT32_MAX, &entry->uid);
	else if (jaco_str_eq(key, "gid"))
		entry->has_gid = jaco_str_to_u64(value, UINT32_MAX, &entry->gid);
	entry->is_sparse |= jaco_str_starts(key, "GNU.sparse.");
	return true;
}

static bool tar_read_records(struct jaco_tar_entry *entry, const char *text, size_t n)
{
	jaco_auto(jaco_buf) struct jaco_buf copy = JACO_BUF_INIT;

	jaco_buf_add(&copy, text, n);
	for (size_t at = 0, length; at < n; at += length) {
		char *key, *value, *end;

		length = jaco_tar_record(copy.data + at, n - at, &key, &value);
		if (length == 0)
			return false;
		end = copy.data + at + length - 1;
		value[-1] = *end = '\0';
		if (!tar_read_record(entry, key, value, (size_t)(end - value)))
			return false;
	}
	return true;
}

bool jaco_tar_extend(struct jaco_tar_entry *entry, char type, const char *text, size_t n)
{
	if (n > 0 && (type == 'L' || type == 'K'))
		tar_set_name(entry, type == 'L' ? entry->path : entry->link, text,
			     strnlen(text, n));
	return n == 0 || type != 'x' || tar_read_records(entry, text, n);
}

bool jaco_tar_complete(struct jaco_tar_entry *entry, const struct jaco_tar_head *head)
{
	bool has_prefix = memcmp(head->magic, "ustar", sizeof(head->magic)) == 0 && head->prefix[0];

	if (!entry->path[0])
		(void)jaco_str_format(entry->path, sizeof(entry->path), "%.*s%s%.*s",
				      has_prefix ? (int)sizeof(head->prefix) : 0, head->prefix,
				      has_prefix ? "/" : "", (int)sizeof(head->name), head->name);
	if (!entry->link[0])
		(void)jaco_str_format(entry->link, sizeof(entry->link), "%.*s",
				      (int)sizeof(head->link), head->link);
	if ((!entry->has_size && !jaco_tar_number(head->size, sizeof(head->size), &entry->size)) ||
	    (!entry->has_uid && !jaco_tar_number(head->uid, sizeof(head->uid), &entry->uid)) ||
	    (!entry->has_gid && !jaco_tar_number(head->gid, sizeof(head->gid), &entry->gid)))
		return false;
	if (head->type >= '1' && head->type <= '6') /* a link may carry the size of its target */
		entry->size = 0;
	return true;
}

void jaco_tar_reset(struct jaco_tar_entry *entry)
{
	entry->path[0] = entry->link[0] = '\0';
	entry->has_size = entry->has_uid = entry->has_gid = false;
	entry->is_cut = entry->is_sparse = false;
}

size_t jaco_tar_take(struct jaco_tar_reader *reader, const void *data, size_t n,
		     enum jaco_tar_part *out_part)
{
	if (reader->left) {
		n = (size_t)JACO_MIN((uint64_t)n, reader->left);
		reader->left -= n;
		reader->padding = (reader->padding - n) % JACO_TAR_BLOCK;
		*out_part = JACO_TAR_CONTENT;
	} else if (reader->padding) {
		n = JACO_MIN(n, reader->padding);
		reader->padding -= n;
		*out_part = JACO_TAR_PADDING;
	} else {
		n = JACO_MIN(n, JACO_TAR_BLOCK - reader->n_head);
		memcpy((char *)&reader->head + reader->n_head, data, n);
		reader->n_head = (reader->n_head + n) % JACO_TAR_BLOCK;
		*out_part = reader->n_head ? JACO_TAR_PARTIAL_HEAD : JACO_TAR_HEAD;
	}
	return n;
}
