/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/plan.h"

#include <string.h>

#include "libjaco/base/hash.h"
#include "libjaco/base/random.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"

#define MINUTE_MS INT64_C(60000)
#define DAY_MS    (1440 * MINUTE_MS)
#define SHIFT_MS  (360 * MINUTE_MS)

#define WAIT_MAX_MS (8 * DAY_MS) /* longer than any Retry-After or rate limit */

#define RENEWALS_MAX 200 /* per lifetime: about two a day for 90 days */

/* FNV-1a with a final mixing step; not cryptographic. */
static uint64_t plan_hash(const char *name, uint64_t seed)
{
	uint64_t hash = jaco_hash_text(JACO_HASH_START ^ seed, name);

	return jaco_prng_next(&hash);
}

uint64_t plan_rank(const char *domain, const char *host, int64_t now_ms)
{
	return plan_hash(domain, plan_hash(host, (uint64_t)(now_ms / SHIFT_MS)));
}

int64_t plan_shift_end(int64_t now_ms)
{
	return (now_ms / SHIFT_MS + 1) * SHIFT_MS;
}

int64_t plan_renewal(const char *name, int64_t issued_ms, int64_t not_after_ms)
{
	int64_t life = JACO_MAX(not_after_ms - issued_ms, INT64_C(0));
	int64_t jitter = (int64_t)(plan_hash(name, 0) % (uint64_t)(life / 30 + 1));

	return not_after_ms - life / 3 - jitter;
}

/* Pick a per-name time in the suggested window (RFC 9773 section 4.2).  Leave time for retries
 * before expiry, and never renew right after issuance: the next certificate's window may be in the
 * past too. */
static int64_t plan_renewal_in_window(const struct plan_domain *domain)
{
	int64_t life = JACO_MAX(domain->not_after_ms - domain->issued_ms, INT64_C(0));
	uint64_t width = (uint64_t)JACO_MAX(domain->until_ms - domain->from_ms, INT64_C(0));
	int64_t wanted = domain->from_ms + (int64_t)(plan_hash(domain->name, 0) % (width + 1));

	if (!domain->until_ms)
		return plan_renewal(domain->name, domain->issued_ms, domain->not_after_ms);
	wanted = JACO_MIN(wanted, domain->not_after_ms - life / 6);
	return JACO_MAX(wanted, domain->issued_ms + life / RENEWALS_MAX);
}

int64_t plan_due(const struct plan_domain *domain)
{
	int64_t due = domain->next_try_ms;

	if (domain->is_imported && !domain->is_asked)
		due = JACO_MAX(due, domain->not_after_ms - DAY_MS);
	else if (domain->not_after_ms && !domain->is_asked)
		due = JACO_MAX(due, plan_renewal_in_window(domain));
	return domain->is_held ? JACO_MAX(due, domain->held_until_ms) : due;
}

int64_t plan_lease_end(int64_t until_ms, int64_t now_ms)
{
	return jaco_skew_is_future(until_ms, now_ms + PLAN_LEASE_MS) ? 0 : until_ms;
}

int64_t plan_next_try(int64_t next_try_ms, int64_t failed_ms, int64_t now_ms)
{
	if (jaco_skew_is_future(failed_ms, now_ms) || next_try_ms > now_ms + WAIT_MAX_MS)
		return 0;
	return next_try_ms;
}

int64_t plan_backoff(uint32_t n, bool is_counted)
{
	uint32_t doublings = JACO_MIN(n ? n - 1 : 0, is_counted ? 2u : 4u);

	return (is_counted ? 15 * MINUTE_MS : MINUTE_MS) << doublings;
}

/* At the 8th, 16th, 32nd failure, and so on. */
bool plan_should_abandon(uint32_t n)
{
	return n >= 8 && (n & (n - 1)) == 0;
}

const char *plan_staging(const char *directory, const char *named)
{
	if (*named)
		return named;
	if (strcmp(directory, "https://acme-v02.api.letsencrypt.org/directory") == 0)
		return "https://acme-staging-v02.api.letsencrypt.org/directory";
	return NULL;
}

bool plan_is_urgent(const struct plan_domain *domain, int64_t now_ms)
{
	return now_ms > domain->not_after_ms - (domain->not_after_ms - domain->issued_ms) / 6;
}
