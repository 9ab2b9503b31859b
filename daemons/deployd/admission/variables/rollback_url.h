/* SPDX-License-Identifier: Apache-2.0
 *
 * rollback_url.h - finds the password of a database in the settings of its clients. */
#pragma once

#include "libjaco/model/recipe/initial.h"

/* Does @text have @password as a whole word, as it is or percent-encoded? */
bool rollback_url_has_password(const char *text, const char *password, struct jaco_arena *arena);

/* The login of a URL for @host whose password differs between the two texts.  Its user is NULL if
 * there is none. */
struct jaco_initial_login rollback_url_compare(const char *host, const char *before,
					       const char *after, struct jaco_arena *arena);
