/* SPDX-License-Identifier: Apache-2.0
 *
 * major.h - reads the major version of a database from the tag of its image, and makes the commands
 * that convert PostgreSQL's data to another one. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/model/manifest/service.h"

/* The detail of an error that the same request avoids if it sets the field of that name. */
#define JACO_DETAIL_NEEDS "needs"

/* The major version of PostgreSQL in the image of @service, which may be NULL.  0: it is something
 * else, its tag does not tell, or it upgrades its files itself. */
uint32_t jaco_major_of_postgres(const struct jaco_service *service);

/* The same for the official images of MariaDB and MySQL, as 1011 for 10.11, and 1100 for 11. */
uint32_t jaco_major_of_mysql(const struct jaco_service *service);

/* What can replay the log of @service, such as "MariaDB 10.11"; NULL if its tag does not tell. */
const char *jaco_major_name_server(const struct jaco_service *service, struct jaco_arena *arena);

/* The writable volume or directory that holds the data of PostgreSQL; NULL if it has none. */
const struct jaco_mount *jaco_major_find_data(const struct jaco_service *service);

/* Since version 18, the official image refuses a volume at /var/lib/postgresql/data.  Move such a
 * mount to where that image expects it, so that both spellings mean the same data.  Returns
 * it, or NULL. */
const struct jaco_mount *jaco_major_move_mount(struct jaco_service *service);

/* The same for an image whose name does not tell, by its @pgdata.  Returns @service or a copy of
 * it.  That is @written, which may be NULL, or a one-off container that is made from it. */
const struct jaco_service *jaco_major_fit_image(const struct jaco_service *written,
						const struct jaco_service *service,
						const char *pgdata, struct jaco_arena *arena);

/* If @after is a database that upgrades the files of @before in place, for a new major version:
 * that version.  Otherwise NULL. */
const char *jaco_major_find_one_way(const struct jaco_service *before,
				    const struct jaco_service *after, struct jaco_arena *arena);

/* Is @service a MariaDB whose image leaves the system tables of an earlier version as they are? */
bool jaco_major_skips_system_tables(const struct jaco_service *service);

/* The shell commands of a conversion.  The first runs in the old server and writes to stdout.  The
 * second reads that in the new server, fails unless it then has the same tables and rows, and
 * prints a summary.  @settings are those of the database's backup, or NULL. */
const char *jaco_major_export(const struct jaco_service *service, struct jaco_arena *arena);
struct jaco_backup jaco_major_import(const struct jaco_service *service,
				     const struct jaco_backup *settings, struct jaco_arena *arena);

/* Embedded by the build. */
extern const char major_postgres_upgrade_sh[];
