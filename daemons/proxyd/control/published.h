/* SPDX-License-Identifier: Apache-2.0
 *
 * published.h - fills the part of the tables that says which ports this host listens on. */
#pragma once

#include "daemons/proxyd/control/tables.h"

/* Fill in out->ports and out->default_http; out->backends must already be set. */
void published_read(const struct jaco_view *view, const struct jaco_config *config,
		    const char *host, struct jaco_arena *arena, struct tables *out);
