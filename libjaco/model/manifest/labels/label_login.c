/* SPDX-License-Identifier: Apache-2.0
 *
 * label_login.c - see label_login.h. */
#include "libjaco/model/manifest/labels/label_login.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/ingress.h"
#include "libjaco/model/manifest/labels/label_router.h"
#include "libjaco/model/netmatch.h"

/* The service of the compose file that other containers reach as @host, or NULL. */
static const char *login_find_service(const struct jaco_manifest *manifest, const char *host)
{
	const struct jaco_service *named = jaco_manifest_service(manifest, host);

	if (named)
		return named->name;
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		bool is_named = jaco_strings_has(&service->dns_names, host);

		for (size_t k = 0; k < service->n_attachments; k++)
			is_named |= jaco_strings_has(&service->attachments[k].aliases, host);
		if (is_named && !service->job)
			return service->name;
	}
	return NULL;
}

const char *label_login_set_url(struct label_reader *reader, struct jaco_yaml_node *route,
				const char *url)
{
	const char *scheme = jaco_str_starts(url, "https://") ? "https://" : "http://";
	const char *host = jaco_str_starts(url, scheme) ? url + strlen(scheme) : url;
	const char *rest = host + strcspn(host, ":/?");
	const char *name = jaco_arena_strndup(reader->arena, host, (size_t)(rest - host));
	const char *service = login_find_service(reader->manifest, name), *old;
	struct jaco_yaml_node *auth = label_child(reader, route, "forward_auth", JACO_YAML_MAP);

	if (!service) {
		label_shut(reader, route);
		return jaco_arena_printf(reader->arena,
					 "the file has no service %.63s. If another deployment has "
					 "it, write forward_auth: {url: \"%s%.63s.DEPLOYMENT%s\"}",
					 name, scheme, strchr(name, '.') ? "SERVICE" : name, rest);
	}
	url = jaco_arena_printf(reader->arena, "%s%s%s", scheme,
				label_network_owner(reader, service), rest);
	old = jaco_yaml_text(auth, "url");
	if (old && strcmp(old, url) != 0) {
		label_shut(reader, route);
		return "a route cannot have two of these";
	}
	label_set(reader, auth, "url", url);
	return NULL;
}

void label_login_add_headers(struct label_reader *reader, struct jaco_yaml_node *route,
			     const char *list)
{
	struct jaco_yaml_node *auth = label_child(reader, route, "forward_auth", JACO_YAML_MAP);
	const char *name;

	while ((name = label_next(reader->arena, &list, ", "))) {
		struct jaco_yaml_node *headers =
			label_child(reader, auth, "headers", JACO_YAML_SEQ);
		size_t i = 0;

		while (i < headers->n && !jaco_str_eq(headers->entries[i].value->text, name))
			i++;
		if (i == headers->n)
			jaco_yaml_append_text(reader->arena, headers, NULL, route->pos, name);
	}
}

bool label_login_add_exempt(struct label_reader *reader, struct jaco_yaml_node *route,
			    const char *client)
{
	struct jaco_yaml_node *auth = jaco_yaml_get(route, "forward_auth");
	struct jaco_netmatch network;

	if (!auth || jaco_netmatch_parse(client, &network, NULL) < 0)
		return false;
	jaco_yaml_append_text(reader->arena, label_child(reader, auth, "exempt", JACO_YAML_SEQ),
			      NULL, route->pos, client);
	return true;
}

static const char *login_get_errors(struct label_reader *reader, const char *name,
				    const char *option)
{
	const char *value = label_get(
		reader, NULL,
		jaco_arena_printf(reader->arena, LABEL_MIDDLEWARE "%s.errors.%s", name, option));

	return value ? value : "";
}

/* @list is like "401-403, 500". */
static bool login_lists_401(struct label_reader *reader, const char *list)
{
	const char *range;

	while ((range = label_next(reader->arena, &list, ","))) {
		const char *first = label_next(reader->arena, &range, "-");
		const char *last = label_next(reader->arena, &range, "-");
		uint64_t from, to;

		if (first && jaco_str_to_u64(first, 401, &from) &&
		    jaco_str_to_u64(last ? last : first, 999, &to) && to >= 401)
			return true;
	}
	return false;
}

/* The compose service that defines Traefik's service @name, or else has that name. */
static const char *login_find_owner(const struct label_reader *reader, const char *name)
{
	for (size_t i = 0; i < reader->n_labels; i++)
		if (label_option(reader->labels[i].key, LABEL_SERVICE, name))
			return label_network_owner(reader, reader->labels[i].service);
	return name;
}

bool label_login_set_sign_in(struct label_reader *reader, struct jaco_yaml_node *route,
			     const char *name)
{
	struct jaco_yaml_node *auth = jaco_yaml_get(route, "forward_auth");
	const char *url = jaco_yaml_text(auth, "url"), *host = url ? strstr(url, "//") + 2 : "";
	const char *page = login_get_errors(reader, name, "query");
	const char *service = label_reference(reader, login_get_errors(reader, name, "service"));

	if (!url || *page != '/' || !jaco_ingress_is_sign_in(page) ||
	    !login_lists_401(reader, login_get_errors(reader, name, "status")) ||
	    !jaco_str_eq(login_find_owner(reader, service),
			 label_next(reader->arena, &host, ":/?")))
		return false;
	label_set(reader, auth, "sign_in", page);
	return true;
}

/* The labels may be on any container.  They name an application by its domain or its first word. */
void label_login_check_rules(struct label_reader *reader, struct jaco_yaml_node *route)
{
	const char *domain = label_text(route, "domain");
	const char *word = jaco_arena_strndup(reader->arena, domain, strcspn(domain, "."));

	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *label = &reader->labels[i];

		if (!jaco_str_starts(label->key, LABEL_TINYAUTH) ||
		    !jaco_yaml_get(route, "forward_auth") ||
		    (!jaco_str_eq(label_network_owner(reader, label->service),
				  label_text(route, "service")) &&
		     !jaco_str_eq_nocase(label->value, domain) &&
		     !label_option(label->key, LABEL_TINYAUTH "apps.", word)))
			continue;
		label_leave_out(reader, label, LABEL_TINYAUTH_PROBLEM "; " LABEL_TINYAUTH_REMEDY);
		label_drop(reader, route);
	}
}
