/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/recipe/recipe.h"

#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/schema.h"

/* Is MYSQL_@name or MARIADB_@name set, or one of them with _FILE? */
static bool recipe_has_mysql_setting(const struct jaco_service *service, const char *name)
{
	for (size_t i = 0; i < service->environment.n; i++) {
		const struct jaco_pair *one = &service->environment.items[i];
		const char *rest;

		if (!jaco_str_starts(one->key, "MYSQL_") && !jaco_str_starts(one->key, "MARIADB_"))
			continue;
		rest = one->key + strcspn(one->key, "_") + 1;
		if (*one->value && jaco_str_starts(rest, name) &&
		    (!rest[strlen(name)] || jaco_str_eq(rest + strlen(name), "_FILE")))
			return true;
	}
	return false;
}

static bool recipe_lacks_root(const struct jaco_service *service)
{
	return recipe_has_mysql_setting(service, "RANDOM_ROOT_PASSWORD") ||
	       recipe_has_mysql_setting(service, "ROOT_PASSWORD_HASH");
}

static bool recipe_has_own_login(const struct jaco_service *service)
{
	return recipe_has_mysql_setting(service, "USER") &&
	       recipe_has_mysql_setting(service, "PASSWORD") &&
	       recipe_has_mysql_setting(service, "DATABASE");
}

bool jaco_recipe_uses_own_login(const struct jaco_recipe *recipe,
				const struct jaco_service *service)
{
	return recipe->script == recipe_mysql_sh && recipe_lacks_root(service) &&
	       recipe_has_own_login(service);
}

static const char *recipe_find_root_obstacle(const struct jaco_service *service,
					     const char **remedy)
{
	*remedy = "set MYSQL_ROOT_PASSWORD to root's password, instead of a random one or a hash";
	return recipe_lacks_root(service) && !recipe_has_own_login(service)
		       ? "its root password is not available"
		       : NULL;
}

/* A member's configuration names its address, which the isolated container does not have. */
static const char *recipe_find_replica_set(const struct jaco_service *service, const char **remedy)
{
	const struct jaco_argv *lines[] = {&service->entrypoint, &service->command};

	*remedy = "list its volume under volumes:, as {name: VOLUME, stop: auto}";
	for (size_t i = 0; i < JACO_ARRAY_SIZE(lines); i++)
		for (size_t k = 0; k < lines[i]->n; k++)
			if (strstr(lines[i]->items[k], "--replSet"))
				return "a replica set cannot be restored from a dump";
	return NULL;
}

/* The first match counts.  If a new row has a type or is_sqlite, the previous release cannot
 * read a manifest that uses it: see libjaco/rules/gate.h. */
static const struct jaco_recipe recipes[] = {
	{"postgres",
	 "postgres pgvector pgvecto-rs postgis timescaledb timescaledb-ha pgautoupgrade",
	 "/var/lib/postgresql /home/postgres/pgdata", recipe_postgres_sh},
	{"mysql", "mysql mysql-server percona percona-server", "/var/lib/mysql", recipe_mysql_sh,
	 .find_obstacle = recipe_find_root_obstacle},
	{"mariadb", "mariadb", NULL, recipe_mysql_sh, .find_obstacle = recipe_find_root_obstacle},
	{"mongo", "mongo mongodb-community-server percona-server-mongodb", "/data/db",
	 recipe_mongo_sh, .find_obstacle = recipe_find_replica_set},
	{"redis", "redis redis-stack redis-stack-server", "/var/lib/redis", recipe_redis_sh,
	 .is_offline = true},
	{"valkey", "valkey valkey-bundle", "/var/lib/valkey", recipe_redis_sh, .is_offline = true},

	{.images = "vaultwarden/server", .paths = "/data", .is_sqlite = true},
	{.images = "uptime-kuma gotify/server", .paths = "/app/data", .is_sqlite = true},
	{.images = "grafana grafana-oss", .paths = "/var/lib/grafana", .is_sqlite = true},
	{.images = "n8n", .paths = "/home/node/.n8n", .is_sqlite = true},

	{.images =
		 "clickhouse clickhouse-server cassandra couchdb elasticsearch opensearch influxdb "
		 "neo4j mssql/server cockroach meilisearch",
	 .paths = "/var/lib/clickhouse /var/lib/cassandra /opt/couchdb/data /var/lib/influxdb2 "
		  "/usr/share/elasticsearch/data /var/opt/mssql"},

	/* Bitnami's images have other variables, and their configuration outside the data. */
	{.images = "postgresql postgresql-repmgr",
	 .paths = "/bitnami/postgresql",
	 .unfit = "postgres"},
	{.images = "mongodb mongodb-sharded", .paths = "/bitnami/mongodb", .unfit = "mongo"},
};

