/* SPDX-License-Identifier: Apache-2.0
 *
 * label_login.h - turns the address of another proxy's login service into forward_auth.
 *
 * Internal to label_*.c. */
#pragma once

#include "libjaco/model/manifest/labels/label_reader.h"

/* Set the login service of @route, or drop the route.  Returns why it was dropped, or NULL. */
const char *label_login_set_url(struct label_reader *reader, struct jaco_yaml_node *route,
				const char *url);

/* Add the headers in @list, separated by commas or spaces, to those that @route copies. */
void label_login_add_headers(struct label_reader *reader, struct jaco_yaml_node *route,
			     const char *list);
