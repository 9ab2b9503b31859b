/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/record.h"

#include <limits.h>
#include <string.h>

#include "libjaco/base/le.h"

void record_write(struct jaco_buf *out, const struct record *record)
{
	const char *path = record->path ? record->path : "";
	uint8_t header[RECORD_HEADER_BYTES] = {(uint8_t)record->type};

	jaco_le_put(header + 1, strlen(path), 2);
	jaco_le_put(header + 3, record->n, 4);
	jaco_le_put(header + 7, record->a, 8);
	jaco_le_put(header + 15, record->b, 8);
	jaco_buf_add(out, header, sizeof(header));
	jaco_buf_add(out, path, strlen(path) + 1);
	if (record->n)
		jaco_buf_add(out, record->data, record->n);
}

/* True if @text is one string, and its NUL is the last of @n bytes. */
static bool record_is_text(const char *text, size_t n)
{
	return n > 0 && memchr(text, '\0', n) == text + n - 1;
}

static bool record_is_path(const char *path, size_t n)
{
	if (!record_is_text(path, n) || n > RECORD_PATH_MAX + 1)
		return false;
	for (;;) {
		size_t length = strcspn(path, "/");

		if (length > NAME_MAX || (length <= 2 && strspn(path, ".") == length))
			return false; /* also "", "." and ".." */
		if (!path[length])
			return true;
		path += length + 1;
	}
}

static bool record_is_valid(const struct record *record, size_t path_bytes)
{
	if (record->type == RECORD_NOTE && !record_is_text(record->data, record->n))
		return false;
	if (record->type == RECORD_TOTAL || record->type == RECORD_END ||
	    record->type == RECORD_KEY || record->type == RECORD_NOTE)
		return path_bytes == 1 && !record->path[0];
	if (record->type == RECORD_LINK && !record_is_path(record->data, record->n))
		return false;
	if (record->type == RECORD_CREATE && record->n && !record_is_text(record->data, record->n))
		return false;
	return record_is_path(record->path, path_bytes);
}

int record_parse(const void *in, size_t n, struct record *out, struct jaco_err *err)
{
	const uint8_t *header = in;
	size_t path_bytes, length;

	if (n < RECORD_HEADER_BYTES)
		return 0;
	path_bytes = jaco_le_get(header + 1, 2) + 1;
	*out = (struct record){.type = header[0],
			       .n = jaco_le_get(header + 3, 4),
			       .a = jaco_le_get(header + 7, 8),
			       .b = jaco_le_get(header + 15, 8),
			       .path = (const char *)header + RECORD_HEADER_BYTES};
	if (header[0] < RECORD_TOTAL || header[0] > RECORD_MARK || out->n > RECORD_DATA_MAX)
		return jaco_err_set(err, JACO_PARSE_FAILED, "received a record of an unknown form");
	length = RECORD_HEADER_BYTES + path_bytes + out->n;
	if (n < length)
		return 0;
	out->data = out->path + path_bytes;
	if (!record_is_valid(out, path_bytes))
		return jaco_err_set(err, JACO_PARSE_FAILED, "received an invalid path");
	return (int)length;
}

bool record_is_own(const char *path)
{
	return strcmp(path, "0/" RECORD_JOURNAL) == 0 ||
	       strncmp(path, "0/" RECORD_OWN, strlen("0/" RECORD_OWN)) == 0;
}
