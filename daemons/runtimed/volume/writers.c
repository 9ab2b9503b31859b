/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/volume/writers.h"

#include <string.h>

#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/strmap.h"

bool writers_includes(const struct slot *slot, const char *deployment,
		      const struct wire_operation_volume *volumes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (slot_writes(slot, deployment, volumes[i].from) >= JACO_WRITER_MAYBE)
			return true;
	return false;
}

struct writers writers_find(const struct runtimed *rt, const char *deployment,
			    const struct wire_operation_volume *volumes, size_t n)
{
	struct writers writers = {.runs = 0};
	const struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry) {
		const uint64_t seed[2] = {(uint64_t)slot->c.started_ms, slot->c.state};

		if (!slot->has_container || !slot_may_run(slot) ||
		    !writers_includes(slot, deployment, volumes, n))
			continue;
		writers.runs += jaco_siphash(seed, slot->c.id, strlen(slot->c.id));
		if (slot->c.state == ENGINE_PAUSED)
			writers.paused = slot;
		else
			jaco_buf_printf(&writers.ids, "%s%s", writers.ids.n ? " " : "", slot->c.id);
	}
	return writers;
}

void writers_cleanup(struct writers *writers)
{
	jaco_buf_fini(&writers->ids);
}
