/* SPDX-License-Identifier: Apache-2.0
 *
 * remedy.h - makes a remedy from a template: its sentence, and its commands as lists of words. */
#pragma once

#include "libjaco/wire/faults.h"

struct jaco_remedy {
	const char *text; /* NULL: there is no remedy */
	struct wire_remedy_command *commands;
	size_t n_commands;
};

/* What the commands of a remedy depend on. */
struct jaco_remedy_scope {
	/* `jaco apply` is for this one; may be NULL.  The files of a copy name the original, which
	 * the command would replace without --preview or --name. */
	const struct wire_deployment *deployment;
	struct jaco_arena *arena;
};

/* Append @template to @remedy.  It has each command in backticks.  A value (model/faults.h) never
 * starts a command or a word. */
void jaco_remedy_add(struct jaco_remedy *remedy, const struct jaco_remedy_scope *scope,
		     const char *template, const char *const *values);

/* Only the sentence of a @template without placeholders. */
const char *jaco_remedy_for(const struct wire_deployment *deployment, const char *template,
			    struct jaco_arena *arena);

/* The registry of @image, as `jaco registry login` takes it.  @image may be NULL. */
const char *jaco_remedy_registry(const char *image, struct jaco_arena *arena);
