/* SPDX-License-Identifier: Apache-2.0
 *
 * published.h - derives this host's listeners from the cluster's published ports.
 *
 * A single port gets one listener per address family, and a range gets one in total.  A range skips
 * ports that the ingress or another, concurrently written record already uses.  Pure. */
#pragma once

#include "daemons/proxyd/control/tables.h"

/* Fill in out->ports and out->default_http; out->backends must already be set. */
void published_read(const struct jaco_view *view, const struct jaco_config *config,
		    const char *host, struct jaco_arena *arena, struct tables *out);
