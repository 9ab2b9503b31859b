/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/recipe/schema.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/recipe/recipe.h"

/* The recipe of the database server @service, or NULL.  Tasks use such images as clients. */
static const struct jaco_recipe *schema_find_server(const struct jaco_service *service)
{
	const struct jaco_recipe *recipe = service->job ? NULL : jaco_recipe_find(service);
	bool is_server = !service->is_one_shot;

	for (size_t i = 0; recipe && i < service->n_mounts; i++)
		is_server |= jaco_recipe_is_data_directory(service, &service->mounts[i]);
	return is_server ? recipe : NULL;
}

bool jaco_schema_is_readable(const struct jaco_service *service)
{
	const struct jaco_recipe *recipe = schema_find_server(service);

	return recipe &&
	       (recipe->script == recipe_postgres_sh || recipe->script == recipe_mysql_sh) &&
	       service->replicas == 1 && !service->per_host &&
	       service->placement != JACO_PLACE_GLOBAL && !jaco_recipe_is_embedded(service, recipe);
}

/* Redis has no schema. */
static bool schema_is_hidden(const struct jaco_service *service)
{
	const struct jaco_recipe *recipe = schema_find_server(service);

	return recipe && !recipe->is_offline && !recipe->is_sqlite &&
	       !jaco_schema_is_readable(service);
}

/* The text that begins with the host of a database, if @variable names one; else NULL. */
static const char *schema_find_host(const struct jaco_pair *variable)
{
	static const char *const keys[] = {"DB_HOST",
					   "DB_HOSTNAME",
					   "DB_SERVER",
					   "PGHOST",
					   "DATABASE_HOST",
					   "SQL_HOST",
					   "MONGO_HOST",
					   "POSTGRES_HOST",
					   "DBHOST",
					   "database__HOST",
					   "database__connection__host"};
	static const char *const schemes[] = {"postg", "pgsql", "mysql",     "mariadb",
					      "mongo", "mssql", "sqlserver", "jdbc:"};
	const char *rest = strstr(variable->value, "://");

	for (size_t i = 0; rest && i < JACO_ARRAY_SIZE(schemes); i++)
		if (jaco_str_starts(variable->value, schemes[i]))
			return strrchr(rest, '@') ? strrchr(rest, '@') + 1 : rest + strlen("://");
	for (size_t i = 0; i < JACO_ARRAY_SIZE(keys); i++)
		if (jaco_str_ends(variable->key, keys[i]))
			return variable->value;
	return NULL;
}

struct jaco_schema_survey jaco_schema_survey(const struct jaco_manifest *manifest)
{
	struct jaco_schema_survey survey = {.manifest = manifest};

	for (size_t i = 0; i < manifest->n_services; i++) {
		struct jaco_service *service = &manifest->services[i];

		survey.has_hidden |= schema_is_hidden(service);
		survey.has_readable |= jaco_schema_is_readable(service);
		jaco_strmap_put(&survey.hosts, service->name, service);
		for (size_t k = 0; k < service->dns_names.n; k++)
			jaco_strmap_put(&survey.hosts, service->dns_names.items[k], service);
		for (size_t k = 0; k < service->n_attachments; k++)
			for (size_t a = 0; a < service->attachments[k].aliases.n; a++)
				jaco_strmap_put(&survey.hosts,
						service->attachments[k].aliases.items[a], service);
	}
	return survey;
}

void jaco_schema_survey_fini(struct jaco_schema_survey *survey)
{
	jaco_strmap_fini(&survey->hosts);
}

/* A socket counts: it is in a volume of the deployment. */
static bool schema_is_own_host(const struct jaco_schema_survey *survey, const char *text)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *host = jaco_arena_strndup(&arena, text, strcspn(text, ":/?;,"));

	return !*host || jaco_strmap_find(&survey->hosts, host);
}

static bool schema_has_neighbours(const struct jaco_manifest *manifest,
				  const struct jaco_service *service)
{
	for (size_t i = 0; i < service->n_attachments; i++) {
		const struct jaco_network *network =
			jaco_manifest_network(manifest, service->attachments[i].network);

		if (network && network->is_shared)
			return true;
	}
	return false;
}

bool jaco_schema_covers(const struct jaco_schema_survey *survey, const struct jaco_service *service)
{
	if (survey->has_hidden || service->job ||
	    !(jaco_service_may_complete(service) || service->is_stateful))
		return false;
	for (size_t i = 0; i < service->environment.n; i++) {
		const char *host = service->environment.items[i].value
					   ? schema_find_host(&service->environment.items[i])
					   : NULL;

		if (host && !schema_is_own_host(survey, host))
			return false;
	}
	return survey->has_readable ||
	       (service->is_stateful && !schema_has_neighbours(survey->manifest, service));
}
