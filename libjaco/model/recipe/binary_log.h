/* SPDX-License-Identifier: Apache-2.0
 *
 * binary_log.h - decides whether JACO can use the log of MariaDB or MySQL, for point_in_time or a
 * standby, and starts it with the options for that.  mysql_start.sh finds the obstacles that only
 * the container knows. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/model/manifest/service.h"

#define JACO_BINARY_LOG_ENTRY_POINT "docker-entrypoint.sh" /* of the official images */
#define JACO_BINARY_LOG_LATER       "it begins with the next apply" /* an obstacle */

/* Is @word the program of such a server? */
bool jaco_binary_log_is_server(const char *word);

/* Why the log of @service, which has that recipe, cannot be saved; or NULL. */
const char *jaco_binary_log_find_obstacle(const struct jaco_service *service);

/* A copy of @service that runs mysql_start.sh first.  Its image has JACO_BINARY_LOG_ENTRY_POINT,
 * and the command @server. */
const struct jaco_service *jaco_binary_log_start(const struct jaco_service *service,
						 const char *server, struct jaco_arena *arena);
