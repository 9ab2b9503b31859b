/* SPDX-License-Identifier: Apache-2.0
 *
 * recipe.h - recognizes the database of a service, and makes the shell commands that back it up.
 *
 * The commands are in the scripts next to this file.  They may change in any version: only a
 * recipe's type is part of a job's hash.  But load must accept every dump that a released version
 * has written or suggested, and a service that was recognized must keep its recipe. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/model/manifest/service.h"

struct jaco_recipe {
	const char *type; /* type: of jaco.yaml; NULL: only a stopped copy of the volume is safe */
	const char *images; /* ends of repository names, separated by spaces */
	const char *paths;  /* where such an image has its data, likewise; or NULL */
	const char *script; /* defines connect, dump, load and check; NULL: no commands */
	/* The type that does not fit these images of the same server.  Their names count only if no
	 * other row matches. */
	const char *unfit;
	bool is_sqlite;     /* an application that keeps an SQLite file under @paths */
	bool is_offline;    /* the server does not serve the data after load */
	/* Why the recipe cannot work for this service, or NULL.  Sets @remedy. */
	const char *(*find_obstacle)(const struct jaco_service *service, const char **remedy);
};

/* Exit status of load: all rows were loaded, but the last line on stderr names what is missing. */
#define JACO_RECIPE_PARTLY 81

/* Exit status of configure, which reads the start of a dump: restart the server before the load. */
#define JACO_RECIPE_RESTART 83

/* Exit status of dump: it is complete, but not of one moment. */
#define JACO_RECIPE_TORN 84

#define JACO_RECIPE_TYPES "postgres, mariadb, mysql, mongo, redis or valkey"

/* NULL if there is no such type. */
const struct jaco_recipe *jaco_recipe_find_type(const char *type);

/* By the image's name, or else by where a volume is mounted; NULL if neither is known.  The
 * environment and the command do not count, because they are hidden from read-only tokens. */
const struct jaco_recipe *jaco_recipe_find(const struct jaco_service *service);

/* Does @service have a recipe, or keep data without serving a route, as other databases do?
 * @keeps_data: its container has anonymous volumes. */
bool jaco_recipe_may_be_database(const struct jaco_service *service, bool keeps_data);

/* Is @service a web application that only contains the database of @recipe, as OnlyOffice does? */
bool jaco_recipe_is_embedded(const struct jaco_service *service, const struct jaco_recipe *recipe);

/* Does @recipe dump only the application's database, because root cannot log in to @service? */
bool jaco_recipe_uses_own_login(const struct jaco_recipe *recipe,
				const struct jaco_service *service);

/* The writable volume or directory that contains @path, or any of them if @path is NULL.  NULL if
 * there is none. */
const struct jaco_mount *jaco_recipe_find_mount(const struct jaco_service *service,
						const char *path);

/* The extension of this PostgreSQL whose indexes are not in the write-ahead log, or NULL. */
const char *jaco_recipe_find_unlogged_extension(const struct jaco_service *service);

/* Is @mount where @service is known to keep its databases?  Also reads the environment. */
bool jaco_recipe_is_data_directory(const struct jaco_service *service,
				   const struct jaco_mount *mount);

/* Set dump, configure, load and check of @backup.  Its own_check runs before the recipe's. */
void jaco_recipe_expand(const struct jaco_recipe *recipe, const struct jaco_service *service,
			struct jaco_arena *arena, struct jaco_backup *backup);

/* Does the job of @backup, which may be NULL, need room for a consistent copy?  That of a recipe
 * saves the files where no dump of one moment can be made. */
bool jaco_recipe_may_copy(const struct jaco_backup *backup);

/* Are the files of @service current without the next command, according to its command line? */
bool jaco_recipe_needs_no_save(const struct jaco_service *service);

/* The command that makes @service write what it has only in memory; NULL if it needs none. */
const char *jaco_recipe_save(const struct jaco_service *service, struct jaco_arena *arena);

/* The command that lists the schema of @service, for which jaco_schema_is_readable() holds. */
const char *jaco_recipe_schema(const struct jaco_service *service, struct jaco_arena *arena);

/* The command of query.sh that tries a login, or else reports the activity.  NULL if @service is no
 * database that has one. */
const char *jaco_recipe_query(const struct jaco_service *service, bool is_login,
			      struct jaco_arena *arena);

/* The value for log_script of @backup. */
const char *jaco_recipe_log(const struct jaco_service *service, const struct jaco_backup *backup,
			    struct jaco_arena *arena);

/* The script of the binary log with mysql_standby.sh, to follow "action=NAME ". */
const char *jaco_recipe_tail(const struct jaco_service *service, struct jaco_arena *arena);

/* The scripts, embedded by the build. */
extern const char recipe_common_sh[], recipe_log_stream_sh[], recipe_mongo_sh[], recipe_mysql_sh[],
	recipe_mysql_log_sh[], recipe_mysql_standby_sh[], recipe_mysql_start_sh[],
	recipe_postgres_sh[], recipe_postgres_log_sh[], recipe_postgres_settings_sh[],
	recipe_query_sh[], recipe_redis_sh[], recipe_schema_sh[];
