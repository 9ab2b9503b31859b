/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_links.c - what services say about each other: names, dependencies, shared namespaces,
 * networks. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/resolve/resolve.h"
#include "libjaco/model/name.h"

static void add_dns_name(struct resolve *resolve, struct jaco_service *s, const char *name)
{
	if (strcmp(name, s->name) != 0)
		jaco_strings_add(resolve->read->arena, &s->dns_names, name);
}

void jaco_resolve_names(struct resolve *resolve)
{
	struct compose_doc *doc = resolve->compose;

	for (size_t i = 0; i < doc->n_services; i++) {
		struct compose_service *service = doc->services[i];

		if (service->container_name && jaco_name_is_dns(service->container_name))
			add_dns_name(resolve, &service->s, service->container_name);
		/* the engine's own resolver knows it too, since version 25 */
		if (service->s.hostname && jaco_name_is_dns(service->s.hostname) &&
		    !jaco_resolve_find(resolve, service->s.hostname))
			add_dns_name(resolve, &service->s, service->s.hostname);
		for (size_t j = 0; j < service->n_links; j++) {
			const struct compose_link *link = &service->links[j];
			struct compose_service *target = jaco_resolve_find(resolve, link->service);

			if (!target)
				jaco_resolve_error(
					resolve, JACO_UNKNOWN_SERVICE, link->pos, service->s.name,
					"links", "name a service of this file",
					"linked service \"%.63s\" does not exist", link->service);
			else if (link->alias && jaco_name_is_dns(link->alias))
				add_dns_name(resolve, &target->s, link->alias);
			else if (link->alias)
				jaco_resolve_warn(resolve, link->pos, service->s.name, "links",
						  "\"%.63s\" is not a DNS name, so \"%.63s\" "
						  "cannot be found by it",
						  link->alias, link->service);
			service->s.has_link_alias |=
				link->alias && strcmp(link->alias, link->service) != 0;
		}
	}
	for (size_t i = 0; i < doc->n_services; i++)
		jaco_strings_sort(&doc->services[i]->s.dns_names, true);
}

/* -- dependencies ------------------------------------------------------------------------- */

static size_t index_of(const struct resolve *resolve, const char *name)
{
	struct compose_service **found = jaco_resolve_place(resolve, name);

	return found ? (size_t)(found - resolve->compose->services) : SIZE_MAX;
}

/* Remove services whose dependencies are all removed until nothing changes; what is left sits on a
 * cycle or behind one (Kahn 1962).  Says of each service whether it is removed. */
static bool *settle(struct resolve *resolve, bool *out_is_all)
{
	struct compose_doc *doc = resolve->compose;
	bool *is_done = jaco_arena_alloc_n(resolve->read->arena, doc->n_services + 1, sizeof(bool));
	size_t n_done = 0;
	size_t n_before;

	do {
		n_before = n_done;
		for (size_t i = 0; i < doc->n_services; i++) {
			const struct jaco_service *s = &doc->services[i]->s;
			bool is_free = !is_done[i];

			for (size_t j = 0; j < s->n_depends_on && is_free; j++) {
				size_t on = index_of(resolve, s->depends_on[j].service);

				is_free = on == SIZE_MAX || on == i || is_done[on];
			}
			is_done[i] |= is_free;
			n_done += is_free;
		}
	} while (n_done > n_before);
	*out_is_all = n_done == doc->n_services;
	return is_done;
}

static void find_cycles(struct resolve *resolve)
{
	struct compose_doc *doc = resolve->compose;
	bool is_all;
	const bool *is_done = settle(resolve, &is_all);

	for (size_t i = 0; i < doc->n_services && !is_all; i++) {
		const struct jaco_service *s = &doc->services[i]->s;

		for (size_t j = 0; j < s->n_depends_on && !is_done[i]; j++) {
			size_t on = index_of(resolve, s->depends_on[j].service);

			if (on == SIZE_MAX || is_done[on])
				continue;
			jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, s->depends_on[j].pos,
					   s->name, "depends_on", "break the cycle",
					   "\"%.63s\" and \"%.63s\" have a circular dependency",
					   s->name, s->depends_on[j].service);
			break;
		}
	}
}

/* -- what only gives an order ------------------------------------------------------------- */

#define IMPLIED_MAX 64 /* dependencies of a service that fit into its record */

/* Who is linked to, shared with or mounted from starts first, if it is to run at all. */
static void imply(struct resolve *resolve, struct jaco_service *s, const char *on,
		  struct jaco_pos pos)
{
	struct jaco_dependency dependency = {.service = on, .pos = pos, .is_implied = true};

	if (strcmp(on, s->name) == 0 || !jaco_resolve_find(resolve, on) ||
	    s->n_depends_on >= IMPLIED_MAX)
		return;
	if (JACO_FIND(s->depends_on, s->n_depends_on, .service, on))
		return;
	s->depends_on[s->n_depends_on++] = dependency;
}

