/* SPDX-License-Identifier: Apache-2.0
 *
 * inventory.h - lists the volumes on the nodes.  It queries them directly, because their published
 * listings lack a volume that docker compose has just created.  For a node that does not respond,
 * it uses the last published listing. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

struct inventory_node {
	const char *node;
	const struct wire_obs_volumes *volumes;
};

struct inventory {
	struct inventory_node *v;
	size_t n;
};

/* Query the nodes in @view.  The result is copied to the arena of @cli. */
struct inventory inventory_query(struct cli *cli, const struct jaco_view *view);

/* What the next two need in their view. */
extern const char *const inventory_prefixes[];

/* The last published listings of all nodes, without querying them. */
struct inventory inventory_cached(struct cli *cli, const struct jaco_view *view);

/* True if any node has @volume, created by a deployment of this cluster or by docker compose.  Any
 * other volume of that name is unrelated, or left over from an earlier cluster. */
bool inventory_has_managed(const struct inventory *seen, const char *volume);

/* The deployment name for compose project @name: "My_shop" becomes "my-shop". */
const char *inventory_deployment_name(struct cli *cli, const char *name);

struct inventory_users {
	const char *names;  /* "a, b", or "" */
	const char *server; /* "nfs" etc. if remote; NULL if local.  Not set with @is_stopping */
	bool exists;        /* the node has the volume.  Not set with @is_stopping */
};

/* Find the non-JACO containers that use @volume on @node, and where its data is stored.  With
 * @is_stopping, also stop them and disable their automatic restart. */
int inventory_users(struct cli *cli, const char *node, const char *volume, bool is_stopping,
		    struct inventory_users *out, struct jaco_err *err);

/* The replicas on @node that write to anonymous volumes: "shop-db-0, shop-kv-0", or "".  Covers
 * those that a drain would move.  The compose file may not list these volumes, since images declare
 * some. */
const char *inventory_anonymous_users(struct cli *cli, const struct jaco_view *view,
				      const char *node);
