/* SPDX-License-Identifier: Apache-2.0
 *
 * unknown.c - see unknown.h. */
#include "daemons/dnsd/stats/unknown.h"

#include "libjaco/base/str.h"

#define ROUND_MS   10000 /* the queries of one lookup, and its quick retries, are one round */
#define REFRESH_MS 30000 /* between later rounds, each of which changes the node's record */

/* False: it cannot be the name of a service. */
static bool unknown_render(char out[static 128], const uint8_t *name)
{
	size_t n = 0;

	for (unsigned labels = 0; *name; name += *name + 1) {
		if (++labels > 2 || *name > 63)
			return false;
		if (n)
			out[n++] = '.';
		for (unsigned i = 1; i <= *name; i++) {
			char c = (char)name[i];

			if (!jaco_ascii_is_alnum(c) && (i == 1 || (c != '-' && c != '_')))
				return false;
			out[n++] = jaco_ascii_lower(c);
		}
	}
	out[n] = '\0';
	return n > 0 && !jaco_str_eq(out, "localhost");
}

bool unknown_is_recent(const struct unknown_name *entry, int64_t now_ms)
{
	return entry->source && now_ms - entry->asked_ms < UNKNOWN_KEEP_MS;
}

static bool unknown_repeat(struct unknown_name *entry, int64_t now_ms)
{
	entry->asked_ms = now_ms;
	if (now_ms - entry->round_ms < (entry->rounds < UNKNOWN_ROUNDS ? ROUND_MS : REFRESH_MS))
		return false;
	entry->round_ms = now_ms;
	entry->rounds += entry->rounds < UNKNOWN_ROUNDS;
	return entry->rounds == UNKNOWN_ROUNDS;
}

bool unknown_add(struct unknown *unknown, const char *deployment, uint32_t source,
		 const uint8_t *name, bool exists, int64_t now_ms)
{
	struct unknown_name added = {.source = source,
				     .exists = exists,
				     .asked_ms = now_ms,
				     .rounds = 1,
				     .round_ms = now_ms};
	struct unknown_name *oldest = unknown->v, *oldest_own = NULL;
	unsigned n_own = 0;

	if (!source || !unknown_render(added.name, name))
		return false;
	(void)jaco_str_copy(added.deployment, sizeof(added.deployment), deployment);
	for (struct unknown_name *entry = unknown->v; entry < unknown->v + UNKNOWN_MAX; entry++) {
		if (entry->asked_ms < oldest->asked_ms)
			oldest = entry;
		if (entry->source != source || !unknown_is_recent(entry, now_ms))
			continue;
		if (jaco_str_eq(entry->name, added.name)) {
			if (entry->exists == exists && jaco_str_eq(entry->deployment, deployment))
				return unknown_repeat(entry, now_ms);
			*entry = added;
			return true;
		}
		if (!oldest_own || entry->asked_ms < oldest_own->asked_ms)
			oldest_own = entry;
		n_own++;
	}
	*(oldest_own && n_own >= UNKNOWN_PER_SOURCE ? oldest_own : oldest) = added;
	return true;
}
