/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/privilege.h"

#include "libjaco/api/network_members.h"
#include "libjaco/api/scope.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/wire/records.h"

static bool privilege_is_own_data(const struct jaco_service *service, const struct jaco_gate *gate)
{
	for (size_t i = 0; gate->bound && i < service->n_mounts; i++)
		if (service->mounts[i].directory &&
		    jaco_str_eq(service->mounts[i].source, gate->bound))
			return true;
	return false;
}

/* Same rule as in admission: access that only reaches other deployments needs no privilege if the
 * token is unscoped. */
static bool privilege_has_shut_gate(const struct jaco_service *service,
				    const struct jaco_strings *scope, bool allows_own_data)
{
	for (size_t i = 0; i < service->n_gates; i++)
		if (!service->gates[i].is_of_engine &&
		    !(allows_own_data && privilege_is_own_data(service, &service->gates[i])) &&
		    jaco_gate_is_shut(&service->gates[i], scope))
			return true;
	return false;
}

static const char *privilege_next_in_chain(const struct jaco_service *service)
{
	return service->copy_of           ? service->copy_of
	       : service->network_service ? service->network_service
					  : service->beside;
}

/* A job has the access of its service, and a container has that of the services whose namespaces it
 * joins.  Each of those is one chain, since a service shares with only one other. */
bool privilege_is_needed(const struct jaco_call *call, const struct jaco_manifest *manifest,
			 const char *name, bool allows_own_data)
{
	const struct jaco_strings *scope = scope_names(call);

	for (size_t i = 0; name && i <= manifest->n_services; i++) {
		const struct jaco_service *service = jaco_manifest_service(manifest, name);

		if (!service || privilege_has_shut_gate(service, scope, allows_own_data))
			return true;
		name = privilege_next_in_chain(service);
	}
	return false;
}

/* As in an apply, a network that leads to nobody needs no right. */
static int privilege_check_network(const struct jaco_view *census, struct jaco_call *call,
				   const struct wire_deployment *deployment, const char *name,
				   struct jaco_err *err)
{
	const struct wire_network *network = jaco_records_membership(deployment, name);
	struct network_members others;

	if (!network || scope_has_network(call, network->shared))
		return 0;
	others = network_members_read(census, network->shared, deployment->name);
	return network_members_exist(&others) ? scope_refuse_network(call, network->shared, err)
					      : 0;
}

int privilege_check_networks(const struct jaco_view *census, struct jaco_call *call,
			     const struct jaco_manifest *manifest, const char *name,
			     struct jaco_err *err)
{
	const struct wire_deployment *deployment;

	if (!call->scope)
		return 0;
	deployment = jaco_keys_find_deployment(census, manifest->deployment);
	for (size_t i = 0; deployment && name && i <= manifest->n_services; i++) {
		const struct jaco_service *service = jaco_manifest_service(manifest, name);

		for (size_t k = 0; service && k < service->n_attachments; k++)
			if (privilege_check_network(census, call, deployment,
						    service->attachments[k].network, err) < 0)
				return jaco_err_pass(err);
		name = service ? privilege_next_in_chain(service) : NULL;
	}
	return 0;
}
