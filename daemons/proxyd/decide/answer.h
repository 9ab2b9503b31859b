/* SPDX-License-Identifier: Apache-2.0
 *
 * answer.h - formats the responses that proxyd generates itself, for every HTTP version.
 *
 * Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/proxyd/decide/forward.h"

struct answer {
	uint16_t status;
	const char *reason;
	const char *fields; /* extra field lines, each with CRLF; NULL: none */
	const char *body;   /* NULL: "<status> <reason>\n" */
};

struct answer_form {
	const char *date;   /* 29 characters */
	bool keep_alive;    /* false adds Connection: close */
	bool is_1_0;
	bool is_head; /* HEAD request: omit the body */
};

/* The response of a route with `wake: false` while its service sleeps. */
extern const struct answer answer_asleep;

/* Write @answer as HTTP/1.1 text. */
void answer_write(struct forward_out *out, const struct answer *answer,
		  const struct answer_form *form);

/* An upper bound on the bytes that answer_write() writes for @answer. */
size_t answer_bound(const struct answer *answer);

/* The response to a request that http1.h refused with @status, or that timed out. */
struct answer answer_refusal(int status);
