/* SPDX-License-Identifier: Apache-2.0
 *
 * routes_insert.h - adds routes to the text of a jaco.yaml and leaves the rest unchanged. */
#pragma once

#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/manifest/yaml/yaml.h"

/* Append @node in flow style: "{domain: shop.example.com, service: web, port: 80}". */
void routes_add_flow(struct jaco_buf *out, const struct jaco_yaml_node *node);

/* Write @jaco to @out with @routes appended to its existing routes, in the file's own style.
 * Errors: VALIDATION_FAILED - the routes cannot be inserted. */
int routes_insert(const struct jaco_document *jaco, const struct jaco_yaml_node *routes,
		  struct jaco_arena *arena, struct jaco_buf *out, struct jaco_err *err);
