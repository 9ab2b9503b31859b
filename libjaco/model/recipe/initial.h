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

/* Warn of each database that keeps its data from @before to @after, but gets other values.  The
 * remedy changes them in the database, before or after the release, and contains no secret. */
void jaco_initial_warn(const struct jaco_manifest *before, const struct jaco_manifest *after,
		       struct jaco_findings *findings);
