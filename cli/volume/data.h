/* SPDX-License-Identifier: Apache-2.0
 *
 * data.h - finds the volumes of deployments, and their nodes. */
#pragma once

#include "cli/command/cli.h"
#include "cli/stream/channel.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/wire.h"

struct data_volume {
	const char *deployment, *name; /* as in the compose file */
	const char *engine_name;
	const struct jaco_directory *directory; /* instead of @engine_name */
	const char *node; /* the node that has it, or the node of a replica that uses it */
	bool exists;
	bool has_copies;                      /* its services use it on several nodes, or may */
	size_t n_nodes;                       /* nodes with a separate volume of this name */
	const struct jaco_manifest *manifest; /* of the current revision */
};

/* Look up @ref, such as "shop/data".  Errors: DEPLOYMENT_NOT_FOUND, PATH_NOT_FOUND; UNAVAILABLE -
 * no node has or needs it; CONFLICT - several nodes have it, and --node does not select one. */
int data_find(struct cli *cli, const char *ref, struct data_volume *out, struct jaco_err *err);

/* The same, but @ref may also be a directory next to the compose file. */
int data_find_movable(struct cli *cli, const char *ref, struct data_volume *out,
		      struct jaco_err *err);

/* Check that @volume is on one node, or that --node selects one.  Errors: CONFLICT. */
int data_check_single(struct cli *cli, const struct data_volume *volume, struct jaco_err *err);

/* Check that @volume is not on a file server, which only its engine may know.
 * Errors: CONFLICT - with advice on how to copy the files. */
int data_check_local(struct cli *cli, const struct data_volume *volume, struct jaco_err *err);
