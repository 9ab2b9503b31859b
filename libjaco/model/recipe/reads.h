/* SPDX-License-Identifier: Apache-2.0
 *
 * reads.h - tells whether a database may read a variable of its environment. */
#pragma once

#include "libjaco/model/manifest/manifest.h"

/* False only if it is certain that neither the image of @service reads @name, nor its command, its
 * check, its hooks or its mounted files. */
bool jaco_reads_variable(const struct jaco_service *service, const char *name,
			 struct jaco_arena *arena);
