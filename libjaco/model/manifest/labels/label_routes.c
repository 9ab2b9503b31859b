/* SPDX-License-Identifier: Apache-2.0
 *
 * label_routes.c - collects the labels of other proxies, and reads the variables of nginx-proxy. */
#include "libjaco/model/manifest/labels/label_reader.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/client/client.h"
#include "libjaco/model/manifest/labels/label_check.h"
#include "libjaco/model/manifest/labels/label_login.h"

/* The readers take quadratic time in the number of labels. */
#define LABELS_MAX      1024
#define LABEL_BYTES_MAX 65536

#define NGINX_LABEL "com.github.nginx-proxy.nginx-proxy."

/* --- nginx-proxy --- */

/* Returns a variable of the service of @label, or NULL if it is missing or empty. */
static const char *label_nginx_get(const struct label_reader *reader, const struct label *label,
				   const char *key)
{
	const char *value = label_get(reader, label->service, key);

	return value && *value ? value : NULL;
}

/* Passwords are in files of the proxy, which are named after the domains. */
static bool label_nginx_has_passwords(const struct label_reader *reader)
{
	for (size_t i = 0; i < reader->manifest->n_services; i++) {
		const struct jaco_service *service = &reader->manifest->services[i];

		for (size_t k = 0; k < service->n_mounts; k++)
			if (jaco_str_starts(service->mounts[k].target, "/etc/nginx/htpasswd"))
				return true;
	}
	return false;
}

/* NETWORK_ACCESS of one service applies to all that share its domain and path. */
static bool label_nginx_is_internal(const struct label_reader *reader, const struct label *label,
				    const char *domain)
{
	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *other = &reader->labels[i];
		const char *hosts;

		if (strcmp(other->key, "network_access") != 0 ||
		    strcmp(other->value, "internal") != 0)
			continue;
		hosts = label_nginx_get(reader, other, "virtual_host");
		if (hosts && strstr(hosts, domain) &&
		    jaco_str_eq(label_nginx_get(reader, other, "virtual_path"),
				label_nginx_get(reader, label, "virtual_path")))
			return true;
	}
	return false;
}

/* Report the other settings of the service of @label.  One of them restricts access. */
static void label_nginx_report_rest(struct label_reader *reader, const struct label *label,
				    struct jaco_yaml_node *route)
{
	static const char *const unknown[] = {NGINX_LABEL, "https_method", "hsts", "ssl_policy",
					      "cert_name", "virtual_root", NULL};

	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *other = &reader->labels[i];

		if (strcmp(other->service, label->service) != 0 ||
		    !label_starts_any(other->key, unknown) ||
		    (strcmp(other->key, "https_method") == 0 &&
		     strcmp(other->value, "redirect") == 0))
			continue;
		label_leave_out(reader, other, LABEL_UNKNOWN);
		if (jaco_str_ends(other->key, ".ssl_verify_client"))
			label_shut(reader, route);
	}
}

static void label_nginx_add_route(struct label_reader *reader, const struct label *label,
				  const char *domain, const char *path)
{
	const struct jaco_service *service =
		jaco_manifest_service(reader->manifest, label->service);
	const char *dest = label_nginx_get(reader, label, "virtual_dest");
	const char *port = label_nginx_get(reader, label, "virtual_port");
	struct jaco_yaml_node *route = label_route(reader, label, domain, path);

	if (!route)
		return;
	label_set_port(reader, route, label->service, !port && service->n_expose > 1 ? "80" : port);
	if (jaco_str_eq(label_nginx_get(reader, label, "virtual_proto"), "https"))
		label_set(reader, route, "https", "true");
	label_nginx_report_rest(reader, label, route);
	if (jaco_str_eq(dest, "/") && jaco_yaml_get(route, "path")) {
		label_set(reader, route, "strip_path", "true");
	} else if (dest && strcmp(dest, path) != 0) {
		label_leave_out(reader, label, "VIRTUAL_DEST changes the path");
		label_drop(reader, route);
	}
	if (label_nginx_has_passwords(reader)) {
		label_leave_out(reader, label, "/etc/nginx/htpasswd may have passwords for it");
		label_shut(reader, route);
	}
	if (label_nginx_is_internal(reader, label, domain))
		label_shut(reader, route);
}

