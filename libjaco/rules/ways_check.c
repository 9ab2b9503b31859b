/* SPDX-License-Identifier: Apache-2.0
 *
 * ways_check.c - refuses files that leave a way open which their author takes for closed.
 *
 * The loader accepts them, since stored revisions must still open. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/rules/ways.h"

static const char *ways_name_ports(const char *service, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "services.%s.ports", service);
}

static void ways_refuse_bypass(const struct jaco_way *way, const struct jaco_port *port,
			       struct jaco_findings *findings)
{
	struct jaco_arena *arena = findings->arena;

	jaco_findings_error(findings, JACO_VALIDATION_FAILED, port->pos,
			    ways_name_ports(way->service, arena),
			    jaco_ways_advise_port(way->service, port, NULL, arena),
			    "port %s lets everybody past the %s of %.200s",
			    jaco_port_text(port->published, port->more, arena),
			    way->bypassed->basic_auth.n > 0 ? "login" : "allow",
			    jaco_ways_name(way->bypassed->domain, way->bypassed->path, arena));
}

/* Could anything that @service is given set a password?  A file or a script might. */
static bool ways_may_set_password(const struct jaco_service *service)
{
	static const char *const signs[] = {"pass", "auth", "acl", "keyfile", "conf"};
	bool may = service->entrypoint.n > 0 || service->n_files > 0;

	for (size_t k = 0; k < JACO_ARRAY_SIZE(signs); k++) {
		for (size_t i = 0; i < service->command.n; i++)
			may |= strcasestr(service->command.items[i], signs[k]) != NULL;
		for (size_t i = 0; i < service->n_mounts; i++)
			may |= strcasestr(service->mounts[i].target, signs[k]) != NULL;
		for (size_t i = 0; i < service->environment.n; i++) {
			const struct jaco_pair *one = &service->environment.items[i];

			may |= !strstr(one->key, "ALLOW_EMPTY") && one->value && *one->value &&
			       (strcasestr(one->key, signs[k]) || strcasestr(one->value, signs[k]));
		}
	}
	return may;
}

static bool ways_lacks_password(const struct jaco_service *service)
{
	const struct jaco_recipe *recipe = jaco_recipe_find(service);
	const struct jaco_pairs *env = &service->environment;

	if (!recipe || !recipe->type || recipe->is_sqlite ||
	    jaco_recipe_is_embedded(service, recipe))
		return false;
	if (jaco_str_eq(recipe->type, "postgres"))
		return jaco_str_eq(jaco_pairs_get(env, "POSTGRES_HOST_AUTH_METHOD"), "trust");
	if (jaco_str_eq(recipe->type, "mysql") || jaco_str_eq(recipe->type, "mariadb"))
		return (*(jaco_pairs_get(env, "MYSQL_ALLOW_EMPTY_PASSWORD") ?: "") ||
			*(jaco_pairs_get(env, "MARIADB_ALLOW_EMPTY_ROOT_PASSWORD") ?: "")) &&
		       !*(jaco_pairs_get(env, "MYSQL_ROOT_PASSWORD") ?: "") &&
		       !*(jaco_pairs_get(env, "MARIADB_ROOT_PASSWORD") ?: "");
	return !service->build.is_set && !ways_may_set_password(service);
}

static const char *ways_find_binding(const struct jaco_manifest *manifest,
				     const struct jaco_service *service)
{
	for (size_t i = 0; i < service->n_attachments; i++) {
		const struct jaco_network *network =
			JACO_FIND(manifest->networks, manifest->n_networks, .name,
				  service->attachments[i].network);

		if (network && network->binding)
			return network->binding;
	}
	return NULL;
}

/* An address of the server in ports: says that the port is meant to be open there. */
static void ways_check_port(const struct jaco_manifest *manifest,
			    const struct jaco_published *published, struct jaco_findings *findings)
{
	const struct jaco_service *service = jaco_manifest_service(manifest, published->service);
	const struct jaco_port *port = &published->port;
	struct jaco_arena *arena = findings->arena;
	const char *binding = ways_find_binding(manifest, service);

	if (port->host_ip)
		return;
	if (binding && !port->is_ipv4_only)
		jaco_findings_error(findings, JACO_VALIDATION_FAILED, port->pos,
				    ways_name_ports(service->name, arena),
				    jaco_arena_printf(arena, "write \"%s:%u:%u\"", binding,
						      port->written, port->target),
				    "port %u would be open at every address, since JACO ignores "
				    "host_binding_ipv4",
				    port->published);
	else if (ways_lacks_password(service))
		jaco_findings_error(
			findings, JACO_VALIDATION_FAILED, port->pos,
			ways_name_ports(service->name, arena),
			jaco_arena_printf(arena, "set one, %s",
					  jaco_ways_advise_port(service->name, port, NULL, arena)),
			"port %u opens a database without a password on every node",
			port->published);
}

static void ways_check_route(const struct jaco_route *route, struct jaco_findings *findings)
{
	bool has_login = route->n_basic_auth > 0 || route->forward_auth.host;

	if ((has_login || route->allow.n > 0 || route->rate) && strpbrk(route->path, "*{}^"))
		jaco_findings_error(
			findings, JACO_VALIDATION_FAILED, route->pos, "routes",
			"write a prefix of whole segments such as /api",
			"%.80s is matched literally, so its rules would protect nothing",
			route->path);
	if (has_login && route->lacks_tls)
		jaco_findings_error(findings, JACO_VALIDATION_FAILED, route->pos, "routes",
				    "write tls: auto and set the record that jaco cert dns prints, "
				    "or tls: off",
				    "the logins of %.120s would travel as plain text",
				    route->domain);
}

int jaco_ways_check(const struct jaco_manifest *manifest, struct jaco_findings *findings,
		    struct jaco_err *err)
{
	struct jaco_ways_change change = jaco_ways_read_manifest(manifest, findings->arena);
	struct jaco_ways ways = jaco_ways_list(NULL, &change, findings->arena);

	for (const struct jaco_way *way = ways.v; way < ways.v + ways.n; way++)
		if (way->is_public && way->bypassed)
			ways_refuse_bypass(way,
					   &manifest->published[way->published - change.ports].port,
					   findings);
	for (size_t i = 0; i < manifest->n_published; i++)
		ways_check_port(manifest, &manifest->published[i], findings);
	for (size_t i = 0; i < manifest->n_routes; i++)
		ways_check_route(&manifest->routes[i], findings);
	return findings->n_errors > 0 ? jaco_findings_to_err(findings, err) : 0;
}
