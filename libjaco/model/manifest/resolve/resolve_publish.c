/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_publish.c - applies publish: of jaco.yaml, which changes or closes published ports. */
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/resolve/resolve.h"

/* Returns false if @port is not the one that @pair names. */
static bool publish_change(struct jaco_port *port, const struct jaco_pair *pair, uint16_t to)
{
	uint64_t from;

	if (port->mode == JACO_PORT_EXPOSED || port->more ||
	    !jaco_str_to_u64(pair->key, UINT16_MAX, &from) || from != port->published)
		return false;
	port->published = to;
	port->last = 0;
	if (!to) {
		port->mode = JACO_PORT_EXPOSED;
		port->host_ip = NULL;
	}
	return true;
}

/* All pairs refer to the ports as written, so two can be exchanged. */
void jaco_resolve_publish(struct resolve *resolve, struct jaco_service *s,
			  const struct overlay_service *overlay)
{
	bool *is_changed = jaco_arena_alloc_n(resolve->read->arena, s->n_ports + 1, sizeof(bool));

	for (size_t i = 0; overlay && !resolve->overlay->preview.of && i < overlay->publish.n;
	     i++) {
		const struct jaco_pair *pair = &overlay->publish.items[i];
		uint64_t to = 0;
		bool is_valid = jaco_str_eq(pair->value, "off") ||
				(jaco_str_to_u64(pair->value, UINT16_MAX, &to) && to > 0);
		bool is_found = false;

		for (size_t k = 0; is_valid && k < s->n_ports; k++)
			if (!is_changed[k] && publish_change(&s->ports[k], pair, (uint16_t)to))
				is_found = is_changed[k] = true;
		if (!is_found)
			jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, overlay->pos, s->name,
					   "publish", "write {3000: 3001} or {3000: off}",
					   is_valid ? "the service does not publish port %.20s"
						    : "\"%.20s\" is neither a port nor off",
					   is_valid ? pair->key : pair->value);
	}
}