static void label_read_nginx(struct label_reader *reader, const struct label *label)
{
	const char *path = label_nginx_get(reader, label, "virtual_path");
	const char *proto = label_nginx_get(reader, label, "virtual_proto");
	const char *list = label->value, *domain;

	if (label_nginx_get(reader, label, "virtual_host_multiports"))
		return; /* it overrides VIRTUAL_HOST */
	while ((domain = label_next(reader->arena, &list, ",")))
		if (proto && strcmp(proto, "http") != 0 && strcmp(proto, "https") != 0)
			label_leave_out(reader, label, "VIRTUAL_PROTO is not http or https");
		else if (*domain == '~' || jaco_str_ends(domain, ".*"))
			label_leave_out(reader, label, "JACO has no patterns for domains");
		else if (path && *path != '/')
			label_leave_out(reader, label, "VIRTUAL_PATH is not a path prefix");
		else if (label_nginx_get(reader, label, "external_http_port") ||
			 label_nginx_get(reader, label, "external_https_port"))
			label_leave_out(reader, label, "routes use ports 80 and 443 only");
		else
			label_nginx_add_route(reader, label, domain, path ? path : "/");
}

/* --- all proxies --- */

static const char *const label_keys[] = {"traefik.", "caddy", NGINX_LABEL, LABEL_TINYAUTH, NULL};
static const char *const label_flags[] = {"--entrypoints.", "--providers.", NULL};
static const char *const label_variables[] = {
	"virtual_",   "network_access", "external_http",  "https_method", "hsts",
	"ssl_policy", "cert_name",      "--entrypoints.", "--providers.", NULL};

/* Returns the first @n bytes of @key in lower case.  TRAEFIK_A_B is the same setting as --a.b. */
static const char *label_key(struct jaco_arena *arena, const char *key, size_t n)
{
	bool is_setting = jaco_str_starts(key, "TRAEFIK_");
	char *folded = jaco_arena_strndup(arena, key, n);

	for (char *c = folded; *c; c++)
		*c = is_setting && *c == '_' ? '.' : jaco_ascii_lower(*c);
	return is_setting ? jaco_arena_printf(arena, "--%s", folded + strlen("traefik.")) : folded;
}

static void label_add(struct label_reader *reader, struct label *labels, struct label label,
		      const char *const *prefixes)
{
	if (!label_starts_any(label.key, prefixes))
		return;
	reader->n_bytes += strlen(label.value);
	if (reader->n_labels == LABELS_MAX || reader->n_bytes > LABEL_BYTES_MAX)
		reader->is_incomplete = true;
	else
		labels[reader->n_labels++] = label;
}

static void label_collect(struct label_reader *reader, struct label *labels, const char *service,
			  const struct jaco_yaml_node *node, const char *const *prefixes)
{
	for (size_t i = 0; node && node->kind != JACO_YAML_SCALAR && i < node->n; i++) {
		const struct jaco_yaml_entry *entry = &node->entries[i];
		const char *text = entry->value->text ? entry->value->text : "";
		size_t n = entry->key ? strlen(entry->key) : strcspn(text, "=");
		struct label label = {
			.service = service,
			.key = label_key(reader->arena, entry->key ? entry->key : text, n),
			.value = entry->key ? text : text + n + (text[n] == '='),
			.pos = entry->key ? entry->pos : entry->value->pos,
		};

		label_add(reader, labels, label, prefixes);
	}
}

/* Traefik accepts both "--key=value" and "--key value". */
static void label_collect_flags(struct label_reader *reader, struct label *labels,
				const struct jaco_service *service)
{
	for (size_t i = 0; i < service->command.n; i++) {
		const char *text = service->command.items[i];
		const char *next = i + 1 < service->command.n ? service->command.items[i + 1] : "";
		size_t n = strcspn(text, "=");
		struct label label = {.service = service->name,
				      .key = label_key(reader->arena, text, n),
				      .value = text[n] ? text + n + 1 : next};

		label_add(reader, labels, label, label_flags);
	}
}

struct jaco_label_routes jaco_label_routes(const struct jaco_manifest *manifest,
					   const struct jaco_yaml_node *compose,
					   const struct jaco_yaml_node *routes,
					   struct jaco_arena *arena)
{
	struct label *labels = jaco_arena_alloc_n(arena, LABELS_MAX, sizeof(*labels));
	struct jaco_label_routes out = {
		.routes = jaco_yaml_new(arena, JACO_YAML_SEQ, (struct jaco_pos){0})};
	struct label_reader reader = {.arena = arena,
				      .manifest = manifest,
				      .routes = routes,
				      .out = &out,
				      .labels = labels};
	const struct jaco_yaml_node *services = jaco_yaml_get(compose, "services");

