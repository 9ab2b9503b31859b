/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/hostnames.h"

#include <string.h>

#include "libjaco/base/str.h"

#define ID_DIGITS 12

static const char *hostnames_find(const struct apply *apply, const char *service)
{
	const char *name = wire_dict_get(&apply->req->hostnames, service);
	const struct jaco_service *old =
		apply->old_manifest ? jaco_manifest_service(apply->old_manifest, service) : NULL;

	if (!name && old)
		name = old->hostname;
	return name && strspn(name, "0123456789abcdef") == ID_DIGITS && !name[ID_DIGITS] ? name
											 : NULL;
}

/* Several replicas need different names. */
static bool hostnames_is_free(const struct jaco_service *s)
{
	return !s->hostname && !s->job && s->replicas <= 1 && !s->per_host &&
	       s->placement != JACO_PLACE_GLOBAL && !jaco_str_eq(s->uts, "host") &&
	       (s->network_mode == JACO_NETMODE_NETWORKS || s->network_mode == JACO_NETMODE_NONE);
}

bool hostnames_keep(struct apply *apply)
{
	struct jaco_yaml_node *services = jaco_yaml_get(apply->files.compose_tree, "services");
	bool is_edited = false;

	for (size_t i = 0; !apply->cause->restored && i < apply->manifest->n_services; i++) {
		const struct jaco_service *service = &apply->manifest->services[i];
		const char *name = hostnames_find(apply, service->name);
		struct jaco_yaml_entry *entry =
			name ? jaco_yaml_entry(services, service->name) : NULL;

		if (!entry || !hostnames_is_free(service))
			continue;
		entry->value = jaco_yaml_copy(apply->arena, entry->value); /* it may be an alias */
		jaco_yaml_set_text(apply->arena, entry->value, "hostname", entry->pos, name);
		is_edited = true;
	}
	apply->files.is_edited |= is_edited;
	return is_edited;
}
