/* SPDX-License-Identifier: Apache-2.0
 *
 * plan.h - decides when a domain's certificate is due and which node orders it.
 *
 * Pure: times are arguments, in milliseconds since the epoch. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define PLAN_LEASE_MS INT64_C(300000)

/* The stored state of one domain. */
struct plan_domain {
	const char *name;
	int64_t issued_ms;    /* start of the current certificate's lifetime */
	int64_t not_after_ms; /* 0: no certificate */
	int64_t from_ms;      /* start of the suggested renewal window (RFC 9773) */
	int64_t until_ms;     /* its end; 0: no window */
	bool is_held;         /* another node holds the lease */
	int64_t held_until_ms;
	int64_t next_try_ms; /* 0: no attempt has failed */
	bool is_asked;       /* a user requested a new certificate */
	bool is_imported;    /* kept until its last day; the user imports the next one */
};

/* When to start an order; a past time means now.  An expired lease does not delay it. */
int64_t plan_due(const struct plan_domain *domain);

/* The stored end of a lease, or 0 if a clock that was ahead wrote it. */
int64_t plan_lease_end(int64_t until_ms, int64_t now_ms);

/* The stored time of the next attempt, or 0 if a clock that was ahead wrote it.  @failed_ms: when
 * the last attempt failed; 0: unknown. */
int64_t plan_next_try(int64_t next_try_ms, int64_t failed_ms, int64_t now_ms);

/* The default renewal time: when a third of the lifetime is left, minus a per-name jitter so that
 * certificates issued together are not renewed together. */
int64_t plan_renewal(const char *name, int64_t issued_ms, int64_t not_after_ms);

/* The staging directory for @directory: @named from the configuration unless it is "", otherwise
 * that of Let's Encrypt if @directory is its production URL, otherwise NULL. */
const char *plan_staging(const char *directory, const char *named);

/* The host with the highest rank handles @domain (rendezvous hashing), so a host that joins or
 * leaves moves only its own share.  Ranks change with each six-hour shift, so a host without DNS or
 * internet access cannot block a domain for long. */
uint64_t plan_rank(const char *domain, const char *host, int64_t now_ms);
int64_t plan_shift_end(int64_t now_ms);

/* The delay after @n consecutive failures (from 1).  It is longer if @is_counted: authorities count
 * failed validations, but not requests that never reached them. */
int64_t plan_backoff(uint32_t n, bool is_counted);

/* Should the ACME order be replaced after @n consecutive failures?  Rarely: its certificate may
 * already be issued, and authorities allow only a few per name and week. */
bool plan_should_abandon(uint32_t n);

/* Has half of the renewal period (the last third of the lifetime) passed? */
bool plan_is_urgent(const struct plan_domain *domain, int64_t now_ms);

