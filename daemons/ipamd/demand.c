/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/ipamd/demand.h"

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/wire/wire.h"

static size_t demand_count_placed(const struct jaco_view *view, const char *deployment,
				  const char *service, const char *host)
{
	const struct jaco_view_entry *entry;
	char prefix[JACO_KEY_MAX];
	size_t n = 0;

	(void)jaco_str_format(prefix, sizeof(prefix), "/replica/%s/%s/", deployment, service);
	JACO_VIEW_FOREACH(view, prefix, entry) {
		const struct wire_replica *replica = entry->msg;
		size_t n_gens = replica->generations.n;

		n += n_gens && jaco_str_eq(replica->generations.v[n_gens - 1].host, host);
	}
	return n;
}

static size_t demand_share(const struct wire_service *service, size_t n_members)
{
	size_t n_hosts = service->placement == JACO_PLACE_HOSTS ? service->hosts.n : n_members;

	if (service->placement == JACO_PLACE_GLOBAL)
		return 1;
	return n_hosts ? service->replicas / n_hosts : service->replicas;
}

struct pool_need demand_estimate(const struct jaco_view *view, const char *deployment,
				 const char *network, const char *host, unsigned bits)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, deployment);
	struct pool_need need = {.bits = bits};
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/node/", entry)
		need.n_members += entry->desc == &wire_node_desc;
	for (size_t i = 0; record && i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];
		size_t placed = demand_count_placed(view, deployment, service->name, host);
		size_t share = demand_share(service, need.n_members);

		for (size_t k = 0; k < service->networks.n; k++)
			if (jaco_str_eq(service->networks.v[k].name, network))
				need.containers += JACO_MAX(placed, share);
	}
	return need;
}
