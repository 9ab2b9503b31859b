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

/* Let @client, an address or a network, pass @route without a login.  False: @route has no login
 * service, or @client is malformed. */
bool label_login_add_exempt(struct label_reader *reader, struct jaco_yaml_node *route,
			    const char *client);

/* Set the sign-in page of @route from Traefik's middleware @name.  False: that does not show a page
 * of the route's login service for 401. */
bool label_login_set_sign_in(struct label_reader *reader, struct jaco_yaml_node *route,
			     const char *name);

#define LABEL_TINYAUTH "tinyauth."
#define LABEL_TINYAUTH_PROBLEM                                                                     \
	"tinyauth sees the labels of its own node only, and admits every user elsewhere"
#define LABEL_TINYAUTH_REMEDY                                                                      \
	"write these rules in tinyauth's own configuration, and remove the labels"

/* Drop @route if labels for tinyauth may restrict it. */
void label_login_check_rules(struct label_reader *reader, struct jaco_yaml_node *route);
