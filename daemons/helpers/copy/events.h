/* SPDX-License-Identifier: Apache-2.0
 *
 * events.h - parses the events of a fanotify group that reports file handles and names.  Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Something may have changed.  What it was is left to the walk, so the order does not matter. */
struct event {
	uint64_t id;      /* of a file or directory */
	const char *name; /* was added to that directory or removed from it; "": none */
	bool is_closed;   /* a writer has closed the file */
};

typedef void event_fn(void *ctx, const struct event *event);

struct events_parser {
	uint64_t seed[2]; /* of the ids */
	int32_t own_pid;  /* its events are skipped */
	event_fn *each;
	void *ctx;
};

/* The id of the file with a struct file_handle of @n bytes; never 0. */
uint64_t events_make_id(const struct events_parser *parser, const void *handle, size_t n);

/* Pass on the events of one read(2).  False: events are lost, or one cannot be understood. */
bool events_parse(const struct events_parser *parser, const void *data, size_t n);
