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

/* A socket counts: it is in a volume of the deployment. */
static bool schema_is_own_host(const struct jaco_manifest *manifest, const char *text)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *host = jaco_arena_strndup(&arena, text, strcspn(text, ":/?;,"));

	for (size_t i = 0; *host && i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		bool is_named =
			jaco_str_eq(service->name, host) ||
			jaco_str_is_in(host, service->dns_names.items, service->dns_names.n);

		for (size_t k = 0; k < service->n_attachments; k++)
			is_named |= jaco_str_is_in(host, service->attachments[k].aliases.items,
						   service->attachments[k].aliases.n);
		if (is_named)
			return true;
	}
	return !*host;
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

bool jaco_schema_covers(const struct jaco_manifest *manifest, const struct jaco_service *service)
{
	bool has_database = false;

	if (service->job || !(jaco_service_may_complete(service) || service->is_stateful))
		return false;
	for (size_t i = 0; i < service->environment.n; i++) {
		const char *host = service->environment.items[i].value
					   ? schema_find_host(&service->environment.items[i])
					   : NULL;

		if (host && !schema_is_own_host(manifest, host))
			return false;
	}
	for (size_t i = 0; i < manifest->n_services; i++) {
		if (schema_is_hidden(&manifest->services[i]))
			return false;
		has_database |= jaco_schema_is_readable(&manifest->services[i]);
	}
	return has_database || (service->is_stateful && !schema_has_neighbours(manifest, service));
}
