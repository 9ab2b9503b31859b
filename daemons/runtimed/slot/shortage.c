/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/shortage.h"

#include <stdlib.h>
#include <unistd.h>

#include "daemons/runtimed/slot/pressure.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/io/fs.h"

/* Thresholds in percent.  The disk's is high: one busy writer already causes long I/O stalls. */
static const struct {
	const char *name, *path;
	int waited, used;
} kinds[SHORTAGE_END] = {
	[SHORTAGE_MEMORY] = {"memory", "/proc/pressure/memory", 20, 90},
	[SHORTAGE_DISK] = {"disk", "/proc/pressure/io", 90, 0},
	[SHORTAGE_PROCESSOR] = {"CPU", "/proc/pressure/cpu", 80, 100},
};

enum shortage_kind shortage_judge(const struct shortage_seen seen[static SHORTAGE_END],
				  enum shortage_kind before)
{
	for (enum shortage_kind i = SHORTAGE_NONE + 1; i < SHORTAGE_END; i++) {
		if (seen[i].minute >= kinds[i].waited && seen[i].used >= kinds[i].used)
			return i;
		if (i == before && seen[i].used >= kinds[i].used * 3 / 4 &&
		    JACO_MAX(seen[i].minute, seen[i].five_minutes) >= kinds[i].waited / 2)
			return i;
	}
	return SHORTAGE_NONE;
}

static struct shortage_seen shortage_measure(enum shortage_kind kind)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct shortage_seen seen = {.minute = -1, .five_minutes = -1};
	double load, total, used;

	if (jaco_fs_read(kinds[kind].path, PRESSURE_FILE_MAX, &text, NULL) < 0)
		return seen;
	seen.minute = pressure_parse(jaco_buf_str(&text), " avg60=");
	seen.five_minutes = pressure_parse(jaco_buf_str(&text), " avg300=");
	if (kind == SHORTAGE_MEMORY && pressure_memory(&total, &used))
		seen.used = (int)(used * 100 / total);
	else if (kind == SHORTAGE_PROCESSOR && getloadavg(&load, 1) == 1)
		seen.used = (int)(load * 100 / (double)sysconf(_SC_NPROCESSORS_ONLN));
	return seen;
}

void shortage_check(struct runtimed *rt)
{
	struct shortage_seen seen[SHORTAGE_END] = {{.minute = 0}};
	struct wire_obs_pressure record = {.kernel = jaco_fs_boot_id(),
					   .disks = {rt->space.report, rt->space.n_report}};
	struct shortage *current = rt->parts.shortage;
	struct jaco_err err = JACO_ERR_INIT;
	enum shortage_kind kind;

	for (kind = SHORTAGE_NONE + 1; kind < SHORTAGE_END; kind++)
		seen[kind] = shortage_measure(kind);
	kind = shortage_judge(seen, current->kind);
	if (kind != current->kind) {
		*current = (struct shortage){kind, (uint32_t)JACO_MAX(seen[kind].minute, 0),
					     jaco_time_wall_ms()};
		jaco_log_notice(kind ? "the node is overloaded"
				     : "the node is no longer overloaded",
				KV_STR(reason, kind ? kinds[kind].name : ""));
	}
	if (kind) {
		record.short_of = kinds[kind].name;
		record.waited_percent = current->waited;
		record.since = (uint64_t)current->since_wall_ms;
	}
	if (jaco_daemon_publish_topic(rt->daemon, "pressure", &wire_obs_pressure_desc, &record,
				      &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot publish record", &err);
}

const struct part shortage_part = {.size = sizeof(struct shortage)};
