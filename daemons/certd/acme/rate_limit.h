/* SPDX-License-Identifier: Apache-2.0
 *
 * rate_limit.h - models the rate limits of an authority as token buckets.
 *
 * Pure: times are arguments, in milliseconds since the epoch.  A limit of n per period refills one
 * token every period/n, so one timestamp describes a bucket: when it is full again (0: never used).
 *
 * The limits are slightly below those of Let's Encrypt, the strictest public authority, to leave
 * room for other ACME clients that order the same names. */
#pragma once

#include <stdint.h>

enum rate_limit {
	RATE_LIMIT_ORDERS,   /* orders per account */
	RATE_LIMIT_NEW,      /* certificates for new names per registered domain */
	RATE_LIMIT_SAME,     /* certificates per name, new or renewed */
	RATE_LIMIT_FAILURES, /* failed validations per name */
};

/* When the next token is available in a bucket that is full at @full_ms; a past time means now.  A
 * @full_ms more than one period ahead was written by a wrong clock and is capped. */
int64_t rate_limit_next(enum rate_limit what, int64_t full_ms, int64_t now_ms);

/* Take one token and return the new @full_ms. */
int64_t rate_limit_take(enum rate_limit what, int64_t full_ms, int64_t now_ms);

/* The registered domain (Public Suffix List) within @domain, or all of @domain if it has none. */
const char *rate_limit_site(const char *domain);

/* Infer the scope of a "rateLimited" error from its @text: the whole account, the registered domain
 * @site, or only the requested name. */
enum rate_limit rate_limit_classify(const char *text, const char *site);
