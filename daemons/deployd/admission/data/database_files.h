/* SPDX-License-Identifier: Apache-2.0
 *
 * database_files.h - finds a database that would not read the files that it has.  The manifests
 * only raise the doubt, and the node of the data is asked. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* May @service, of the revision in force, have data that it writes only when it stops? */
bool database_files_are_behind(const struct apply *apply, const struct jaco_service *service);

/* Errors: CONFLICT, see guard.h. */
int database_files_check(struct apply *apply, struct jaco_err *err);
