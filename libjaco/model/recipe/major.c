/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/recipe/major.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"

#define POSTGRES_HOME     "/var/lib/postgresql"
#define POSTGRES_DATA     POSTGRES_HOME "/data"
#define POSTGRES_NEW_PATH 18 /* the first version with its data in POSTGRES_HOME/N/docker */
#define DIGITS_MAX        4

/* --- tags --- */

/* The tag of @image and its digest; "" if it has no tag. */
static const char *major_find_tag(const char *image)
{
	const char *slash = strrchr(image, '/');
	const char *tag = slash ? slash : image;

	tag += strcspn(tag, ":@");
	return *tag == ':' ? tag + 1 : "";
}

/* Read a number at *@at and advance past it.  False if there is none. */
static bool major_read_number(const char **at, uint32_t *out)
{
	size_t n = strspn(*at, "0123456789");

	if (n == 0 || n > DIGITS_MAX)
		return false;
	for (*out = 0; n > 0; n--)
		*out = *out * 10 + (uint32_t)(*(*at)++ - '0');
	return true;
}

/* Does the name of the image of @service end with "/@name"? */
static bool major_is_image(const struct jaco_service *service, const char *name)
{
	char repository[JACO_REGKEY_BYTES];
	size_t n;

	if (!jaco_imageref_repository(service->image, repository) ||
	    !jaco_str_ends(repository, name))
		return false;
	n = strlen(repository) - strlen(name);
	return n > 0 && repository[n - 1] == '/';
}

static bool major_is_database(const struct jaco_service *service, const char *type)
{
	const struct jaco_recipe *recipe =
		service && service->image && !service->job ? jaco_recipe_find(service) : NULL;

	return recipe && !recipe->is_sqlite && (!type || jaco_str_eq(recipe->type, type));
}

/* The images of extensions begin their tag with their own version: "0.8.0-pg17". */
uint32_t jaco_major_of_postgres(const struct jaco_service *service)
{
	const char *tag;
	uint32_t major;

	if (!major_is_database(service, "postgres") || major_is_image(service, "pgautoupgrade"))
		return 0;
	tag = major_find_tag(service->image);
	for (const char *word = tag; *word && *word != '@'; word++) {
		const char *digits = word + strlen("pg");

		if ((word == tag || word[-1] == '-') && jaco_str_starts(word, "pg") &&
		    major_read_number(&digits, &major))
			return major;
	}
	if (service->build.is_set || jaco_str_starts(service->image, JACO_BUILT) ||
	    (!major_is_image(service, "postgres") && !major_is_image(service, "postgis")))
		return 0;
	/* a tag such as 4f2a9c1 or 2026-01-07 is no version */
	if (!major_read_number(&tag, &major) || major < 9 || major > 99)
		return 0;
	return strchr(".-@", *tag) || jaco_str_starts(tag, "beta") || jaco_str_starts(tag, "rc")
		       ? major
		       : 0;
}

uint32_t jaco_major_of_mysql(const struct jaco_service *service)
{
	const char *tag;
	uint32_t major, minor = 0;

	if (!major_is_database(service, NULL) || (!major_is_image(service, "library/mariadb") &&
						  !major_is_image(service, "library/mysql")))
		return 0;
	tag = major_find_tag(service->image);
	if (!major_read_number(&tag, &major) || !strchr(".-@", *tag))
		return 0;
	if (*tag++ == '.' && (!major_read_number(&tag, &minor) || minor > 99))
		return 0;
	return major * 100 + minor;
}

const char *jaco_major_name_server(const struct jaco_service *service, struct jaco_arena *arena)
{
	uint32_t postgres = jaco_major_of_postgres(service), mysql = jaco_major_of_mysql(service);

	if (postgres)
		return jaco_arena_printf(arena, "PostgreSQL %u", postgres);
	if (!mysql)
		return NULL;
	return jaco_arena_printf(
		arena, "%s %u%s", major_is_image(service, "mariadb") ? "MariaDB" : "MySQL",
		mysql / 100, mysql % 100 ? jaco_arena_printf(arena, ".%u", mysql % 100) : "");
}

/* These projects change their files with the second number too. */
static bool major_has_two_parts(const struct jaco_service *service)
{
	static const char *const types[] = {"mysql", "mariadb", "mongo", "redis"};
	const char *type = jaco_recipe_find(service)->type;

	return type && jaco_str_is_in(type, types, JACO_ARRAY_SIZE(types));
}

const char *jaco_major_find_one_way(const struct jaco_service *before,
				    const struct jaco_service *after, struct jaco_arena *arena)
{
	const char *old, *new, *tag;
	uint32_t from, to;

	if (!major_is_database(before, NULL) || !major_is_database(after, NULL) ||
	    !jaco_recipe_find_mount(after, NULL) || jaco_str_starts(after->image, JACO_BUILT) ||
	    (major_is_database(after, "postgres") && !major_is_image(after, "pgautoupgrade")))
		return NULL;
	old = major_find_tag(before->image);
	new = tag = major_find_tag(after->image);
	old += *old == 'v';
	new += *new == 'v';
	if (!major_read_number(&old, &from) || !major_read_number(&new, &to))
		return NULL;
	if (from == to && major_has_two_parts(after) && *old++ == '.' && *new ++ == '.' &&
	    (!major_read_number(&old, &from) || !major_read_number(&new, &to)))
		return NULL;
	return to > from ? jaco_arena_strndup(arena, tag, strcspn(tag, "-@")) : NULL;
}

