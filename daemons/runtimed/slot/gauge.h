/* SPDX-License-Identifier: Apache-2.0
 *
 * gauge.h - decides when the space or the inodes of a disk run low.  Pure.
 *
 * Growth is measured between the lowest levels of consecutive hours, and the slowest hour counts.
 * So neither temporary files nor a single step, such as a new image, look like growth. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define GAUGE_HOURS 4

struct gauge_level {
	uint64_t used, left;
};

/* Zero it before use. */
struct gauge {
	struct gauge_level level; /* the latest */
	bool is_low;
	int64_t full_in_ms; /* 0: its growth is no reason for an alarm */
	struct {
		int64_t begun_ms;
		uint64_t used; /* the lowest */
	} hours[GAUGE_HOURS];  /* oldest first */
	size_t n_hours;
};

/* Record @level at the monotonic time @now_ms.  With @ample left, no share of use is too high.  A
 * level that @is_temporary may end an alarm, but raises none. */
void gauge_add(struct gauge *gauge, struct gauge_level level, uint64_t ample, bool is_temporary,
	       int64_t now_ms);

/* The share in use, as df(1) computes it, but rounded down. */
uint32_t gauge_permille(struct gauge_level level);
