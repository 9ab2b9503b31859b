/* SPDX-License-Identifier: Apache-2.0
 *
 * pass.c - determines which domains this node is responsible for. */
#include "daemons/certd/pass.h"

#include <stdlib.h>
#include <string.h>

#include "daemons/certd/plan.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"

void pass_find_hosts(struct pass *pass)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(pass->view, "/node/", entry) {
		const struct wire_node *node = entry->msg;

		if (!jaco_liveness_topic(pass->view, node->host, "certs"))
			continue;
		pass->hosts = jaco_arena_append(&pass->arena, pass->hosts, pass->n_hosts,
						sizeof(*pass->hosts));
		pass->hosts[pass->n_hosts++] = node->host;
	}
}

static int pass_compare_uses(const void *a, const void *b)
{
	return strcmp(((const struct pass_use *)a)->key, ((const struct pass_use *)b)->key);
}

void pass_find_uses(struct pass *pass)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(pass->view, "/deployment/", entry) {
		const struct wire_deployment *deployment = entry->msg;

		for (size_t i = 0; !deployment->deleting && i < deployment->certificates.n; i++) {
			const struct wire_cert_use *use = &deployment->certificates.v[i];

			pass->uses = jaco_arena_append(&pass->arena, pass->uses, pass->n_uses,
						       sizeof(*pass->uses));
			pass->uses[pass->n_uses++] = (struct pass_use){
				jaco_arena_printf(&pass->arena, "%s/", use->domain),
				deployment->name, use};
		}
	}
	if (pass->n_uses > 1)
		qsort(pass->uses, pass->n_uses, sizeof(*pass->uses), pass_compare_uses);
}

const struct wire_cert_use *pass_find_use(const struct pass *pass, const char *domain)
{
	for (size_t i = 0; i < pass->n_uses; i++)
		if (jaco_str_eq(pass->uses[i].use->domain, domain))
			return pass->uses[i].use;
	return NULL;
}

bool pass_is_mine(const struct pass *pass, const char *domain)
{
	const char *own = pass->certd->daemon->host;
	const struct wire_acme_domain *record = jaco_keys_find_acme_domain(pass->view, domain);
	uint64_t rank = plan_rank(domain, own, pass->now_ms);

	if (record && jaco_str_eq(record->holder, own) &&
	    plan_lease_end((int64_t)record->until, pass->now_ms) > pass->now_ms)
		return true;
	for (size_t i = 0; i < pass->n_hosts; i++)
		if (strcmp(pass->hosts[i], own) != 0 &&
		    plan_rank(domain, pass->hosts[i], pass->now_ms) > rank)
			return false;
	return true;
}

const struct wire_route *pass_customer_route(const struct pass *pass,
					     const struct wire_customer_domain *customer)
{
	const struct wire_route *route = jaco_view_get(pass->view, "/route/*/");

	return route && route->ask_service && jaco_str_eq(route->deployment, customer->deployment)
		       ? route
		       : NULL;
}

bool pass_is_routed(const struct pass *pass, const char *domain)
{
	const struct wire_customer_domain *customer =
		jaco_view_getf(pass->view, "/domain/%s/", domain);
	char prefix[JACO_KEY_MAX];

	(void)jaco_str_format(prefix, sizeof(prefix), "/route/%s/", domain);
	return jaco_view_below(pass->view, jaco_view_lower(pass->view, prefix), prefix) ||
	       (customer && pass_customer_route(pass, customer)) || pass_find_use(pass, domain);
}
