/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/attended.h"

#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/str.h"

#define BRIEF_MS 5000  /* a monitor that polls with such commands must not prevent every restart */
#define TURN_MS  30000 /* at least: the default interval of an image's own check */
#define SLACK_MS 10000 /* for the last commands of a script, which end the maintenance */

LIST_HEAD(attended_commands, attended);

void attended_begin(struct attended *command, const struct slot *slot)
{
	(void)jaco_str_copy(command->container, sizeof(command->container), slot->c.id);
	command->began_ms = runtimed_now(slot->rt);
	LIST_INSERT_HEAD(slot->rt->parts.attended, command, entry);
	slot_poke(slot_find_container(slot->rt, command->container));
}

void attended_end(struct attended *command, struct runtimed *rt)
{
	int64_t now_ms = runtimed_now(rt);
	struct slot *slot;

	if (!*command->container)
		return;
	LIST_REMOVE(command, entry);
	slot = slot_find_container(rt, command->container);
	if (!slot)
		return;
	if (now_ms - command->began_ms >= BRIEF_MS)
		slot->attended_ms =
			now_ms + SLACK_MS +
			JACO_MAX(slot->rule.interval_ms + slot->rule.timeout_ms, TURN_MS);
	slot_poke(slot);
}

int64_t attended_until_ms(const struct slot *slot)
{
	const struct attended *command;

	LIST_FOREACH(command, slot->rt->parts.attended, entry)
		if (jaco_str_eq(command->container, slot->c.id))
			return INT64_MAX;
	return slot->attended_ms;
}

const struct part attended_part = {.size = sizeof(struct attended_commands)};
