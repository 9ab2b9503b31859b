/* SPDX-License-Identifier: Apache-2.0
 *
 * label_check.c - see label_check.h. */
#include "libjaco/model/manifest/labels/label_check.h"

#include <string.h>

#include "libjaco/base/str.h"

/* Of a service, only the name and the network mode matter to a route. */
static void check_write_services(const struct jaco_manifest *manifest,
				 const struct jaco_yaml_node *route, struct jaco_buf *out)
{
	const char *url = jaco_yaml_text(jaco_yaml_get(route, "forward_auth"), "url");

	jaco_buf_add_str(out, "services:\n");
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *s = &manifest->services[i];

		if (s->job || (!jaco_str_eq(s->name, label_text(route, "service")) &&
			       !(url && strstr(url, s->name))))
			continue;
		jaco_buf_printf(out, "  \"%s\": {image: x%s}\n", s->name,
				s->network_mode == JACO_NETMODE_NETWORKS ? ""
				: s->network_mode == JACO_NETMODE_HOST   ? ", network_mode: host"
									 : ", network_mode: none");
	}
}

void label_check_route(struct label_reader *reader, struct jaco_yaml_node *route)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf jaco = JACO_BUF_INIT, compose = JACO_BUF_INIT;
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	struct jaco_yaml_node *root = jaco_yaml_new(&arena, JACO_YAML_MAP, route->pos);
	struct jaco_yaml_node *routes = jaco_yaml_new(&arena, JACO_YAML_SEQ, route->pos);
	struct jaco_err ignored = JACO_ERR_INIT;
	const struct jaco_manifest *manifest;

	if (label_is_dropped(route))
		return;
	jaco_yaml_append(&arena, routes, NULL, route->pos, route);
	jaco_yaml_append(&arena, root, "routes", route->pos, routes);
	jaco_buf_add_str(&jaco, "deployment: x\n");
	jaco_yaml_render(&jaco, root);
	check_write_services(reader->manifest, route, &compose);
	(void)jaco_manifest_load(
		&(struct jaco_document){"jaco.yaml", jaco_buf_str(&jaco), jaco.n},
		&(struct jaco_document){"compose.yaml", jaco_buf_str(&compose), compose.n},
		&findings, &manifest, &ignored);
	for (size_t i = 0; i < findings.n; i++) {
		if (findings.items[i].severity != JACO_SEVERITY_ERROR)
			continue;
		label_leave_out(reader,
				&(struct label){.service = label_text(route, "service"),
						.key = label_text(route, "domain")},
				findings.items[i].message);
		label_drop(reader, route);
	}
}

static const struct jaco_yaml_node *check_find_first(const struct jaco_yaml_node *routes,
						     const char *domain)
{
	for (size_t i = 0; routes && routes->kind == JACO_YAML_SEQ && i < routes->n; i++)
		if (jaco_str_eq_nocase(label_text(routes->entries[i].value, "domain"), domain))
			return routes->entries[i].value;
	return NULL;
}

void label_check_tls(struct label_reader *reader)
{
	const struct jaco_yaml_node *routes = reader->out->routes;

	for (size_t i = 0; i < routes->n; i++) {
		struct jaco_yaml_node *route = routes->entries[i].value;
		const char *domain = label_text(route, "domain");
		const struct jaco_yaml_node *first = check_find_first(reader->routes, domain);
		struct jaco_yaml_node *tls;

		first = first ? first : check_find_first(routes, domain);
		if (jaco_str_eq(label_text(first, "tls"), "off") !=
		    jaco_str_eq(label_text(route, "tls"), "off"))
			label_leave_out(reader,
					&(struct label){.service = label_text(route, "service"),
							.key = domain},
					"a domain has one tls mode, that of its first route");
		tls = jaco_yaml_get(first, "tls");
		if (tls)
			jaco_yaml_set(reader->arena, route, "tls", route->pos, tls);
		else
			(void)jaco_yaml_remove(route, "tls");
	}
}
