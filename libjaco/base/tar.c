/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/base/tar.h"

#include <assert.h>
#include <string.h>

#include "libjaco/base/auto.h"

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
