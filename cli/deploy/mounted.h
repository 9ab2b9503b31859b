/* SPDX-License-Identifier: Apache-2.0
 *
 * mounted.h - looks up what the deployed revision mounts at a path, so that the next revision can
 * use the same kind of mount. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"

/* Fail if the directories of @manifest got their paths without the deployed revision, because it
 * could not be read.  @is_latest: query the leader. */
int mounted_check_deployed(struct cli *cli, const struct jaco_manifest *manifest, bool is_latest,
			   struct jaco_err *err);

/* The warnings about the deployed files, which an earlier apply has printed. */
struct jaco_findings mounted_deployed_warnings(struct cli *cli, const char *deployment);

/* The node that this command runs on; NULL for a remote cluster, or without one. */
const char *mounted_find_own_node(struct cli *cli);

/* That node, if it has files in a writable directory of @manifest; else NULL. */
const char *mounted_find_data_node(struct cli *cli, const struct jaco_manifest *manifest);

/* Add to @req what the plan needs to know about the bind mounts of @resolved. */
void mounted_list_sources(struct cli *cli, const struct jaco_resolved *resolved,
			  struct wire_apply *req);

/* Callbacks for struct jaco_manifest_options; @cli is a struct cli.  A remote cluster is queried
 * only if the command is already connected to it. */
enum jaco_mounted mounted_at(void *cli, const char *deployment, const char *service,
			     const char *target);
const struct jaco_manifest *mounted_deployed(void *cli, const char *deployment);
bool mounted_is_tracked(void *cli, const char *path);

/* For jaco_manifest_options; @ctx is the command. */
size_t mounted_count_servers(void *ctx);
bool mounted_is_shared(void *ctx, const char *path);
bool mounted_is_file(void *ctx, const char *path);
enum jaco_holders mounted_find_holders(void *ctx, const char *path);
