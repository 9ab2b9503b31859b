/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/stopped.h"

#include <string.h>
#include <sys/stat.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

/* A stop that a previous runtimed has requested may end only now. */
static bool stopped_is_own(const struct slot *slot)
{
	const struct memory_item *saved = memory_find(slot->rt, slot->id, slot->generation);

	return slot->is_exit_expected ||
	       (saved && saved->is_cut_short && jaco_str_eq(saved->container, slot->c.id) &&
		(slot->is_listed || saved->started_ms == slot->c.started_ms));
}

void stopped_note(struct slot *slot)
{
	if (slot->has_stop || stopped_is_own(slot))
		return;
	slot->has_stop = true;
	memory_flush(slot);
	slot_poke(slot);
}

void stopped_forget(struct slot *slot)
{
	if (!slot->has_stop)
		return;
	slot->has_stop = false;
	memory_flush(slot);
	slot_poke(slot);
}

static bool stopped_is_file_newer(const char *path, int64_t wall_ms)
{
	struct stat st;

	return stat(path, &st) == 0 &&
	       st.st_mtim.tv_sec * (int64_t)1000 + st.st_mtim.tv_nsec / 1000000 > wall_ms;
}

/* The API does not tell when the engine started.  A socket of systemd outlasts a restart. */
static bool stopped_is_engine_newer(const struct runtimed *rt, int64_t wall_ms)
{
	const char *socket = engine_socket(rt->engine), *name = strrchr(socket, '/');
	char pid_file[JACO_PATH_MAX];

	return jaco_time_boot_ms() > wall_ms || stopped_is_file_newer(socket, wall_ms) ||
	       (name &&
		jaco_str_format(pid_file, sizeof(pid_file), "%.*s/docker.pid", (int)(name - socket),
				socket) &&
		stopped_is_file_newer(pid_file, wall_ms));
}

void stopped_recall(struct slot *slot, const struct engine_container *c,
		    const struct memory_item *saved)
{
	if (saved && saved->has_stop && !stopped_is_engine_newer(slot->rt, c->finished_ms))
		slot->has_stop = true;
}

/* An engine that times out may only be slow. */
void stopped_on_engine(struct runtimed *rt, const struct jaco_err *why)
{
	struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (slot->has_stop && (why ? why->code != JACO_TIMEOUT
					   : stopped_is_engine_newer(rt, slot->c.finished_ms)))
			stopped_forget(slot);
}

bool stopped_blocks(const struct slot *slot)
{
	const struct jaco_service *service = slot->service;

	/* Without its manifest, the policy is not known yet. */
	return slot->has_stop && (!service || (service->restart.obeys_stop && !service->job &&
					       (service->is_stateful || slot->c.keeps_data)));
}