static void imply_all(struct resolve *resolve, struct compose_service *service)
{
	struct jaco_service *s = &service->s;
	struct jaco_dependency *list;

	if (s->n_depends_on >= IMPLIED_MAX)
		return;
	list = jaco_arena_alloc_n(resolve->read->arena, IMPLIED_MAX, sizeof(*list));
	if (s->n_depends_on)
		memcpy(list, s->depends_on, s->n_depends_on * sizeof(*list));
	s->depends_on = list;
	for (size_t i = 0; i < service->n_links; i++)
		imply(resolve, s, service->links[i].service, service->links[i].pos);
	for (size_t i = 0; i < service->n_volumes_from; i++)
		imply(resolve, s, service->volumes_from[i].service, service->volumes_from[i].pos);
	if (s->network_mode == JACO_NETMODE_SERVICE)
		imply(resolve, s, s->network_service, service->network_mode_pos);
	if (s->beside)
		imply(resolve, s, s->beside, s->pos);
	JACO_SORT(s->depends_on, s->n_depends_on, service);
}

/* Links in a circle are no mistake: their services then start in any order. */
static void drop_implied_circles(struct resolve *resolve)
{
	struct compose_doc *doc = resolve->compose;
	bool is_all;
	const bool *is_done = settle(resolve, &is_all);

	for (size_t i = 0; i < doc->n_services && !is_all; i++) {
		struct jaco_service *s = &doc->services[i]->s;
		size_t kept = 0;

		for (size_t j = 0; j < s->n_depends_on; j++) {
			size_t on = index_of(resolve, s->depends_on[j].service);

			if (!s->depends_on[j].is_implied || is_done[i] || is_done[on])
				s->depends_on[kept++] = s->depends_on[j];
		}
		s->n_depends_on = kept;
	}
}

static void check_dependencies(struct resolve *resolve, struct jaco_service *s)
{
	size_t kept = 0;

	for (size_t i = 0; i < s->n_depends_on; i++) {
		struct jaco_dependency *dependency = &s->depends_on[i];
		struct compose_service *target = jaco_resolve_find(resolve, dependency->service);

		if (strcmp(dependency->service, s->name) == 0) {
			jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, dependency->pos,
					   s->name, "depends_on", "remove it",
					   "the service depends on itself");
			continue;
		}
		if (!target && !dependency->required)
			continue;
		if (!target) {
			jaco_resolve_error(resolve, JACO_UNKNOWN_SERVICE, dependency->pos, s->name,
					   "depends_on", "name a service of this file",
					   "service \"%.63s\" does not exist", dependency->service);
			continue;
		}
		if (dependency->condition == JACO_CONDITION_COMPLETED)
			target->s.is_one_shot = true;
		else
			target->s.is_needed = true;
		target->s.must_be_healthy |= dependency->condition == JACO_CONDITION_HEALTHY;
		s->depends_on[kept++] = *dependency;
	}
	s->n_depends_on = kept;
}

void jaco_resolve_dependencies(struct resolve *resolve)
{
	for (size_t i = 0; i < resolve->compose->n_services; i++) {
		check_dependencies(resolve, &resolve->compose->services[i]->s);
		jaco_resolve_shared(resolve, resolve->compose->services[i]);
	}
	for (size_t i = 0; i < resolve->compose->n_services; i++)
		imply_all(resolve, resolve->compose->services[i]);
	drop_implied_circles(resolve);
	find_cycles(resolve);
}

/* -- networks ----------------------------------------------------------------------------- */

static const struct compose_network *find_declared(const struct compose_doc *doc, const char *name)
{
	return JACO_FIND(doc->networks, doc->n_networks, .n.name, name);
}

static void use_network(struct resolve *resolve, const struct jaco_service *s,
			const struct jaco_attachment *attachment)
{
	struct jaco_manifest *manifest = resolve->manifest;
	const struct compose_network *declared =
		find_declared(resolve->compose, attachment->network);
	struct jaco_network network = {.name = attachment->network, .pos = attachment->pos};

	if (JACO_FIND(manifest->networks, manifest->n_networks, .name, attachment->network))
		return;
	if (declared)
		network = declared->n;
	else if (strcmp(attachment->network, JACO_DEFAULT_NETWORK) != 0)
		jaco_resolve_warn(resolve, attachment->pos, s->name, "networks",
				  "network \"%.63s\" is not declared: declared implicitly",
				  attachment->network);
	manifest->networks[manifest->n_networks++] = network;
}

static const struct overlay_service *overlay_of(const struct resolve *resolve, const char *name,
						size_t *out_index)
{
	for (size_t i = 0; i < resolve->overlay->n_services; i++)
		if (strcmp(resolve->overlay->services[i].name, name) == 0) {
			*out_index = i;
			return &resolve->overlay->services[i];
		}
	return NULL;
}

