/* SPDX-License-Identifier: Apache-2.0
 *
 * manifest.h - a deployment's files, as the options of a command name them. */
#pragma once

#include <jansson.h>

#include "cli/command/cli.h"
#include "cli/image/bundle.h"
#include "libjaco/model/manifest/manifest.h"

/* Which files to read, and how. */
struct manifest_request {
	const char *path;           /* of jaco.yaml */
	const char *name, *preview; /* may be NULL */
	struct jaco_strings compose_paths, env_files, set, profiles;
	bool is_strict, has_host_env;
	enum bundle_mode bundles;
	bool is_building;                /* only to see what there is to build, or was */
	const struct jaco_builts *built; /* after that: each service and its image */
	bool is_reused;                  /* those are the images of the current revision */
	bool is_for_cluster;             /* the result goes to deploy.apply */
	bool is_imported;                /* docker compose has run the files on this machine */
	struct jaco_pairs kept_paths;    /* see jaco_manifest_options */
	bool has_warned_of_profiles;
};

/* For @path: a jaco.yaml or its directory; NULL: the current directory. */
struct manifest_request manifest_request_at(struct cli *cli, const char *path);

/* From the first argument and --jaco, --compose, --env-file, --set, --host-env, --profile, --name,
 * --preview and --strict. */
struct manifest_request manifest_request_parse(struct cli *cli);

int manifest_read(struct cli *cli, const char *path, struct jaco_document *out,
		  struct jaco_err *err);

/* Later readings of this command find @text at @path, whatever is there. */
const struct cli_file *manifest_keep(struct cli *cli, const char *path,
				     const struct jaco_buf *text);

/* When there is no file at @path: read it as one that only names the deployment, after its
 * directory. */
void manifest_assume(struct cli *cli, const char *path);

/* Read the files.  Memory is the command's.  Errors: as jaco_manifest_resolve(). */
int manifest_resolve(struct cli *cli, const struct manifest_request *request,
		     struct jaco_findings *findings, struct jaco_resolved *out,
		     struct jaco_err *err);

/* The same for who applies it, now or later: what has no room in the store is an error too
 * (libjaco/wire/fits.h).  @findings starts empty, since an apply may resolve its files again. */
int manifest_resolve_fitting(struct cli *cli, const struct manifest_request *request,
			     struct jaco_findings *findings, struct jaco_resolved *out,
			     struct jaco_err *err);

/* Findings on standard error, warnings unless -q or a format for programs. */
void manifest_print(const struct cli *cli, struct jaco_findings *findings);

/* Findings of files that are refused, on standard error and, for programs, as one document.  What
 * is left of @err is "@what, 2 errors".  Returns what the command returns. */
int manifest_refuse(struct cli *cli, struct jaco_findings *findings, const char *what,
		    struct jaco_err *err);

/* A document as JSON; release it. */
json_t *manifest_tree_json(const struct jaco_yaml_node *node);

/* The server reads the resolved document and says where in it: make that the place in the files
 * that people wrote, in the text and in the details of @err. */
void manifest_relocate(const struct jaco_resolved *resolved, struct jaco_err *err);
