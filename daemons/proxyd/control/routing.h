/* SPDX-License-Identifier: Apache-2.0
 *
 * routing.h - builds the workers' route table from the cluster state (tables.h).
 *
 * Pure: only reads the view. */
#pragma once

#include "daemons/proxyd/control/tables.h"

typedef uint64_t routing_id_fn(enum tables_protocol protocol, const char *address);

/* Skips unusable routes, and unusable header rules and passwords within a route.  @out_rejected
 * counts everything skipped, and @err describes the last. */
struct route_table *routing_build(const struct jaco_view *view, const struct tables *tables,
				  const char *host, const struct jaco_netmatch *trusted,
				  size_t n_trusted, uint64_t generation, routing_id_fn *id,
				  size_t *out_rejected, struct jaco_err *err);
