/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_publish.c - applies publish: of jaco.yaml, and warns about open databases. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/resolve/resolve.h"
#include "libjaco/model/recipe/recipe.h"

/* A pair names the port as it is written, so two ports can be exchanged.  The first pair for a
 * port wins, and marks it in @is_set. */
static void publish_apply(struct resolve *resolve, struct jaco_service *s, struct jaco_pos pos,
			  const struct jaco_pair *pair, bool *is_set)
{
	uint64_t from, to = 0;
	bool is_valid = jaco_str_to_u64(pair->key, UINT16_MAX, &from) && pair->value &&
			(jaco_str_eq(pair->value, "off") ||
			 (jaco_str_to_u64(pair->value, UINT16_MAX, &to) && to > 0));
	bool is_found = false;

	for (size_t i = 0; is_valid && i < s->n_ports; i++) {
		struct jaco_port *port = &s->ports[i];

		if (port->more || port->written != from)
			continue;
		is_found |= is_set[i];
		if (is_set[i] || port->mode == JACO_PORT_EXPOSED)
			continue;
		is_found = is_set[i] = true;
		port->published = (uint16_t)to;
		port->last = 0;
		port->mode = to ? port->mode : JACO_PORT_EXPOSED;
		port->host_ip = to ? port->host_ip : NULL;
	}
	if (!is_found)
		jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, pos, s->name, "publish",
				   "write {3000: 3001} or {3000: off}",
				   is_valid ? "the service publishes no single port %.20s"
					    : "\"%.20s\" does not map a port to a port or off",
				   pair->key);
}

/* 53/udp is a mistake, and not a port of the deployment 53. */
static bool publish_has_name(const char *key)
{
	const char *slash = strchr(key, '/');
	uint64_t port;

	return slash && slash != key && jaco_str_to_u64(slash + 1, UINT16_MAX, &port);
}

/* A key such as shop-staging/8080 is only for the deployment of that name. */
static void publish_apply_entry(struct resolve *resolve, struct jaco_service *s,
				const struct overlay_service *entry)
{
	struct jaco_arena *arena = resolve->read->arena;
	const char *own = jaco_arena_printf(arena, "%s/", resolve->overlay->deployment ?: "");
	bool *is_set = jaco_arena_alloc_n(arena, s->n_ports + 1, sizeof(*is_set));

	for (size_t i = 0; i < entry->publish.n; i++) {
		struct jaco_pair pair = entry->publish.items[i];

		if (!publish_has_name(pair.key) || !jaco_str_starts(pair.key, own))
			continue;
		pair.key += strlen(own);
		publish_apply(resolve, s, entry->pos, &pair, is_set);
	}
	for (size_t i = 0; i < entry->publish.n; i++)
		if (!publish_has_name(entry->publish.items[i].key))
			publish_apply(resolve, s, entry->pos, &entry->publish.items[i], is_set);
}

void jaco_resolve_publish(struct resolve *resolve, struct jaco_service *s)
{
	for (size_t i = 0; i < s->n_ports; i++)
		s->ports[i].written = s->ports[i].published;
	for (size_t i = 0; !resolve->overlay->preview.of && i < resolve->overlay->n_services; i++) {
		const struct overlay_service *entry = &resolve->overlay->services[i];

		if (jaco_str_eq(entry->name, s->name))
			publish_apply_entry(resolve, s, entry);
	}
}

/* The port may be meant to be open, so --strict accepts the warning. */
void jaco_resolve_warn_published(struct resolve *resolve, const struct jaco_service *s,
				 const struct jaco_port *port)
{
	struct jaco_arena *arena = resolve->read->arena;
	const struct jaco_recipe *recipe = port->host_ip ? NULL : jaco_recipe_find(s);
	struct jaco_finding finding = {
		.severity = JACO_SEVERITY_WARNING,
		.pos = port->pos,
		.path = jaco_arena_printf(arena, "services.%s.ports", s->name),
		.message = "this port opens a database to other machines",
		.remedy = jaco_arena_printf(arena, "to close it, " JACO_PORT_ADVICE, s->name, "",
					    port->written, "off"),
		.detail_key = JACO_DETAIL_IDLE,
		.detail_value = "ports"};

	if (recipe && !recipe->is_sqlite && !jaco_recipe_is_embedded(s, recipe))
		jaco_findings_add(resolve->read->findings, &finding);
}
