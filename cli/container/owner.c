/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/container/owner.h"

#include <string.h>
#include <sys/stat.h>

#include "libjaco/base/str.h"

bool owner_parse_id(const char *text, uint32_t *out)
{
	uint64_t id;

	if (!jaco_str_to_u64(text, INT32_MAX, &id))
		return false;
	*out = (uint32_t)id;
	return true;
}

/* Parse field number @index of @line, counting from 0. */
static bool owner_parse_field(const char *line, unsigned index, uint32_t *out)
{
	char text[16];
	size_t n;

	for (; index > 0; index--) {
		line += strcspn(line, ":\n");
		if (*line++ != ':')
			return false;
	}
	n = strcspn(line, ":\n");
	return n < sizeof(text) && jaco_str_format(text, sizeof(text), "%.*s", (int)n, line) &&
	       owner_parse_id(text, out);
}

bool owner_find(const char *text, const char *name, uint32_t *out_id, uint32_t *out_group)
{
	size_t n = strlen(name);

	for (const char *line = text; line; line = strchr(line, '\n')) {
		line += *line == '\n';
		if (strncmp(line, name, n) == 0 && line[n] == ':')
			return owner_parse_field(line, 2, out_id) &&
			       (!out_group || owner_parse_field(line, 3, out_group));
	}
	return false;
}

bool owner_is_locked_out(struct owner user, const struct tar_entry *entry)
{
	if (user.uid == 0 || entry->uid == user.uid ||
	    (entry->kind != TAR_FILE && entry->kind != TAR_DIR))
		return false;
	return (entry->mode & S_IWUSR) &&
	       !(entry->mode & (entry->gid == user.gid ? S_IWGRP : S_IWOTH));
}
