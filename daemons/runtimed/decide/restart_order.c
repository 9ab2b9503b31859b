/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/decide/restart_order.h"

#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/auto.h"
#include "libjaco/base/skew.h"

#define SHARE 4 /* one in this many replicas may restart at a time */

static bool turn_is_before(const struct turn_replica *a, const struct turn_replica *b)
{
	return a->since_ms != b->since_ms ? a->since_ms < b->since_ms : strcmp(a->id, b->id) < 0;
}

static const struct turn_replica *turn_get_replica(const struct turn_replica *replicas, size_t n,
						   const char *id)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(replicas[i].id, id) == 0)
			return &replicas[i];
	JACO_UNREACHABLE();
}

struct turn restart_order_of(const struct turn_replica *replicas, size_t n, const char *id,
			     int64_t patience_ms, int64_t now_ms)
{
	const struct turn_replica *self = turn_get_replica(replicas, n, id);
	size_t n_first = 0, n_away = 0, n_running = 0;
	int64_t next_ms = INT64_MAX;

	for (size_t i = 0; i < n; i++) {
		const struct turn_replica *other = &replicas[i];
		int64_t back_ms = other->since_ms + patience_ms;

		if (other == self)
			continue;
		n_running += other->state == TURN_HEALTHY || other->state == TURN_UNHEALTHY;
		n_first += other->state == TURN_UNHEALTHY && turn_is_before(other, self);
		if (other->state == TURN_RESTARTING && now_ms < back_ms &&
		    !jaco_skew_is_future(other->since_ms, now_ms)) {
			n_away++;
			next_ms = JACO_MIN(next_ms, back_ms);
		}
	}
	if (n_away + n_first >= JACO_MAX(n / SHARE, (size_t)1))
		return (struct turn){.next_ms = next_ms,
				     .why = "other replicas of the service are restarted first"};
	if (jaco_skew_is_future(self->since_ms, now_ms)) /* the clock was set back since */
		return (struct turn){.is_now = true, .next_ms = INT64_MAX};
	if (n_running == 0 && now_ms < self->since_ms + TURN_LAST_MS)
		return (struct turn){.next_ms = self->since_ms + TURN_LAST_MS,
				     .why = "no other replica of the service runs"};
	if (now_ms < self->since_ms + TURN_SETTLE_MS)
		return (struct turn){.next_ms = self->since_ms + TURN_SETTLE_MS,
				     .why = "others may have failed first"};
	return (struct turn){.is_now = true, .next_ms = INT64_MAX};
}
