/* SPDX-License-Identifier: Apache-2.0
 *
 * label_reader.h - helpers shared by the readers of other proxies' labels.
 *
 * Internal to label_*.c. */
#pragma once

#include "libjaco/model/manifest/labels/label_routes.h"
#include "libjaco/model/manifest/yaml/read.h"

#define LABEL_UNKNOWN "routes have no such setting"

struct label {
	const char *service;
	const char *key;   /* in lower case; Traefik's own settings begin with "--" */
	const char *value; /* "" when there is none */
	struct jaco_pos pos;
};

struct label_reader {
	struct jaco_arena *arena;
	const struct jaco_manifest *manifest;
	const struct jaco_yaml_node *routes; /* from jaco.yaml, or NULL */
	struct jaco_label_routes *out;
	const struct label *labels; /* of all services, grouped by service */
	size_t n_labels, n_bytes;
	const char *source; /* recorded for each route that is added */
	bool is_incomplete; /* a limit was reached, and what was skipped may restrict access */
};

/* Returns the value of the label @key on @service (NULL: any service), or NULL. */
const char *label_get(const struct label_reader *reader, const char *service, const char *key);

/* Returns the rest of @key after "<prefix><name>.", or NULL. */
const char *label_option(const char *key, const char *prefix, const char *name);

/* Returns @name as label keys spell it: in lower case, and without "@docker" or "@swarm". */
const char *label_reference(struct label_reader *reader, const char *name);

/* Returns @path with a final slash. */
const char *label_directory(struct label_reader *reader, const char *path);

/* @prefixes ends with NULL. */
bool label_starts_any(const char *text, const char *const *prefixes);

/* Find or create the route for this domain and path on the service of @label.  NULL: the route is
 * invalid, or jaco.yaml or another service already has it. */
struct jaco_yaml_node *label_route(struct label_reader *reader, const struct label *label,
				   const char *domain, const char *path);

/* The service at whose address @service listens: itself, unless it shares another's network. */
const char *label_network_owner(const struct label_reader *reader, const char *service);

/* Returns the value of @key in @route, or "/" if it is missing. */
const char *label_text(const struct jaco_yaml_node *route, const char *key);

void label_set(struct label_reader *reader, struct jaco_yaml_node *route, const char *key,
	       const char *value);

/* Find or create the mapping or list under @key. */
struct jaco_yaml_node *label_child(struct label_reader *reader, struct jaco_yaml_node *parent,
				   const char *key, enum jaco_yaml_kind kind);

/* Set the port of @route.  If @text is NULL or empty, use the lowest port that the service @name
 * exposes, or 80.  If it is not a port, drop the route. */
void label_set_port(struct label_reader *reader, struct jaco_yaml_node *route, const char *name,
		    const char *text);

/* Mark @route to be dropped: the other proxy restricts access in a way that cannot be translated,
 * so the route would be open to everyone. */
void label_shut(struct label_reader *reader, struct jaco_yaml_node *route);

/* Mark @route to be dropped for another reason: it would not do what the other proxy does. */
void label_drop(struct label_reader *reader, struct jaco_yaml_node *route);

bool label_is_dropped(const struct jaco_yaml_node *route);

/* Remove the marked routes.  Call this after all readers, since several can share a route. */
void label_remove_dropped(struct label_reader *reader);

/* Record why @label, or a part of it, was not translated. */
void label_leave_out(struct label_reader *reader, const struct label *label, const char *why);

/* Returns the next item of @list, split at any of @separators and trimmed, or NULL at the end. */
const char *label_next(struct jaco_arena *arena, const char **list, const char *separators);

void label_read_traefik(struct label_reader *reader);
void label_read_caddy(struct label_reader *reader);