static bool is_known_network(const struct resolve *resolve, const char *name)
{
	if (strcmp(name, JACO_DEFAULT_NETWORK) == 0 || find_declared(resolve->compose, name))
		return true;
	for (size_t i = 0; i < resolve->compose->n_services; i++) {
		const struct jaco_service *s = &resolve->compose->services[i]->s;

		if (JACO_FIND(s->attachments, s->n_attachments, .network, name))
			return true;
	}
	return false;
}

/* The overlay's list replaces the set; aliases written in compose stay with their network. */
static void override_networks(struct resolve *resolve, struct jaco_service *s,
			      const struct overlay_service *overlay, size_t overlay_index)
{
	struct jaco_attachment *list =
		jaco_arena_alloc_n(resolve->read->arena, overlay->networks.n + 1, sizeof(*list));
	size_t kept = 0;

	for (size_t i = 0; i < overlay->networks.n; i++) {
		const char *name = overlay->networks.items[i];

		if (!is_known_network(resolve, name)) {
			jaco_findings_error(resolve->read->findings, JACO_UNKNOWN_NETWORK,
					    overlay->networks_pos,
					    jaco_arena_printf(resolve->read->arena,
							      "services[%zu].networks",
							      overlay_index),
					    "declare it in the compose file",
					    "network \"%.63s\" is not in the compose file", name);
			continue;
		}
		list[kept] =
			(struct jaco_attachment){.network = name, .pos = overlay->networks_pos};
		for (size_t j = 0; j < s->n_attachments; j++)
			if (strcmp(s->attachments[j].network, name) == 0)
				list[kept] = s->attachments[j];
		kept++;
	}
	s->attachments = list;
	s->n_attachments = kept;
}

static void attach_default(struct resolve *resolve, struct jaco_service *s)
{
	s->attachments = jaco_arena_alloc(resolve->read->arena, sizeof(*s->attachments));
	s->attachments[0] =
		(struct jaco_attachment){.network = JACO_DEFAULT_NETWORK, .pos = s->pos};
	s->n_attachments = 1;
}

void jaco_resolve_networks(struct resolve *resolve)
{
	struct compose_doc *doc = resolve->compose;
	struct jaco_manifest *manifest = resolve->manifest;

	manifest->networks =
		jaco_arena_alloc_n(resolve->read->arena, JACO_NETWORKS_PER_DEPLOYMENT,
				   sizeof(*manifest->networks));
	for (size_t i = 0; i < doc->n_services; i++) {
		struct compose_service *service = doc->services[i];
		struct jaco_service *s = &service->s;
		size_t overlay_index = 0;
		const struct overlay_service *overlay =
			overlay_of(resolve, s->name, &overlay_index);

		if (s->network_mode != JACO_NETMODE_NETWORKS) {
			if (service->has_networks_key)
				jaco_resolve_error(
					resolve, JACO_VALIDATION_FAILED, service->network_mode_pos,
					s->name, "network_mode", "keep one of them",
					"network_mode %.40s and networks cannot be used together",
					service->network_mode);
			s->n_attachments = 0;
			continue;
		}
		if (overlay && overlay->networks.n)
			override_networks(resolve, s, overlay, overlay_index);
		if (s->n_attachments == 0)
			attach_default(resolve, s);
		for (size_t j = 0; j < s->n_attachments; j++) {
			if (manifest->n_networks >= JACO_NETWORKS_PER_DEPLOYMENT &&
			    !JACO_FIND(manifest->networks, manifest->n_networks, .name,
				       s->attachments[j].network)) {
				jaco_resolve_error(resolve, JACO_LIMIT_EXCEEDED,
						   s->attachments[j].pos, s->name, "networks",
						   "use fewer networks",
						   "more than %d networks in one deployment",
						   JACO_NETWORKS_PER_DEPLOYMENT);
				return;
			}
			use_network(resolve, s, &s->attachments[j]);
		}
	}
	JACO_SORT(manifest->networks, manifest->n_networks, name);
}

void jaco_resolve_sockets(struct resolve *resolve)
{
	for (size_t i = 0; i < resolve->compose->n_services; i++) {
		const struct jaco_service *s = &resolve->compose->services[i]->s;

		for (size_t k = 0; k < s->n_mounts; k++)
			if (s->mounts[k].type == JACO_MOUNT_BIND &&
			    (jaco_str_ends(s->mounts[k].source, "/docker.sock") ||
			     jaco_str_ends(s->mounts[k].source, "/podman.sock")))
				jaco_resolve_warn(
					resolve, s->mounts[k].pos, s->name, "volumes",
					"the engine's socket shows only the containers of "
					"one node, with other names and labels than docker "
					"compose gives them; if the service manages containers, "
					"keep them on its node with hosts: in jaco.yaml");
	}
}
