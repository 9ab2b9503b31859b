/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/oom.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

#define POLL_MS  5000
#define FILE_MAX 65536

struct oom {
	int64_t due_ms; /* monotonic: when the containers' counters are read next */
};

/* Match "oom_kill 3" as a whole line: the file also has oom_kill_disable or oom_group_kill. */
static bool oom_parse_kills(const char *text, uint64_t *out_kills)
{
	static const char word[] = "oom_kill ";
	char number[24];

	for (; text; text = strchr(text, '\n')) {
		text += *text == '\n';
		if (!jaco_str_starts(text, word))
			continue;
		text += strlen(word);
		(void)jaco_str_format(number, sizeof(number), "%.*s",
				      (int)JACO_MIN(strcspn(text, "\n"), sizeof(number) - 1), text);
		return jaco_str_to_u64(number, UINT64_MAX, out_kills);
	}
	return false;
}

/* cgroup v1 has one hierarchy per controller; @group is the path in the pids hierarchy. */
bool oom_read(const char *group, uint64_t *out_kills)
{
	static const char pids[] = "/pids/";
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	const char *tree = strstr(group, pids);
	char path[SLOT_GROUP_BYTES + 32];

	if (tree)
		(void)jaco_str_format(path, sizeof(path), "%.*s/memory/%s/memory.oom_control",
				      (int)(tree - group), group, tree + strlen(pids));
	else
		(void)jaco_str_format(path, sizeof(path), "%s/memory.events", group);
	return jaco_fs_read(path, FILE_MAX, &text, NULL) >= 0 &&
	       oom_parse_kills(jaco_buf_str(&text), out_kills);
}

/* The kills in all cgroups, plus one; 0: unknown. */
static uint64_t oom_read_machine(void)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	uint64_t kills;

	if (jaco_fs_read("/proc/vmstat", FILE_MAX, &text, NULL) < 0 ||
	    !oom_parse_kills(jaco_buf_str(&text), &kills))
		return 0;
	return kills + 1;
}

static void oom_check_slot(struct slot *slot, uint64_t machine)
{
	struct slot_oom *oom = &slot->oom;
	uint64_t kills;

	if (machine && machine == oom->machine && oom->seen == 0)
		return;
	if (!slot->group[0] || !oom_read(slot->group, &kills))
		return;
	oom->machine = machine;
	/* a previous process of this daemon may have counted them already */
	if (kills > oom->seen && (oom->is_read || slot->is_begun)) {
		oom->kills += (uint32_t)(kills - oom->seen);
		oom->wall_ms = jaco_time_wall_ms();
		slot_wake(slot);
	}
	oom->seen = kills; /* may decrease: each run has a new cgroup */
	oom->is_read = true;
}

int64_t oom_check(struct runtimed *rt, int64_t now_ms)
{
	struct slot *slot;
	uint64_t machine;

	if (rt->n_slots == 0)
		return INT64_MAX;
	if (now_ms < rt->parts.oom->due_ms)
		return rt->parts.oom->due_ms;
	machine = oom_read_machine();
	TAILQ_FOREACH(slot, &rt->slots, entry)
		oom_check_slot(slot, machine);
	rt->parts.oom->due_ms = now_ms + POLL_MS;
	return rt->parts.oom->due_ms;
}

const struct part oom_part = {.size = sizeof(struct oom)};
