/* SPDX-License-Identifier: Apache-2.0
 *
 * waiter_ports.c - checks that the nodes have opened the published ports of a deployment. */
#include "cli/follow/waiter.h"

#include <string.h>

#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/status/report/report.h"

#define PORT_PATIENCE_MS 10000

/* A node that is heard and whose ingress has not yet seen @revision of the store; NULL: none. */
static const char *ports_find_late_ingress(const struct jaco_view *view, uint64_t revision,
					   struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/obs/node/", entry) {
		const struct wire_obs_ingress *ingress = entry->msg;
		const char *node = entry->key + strlen("/obs/node/");

		if (entry->desc != &wire_obs_ingress_desc || ingress->generation >= revision)
			continue;
		node = jaco_arena_strndup(arena, node, strcspn(node, "/"));
		if (!jaco_liveness_is_lost(view, node))
			return node;
	}
	return NULL;
}

/* Ports that some nodes do not serve are told; one that nobody serves is in the way. */
static bool ports_are_served(struct waiter *waiter, const struct jaco_view *view,
			     struct jaco_arena *arena)
{
	size_t n;
	struct wire_port_row *ports = jaco_report_ports(view, waiter->deployment, arena, &n);
	const char *text;

	for (size_t i = 0; i < n; i++) {
		if (!ports[i].problem || !waiter_is_for(waiter, ports[i].service))
			continue;
		text = jaco_report_port(&ports[i], arena);
		if (!ports[i].nodes) {
			(void)jaco_str_copy(waiter->stuck, sizeof(waiter->stuck), text);
			return false;
		}
		if (jaco_shown_is_news(&waiter->shown,
				       jaco_arena_printf(arena, "port %u", ports[i].port), text))
			out_say(waiter->cli, "%s", text);
	}
	return true;
}

bool waiter_are_ports_open(struct waiter *waiter, const struct jaco_view *view,
			   struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry;
	uint64_t revision = 0;
	const char *late;

	JACO_VIEW_FOREACH(view, "/tcproute/", entry)
		if (jaco_str_eq(((const struct wire_tcproute *)entry->msg)->deployment,
				waiter->deployment))
			revision = JACO_MAX(revision, entry->revision);
	late = ports_find_late_ingress(view, revision, arena);
	if (late)
		(void)jaco_str_format(waiter->stuck, sizeof(waiter->stuck),
				      "%s has not opened the published ports yet", late);
	if (late || ports_are_served(waiter, view, arena)) {
		waiter->is_port_taken = false;
		return !late;
	}
	if (!waiter->is_port_taken)
		waiter->taken_since = jaco_loop_now(&waiter->cli->loop);
	waiter->is_port_taken = true;
	return false;
}

bool waiter_is_port_lost(const struct waiter *waiter)
{
	return waiter->is_port_taken &&
	       jaco_time_before(jaco_time_add_ms(waiter->taken_since, PORT_PATIENCE_MS),
				jaco_loop_now(&waiter->cli->loop));
}
