/* SPDX-License-Identifier: Apache-2.0
 *
 * stack_file.h - generates a stack's compose file from Docker Swarm's service specs.
 *
 * Pure: converts the JSON of `docker service inspect` to a compose document.  See Docker Engine
 * API, "ServiceSpec", and the Compose Specification. */
#pragma once

#include <jansson.h>

struct stack_file {
	const char *name;       /* the stack's name, which prefixes its objects' names */
	const char *deployment; /* the JACO deployment's name */
	const json_t *networks; /* `docker network inspect` */
	/* output: the sections of the document; @others is the networks section */
	json_t *services, *volumes, *configs, *secrets, *others;
	json_t *names; /* output: Swarm's name for each config */
};

/* Returns a new reference to the document.  It omits the contents of configs and secrets, and
 * refers to files of the same names in configs/ and secrets/. */
json_t *stack_file_render(const struct stack_file *stack, const json_t *services);

/* Strip the stack prefix: "shop_db" in stack shop becomes "db". */
const char *stack_file_short(const char *stack, const char *name);
