/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/copy_watch.h"

#include "daemons/helpers/copy/filesystem.h"
#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/image/disk.h"
#include "libjaco/base/str.h"
#include "libjaco/model/faults.h"

#define SHOWN_MS (24 * 3600 * 1000L)

void copy_watch_on_obstacle(struct standby *standby, const char *obstacle)
{
	(void)jaco_str_copy(standby->unwatched, sizeof(standby->unwatched), obstacle);
	jaco_log_info("each freeze visits every file",
		      KV_STR(deployment, standby->record->deployment),
		      KV_STR(service, standby->record->service), KV_STR(reason, obstacle));
	standby->rt->is_engine_dirty = true;
	runtimed_poke(standby->rt);
}

void copy_watch_on_miss(struct standby *standby, const char *path)
{
	const struct wire_standby *record = standby->record;
	struct jaco_err named = JACO_ERR_INIT;

	jaco_err_set(&named, JACO_INTERNAL, "%.120s", path);
	copier_name_volume(&named, record->volumes.v, record->volumes.n);
	(void)jaco_faults_set(&standby->missed, JACO_FAULTS_CHANGE_MISSED,
			      JACO_VALUES("deployment", record->deployment, "service",
					  record->service, "path", named.text));
	standby->missed_ms = runtimed_now(standby->rt);
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "fanotify has missed a change", &standby->missed);
}

void copy_watch_on_end(struct standby *standby)
{
	standby->rt->is_engine_dirty |= standby->unwatched[0] != '\0';
	standby->unwatched[0] = '\0';
}

const char *copy_watch_find_obstacle(const struct runtimed *rt)
{
	const struct standby *standby;
	struct statfs fs;

	if (engine_info(rt->engine)->first_uid != 0)
		return "userns-remap";
	TAILQ_FOREACH(standby, &rt->parts.standby->list, entry)
		if (standby->unwatched[0])
			return standby->unwatched;
	return statfs(disk_get_engine_dir(rt), &fs) == 0 ? filesystem_find_unreliable(&fs) : NULL;
}

void copy_watch_fault(const struct runtimed *rt, struct jaco_err *out)
{
	const struct standby *standby;

	TAILQ_FOREACH(standby, &rt->parts.standby->list, entry)
		if (standby->missed.code != JACO_OK &&
		    runtimed_now(rt) - standby->missed_ms < SHOWN_MS)
			*out = standby->missed;
}
