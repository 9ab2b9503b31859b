/* SPDX-License-Identifier: Apache-2.0
 *
 * room.h - decides when a disk of the engine is too full for new images, containers and copies. */
#pragma once

#include "libjaco/base/err.h"
#include "libjaco/engine/types.h"

/* One disk, as of its last check.  Zeroed: not checked yet. */
struct engine_room {
	char full[ENGINE_TEXT_BYTES + ENGINE_NAME_BYTES]; /* message for users; "": not full */
	uint64_t free_bytes;
	bool is_tight;
};

/* True if too little of the disk is free.  If it @was_full, it needs twice the minimum. */
bool engine_room_is_full(uint64_t free_bytes, uint64_t total_bytes, bool was_full);

/* The same for inodes.  A file system without a fixed number of them has @n_total 0. */
bool engine_room_lacks_inodes(uint64_t n_free, uint64_t n_total, bool was_full);

/* True if space is so low that unused images are removed at once. */
bool engine_room_is_tight(uint64_t free_bytes, uint64_t total_bytes);

/* The bytes that are missing for a second copy of data, and for the reserve that the running
 * services keep beside it. */
uint64_t engine_room_lacks_for_copy(uint64_t free_bytes, uint64_t total_bytes, uint64_t copy_bytes);

/* True if @err, from the engine or from JACO, reports a lack of disk space. */
bool engine_room_is_no_space_error(const struct jaco_err *err);

/* Check the disk of @path.  True if it has become full, or has recovered.
 * @whose: "the engine's"; @fake: replaces the free bytes, unless it is negative. */
bool engine_room_check(struct engine_room *room, const char *whose, const char *path, long fake);

/* engine_room_lacks_for_copy() for the disk of @path on @host.  Errors: CONFLICT. */
int engine_room_check_copy(const char *path, const char *host, uint64_t bytes,
			   struct jaco_err *err);