/* --- recognition --- */

static bool recipe_is_last_part(const char *repository, const char *name, size_t n)
{
	size_t length = strlen(repository);

	return length > n && repository[length - n - 1] == '/' &&
	       memcmp(repository + length - n, name, n) == 0;
}

static bool recipe_matches_any(const char *text, const char *words,
			       bool (*matches)(const char *text, const char *word, size_t n))
{
	while (words && *words) {
		size_t n = strcspn(words, " ");

		if (matches(text, words, n))
			return true;
		words += n + (words[n] == ' ');
	}
	return false;
}

static bool recipe_is_storage(const struct jaco_mount *mount)
{
	return (mount->type == JACO_MOUNT_VOLUME || mount->type == JACO_MOUNT_BIND) &&
	       mount->source && mount->target && !mount->read_only;
}

const struct jaco_recipe *jaco_recipe_find_type(const char *type)
{
	return JACO_FIND(recipes, JACO_ARRAY_SIZE(recipes), .type, type);
}

static bool recipe_has_image(const struct jaco_service *service, const char *names)
{
	char repository[JACO_REGKEY_BYTES];

	return service->image && jaco_imageref_repository(service->image, repository) &&
	       recipe_matches_any(repository, names, recipe_is_last_part);
}

const struct jaco_recipe *jaco_recipe_find(const struct jaco_service *service)
{
	const struct jaco_recipe *named = NULL;
	char repository[JACO_REGKEY_BYTES];

	if (service->image && jaco_imageref_repository(service->image, repository))
		for (size_t i = 0; !named && i < JACO_ARRAY_SIZE(recipes); i++)
			if (recipe_matches_any(repository, recipes[i].images, recipe_is_last_part))
				named = &recipes[i];
	if (named && !named->unfit)
		return named;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(recipes); i++)
		for (size_t k = 0; !recipes[i].is_sqlite && k < service->n_mounts; k++)
			if (recipe_is_storage(&service->mounts[k]) &&
			    recipe_matches_any(service->mounts[k].target, recipes[i].paths,
					       jaco_path_is_below_n))
				return &recipes[i];
	return named;
}

bool jaco_recipe_may_be_database(const struct jaco_service *service, bool keeps_data)
{
	return ((service->is_stateful || keeps_data) && !service->is_routed) ||
	       jaco_recipe_find(service);
}

bool jaco_recipe_is_embedded(const struct jaco_service *service, const struct jaco_recipe *recipe)
{
	bool is_web = false;

	for (size_t i = 0; i < service->n_expose + service->n_ports; i++) {
		uint16_t port = i < service->n_expose
					? service->expose[i]
					: service->ports[i - service->n_expose].target;

		is_web |= port == 80 || port == 443;
	}
	return is_web && !recipe_has_image(service, recipe->images);
}

const char *jaco_recipe_find_unlogged_extension(const struct jaco_service *service)
{
	static const struct {
		const char *name, *image, *library;
	} extensions[] = {{"pgvecto.rs", "pgvecto-rs", "vectors.so"},
			  {"pg_search", "paradedb", "pg_search"}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(extensions); i++) {
		bool is_used = recipe_has_image(service, extensions[i].image);

		for (size_t k = 0; k < service->command.n; k++)
			is_used |= strstr(service->command.items[k], extensions[i].library) != NULL;
		if (is_used)
			return extensions[i].name;
	}
	return NULL;
}

