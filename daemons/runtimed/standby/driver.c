/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/driver.h"

#include <inttypes.h>

#include "libjaco/base/str.h"

#define SOON_MS 2 /* not 0: a step may call standby_changed() itself */

void standby_changed(struct standby *standby)
{
	standby->rt->parts.standby->is_dirty = true;
	jaco_timer_arm(&standby->rt->parts.standby->step, SOON_MS);
}

struct standby *standby_find(const struct runtimed *rt, const char *deployment, uint64_t id)
{
	struct standby *standby;

	TAILQ_FOREACH(standby, &rt->parts.standby->list, entry)
		if (standby->record->id == id &&
		    jaco_str_eq(standby->record->deployment, deployment))
			return standby;
	return NULL;
}

void standby_path(const struct standby *standby, const char *suffix, char out[static PATH_MAX])
{
	const struct wire_standby *record = standby->record;

	(void)jaco_str_format(out, PATH_MAX, "%s/" STANDBY_DIR "/%s.%" PRIu64 ".%" PRIu64 ".%s",
			      standby->rt->daemon->state_dir, record->deployment, record->id,
			      record->started, suffix);
}
