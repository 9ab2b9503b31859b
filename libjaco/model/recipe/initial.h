/* SPDX-License-Identifier: Apache-2.0
 *
 * initial.h - finds changes of the passwords and names that a database image reads only while it
 * initializes an empty volume. */
#pragma once

#include "libjaco/model/manifest/manifest.h"

/* The detail of such a warning: the service. */
#define JACO_DETAIL_DATABASE "database"

/* Is @service a database whose image has such variables? */
bool jaco_initial_applies(const struct jaco_service *service);

/* Does the database @after start on the files of @before? */
bool jaco_initial_keeps_data(const struct jaco_service *before, const struct jaco_service *after);

/* An account with a new name or password. */
struct jaco_initial_login {
	const char *user;           /* in the later revision */
	const char *before, *after; /* its password; "": none */
};

struct jaco_initial_change {
	const char *variables; /* that have changed, separated by commas; NULL: none has */
	const char *steps; /* change the database, before or after the release; contain no secret */
	const char *client, *statements, *note; /* the parts of @steps */
	struct jaco_initial_login logins[2];
	size_t n_logins;
	bool has_new_database; /* its name has changed, which no login shows */
};

/* What the database @after of @deployment gets that it does not read, since it keeps the data of
 * @before.  That may be NULL. */
struct jaco_initial_change jaco_initial_compare(const char *deployment,
						const struct jaco_service *before,
						const struct jaco_service *after,
						struct jaco_arena *arena);

/* Warn of @change of @service.  @code: of the refusal that a dry run announces, or OK. */
void jaco_initial_warn(const struct jaco_service *service, const struct jaco_initial_change *change,
		       enum jaco_code code, struct jaco_findings *findings);
