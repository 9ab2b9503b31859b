/* SPDX-License-Identifier: Apache-2.0
 *
 * data.h - finds (lookup.c) and replaces (replace.c) the volumes of deployments. */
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
	struct wire_revision revision;        /* the current revision */
	const struct jaco_manifest *manifest; /* of that revision */
};

/* Look up @ref, such as "shop/data".  Errors: DEPLOYMENT_NOT_FOUND, PATH_NOT_FOUND; UNAVAILABLE -
 * no node has or needs it; CONFLICT - several nodes have it, and --node does not select one. */
int data_find(struct cli *cli, const char *ref, struct data_volume *out, struct jaco_err *err);

/* The same, but @ref may also be a directory next to the compose file. */
int data_find_movable(struct cli *cli, const char *ref, struct data_volume *out,
		      struct jaco_err *err);

/* Check that a new volume on one node can take the place of @volume.  Errors: CONFLICT - it is on a
 * file server, or on several nodes of which --node selects none. */
int data_check_replace(struct cli *cli, const struct data_volume *volume, struct jaco_err *err);

struct data_change {
	struct wire_pair *pairs; /* compose name -> new engine name */
	size_t n;
	const char *node; /* move the services that use them to this node; NULL: do not move */
	const char *why;
};

/* Try @change in a dry run.  Errors: those of an apply. */
int data_check_change(struct cli *cli, const struct data_volume *volume,
		      const struct data_change *change, struct jaco_err *err);

/* Apply @change to the latest revision.  Errors: CONFLICT - the deployment keeps changing. */
int data_apply_change(struct cli *cli, const struct data_volume *volume,
		      const struct data_change *change, struct jaco_err *err);

/* Check that an archive may replace the contents of @asked; a volume on a file server may not be
 * replaced.  Errors: CONFLICT - with advice on how to copy the files. */
int data_check_import(struct cli *cli, const struct data_volume *asked, struct jaco_err *err);