	for (size_t i = 0; i < manifest->n_services; i++) {
		const char *name = manifest->services[i].name;
		const struct jaco_yaml_node *service = jaco_yaml_get(services, name);

		if (jaco_service_is_proxy(&manifest->services[i]))
			jaco_strings_add(arena, &out.proxies, name);
		label_collect(&reader, labels, name, jaco_yaml_get(service, "labels"), label_keys);
		label_collect(&reader, labels, name,
			      jaco_yaml_get(jaco_yaml_get(service, "deploy"), "labels"),
			      label_keys);
		label_collect(&reader, labels, name, jaco_yaml_get(service, "environment"),
			      label_variables);
		label_collect_flags(&reader, labels, &manifest->services[i]);
	}
	reader.source = "Traefik labels";
	label_read_traefik(&reader);
	reader.source = "caddy labels";
	label_read_caddy(&reader);
	reader.source = "variable VIRTUAL_HOST";
	for (size_t i = 0; i < reader.n_labels; i++)
		if (strcmp(labels[i].key, "virtual_host") == 0)
			label_read_nginx(&reader, &labels[i]);
		else if (strcmp(labels[i].key, "virtual_host_multiports") == 0)
			label_leave_out(&reader, &labels[i], "write one route for each port");
	for (size_t i = 0; i < out.routes->n; i++)
		label_check_route(&reader, out.routes->entries[i].value);
	for (size_t i = 0; i < reader.n_labels; i++)
		if (jaco_str_starts(labels[i].key, LABEL_TINYAUTH) &&
		    !jaco_strings_has(&out.ruled, labels[i].service))
			jaco_strings_add(arena, &out.ruled, labels[i].service);
	label_remove_dropped(&reader);
	label_check_tls(&reader);
	return out;
}

static bool label_has_route(const struct jaco_manifest *manifest, const char *service)
{
	for (size_t i = 0; i < manifest->n_routes; i++)
		if (jaco_route_has(&manifest->routes[i], service))
			return true;
	return false;
}

static void label_warn(struct jaco_client *client, const struct jaco_yaml_node *route,
		       const char *service, const char *source)
{
	const char *path = client->options->jaco_path;
	bool is_usual = strcmp(path, "jaco.yaml") == 0;
	struct jaco_finding finding = {
		.severity = JACO_SEVERITY_WARNING,
		.pos = route->pos,
		.path = jaco_arena_printf(client->arena, "services.%s", service),
		.message = jaco_arena_printf(client->arena, "JACO does not read the %s for %s",
					     source, label_text(route, "domain")),
		.kind = "JACO does not read the labels of other proxies",
		.remedy = jaco_arena_printf(
			client->arena,
			"to add the route to jaco.yaml, run: jaco routes --write%s%s",
			is_usual ? "" : " ", is_usual ? "" : path),
		.detail_key = JACO_DETAIL_IDLE,
		.detail_value = "labels",
	};

	jaco_findings_add(client->findings, &finding);
}

/* No warning if the deployment runs its own proxy, which reads the labels as before. */
void jaco_client_tell_labels(struct jaco_client *client, const struct jaco_manifest *manifest,
			     const struct jaco_yaml_node *compose)
{
	struct jaco_label_routes found = jaco_label_routes(
		manifest, compose, jaco_yaml_get(client->jaco, "routes"), client->arena);
	const char *last_warned = "";

	for (size_t i = 0; i < found.ruled.n; i++)
		jaco_findings_add(
			client->findings,
			&(struct jaco_finding){
				.severity = JACO_SEVERITY_WARNING,
				.pos = jaco_manifest_service(manifest, found.ruled.items[i])->pos,
				.path = jaco_arena_printf(client->arena, "services.%s.labels",
							  found.ruled.items[i]),
				.message = LABEL_TINYAUTH_PROBLEM,
				.remedy = LABEL_TINYAUTH_REMEDY});
	for (size_t i = 0; i < found.routes->n && found.proxies.n == 0; i++) {
		const struct jaco_yaml_node *route = found.routes->entries[i].value;
		const char *service = label_text(route, "service");

		if (strcmp(service, last_warned) == 0 || label_has_route(manifest, service))
			continue;
		last_warned = service;
		label_warn(client, route, service, found.sources.items[i]);
	}
}
