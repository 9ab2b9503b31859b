/* SPDX-License-Identifier: Apache-2.0
 *
 * load_file.h - keeps a week of load for this node and its services, in a file of a fixed size.
 *
 * The file has blocks of 10 MiB, each for 128 series: their names, a ring of rows for the minutes
 * of a day, and a ring for the ten-minute periods of a week.  A row is one page with a point for
 * each series, so a sample writes two pages per block.  rrdtool has a file for each series, and
 * would write 128 times as many.
 *
 * A point has a tag made of its series and period.  Points of an earlier round or an earlier owner
 * have another tag and count as empty, so nothing is ever erased or flushed. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"

#define LOAD_FILE_NAME       "load" /* in the state directory */
#define LOAD_FILE_NODE       "-"    /* the node's own series; others are "deployment/service" */
#define LOAD_FILE_SERIES_MAX 2048

/* All are sums, so that samples and periods merge by addition. */
enum load_sum {
	LOAD_SECONDS, /* recorded time; only in the node's series */
	LOAD_CPU_SECONDS,
	LOAD_BYTE_SECONDS,
	LOAD_REQUESTS,
	LOAD_ERRORS,
	LOAD_MEDIAN_US, /* times the number of requests */
	LOAD_SLOW_US,   /* likewise */
	LOAD_SUMS
};

struct load_sums {
	double v[LOAD_SUMS];
};

struct load_entry {
	const char *name;
	struct load_sums sums;
};

struct load_name {
	char text[108]; /* "": free */
	uint32_t day;   /* of its last sample, since 1970 */
};

/* The steps of a query. */
struct load_span {
	uint64_t start_s, step_s;
	size_t n;
	unsigned ring;
};

/* Add @entries to the periods that contain @time_s.  A new series replaces one that has had no
 * sample for a week or, if the file is full, the one that has had none for the most days.  If all
 * had one today, it is dropped. */
int load_file_add(int fd, uint64_t time_s, const struct load_entry *entries, size_t n,
		  struct jaco_err *err);

/* The names of the series, by position; an array of LOAD_FILE_SERIES_MAX in @arena. */
struct load_name *load_file_names(int fd, struct jaco_arena *arena, size_t *out_n);

/* The steps that cover what the file can have of @since_s to @until_s.  Pure. */
struct load_span load_file_span(uint64_t since_s, uint64_t until_s, uint64_t step_s,
				uint64_t now_s);

/* Sum up series @name, at @position, for each step of @span.  What cannot be read is zero. */
void load_file_read(int fd, size_t position, const char *name, const struct load_span *span,
		    struct load_sums *out);
