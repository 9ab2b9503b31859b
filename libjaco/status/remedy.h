/* SPDX-License-Identifier: Apache-2.0
 *
 * remedy.h - makes the commands of a remedy name their target. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/wire/wire.h"

/* Say in which directory to run the `jaco apply` of @remedy.  If @deployment is a copy, also add
 * --preview or --name: its files name the original, which the bare command would replace.  Both
 * may be NULL. */
const char *jaco_remedy_for(const struct wire_deployment *deployment, const char *remedy,
			    struct jaco_arena *arena);

/* The registry of @image, as `jaco registry login` takes it.  @image may be NULL. */
const char *jaco_remedy_registry(const char *image, struct jaco_arena *arena);