bool jaco_major_skips_system_tables(const struct jaco_service *service)
{
	return major_is_image(service, "library/mariadb") &&
	       !jaco_pairs_get(&service->environment, "MARIADB_AUTO_UPGRADE");
}

/* --- mounts --- */

const struct jaco_mount *jaco_major_find_data(const struct jaco_service *service)
{
	const char *path = jaco_pairs_get(&service->environment, "PGDATA");
	const struct jaco_mount *found;
	char usual[64];

	if (path && *path == '/')
		return jaco_recipe_find_mount(service, path);
	(void)jaco_str_format(usual, sizeof(usual), POSTGRES_HOME "/%u/docker",
			      jaco_major_of_postgres(service));
	found = jaco_recipe_find_mount(service, usual);
	if (!found || jaco_major_of_postgres(service) < POSTGRES_NEW_PATH) {
		const struct jaco_mount *data = jaco_recipe_find_mount(service, POSTGRES_DATA);

		found = data ? data : found;
	}
	return found ? found : jaco_recipe_find_mount(service, "/home/postgres/pgdata/data");
}

/* The volume at the path of versions before 18, unless the data has another place. */
static struct jaco_mount *major_find_old_mount(const struct jaco_service *service)
{
	struct jaco_mount *data = NULL;

	if (jaco_pairs_get(&service->environment, "PGDATA"))
		return NULL;
	for (size_t i = 0; i < service->n_mounts; i++) {
		struct jaco_mount *mount = &service->mounts[i];

		if (jaco_str_eq(mount->target, POSTGRES_DATA) && mount->type == JACO_MOUNT_VOLUME &&
		    mount->source)
			data = mount;
		else if (jaco_str_eq(mount->target, POSTGRES_HOME) ||
			 jaco_str_starts(mount->target, POSTGRES_HOME "/1") ||
			 jaco_str_starts(mount->target, POSTGRES_HOME "/2"))
			return NULL; /* the data has its own mount */
	}
	return data;
}

const struct jaco_mount *jaco_major_move_mount(struct jaco_service *service)
{
	struct jaco_mount *data = major_find_old_mount(service);

	if (!data || jaco_major_of_postgres(service) < POSTGRES_NEW_PATH ||
	    !(major_is_image(service, "library/postgres") || major_is_image(service, "pgvector") ||
	      major_is_image(service, "postgis")))
		return NULL;
	data->target = POSTGRES_HOME;
	return data;
}

/* Only the image's entry point refuses the old path, and only when it starts the server. */
static bool major_starts_server(const struct jaco_service *service)
{
	const struct jaco_argv *command = &service->command;

	for (size_t i = 0; i < command->n; i++)
		if (strstr(command->items[i], POSTGRES_DATA))
			return false;
	return !service->entrypoint.is_set &&
	       (command->n == 0 || *command->items[0] == '-' ||
		jaco_str_eq(command->items[0], "postgres"));
}

const struct jaco_service *jaco_major_fit_image(const struct jaco_service *written,
						const struct jaco_service *service,
						const char *pgdata, struct jaco_arena *arena)
{
	const char *rest = jaco_str_starts(pgdata, POSTGRES_HOME "/")
				   ? pgdata + strlen(POSTGRES_HOME "/")
				   : "";
	struct jaco_service *own;
	uint32_t major;

	if (!written || !major_read_number(&rest, &major) || !jaco_str_eq(rest, "/docker") ||
	    !major_starts_server(written) || !major_find_old_mount(written))
		return service;
	own = jaco_arena_memdup(arena, service, sizeof(*service));
	own->mounts = jaco_arena_memdup(arena, own->mounts, own->n_mounts * sizeof(*own->mounts));
	for (size_t i = 0; i < own->n_mounts; i++)
		if (jaco_str_eq(own->mounts[i].target, POSTGRES_DATA))
			own->mounts[i].target = POSTGRES_HOME;
	return own;
}

/* --- commands --- */

static struct jaco_backup major_expand(const struct jaco_service *service,
				       const struct jaco_backup *settings, struct jaco_arena *arena)
{
	struct jaco_recipe recipe = *jaco_recipe_find_type("postgres");
	struct jaco_backup commands = {.dump = NULL};

	if (settings)
		commands.omit = settings->omit;
	recipe.script = jaco_arena_printf(arena, "%s%s", recipe.script, major_postgres_upgrade_sh);
	jaco_recipe_expand(&recipe, service, arena, &commands);
	return commands;
}

const char *jaco_major_export(const struct jaco_service *service, struct jaco_arena *arena)
{
	return major_expand(service, NULL, arena).dump;
}

struct jaco_backup jaco_major_import(const struct jaco_service *service,
				     const struct jaco_backup *settings, struct jaco_arena *arena)
{
	struct jaco_backup commands = major_expand(service, settings, arena);

	commands.check = NULL;
	return commands;
}
