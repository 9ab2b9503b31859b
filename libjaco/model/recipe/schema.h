/* SPDX-License-Identifier: Apache-2.0
 *
 * schema.h - says whose schema a node can read, and whether that shows what a migration has done.
 *
 * Pure.  jaco_recipe_schema() has the command. */
#pragma once

#include "libjaco/base/strmap.h"
#include "libjaco/model/manifest/manifest.h"

/* A table lists the applied migrations if its name, in lower case, matches only the first of these
 * regular expressions, and it has fewer rows than the limit. */
#define JACO_SCHEMA_APPLIED                                                                        \
	"migrat|(^|_)schema$|schema_?(version|history|info|change|log)|^(alembic_version|"         \
	"databasechangelog|goose_db_version|sequelizemeta|phinxlog|version|updatelog)$"
#define JACO_SCHEMA_NOT_APPLIED  "(im|(^|_)e)migrat|lock$"
#define JACO_SCHEMA_APPLIED_ROWS 10000

/* Is @service a PostgreSQL, MariaDB or MySQL server with one copy of its data? */
bool jaco_schema_is_readable(const struct jaco_service *service);

/* What jaco_schema_covers() needs to know about all services.  It borrows from the manifest. */
struct jaco_schema_survey {
	const struct jaco_manifest *manifest;
	struct jaco_strmap hosts; /* every name of a service */
	bool has_readable, has_hidden;
};

struct jaco_schema_survey jaco_schema_survey(const struct jaco_manifest *manifest);
void jaco_schema_survey_fini(struct jaco_schema_survey *survey);
#define jaco_schema_survey_cleanup jaco_schema_survey_fini

/* Can the task or service with data @service migrate only its volumes, and such servers?  Not if
 * its variables name a database elsewhere, nor if nothing shows where its data is. */
bool jaco_schema_covers(const struct jaco_schema_survey *survey,
			const struct jaco_service *service);