/* Redis and MongoDB have /data. */
bool jaco_recipe_is_data_directory(const struct jaco_service *service,
				   const struct jaco_mount *mount)
{
	static const char *const variables[] = {"PGDATA", "POSTGRES_INITDB_WALDIR"};
	const struct jaco_recipe *recipe = jaco_recipe_find(service);

	for (size_t i = 0; i < JACO_ARRAY_SIZE(variables); i++) {
		const char *path = jaco_pairs_get(&service->environment, variables[i]);

		if (path && jaco_recipe_find_mount(service, path) == mount)
			return true;
	}
	if (!recipe)
		return false;
	if (recipe->script == recipe_mysql_sh)
		recipe = jaco_recipe_find_type("mysql");
	else if (recipe->script != recipe_postgres_sh && jaco_path_is_below(mount->target, "/data"))
		return true;
	return recipe_matches_any(mount->target, recipe->paths, jaco_path_is_below_n);
}

const struct jaco_mount *jaco_recipe_find_mount(const struct jaco_service *service,
						const char *path)
{
	const struct jaco_mount *found = NULL;

	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (!path && recipe_is_storage(mount))
			return mount;
		if (path && mount->target && jaco_path_is_below(path, mount->target) &&
		    (!found || strlen(mount->target) > strlen(found->target)))
			found = mount;
	}
	return found && recipe_is_storage(found) ? found : NULL;
}

/* --- commands --- */

/* Append a line to a string in single quotes. */
static void recipe_add_line(struct jaco_buf *out, const char *text)
{
	for (; *text; text++)
		if (*text == '\'')
			jaco_buf_add_str(out, "'\\''");
		else
			jaco_buf_add_char(out, *text);
	jaco_buf_add_char(out, '\n');
}

static void recipe_add_variables(struct jaco_buf *out, const struct jaco_service *service,
				 const char *own_check)
{
	jaco_buf_add_str(out, "volumes='");
	for (size_t i = 0; i < service->n_mounts; i++)
		if (recipe_is_storage(&service->mounts[i]))
			recipe_add_line(out, service->mounts[i].target);
	jaco_buf_add_str(out, "' command_line='");
	for (size_t i = 0; i < service->entrypoint.n; i++)
		recipe_add_line(out, service->entrypoint.items[i]);
	for (size_t i = 0; i < service->command.n; i++)
		recipe_add_line(out, service->command.items[i]);
	jaco_buf_add_str(out, "' own_check='");
	if (own_check)
		recipe_add_line(out, own_check);
	jaco_buf_add_str(out, "'\n");
}

void jaco_recipe_expand(const struct jaco_recipe *recipe, const struct jaco_service *service,
			struct jaco_arena *arena, struct jaco_backup *backup)
{
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;
	bool is_postgres = jaco_str_eq(recipe->type, "postgres");
	bool is_own_login = jaco_recipe_uses_own_login(recipe, service);

	if (recipe->script == recipe_mysql_sh)
		jaco_buf_printf(&body, "own_login=%s ", is_own_login ? "1" : "");
	jaco_buf_add_str(&body, "accepted='");
	for (size_t i = 0; i < backup->omit.n; i++)
		recipe_add_line(&body, backup->omit.items[i]);
	jaco_buf_add_str(&body, "' ");
	recipe_add_variables(&body, service, backup->own_check);
	jaco_buf_printf(&body, "%s%s%srun", recipe_common_sh,
			is_postgres ? recipe_postgres_settings_sh : "", recipe->script);
	backup->recipe = recipe->type;
	backup->dump = jaco_arena_printf(arena, "action=dump %s", jaco_buf_str(&body));
	if (is_postgres || is_own_login)
		backup->configure =
			jaco_arena_printf(arena, "action=configure %s", jaco_buf_str(&body));
	backup->load = jaco_arena_printf(arena, "action=load %s", jaco_buf_str(&body));
	backup->check = jaco_arena_printf(arena, "action=check %s", jaco_buf_str(&body));
}

