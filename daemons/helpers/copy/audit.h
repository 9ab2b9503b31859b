/* SPDX-License-Identifier: Apache-2.0
 *
 * audit.h - slowly compares all files with a sender's tree, to find changes that due.h has missed.
 *
 * Each step has the same small budget, so a larger volume takes longer but costs no more. */
#pragma once

#include "daemons/helpers/copy/due.h"

/* Where the next step continues; zeroed: at the start. */
struct audit {
	uint32_t
		at[TREE_DEPTH_MAX + 2]; /* for each level, 1 + the index of a child; 0: the names */
	size_t block;                   /* of a log */
};

/* Call this between walks.  True: the path in @out_path has changed, and was not due. */
bool audit_step(struct audit *audit, struct due *due, int base, struct jaco_buf *out_path);
