/* SPDX-License-Identifier: Apache-2.0
 *
 * owner.h - finds users and groups in the files of a container, and judges their rights.  Pure. */
#pragma once

#include "cli/stream/tar.h"

struct owner {
	uint32_t uid, gid;
};

/* Parse a numeric user or group. */
bool owner_parse_id(const char *text, uint32_t *out);

/* Find @name in @text, which is in the format of passwd(5) or group(5) and is untrusted.  Returns
 * its third field and, unless @out_group is NULL, the fourth. */
bool owner_find(const char *text, const char *name, uint32_t *out_id, uint32_t *out_group);

/* Does @user lack write access to @entry, and would it have that as the owner? */
bool owner_is_locked_out(struct owner user, const struct tar_entry *entry);
