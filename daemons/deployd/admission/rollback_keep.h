/* SPDX-License-Identifier: Apache-2.0
 *
 * rollback_keep.h - copies parts of the compose document in force into that of a rollback, and
 * lists them in apply.rollback.paths. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Keep the scalar at @path, which both have; of a secret or config, all of it.  Returns the name
 * that a user knows it by. */
const char *rollback_keep_scalar(struct apply *apply, const char *path);

/* Keep all settings of @service, with the volumes, networks, secrets and configs that it needs. */
void rollback_keep_service(struct apply *apply, const struct jaco_service *service);
