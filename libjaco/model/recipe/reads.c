/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/recipe/reads.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/recipe/recipe.h"

/* The images whose entry points are known, and how the names begin that they and their servers
 * read. */
static const struct reads_image {
	const char *repository, *prefixes;
} images[] = {
	{"/library/postgres", "POSTGRES PG"},
	{"/pgvector/pgvector", "POSTGRES PG"},
	{"/postgis/postgis", "POSTG PG GDAL PROJ"},
	{"/library/mysql", "MYSQL DATABASE_ALREADY DATADIR SOCKET"},
	{"/library/mariadb", "MYSQL MARIADB WSREP DATABASE_ALREADY DATADIR SOCKET"},
	{"/library/mongo", "MONGO TCMALLOC"},
	{"/library/redis", "REDIS SKIP_"},
	{"/valkey/valkey", "VALKEY REDIS SKIP_"},
};

/* Of the shell, the C library, and the libraries that servers use. */
static const char system_prefixes[] = "BASH GLIBC GODEBUG GOSU HOME IFS KRB5 LANG LC_ LDAP LD_ "
				      "LOCPATH MALLOC NSS_ OPENSSL PATH RES_ SSL TMP TZ UMASK USER";

/* Words of programs that read any variable, and of PostgreSQL's settings that run such programs. */
static const char *const wildcards[] = {"envsubst", "printenv", "environ", "${!", "_command"};

static bool reads_has_prefix(const char *name, const char *prefixes)
{
	for (size_t n; *prefixes; prefixes += n + (prefixes[n] == ' ')) {
		n = strcspn(prefixes, " ");
		if (strncmp(name, prefixes, n) == 0)
			return true;
	}
	return false;
}

static bool reads_is_in_image(const struct jaco_service *service, const char *name)
{
	char repository[JACO_REGKEY_BYTES];

	if (service->build.is_set || service->entrypoint.is_set ||
	    !jaco_imageref_repository(service->image, repository))
		return true;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(images); i++)
		if (jaco_str_ends(repository, images[i].repository))
			return reads_has_prefix(name, images[i].prefixes) ||
			       reads_has_prefix(name, system_prefixes);
	return true;
}

static bool reads_is_in_text(const void *text, size_t n, const char *name)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(wildcards); i++)
		if (memmem(text, n, wildcards[i], strlen(wildcards[i])))
			return true;
	return memmem(text, n, name, strlen(name)) != NULL;
}

/* Any mount beside the data may have a script, which only the nodes could read. */
static bool reads_is_in_files(const struct jaco_service *service, const char *name)
{
	for (size_t i = 0; i < service->n_files; i++) {
		const struct jaco_file *file = &service->files[i];

		if (file->content ? reads_is_in_text(file->content, file->content_bytes, name)
				  : !file->domain)
			return true;
	}
	for (size_t i = 0; i < service->n_mounts; i++)
		if (service->mounts[i].type != JACO_MOUNT_TMPFS &&
		    !jaco_recipe_is_data_directory(service, &service->mounts[i]))
			return true;
	return false;
}

bool jaco_reads_variable(const struct jaco_service *service, const char *name,
			 struct jaco_arena *arena)
{
	struct jaco_service rest = *service;
	struct jaco_pairs settings;

	if (service->job || reads_is_in_image(service, name) || reads_is_in_files(service, name))
		return true;
	rest.environment.n = rest.environment_unset.n = 0;
	settings = jaco_service_canon(&rest, arena);
	for (size_t i = 0; i < settings.n; i++)
		if (reads_is_in_text(settings.items[i].value, strlen(settings.items[i].value),
				     name))
			return true;
	for (size_t i = 0; i < service->environment.n; i++) /* such as POSTGRES_INITDB_ARGS */
		if (strchr(service->environment.items[i].value, '$') &&
		    strstr(service->environment.items[i].value, name))
			return true;
	return false;
}
