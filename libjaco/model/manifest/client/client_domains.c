/* SPDX-License-Identifier: Apache-2.0
 *
 * client_domains.c - gives the compose file a variable for each domain, and warns when a preview
 * still names a domain of the live deployment. */
#include "libjaco/model/manifest/client/client.h"

#include <ctype.h>
#include <string.h>

/* "JACO_DOMAIN_WEB_APP" for the first domain of web-app, then "JACO_DOMAIN_WEB_APP_2". */
static const char *domains_variable(struct jaco_arena *arena, const char *service, unsigned number)
{
	char *name = number > 1 ? jaco_arena_printf(arena, "JACO_DOMAIN_%s_%u", service, number)
				: jaco_arena_printf(arena, "JACO_DOMAIN_%s", service);

	for (char *at = name; *at; at++)
		*at = isalnum((unsigned char)*at) ? (char)toupper((unsigned char)*at) : '_';
	return name;
}

struct jaco_pairs jaco_client_list_domains(struct jaco_arena *arena,
					   const struct jaco_yaml_node *jaco)
{
	const struct jaco_yaml_node *routes = jaco_yaml_get(jaco, "routes");
	size_t n = routes && routes->kind == JACO_YAML_SEQ ? routes->n : 0;
	struct jaco_pairs all = {.n = 0};
	const char **services;

	n = JACO_MIN(n, (size_t)JACO_ROUTES_PER_DEPLOYMENT); /* more are refused later */
	services = jaco_arena_alloc_n(arena, n + 1, sizeof(*services));
	all.items = jaco_arena_alloc_n(arena, n + 1, sizeof(*all.items));
	for (size_t i = 0; i < n; i++) {
		const char *domain = jaco_yaml_text(routes->entries[i].value, "domain");
		const char *service = jaco_yaml_text(routes->entries[i].value, "service");
		bool is_new = domain && *domain && *domain != '*' && service;
		unsigned number = 1;

		for (size_t k = 0; is_new && k < all.n; k++) {
			if (strcmp(services[k], service) != 0)
				continue;
			is_new = strcmp(all.items[k].value, domain) != 0;
			number++;
		}
		if (!is_new)
			continue;
		services[all.n] = service;
		all.items[all.n].key = domains_variable(arena, service, number);
		all.items[all.n++].value = domain;
	}
	return all;
}

static bool domains_is_name_char(char c)
{
	return isalnum((unsigned char)c) || c == '-';
}

/* As a whole host name.  The domain of a mail address calls nothing. */
static bool domains_is_in(const char *text, const char *domain)
{
	size_t n = strlen(domain);
	bool is_url = strstr(text, "://");

	for (const char *at = strcasestr(text, domain); at; at = strcasestr(at + 1, domain)) {
		char before = at > text ? at[-1] : ' ';

		if (!domains_is_name_char(before) && before != '.' && (before != '@' || is_url) &&
		    !domains_is_name_char(at[n]) &&
		    !(at[n] == '.' && domains_is_name_char(at[n + 1])))
			return true;
	}
	return false;
}

/* @values is a map, or a list of NAME=value.  Values are not printed: they may hold a password. */
static void domains_check_values(struct jaco_client *client, const struct jaco_yaml_node *values,
				 const char *path)
{
	for (size_t i = 0; values && values->kind != JACO_YAML_SCALAR && i < values->n; i++) {
		const struct jaco_yaml_entry *entry = &values->entries[i];
		const char *text =
			entry->value->kind == JACO_YAML_SCALAR ? entry->value->text : NULL;
		const char *name = entry->key ? entry->key : text;

		for (size_t k = 0; text && k < client->live_domains.n; k++) {
			const char *domain = client->live_domains.items[k].value;

			if (!domains_is_in(text, domain))
				continue;
			jaco_findings_warn(
				client->findings, entry->value->pos, path,
				jaco_arena_printf(client->arena,
						  "write ${%s} instead of the domain",
						  client->live_domains.items[k].key),
				"%s of the preview names the live domain %s",
				jaco_arena_strndup(client->arena, name, strcspn(name, "=")),
				domain);
			break;
		}
	}
}

void jaco_client_warn_live_domains(struct jaco_client *client, const struct jaco_yaml_node *root)
{
	const struct jaco_yaml_node *services = jaco_yaml_get(root, "services");

	if (client->live_domains.n == 0 || !services || services->kind != JACO_YAML_MAP)
		return;
	for (size_t i = 0; i < services->n; i++) {
		const struct jaco_yaml_node *service = services->entries[i].value;
		const char *name = services->entries[i].key;

		domains_check_values(
			client, jaco_yaml_get(service, "environment"),
			jaco_arena_printf(client->arena, "services.%s.environment", name));
		domains_check_values(
			client, jaco_yaml_get(jaco_yaml_get(service, "build"), "args"),
			jaco_arena_printf(client->arena, "services.%s.build.args", name));
	}
}
