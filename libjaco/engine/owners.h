/* SPDX-License-Identifier: Apache-2.0
 *
 * owners.h - maps the file owners in an archive from host ids to container ids (userns-remap).
 *
 * Pure.  Docker packs with host ids but unpacks with container ids, so its archives could not be
 * restored here or on another node.  The length is unchanged (POSIX.1-2008, pax utility). */
#pragma once

#include "libjaco/base/buf.h"
#include "libjaco/base/tar.h"

#define OWNERS_IDS 65536 /* size of a container's id range */

struct owners {
	uint32_t uid, gid; /* host ids of the container's root */
	struct jaco_tar_reader tar;
	struct jaco_buf records; /* of a pax header, until they are complete */
	uint64_t size;           /* of the next entry, from a pax header */
	bool has_size, is_pax;
};

/* Map the host id @id to the id inside the container. */
static inline uint64_t owners_container_id(uint64_t id, uint32_t first)
{
	return id >= first && id - first < OWNERS_IDS ? id - first : id;
}

/* Process @data, and append the finished part of the archive to @out. */
void owners_pass(struct owners *owners, const void *data, size_t n, struct jaco_buf *out);
void owners_fini(struct owners *owners);
