/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_shared.c - resolves network, PID and IPC namespaces shared with another service.
 *
 * "service:x" names the service.  "container:NAME", which docker compose also accepts, means the
 * service with that container_name.  Containers outside the file are rejected: their node is
 * unknown. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/resolve/resolve.h"

#define SERVICE   "service:"
#define CONTAINER "container:"

static const char *shared_find_container(const struct resolve *resolve, const char *name)
{
	const struct compose_doc *doc = resolve->compose;

	for (size_t i = 0; i < doc->n_services; i++)
		if (jaco_str_eq(doc->services[i]->container_name, name))
			return doc->services[i]->s.name;
	return jaco_resolve_find(resolve, name) ? name : NULL;
}

/* Rewrite "container:vpn" as "service:gluetun".  Other modes are returned unchanged. */
static const char *shared_resolve_mode(struct resolve *resolve,
				       const struct compose_service *service, const char *key,
				       const char *mode)
{
	const struct jaco_yaml_entry *entry = jaco_yaml_entry(service->map, key);
	const char *name;

	if (!mode || !jaco_str_starts(mode, CONTAINER))
		return mode;
	name = shared_find_container(resolve, mode + strlen(CONTAINER));
	if (name)
		return jaco_arena_printf(resolve->read->arena, SERVICE "%s", name);
	jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, entry->value->pos, service->s.name, key,
			   "use \"service:<name>\" with a service of this file",
			   "no service of this file has the container_name of \"%.80s\"", mode);
	return NULL;
}

void jaco_resolve_containers(struct resolve *resolve)
{
	for (size_t i = 0; i < resolve->compose->n_services; i++) {
		struct compose_service *service = resolve->compose->services[i];
		struct jaco_service *s = &service->s;
		const char *mode = shared_resolve_mode(resolve, service, "network_mode",
						       service->network_mode);

		s->ipc = shared_resolve_mode(resolve, service, "ipc", s->ipc);
		s->pid = shared_resolve_mode(resolve, service, "pid", s->pid);
		if (s->network_mode == JACO_NETMODE_SERVICE && mode)
			s->network_service = mode + strlen(SERVICE);
		else if (s->network_mode == JACO_NETMODE_SERVICE)
			s->network_mode = JACO_NETMODE_NONE; /* already reported */
		service->network_mode = mode ? mode : service->network_mode;
	}
}

/* Sharing a PID or IPC namespace, like sharing a network, requires the same node.  A service can be
 * colocated with only one other service. */
static void shared_colocate(struct resolve *resolve, struct jaco_service *s, const char *key,
			    const char *mode)
{
	const char *other =
		s->network_mode == JACO_NETMODE_SERVICE ? s->network_service : s->beside;
	const char *name;

	if (!mode || !jaco_str_starts(mode, SERVICE))
		return;
	name = mode + strlen(SERVICE);
	if (strcmp(name, s->name) == 0 || !jaco_resolve_find(resolve, name))
		jaco_resolve_error(resolve, JACO_UNKNOWN_SERVICE, s->pos, s->name, key,
				   "name another service of this file",
				   "there is no other service \"%.63s\" to share with", name);
	else if (other && strcmp(other, name) != 0)
		jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, s->pos, s->name, key,
				   "share everything with one service",
				   "\"%.63s\" and \"%.63s\" may run on different nodes", other,
				   name);
	else if (s->network_mode != JACO_NETMODE_SERVICE)
		s->beside = name;
}

void jaco_resolve_shared(struct resolve *resolve, struct compose_service *service)
{
	struct jaco_service *s = &service->s;
	struct compose_service *target;

	shared_colocate(resolve, s, "ipc", s->ipc);
	shared_colocate(resolve, s, "pid", s->pid);
	if (s->network_mode != JACO_NETMODE_SERVICE)
		return;
	target = jaco_resolve_find(resolve, s->network_service);
	if (!target)
		jaco_resolve_error(resolve, JACO_UNKNOWN_SERVICE, service->network_mode_pos,
				   s->name, "network_mode", "name a service of this file",
				   "service \"%.63s\" does not exist", s->network_service);
	else if (target == service)
		jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, service->network_mode_pos,
				   s->name, "network_mode", "name another service",
				   "the service shares its own network");
	else if (target->s.network_mode == JACO_NETMODE_SERVICE)
		jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, service->network_mode_pos,
				   s->name, "network_mode",
				   "name the service at the end of the chain",
				   "\"%.63s\" itself shares the network of another service",
				   s->network_service);
}
