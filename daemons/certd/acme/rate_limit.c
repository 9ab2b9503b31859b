/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/rate_limit.h"

#include <string.h>

#include <libpsl.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"

#define HOUR_MS INT64_C(3600000)
#define WEEK_MS (168 * HOUR_MS)

static const struct {
	int64_t n, period_ms;
} limits[] = {
	[RATE_LIMIT_ORDERS] = {270, 3 * HOUR_MS}, /* Let's Encrypt: 300 */
	[RATE_LIMIT_NEW] = {45, WEEK_MS},         /* 50 */
	[RATE_LIMIT_SAME] = {4, WEEK_MS},         /* 5 */
	[RATE_LIMIT_FAILURES] = {4, HOUR_MS},     /* 5 */
};

static int64_t rate_limit_refill_ms(enum rate_limit what)
{
	return limits[what].period_ms / limits[what].n;
}

/* An exhausted bucket is full after one period.  A later time comes from a clock that was ahead,
 * and would block every request until then. */
static int64_t rate_limit_bound(enum rate_limit what, int64_t full_ms, int64_t now_ms)
{
	int64_t latest_ms = now_ms + limits[what].period_ms;

	if (jaco_skew_is_future(full_ms, latest_ms + rate_limit_refill_ms(what)))
		return now_ms;
	return JACO_MIN(full_ms, latest_ms);
}

int64_t rate_limit_next(enum rate_limit what, int64_t full_ms, int64_t now_ms)
{
	return rate_limit_bound(what, full_ms, now_ms) + rate_limit_refill_ms(what) -
	       limits[what].period_ms;
}

int64_t rate_limit_take(enum rate_limit what, int64_t full_ms, int64_t now_ms)
{
	return JACO_MAX(rate_limit_bound(what, full_ms, now_ms), now_ms) +
	       rate_limit_refill_ms(what);
}

const char *rate_limit_site(const char *domain)
{
	const char *site = psl_registrable_domain(psl_builtin(), domain);

	return site ? site : domain;
}

enum rate_limit rate_limit_classify(const char *text, const char *site)
{
	const char *named = strstr(text, site);

	if (strstr(text, "this account") || strstr(text, "this IP"))
		return RATE_LIMIT_ORDERS;
	/* only a whole quoted name counts: "shop.example.org" does not match example.org */
	if (!strstr(text, "failed") && named && named > text && named[-1] == '"')
		return RATE_LIMIT_NEW;
	return RATE_LIMIT_SAME;
}
