/* SPDX-License-Identifier: Apache-2.0
 *
 * routes.h - derives routes from the labels of other proxies, for jaco routes and jaco import. */
#pragma once

#include "cli/command/cli.h"

/* Translate the compose file's routes for another proxy, add them to the jaco.yaml that the
 * arguments name, and print what cannot be translated.  Adds none if that proxy is itself a service
 * in the file.  Errors: as manifest_resolve(). */
int routes_import(struct cli *cli, struct jaco_err *err);
