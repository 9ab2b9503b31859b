/* SPDX-License-Identifier: Apache-2.0
 *
 * vars.h - variables for interpolation: names to values, with an outer set behind an inner one.
 *
 * Pure.  Everything lives in the arena given to jaco_vars_init(); jaco_vars_fini() releases only
 * the hash table. */
#pragma once

#include <stdbool.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/strmap.h"
#include "libjaco/model/manifest/service.h"

/* Where an env file sets a variable. */
struct jaco_vars_line {
	const char *file;
	const char *written; /* its text, if that has other variables; else NULL */
	bool is_kept;        /* the file is missing, and the cluster has provided the value */
};

struct jaco_vars {
	struct jaco_arena *arena;
	struct jaco_strmap entries; /* name -> value */
	const struct jaco_vars *outer; /* asked first: what the caller set wins over a file */
	struct jaco_vars_beside *beside; /* asked next, before its own entries; may be NULL */
	const struct jaco_vars *last;    /* when no set of the chain has it; may be NULL */
	struct jaco_strmap lines;        /* name -> struct jaco_vars_line */
	const char *(*find)(void *ctx, const char *name); /* instead of entries; may be NULL */
	void *ctx;
};

#define JACO_VARS_ASKED_SHOWN 3

/* Names that were asked for, and the first of them for people. */
struct jaco_vars_asked {
	struct jaco_strmap names;
	const char *first[JACO_VARS_ASKED_SHOWN];
};

/* A file that nobody has named.  Of what it sets the caller's environment has the last word, as
 * with docker compose; what it does not set is not looked for there. */
struct jaco_vars_beside {
	struct jaco_vars vars;
	struct jaco_vars shell;            /* the caller's environment; borrowed */
	struct jaco_vars_asked file, over; /* answered by the file, and by the environment */
	struct jaco_vars_asked missed;     /* not answered */
};

#define JACO_VARS_INIT(arena_) ((struct jaco_vars){.arena = (arena_)})

/* Later wins.  Texts are copied. */
void jaco_vars_set(struct jaco_vars *vars, const char *name, const char *value);

/* The same for a line of a file.  The texts of @line are borrowed. */
void jaco_vars_set_line(struct jaco_vars *vars, const char *name, const char *value,
			struct jaco_vars_line line);

/* "K=V"; a text without "=" is ignored and answers false. */
bool jaco_vars_set_pair(struct jaco_vars *vars, const char *pair);

/* NULL when unset; "" when set and empty. */
const char *jaco_vars_get(const struct jaco_vars *vars, const char *name);

/* Own entries only, sorted. */
struct jaco_pairs jaco_vars_list(const struct jaco_vars *vars, struct jaco_arena *arena);

void jaco_vars_beside_fini(struct jaco_vars_beside *beside);
void jaco_vars_fini(struct jaco_vars *vars);
#define jaco_vars_cleanup jaco_vars_fini
