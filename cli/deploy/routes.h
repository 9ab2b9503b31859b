/* SPDX-License-Identifier: Apache-2.0
 *
 * routes.h - derives routes from the labels of other proxies, for jaco routes and jaco import. */
#pragma once

#include "cli/deploy/manifest.h"
#include "libjaco/model/manifest/yaml/yaml.h"

/* Translate the compose file's routes for another proxy, add them to the jaco.yaml of
 * @files, and print what cannot be translated.  Adds none if that proxy is itself a service
 * in the file.  The list @known, unless it is NULL, is added instead: it comes from the proxy's own
 * configuration, which may have rules that no label shows.
 * Errors: as manifest_resolve(). */
int routes_import(struct cli *cli, const struct manifest_request *files,
		  struct jaco_yaml_node *known, struct jaco_err *err);
