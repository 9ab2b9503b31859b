/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/recipe/binary_log.h"

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/major.h"
#include "libjaco/model/recipe/recipe.h"

#define DATA "/var/lib/mysql"

bool jaco_binary_log_is_server(const char *word)
{
	return jaco_str_eq(word, "mariadbd") || jaco_str_eq(word, "mysqld");
}

/* The login is in /dev/shm. */
static bool binary_log_shares_memory(const struct jaco_service *service)
{
	for (size_t i = 0; i < service->n_mounts; i++)
		if (service->mounts[i].type != JACO_MOUNT_TMPFS && service->mounts[i].target &&
		    jaco_path_is_below("/dev/shm", service->mounts[i].target))
			return true;
	return service->ipc && !jaco_str_eq(service->ipc, "private");
}

/* By the tag alone, which spares a restart.  MariaDB has no versions 6 to 9. */
static bool binary_log_supports(uint32_t version)
{
	return version >= 800 && version < 1200 && (version <= 1000 || version >= 1006);
}

/* This one option is common, and the plan must not promise a log in spite of it. */
static bool binary_log_is_turned_off(const struct jaco_service *service)
{
	for (size_t i = 0; i < service->command.n; i++)
		if (jaco_str_eq(service->command.items[i], "--skip-log-bin") ||
		    jaco_str_eq(service->command.items[i], "--disable-log-bin"))
			return true;
	return false;
}

const char *jaco_binary_log_find_obstacle(const struct jaco_service *service)
{
	const struct jaco_mount *data = jaco_mounts_find_database(service);
	const char *first = service->command.n > 0 ? service->command.items[0] : "-";
	uint32_t version = jaco_major_of_mysql(service);

	if (!data || !jaco_path_is_below(data->target, DATA) ||
	    !jaco_path_is_below(DATA, data->target))
		return "it needs all data in one volume at " DATA;
	if (service->entrypoint.is_set || (*first != '-' && !jaco_binary_log_is_server(first)))
		return "the service replaces the image's entry point or server";
	if (binary_log_is_turned_off(service))
		return "its command turns the binary log off";
	if (binary_log_shares_memory(service))
		return "the service shares /dev/shm";
	if (version && !binary_log_supports(version))
		return "it needs MariaDB 10.6 to 11, or MySQL 8 or 9";
	return NULL;
}

/* An entry point of the container cancels the image's command. */
const struct jaco_service *jaco_binary_log_start(const struct jaco_service *service,
						 const char *server, struct jaco_arena *arena)
{
	struct jaco_service *own = jaco_arena_memdup(arena, service, sizeof(*service));
	struct jaco_strings start = {.n = 0}, command = {.n = 0};

	jaco_strings_add(arena, &start, "/bin/sh");
	jaco_strings_add(arena, &start, "-c");
	jaco_strings_add(arena, &start,
			 jaco_arena_printf(arena, "%sstart \"$@\"", recipe_mysql_start_sh));
	jaco_strings_add(arena, &start, "sh");
	jaco_strings_add(arena, &start, JACO_BINARY_LOG_ENTRY_POINT);
	if (service->command.n == 0 || *service->command.items[0] == '-')
		jaco_strings_add(arena, &command, server);
	for (size_t i = 0; i < service->command.n; i++)
		jaco_strings_add(arena, &command, service->command.items[i]);
	own->entrypoint = (struct jaco_argv){.is_set = true, .items = start.items, .n = start.n};
	own->command = (struct jaco_argv){.is_set = true, .items = command.items, .n = command.n};
	return own;
}
