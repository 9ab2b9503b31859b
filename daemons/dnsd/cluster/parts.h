/* SPDX-License-Identifier: Apache-2.0
 *
 * parts.h - keeps the names of each deployment in a table of their own, so that a change rebuilds
 * only that one.
 *
 * Some deployments share the common table instead: members of shared networks, and those with their
 * own DNS servers or with subnets outside the pool.  Pure, like scopes.h. */
#pragma once

#include <sys/queue.h>

#include "daemons/dnsd/cluster/scopes.h"

struct part {
	LIST_ENTRY(part) link;
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	uint64_t round; /* the last update that read it */
	struct scopes_memory memory;
	uint8_t digest[JACO_SHA256_BYTES];
	bool is_common;
	struct zone_table *table; /* NULL: it is common, or could not be built */
	int64_t hold_until_ms;    /* 0: no replica is held */
	struct jaco_arena arena;  /* of the lists below */
	struct scopes_listener *listeners;
	size_t n_listeners;
	struct scopes_ack *draining;
	size_t n_draining;
};

/* Zero-initialized: empty. */
struct parts {
	LIST_HEAD(, part) list;
	struct jaco_strmap by_name;
	struct zone_directory directory;
	struct zone_table *common;
	bool is_common_stale;
	struct zone_table **replaced; /* listeners may use them until the next update */
	size_t n_replaced, cap_replaced;
	uint64_t round, n_built;
	uint32_t serial;
};

struct parts_input {
	const struct jaco_view *view;
	const char *host;
	int64_t now_ms;
	const char *alias_zone; /* NULL: none */
	const struct jaco_netmatch *pool;
	size_t n_pool;
	bool is_forced; /* rebuild even the tables whose names are unchanged */
};

/* Read the deployments in @changes again.  Returns 1 if a table or a listener has changed, else 0.
 * Errors: those of zone_table_build(); the other tables are updated all the same. */
int parts_update(struct parts *parts, const struct jaco_changes *changes,
		 const struct parts_input *in, struct jaco_err *err);

/* The zone that a listener of @part serves; NULL: none. */
const struct zone *parts_find_zone(const struct parts *parts, const struct part *part,
				   const char *network);

void parts_fini(struct parts *parts);
