/* SPDX-License-Identifier: Apache-2.0
 *
 * measure.h - sums up the files of a directory. */
#pragma once

#include <stdint.h>

struct measure {
	uint64_t bytes;
	uint64_t busy_bytes; /* of the largest file that may be too much for a freeze; 0: none */
};

/* An estimate: it leaves out the files that cannot be read. */
struct measure measure_directory(int dir);
