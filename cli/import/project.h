/* SPDX-License-Identifier: Apache-2.0
 *
 * project.h - the steps that import one docker compose project, in their order. */
#pragma once

#include "cli/deploy/deploy.h"
#include "cli/import/import_compare.h"
#include "cli/import/old_proxy.h"
#include "cli/import/proxy.h"

#define PROJECT_LABEL "label=com.docker.compose.project"

struct project {
	struct import_project of; /* includes its containers */
	const char *deployment;
	const char *dir, *files, *env_files; /* "a.yaml,b.yaml" */
	const char *options;                 /* options that later commands also need, or "" */
	const char *overlay, *old_overlay;   /* path of jaco.yaml; its text before, NULL: none */
	const struct jaco_manifest *manifest; /* of its files, before the import adds to them */
	struct proxy proxy;
	struct old_proxy old_proxy;
	struct deploy_request request;
};

/* @out->of must already have its containers.  Errors: PATH_NOT_FOUND. */
int project_read(struct cli *cli, struct project *out, struct jaco_err *err);

/* Remember jaco.yaml, and put it back; false: that failed. */
int project_save_overlay(struct cli *cli, struct project *project, struct jaco_err *err);
bool project_restore_overlay(struct cli *cli, const struct project *project);

/* Write jaco.yaml, compare the files with the containers, and find the proxy among @all containers
 * of the engine.  Returns 0 if the import may continue. */
int project_prepare(struct cli *cli, struct project *project, const json_t *all,
		    struct jaco_err *err);

/* Print the plan.  @imported: the projects of this command.  Returns 0 if it can be imported. */
int project_plan(struct cli *cli, struct project *project, const json_t *all,
		 const struct wire_strs *imported, struct jaco_err *err);

/* Returns e.g. "shop_db_1 shop_web_1". */
const char *project_running_names(struct cli *cli, const struct project *project);

/* Stop the containers, and apply the files.  After a failure, each starts the containers again if
 * that is safe. */
int project_stop(struct cli *cli, const struct project *project, struct jaco_err *err);
int project_deploy(struct cli *cli, struct project *project, struct jaco_err *err);
