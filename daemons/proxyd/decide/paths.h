/* SPDX-License-Identifier: Apache-2.0
 *
 * paths.h - remembers which paths of a route work and how quickly, and follows those that fail.
 *
 * Pure, and of fixed size.  Only a failing path is kept as text.  Times are monotonic. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/proxyd/decide/sample.h"

#define PATHS_KNOWN      128
#define PATHS_FAILING    4
#define PATHS_NAME_BYTES 72
#define PATHS_MEMORY_S   86400

/* A request without its query, and with a star for each segment that may be an ID or a secret. */
struct paths_pattern {
	char name[PATHS_NAME_BYTES]; /* "POST /api/orders" */
	uint32_t id;
	bool is_literal; /* it has no star */
};

struct paths_known {
	uint32_t id;
	uint32_t served_s; /* its last good response */
	uint32_t page;     /* of that request, as in struct sample_request */
	uint32_t usual_ms; /* near the upper end of its response times */
	uint8_t weight;    /* rises with each response, and falls when another path needs room */
	uint8_t client;    /* the first one */
	bool is_shared;    /* another client was served too */
	uint8_t poll;      /* it is taken for a long poll until it has had this many responses */
	bool has_waited;   /* a response has taken as long as a long poll */
	bool may_wait;     /* and a later one was quick, so such waits are not slow */
};

struct paths_failing {
	struct paths_pattern pattern;
	uint32_t count; /* 0: unused */
	uint32_t status;
	uint32_t n_served; /* of the route, at the last failure */
	uint64_t clients;
	int64_t first_ms, last_ms;
};

/* Zeroed: empty. */
struct paths {
	struct paths_known known[PATHS_KNOWN];
	struct paths_failing failing[PATHS_FAILING];
	uint32_t n_served;
};

/* @line begins with a request line, but may be any @n bytes. */
void paths_read(const char *line, size_t n, bool is_asset, struct paths_pattern *out);

/* Returns NULL unless the path used to work. */
struct paths_known *paths_find(struct paths *paths, uint32_t id, int64_t now_ms);

/* Is @ms many times longer than usual, and long enough to notice? */
bool paths_is_slow(const struct paths_known *known, int64_t ms);

/* Is a response after @ms the end of a long poll that had no news? */
bool paths_is_empty_poll(const struct paths_known *known, int64_t ms);

/* A response below 400 began after @ms.  A slow one does not change what is usual. */
void paths_note_served(struct paths *paths, uint32_t id, struct sample_request request, int64_t ms,
		       int64_t now_ms);

/* Returns whether the path used to work. */
bool paths_note_failed(struct paths *paths, const struct paths_pattern *pattern, uint8_t client,
		       unsigned status, int64_t now_ms);

/* Drop the paths that have not failed for long.  Returns bit id % 64 for each of the others. */
uint64_t paths_expire(struct paths *paths, int64_t now_ms);
