/* SPDX-License-Identifier: Apache-2.0
 *
 * routes.h - derives routes from the labels of other proxies, for jaco routes and jaco import. */
#pragma once

#include "cli/deploy/manifest.h"

/* Translate the compose file's routes for another proxy, add them to the jaco.yaml of
 * @files, and print what cannot be translated.  Adds none if that proxy is itself a service
 * in the file.  Errors: as manifest_resolve(). */
int routes_import(struct cli *cli, const struct manifest_request *files, struct jaco_err *err);
