/* SPDX-License-Identifier: Apache-2.0
 *
 * single.h - makes the shell commands that replace a single database in a running server. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/base/arena.h"
#include "libjaco/model/manifest/service.h"

/* Exit status of a step that has changed nothing, and would fail again. */
#define JACO_SINGLE_REFUSED 82

/* Begins the id of a copy: the content that a restore has replaced. */
#define JACO_SINGLE_COPY "before-"

struct jaco_single {
	const char *recipe, *database;
	uint64_t id, started_ms; /* of the operation */
	const char *earlier;     /* id of the copy that it returns to; NULL: it loads a backup */
	bool is_repeated;
};

/* Can the database @name be restored alone from the backups of @backup, whose server is @service?
 * @service may be NULL.  Errors: VALIDATION_FAILED. */
int jaco_single_check(const struct jaco_backup *backup, const struct jaco_service *service,
		      const char *name, struct jaco_err *err);

/* Is @id, which may be NULL, that of a copy and not of a backup? */
bool jaco_single_is_copy(const char *id);

/* The id of the copy that the operation keeps. */
const char *jaco_single_name_copy(const struct jaco_single *single, struct jaco_arena *arena);

/* The name of the database that it loads. */
const char *jaco_single_name_aside(const struct jaco_single *single, struct jaco_arena *arena);

/* The id of the copy whose name begins @line, which the step "copies" has printed; or NULL. */
const char *jaco_single_read_copy(const char *line, struct jaco_arena *arena);

/* The command for a @step of single.sh: sh -c SCRIPT sh ARGUMENT... */
struct jaco_strings jaco_single_command(const struct jaco_single *single, const char *step,
					struct jaco_arena *arena);

/* Embedded by the build. */
extern const char single_single_sh[], single_single_mysql_sh[], single_single_postgres_sh[];
