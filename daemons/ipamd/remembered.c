/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/ipamd/remembered.h"

#include "libjaco/wire/wire.h"

struct lease_avoided remembered_list(const struct jaco_view *view, const char *deployment,
				     struct jaco_arena *arena)
{
	const char *prefix = deployment ? jaco_arena_printf(arena, "/remembered/%s/", deployment)
					: "/remembered/";
	struct lease_avoided all = {.n = 0};
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, prefix, entry) {
		const struct wire_remembered *record = entry->msg;

		for (size_t i = 0; i < record->addresses.n; i++) {
			struct lease_avoid avoid = {.is_needed = record->addresses.v[i].needed};

			if (!jaco_ipv4_parse(record->addresses.v[i].address, &avoid.addr))
				continue;
			all.v = jaco_arena_append(arena, all.v, all.n, sizeof(avoid));
			all.v[all.n++] = avoid;
		}
	}
	return all;
}
