/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/ipamd/compose_ipam.h"

#include <string.h>

#include "libjaco/daemon/keys.h"
#include "libjaco/model/faults.h"
#include "libjaco/wire/records.h"

/* The service of @replica, or NULL.  The service name cannot be parsed reliably from the id. */
static const struct wire_service *compose_find_service(const struct jaco_view *view,
						       const struct wire_deployment *deployment,
						       const char *replica,
						       struct jaco_arena *arena)
{
	const char *prefix = jaco_arena_printf(arena, "/replica/%s/", deployment->name);

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, record)
		if (strcmp(record->id, replica) == 0)
			return jaco_records_service(deployment, record->service);
	return NULL;
}

/* The settings of @service for @network; empty if it is not attached to it. */
static struct wire_service_network compose_service_network(const struct wire_service *service,
							   const char *network)
{
	for (size_t i = 0; service && i < service->networks.n; i++)
		if (strcmp(service->networks.v[i].name, network) == 0)
			return service->networks.v[i];
	return (struct wire_service_network){.name = network};
}

/* The static IPv4 address of @service in @network, or 0. */
static uint32_t compose_static_address(const struct wire_service *service, const char *network)
{
	const char *text = compose_service_network(service, network).address;
	uint32_t addr = 0;

	if (text)
		(void)jaco_ipv4_parse(text, &addr);
	return addr;
}

static void compose_read_network(const struct wire_deployment *deployment, const char *name,
				 struct compose_ipam *out)
{
	const struct wire_network *network = jaco_records_network(deployment, name);

	if (!network)
		return;
	if (network->subnet)
		(void)jaco_cidr_parse(network->subnet, &out->wish.subnet, NULL);
	out->has_ipv6 = network->ipv6;
	out->subnet6 = network->subnet6;
}

struct compose_ipam compose_ipam_read(const struct jaco_view *view, const char *deployment,
				      const char *network, const char *replica,
				      struct jaco_arena *arena)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, deployment);
	struct compose_ipam out = {.own = 0};
	const struct wire_service *service = NULL;
	uint32_t *all;

	if (!record)
		return out;
	all = jaco_arena_alloc_n(arena, record->services.n + 1, sizeof(*all));
	for (size_t i = 0; i < record->services.n; i++) {
		all[out.wish.n] = compose_static_address(&record->services.v[i], network);
		out.wish.n += all[out.wish.n] != 0;
	}
	compose_read_network(record, network, &out);
	if (out.wish.n || out.subnet6) {
		out.others = jaco_arena_alloc_n(arena, out.wish.n + 1, sizeof(*out.others));
		service = compose_find_service(view, record, replica, arena);
		out.own = compose_static_address(service, network);
		out.own6 = compose_service_network(service, network).address6;
		for (size_t i = 0; i < out.wish.n; i++)
			if (all[i] != out.own)
				out.others[out.n_others++] = all[i];
	}
	out.wish.addresses = all;
	if (jaco_view_count(view, "/node/") > 1) {
		out.wish = (struct pool_wish){.n = 0};
		out.subnet6 = NULL;
	}
	return out;
}

static void compose_describe_mismatch(const struct lease *lease, const struct compose_ipam *compose,
				      const struct pool_route *obstacle, struct jaco_err *out)
{
	char has[JACO_IPV4_TEXT_BYTES], wanted[JACO_IPV4_TEXT_BYTES], cidr[JACO_CIDR_TEXT_BYTES];

	jaco_ipv4_render(has, lease->addr);
	jaco_ipv4_render(wanted, compose->own);
	if (obstacle)
		jaco_cidr_render(cidr, obstacle->cidr);
	(void)jaco_faults_set(
		out, obstacle ? JACO_FAULTS_ADDRESS_ROUTED : JACO_FAULTS_OTHER_ADDRESS,
		JACO_VALUES("replica", lease->replica, "has", has, "wanted", wanted, "deployment",
			    lease->deployment, "route", obstacle ? cidr : NULL, "interface",
			    !obstacle            ? NULL
			    : obstacle->iface[0] ? obstacle->iface
						 : "no interface"));
}

void compose_ipam_report_mismatch(const struct jaco_view *view, const struct lease_table *table,
				  const struct pool *pool, unsigned bits,
				  struct jaco_arena *scratch, struct jaco_err *out)
{
	for (size_t i = 0; jaco_view_count(view, "/node/") <= 1 && i < table->n && !out->code;
	     i++) {
		const struct lease *lease = &table->leases[i];
		struct compose_ipam compose = {.own = 0};

		if (!lease->released_ms)
			compose = compose_ipam_read(view, lease->deployment, lease->network,
						    lease->replica, scratch);
		if (compose.own && compose.own != lease->addr)
			compose_describe_mismatch(lease, &compose,
						  pool_find_obstacle(pool, &compose.wish, bits),
						  out);
		jaco_arena_reset(scratch);
	}
}
