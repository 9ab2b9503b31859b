/* SPDX-License-Identifier: Apache-2.0
 *
 * label_login.c - see label_login.h. */
#include "libjaco/model/manifest/labels/label_login.h"

#include <string.h>

#include "libjaco/base/str.h"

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
			jaco_yaml_append(reader->arena, headers, NULL, route->pos,
					 jaco_yaml_new_text(reader->arena, name, route->pos));
	}
}
