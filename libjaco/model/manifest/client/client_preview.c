/* SPDX-License-Identifier: Apache-2.0
 *
 * client_preview.c - rewrites jaco.yaml for a preview, with its own name and domains.  This runs in
 * the client; resolve_preview.c removes data and ports wherever the result is read. */
#include "libjaco/model/manifest/client/client.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/load/load.h"
#include "libjaco/model/name.h"

static const char *preview_get(const struct jaco_yaml_node *map, const char *key)
{
	const char *text = jaco_yaml_text(map, key);

	return text && *text ? text : NULL;
}

static const char *preview_route_domain(const struct jaco_yaml_node *route)
{
	const char *domain = jaco_yaml_get(route, "redirect") ? NULL : preview_get(route, "domain");

	return domain && *domain != '*' ? domain : NULL;
}

const char *jaco_client_domain(const struct jaco_yaml_node *jaco)
{
	const struct jaco_yaml_node *routes = jaco_yaml_get(jaco, "routes");
	const char *domain = NULL;

	for (size_t i = 0; routes && routes->kind == JACO_YAML_SEQ && i < routes->n && !domain; i++)
		domain = preview_route_domain(routes->entries[i].value);
	return domain;
}

/* Was an earlier route with another domain, such as api.example.org, also renamed to @moved? */
static bool preview_is_taken(const struct jaco_yaml_node *routes, const char *const *olds,
			     size_t at, const char *moved)
{
	for (size_t i = 0; i < at; i++)
		if (olds[i] && !jaco_str_eq(olds[i], olds[at]) &&
		    jaco_str_eq(preview_get(routes->entries[i].value, "domain"), moved))
			return true;
	return false;
}

/* The first domain becomes "shop-pr-42.preview.example.com", and api.example.com becomes
 * "api-shop-pr-42.preview.example.com", so one wildcard DNS record covers all previews. */
static struct jaco_yaml_node *preview_rename_routes(struct jaco_arena *arena,
						    const struct jaco_yaml_node *routes,
						    const char *first, const char *name,
						    const char *domain)
{
	struct jaco_yaml_node *kept = jaco_yaml_new(arena, JACO_YAML_SEQ, routes->pos);
	const char **olds = jaco_arena_alloc_n(arena, routes->n + 1, sizeof(*olds));

	for (size_t i = 0; i < routes->n; i++) {
		struct jaco_yaml_node *route = routes->entries[i].value;
		const char *old = olds[i] = preview_route_domain(route), *moved;

		if (!old)
			continue;
		moved = jaco_str_eq(old, first)
				? jaco_arena_printf(arena, "%s.%s", name, domain)
				: jaco_arena_printf(arena, "%.*s-%s.%s", (int)strcspn(old, "."),
						    old, name, domain);
		if (preview_is_taken(routes, olds, i, moved)) {
			olds[i] = NULL;
			continue;
		}
		jaco_yaml_set_text(arena, route, "domain", route->pos, moved);
		if (!preview_get(route, "tls")) /* its certificate is for the old domain */
			(void)jaco_yaml_remove(route, "tls");
		jaco_yaml_append(arena, kept, NULL, route->pos, route);
	}
	return kept;
}

/* "shop-feature-login" for the branch feature/login. */
const char *jaco_client_name(const struct jaco_client *client, const struct jaco_yaml_node *jaco)
{
	const char *of = jaco_load_deployment(jaco), *given = client->options->preview;
	const char *start = jaco_arena_printf(client->arena, "%s-", of);
	char name[JACO_DEPLOYMENT_MAX + 1];

	if (!given || !*of)
		return of;
	jaco_name_derive_deployment(jaco_arena_printf(client->arena, "%s%s", start, given), name);
	return jaco_str_starts(name, start) ? jaco_arena_strdup(client->arena, name) : "";
}

/* NULL after an error. */
static const char *preview_choose_name(struct jaco_client *client,
				       const struct jaco_yaml_node *jaco)
{
	const char *of = jaco_load_deployment(jaco), *given = client->options->preview;
	const char *name = jaco_client_name(client, jaco);

	if (*name)
		return name;
	jaco_findings_error(client->findings, JACO_VALIDATION_FAILED, (struct jaco_pos){0}, "",
			    "use a short name with letters or digits",
			    "cannot derive a name for the preview of %.40s from --preview "
			    "\"%.80s\"",
			    of, given);
	return NULL;
}

void jaco_client_preview(struct jaco_client *client, struct jaco_yaml_node *jaco)
{
	struct jaco_arena *arena = client->arena;
	const char *of = jaco_load_deployment(jaco), *name;
	struct jaco_yaml_node *preview = jaco_yaml_get(jaco, "preview");
	const struct jaco_yaml_node *routes = jaco_yaml_get(jaco, "routes");
	const char *domain = preview_get(preview, "domain"), *first = jaco_client_domain(jaco);

	if (jaco_name_check_deployment(of, NULL) < 0) /* reported later */
		return;
	if (!domain) {
		jaco_findings_error(client->findings, JACO_VALIDATION_FAILED, jaco->pos, "preview",
				    "add preview: {domain: preview.example.com}",
				    "jaco.yaml has no domain for previews");
		return;
	}
	name = preview_choose_name(client, jaco);
	if (!name)
		return;
	if (!first)
		jaco_findings_warn(client->findings, jaco->pos, "routes", "add routes with domains",
				   "the preview has no domain");
	client->live_domains = jaco_client_list_domains(arena, jaco);
	jaco_yaml_set_text(arena, jaco, "deployment", jaco->pos, name);
	jaco_yaml_set_text(arena, preview, "of", preview->pos, of);
	if (routes && routes->kind == JACO_YAML_SEQ)
		jaco_yaml_set(arena, jaco, "routes", routes->pos,
			      preview_rename_routes(arena, routes, first, name, domain));
}
