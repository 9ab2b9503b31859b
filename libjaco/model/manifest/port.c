/* SPDX-License-Identifier: Apache-2.0
 *
 * port.c - compares and formats published ports and port ranges. */
#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/service.h"

static uint16_t port_last(const struct jaco_port *port)
{
	return (uint16_t)(port->published + port->more);
}

uint16_t jaco_port_shared(const struct jaco_port *a, const struct jaco_port *b)
{
	uint16_t first = JACO_MAX(a->published, b->published);

	return a->proto == b->proto && first <= JACO_MIN(port_last(a), port_last(b)) ? first : 0;
}

const char *jaco_port_text(uint16_t first, uint16_t more, struct jaco_arena *arena)
{
	return more ? jaco_arena_printf(arena, "%u-%u", first, first + more)
		    : jaco_arena_printf(arena, "%u", first);
}

bool jaco_port_is_loopback(const struct jaco_port *port)
{
	return jaco_str_eq(port->host_ip, "::1") ||
	       (port->host_ip && jaco_str_starts(port->host_ip, "127."));
}
