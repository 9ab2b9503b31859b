/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/drain_check.h"

#include <string.h>

#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/drain.h"
#include "libjaco/rules/sites.h"
#include "libjaco/rules/standby.h"

static struct jaco_drain_facts drain_read_facts(const struct api_facts *facts, const char *host,
						const struct wire_deployment *deployment,
						const struct wire_service *service, bool is_done)
{
	jaco_auto(jaco_arena) struct jaco_arena scratch = JACO_ARENA_INIT;
	struct jaco_copies copies = jaco_copies_read(facts->view, deployment, &scratch);
	bool is_early;
	const struct jaco_site *site =
		&jaco_sites_decide(&copies, &is_early)[service - deployment->services.v];
	bool is_here = !is_done && jaco_sites_has(&copies, site->nodes, host);
	struct jaco_drain_facts out = {
		.has_data =
			(service->stateful && !service->reschedule) || (site->is_bound && is_here),
		.is_promotable = jaco_standby_find(facts->view, deployment, service->name)
					 .takeover.serves_drain,
		.is_tied = site->is_tied && is_here,
		.need = site->need ? jaco_needs_name(site->need, facts->arena) : NULL,
		.is_pinned = service->hosts.n > 0};

	for (size_t i = 0; i < service->hosts.n; i++)
		out.is_pinned &= jaco_str_eq(service->hosts.v[i], host) ||
				 !jaco_keys_find_node(facts->view, service->hosts.v[i]);
	return out;
}

/* Add @replica to @names if it is bound to @host.  A person may get further with its standby. */
static void drain_add_name(const struct api_facts *facts, const char *host,
			   const struct wire_replica *replica, struct jaco_buf *names)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(facts->view, replica->deployment);
	const struct wire_service *service =
		deployment ? deploy_service(deployment, replica->service) : NULL;
	struct jaco_standby_seen seen =
		jaco_standby_find(facts->view, deployment, replica->service);
	const char *why = NULL;

	if (service && service->placement != JACO_PLACE_GLOBAL && !(service->job && replica->done))
		why = jaco_drain_why_bound(
			drain_read_facts(facts, host, deployment, service, replica->done),
			facts->arena);
	if (!why)
		return;
	if (seen.takeover.refusal == JACO_TAKEOVER_UNFIT)
		why = jaco_needs_describe(&seen.gap, seen.record->node, facts->arena);
	else if (!seen.takeover.refusal && (seen.is_primary_away || seen.facts.is_local))
		why = jaco_arena_printf(facts->arena, "%s%s; first run `jaco promote %s/%s`", why,
					seen.is_primary_away ? ", which is unreachable" : "",
					replica->deployment, seen.record->service);
	jaco_buf_printf(names, "%s%s (%s)", names->n ? ", " : "", replica->id, why);
}

int drain_check(const struct api_facts *facts, const char *host, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf names = JACO_BUF_BOUND(JACO_TEXT_MAX / 2);

	JACO_VIEW_FOREACH_RECORD(facts->view, "/replica/", wire_replica, replica) {
		size_t n = replica->generations.n;

		if (n && strcmp(replica->generations.v[n - 1].host, host) == 0)
			drain_add_name(facts, host, replica, &names);
	}
	if (names.n == 0)
		return 0;
	return jaco_err_set(
		err, JACO_CONFLICT,
		"cannot move from %s: %s. To drain the rest and leave these, add --force", host,
		jaco_buf_str(&names));
}
