/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/writers.h"

#include <string.h>

#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/volume/transfer.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"

/* Such as .:/app, which contains ./data. */
static bool writers_mounts_parent(const struct slot *slot, const char *path)
{
	for (size_t i = 0; i < slot->service->n_mounts; i++) {
		const struct jaco_mount *mount = &slot->service->mounts[i];

		if (mount->type == JACO_MOUNT_BIND && !mount->read_only &&
		    jaco_str_starts(path, mount->source) && path[strlen(mount->source)] == '/')
			return true;
	}
	return false;
}

static bool writers_includes(const struct wire_standby *record, const struct slot *slot)
{
	bool is_own = jaco_str_eq(slot->deployment, record->deployment);

	if (!slot->service)
		return is_own;
	for (size_t i = 0; i < record->volumes.n; i++)
		if (transfer_is_writer(slot, record->volumes.v[i].from) ||
		    (is_own && writers_mounts_parent(slot, record->volumes.v[i].from)))
			return true;
	return false;
}

struct writers writers_find(const struct standby *standby)
{
	struct writers writers = {.runs = 0};
	const struct slot *slot;

	TAILQ_FOREACH(slot, &standby->rt->slots, entry) {
		const uint64_t seed[2] = {(uint64_t)slot->c.started_ms, slot->c.state};

		if (!slot->has_container || !slot_may_run(slot) ||
		    !writers_includes(standby->record, slot))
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
