/* SPDX-License-Identifier: Apache-2.0
 *
 * published.h - fills the part of the tables that says which ports this host listens on. */
#pragma once

#include "daemons/proxyd/control/tables.h"

/* Fill in out->ports and out->default_http, from out->ways and out->backends. */
void published_read(const struct jaco_config *config, const char *host, struct jaco_arena *arena,
		    struct tables *out);
