/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/engine/owners.h"

#include <string.h>

#define EXTRA_MAX (1u << 20) /* longer pax headers pass through unparsed */

static uint64_t owners_get_number(const char *field, size_t n)
{
	uint64_t value;

	(void)jaco_tar_number(field, n, &value);
	return value;
}

static void owners_map_field(char field[static 8], uint32_t first)
{
	uint64_t id = owners_get_number(field, 8), inside = owners_container_id(id, first);

	if (inside != id)
		jaco_tar_set(field, 8, inside);
}

/* A rewritten number is padded with zeros to keep its width. */
static void owners_map_record(struct owners *owners, const char *key, char *value, char *end)
{
	uint64_t number = 0;

	for (const char *c = value; c < end; c++)
		number = number * 10 + (uint64_t)(*c - '0');
	if (strncmp(key, "size=", 5) == 0) {
		owners->size = number;
		owners->has_size = true;
	} else if (strncmp(key, "uid=", 4) == 0 || strncmp(key, "gid=", 4) == 0) {
		number = owners_container_id(number, key[0] == 'u' ? owners->uid : owners->gid);
		for (char *c = end; c > value; number /= 10)
			*--c = (char)('0' + number % 10);
	}
}

static void owners_map_records(struct owners *owners, char *text, size_t n)
{
	char *key, *value;

	for (size_t length; (length = jaco_tar_record(text, n, &key, &value)); n -= length) {
		text += length;
		owners_map_record(owners, key, value, text - 1);
	}
}

/* Returns the size of the content. */
static uint64_t owners_map_header(struct owners *owners, struct jaco_tar_head *head)
{
	uint64_t size = owners_get_number(head->size, sizeof(head->size));

	owners->is_pax = head->type == 'x' && size > 0 && size <= EXTRA_MAX;
	if (owners->is_pax)
		return size;
	if (!head->name[0]) /* end of archive */
		return 0;
	owners_map_field(head->uid, owners->uid);
	owners_map_field(head->gid, owners->gid);
	jaco_tar_seal(head);
	if (owners->has_size && !strchr("gLK", head->type ? head->type : '0')) {
		size = owners->size;
		owners->has_size = false;
	}
	return head->type && strchr("123456", head->type) ? 0 : size; /* these have no content */
}

void owners_pass(struct owners *owners, const void *data, size_t n, struct jaco_buf *out)
{
	struct jaco_tar_reader *tar = &owners->tar;
	struct jaco_buf *records = &owners->records;
	const char *at = data;

	for (size_t taken; n > 0; at += taken, n -= taken) {
		enum jaco_tar_part part;

		taken = jaco_tar_take(tar, at, n, &part);
		if (part == JACO_TAR_HEAD) {
			tar->left = owners_map_header(owners, &tar->head);
			jaco_buf_add(out, &tar->head, sizeof(tar->head));
		} else if (part != JACO_TAR_PARTIAL_HEAD) {
			jaco_buf_add(owners->is_pax ? records : out, at, taken);
		}
		if (owners->is_pax && !tar->left) {
			owners_map_records(owners, records->data, records->n);
			jaco_buf_add(out, records->data, records->n);
			jaco_buf_reset(records);
			owners->is_pax = false;
		}
	}
}

void owners_fini(struct owners *owners)
{
	jaco_buf_fini(&owners->records);
}