bool jaco_recipe_may_copy(const struct jaco_backup *backup)
{
	return backup && (backup->may_copy || (backup->recipe && !backup->is_drill));
}

bool jaco_recipe_needs_no_save(const struct jaco_service *service)
{
	const char *const *words = service->command.items;

	for (size_t i = 0; i + 1 < service->command.n; i++)
		if ((jaco_str_eq(words[i], "--appendonly") && jaco_str_eq(words[i + 1], "yes")) ||
		    (jaco_str_eq(words[i], "--save") && !*words[i + 1]))
			return true;
	return false;
}

const char *jaco_recipe_save(const struct jaco_service *service, struct jaco_arena *arena)
{
	const struct jaco_recipe *recipe = jaco_recipe_find(service);
	jaco_auto(jaco_buf) struct jaco_buf variables = JACO_BUF_INIT;

	if (!recipe || recipe->script != recipe_redis_sh)
		return NULL;
	recipe_add_variables(&variables, service, NULL);
	return jaco_arena_printf(arena, "action=save %s%s%srun", jaco_buf_str(&variables),
				 recipe_common_sh, recipe->script);
}

const char *jaco_recipe_schema(const struct jaco_service *service, struct jaco_arena *arena)
{
	const struct jaco_recipe *recipe = jaco_recipe_find(service);

	return jaco_arena_printf(
		arena,
		"applied='" JACO_SCHEMA_APPLIED "' not_applied='" JACO_SCHEMA_NOT_APPLIED
		"' applied_rows=%d action=list_%s own_login=%s\n%s%s%srun",
		JACO_SCHEMA_APPLIED_ROWS, recipe->script == recipe_mysql_sh ? "mysql" : "postgres",
		jaco_recipe_uses_own_login(recipe, service) ? "1" : "", recipe_common_sh,
		recipe->script, recipe_schema_sh);
}

const char *jaco_recipe_query(const struct jaco_service *service, bool is_login,
			      struct jaco_arena *arena)
{
	const struct jaco_recipe *recipe = jaco_recipe_find(service);
	jaco_auto(jaco_buf) struct jaco_buf variables = JACO_BUF_INIT;
	const char *script = recipe ? recipe->script : NULL;
	const char *kind = script == recipe_postgres_sh            ? "postgres"
			   : script == recipe_mysql_sh             ? "mysql"
			   : script == recipe_mongo_sh && is_login ? "mongo"
								   : NULL;

	if (!kind)
		return NULL;
	recipe_add_variables(&variables, service, NULL);
	return jaco_arena_printf(arena, "own_login=%s %s%s%s%s%s_%s",
				 jaco_recipe_uses_own_login(recipe, service) ? "1" : "",
				 jaco_buf_str(&variables), recipe_common_sh, script,
				 recipe_query_sh, is_login ? "login" : "activity", kind);
}

const char *jaco_recipe_log(const struct jaco_service *service, const struct jaco_backup *backup,
			    struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf variables = JACO_BUF_INIT;

	recipe_add_variables(&variables, service, backup->own_check);
	if (backup->is_binary_log)
		return jaco_arena_printf(
			arena, "own_login=%s %s%s%s%s%s%s", recipe_lacks_root(service) ? "1" : "",
			jaco_buf_str(&variables), recipe_common_sh, recipe_log_stream_sh,
			recipe_mysql_sh, recipe_mysql_start_sh, recipe_mysql_log_sh);
	return jaco_arena_printf(arena, "%s%s%s%s%s", jaco_buf_str(&variables), recipe_common_sh,
				 recipe_log_stream_sh, recipe_postgres_sh, recipe_postgres_log_sh);
}

const char *jaco_recipe_tail(const struct jaco_service *service, struct jaco_arena *arena)
{
	return jaco_arena_printf(
		arena, "%s%s",
		jaco_recipe_log(service, &(struct jaco_backup){.is_binary_log = true}, arena),
		recipe_mysql_standby_sh);
}
