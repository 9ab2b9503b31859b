/* SPDX-License-Identifier: Apache-2.0
 *
 * redact.c - hides the values of a manifest that reach.def does not allow, and their copies in
 * other records. */
#include "daemons/raftd/access/redact.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/yaml/yaml.h"

#define NAME_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-/"

/* The column "reader" of reach.def; each allows more than those before it. */
enum redact_reader { READ_HIDDEN, READ_NAMES, READ_KEYS, READ_URL, READ_SHOWN, READ_PAIRS };

static const struct redact_row {
	const char *paths; /* of a section, between spaces */
	const char *key;   /* NULL: this row begins or ends a section */
	enum redact_reader reader;
} redact_rows[] = {
#define SECTION(where, file, table)              {.paths = " " where " "},
#define INSIDE(name, allows)                     {.key = name, .reader = READ_##allows},
#define UNUSED(name, allows)                     INSIDE(name, allows)
#define GATE(name, allows, names, rule, allowed) INSIDE(name, allows)
#define CHECK                                    GATE
#include "libjaco/model/manifest/admit/reach.def"
	{.key = NULL},
};

/* The first row of the section for the maps at @path, or NULL. */
static const struct redact_row *redact_find_section(struct jaco_arena *arena, const char *path)
{
	const char *word = jaco_arena_printf(arena, " %s ", path);

	for (size_t i = 0; i < JACO_ARRAY_SIZE(redact_rows); i++)
		if (redact_rows[i].paths && strstr(redact_rows[i].paths, word))
			return &redact_rows[i + 1];
	return NULL;
}

static enum redact_reader redact_find_reader(const struct redact_row *row, const char *key)
{
	for (; row->key; row++)
		if (jaco_str_eq(row->key, key))
			return row->reader;
	return READ_HIDDEN;
}

/* @url, which may be only a path or NULL, without its login, query and fragment. */
static const char *redact_url(struct jaco_arena *arena, const char *url)
{
	size_t n = url ? strcspn(url, "?#") : 0;
	const char *host, *at;

	if (url && url[n])
		url = jaco_arena_printf(arena, "%.*s%s", (int)n + 1, url, REDACTED);
	host = url ? strstr(url, "://") : NULL;
	at = host ? strrchr(host, '@') : NULL;
	return at ? jaco_arena_printf(arena, "%.*s://%s%s", (int)(host - url), url, REDACTED, at)
		  : url;
}

/* An item NAME=value keeps its name; what stands before a = is one only if it looks like one. */
static const char *hide(struct jaco_arena *arena, const char *text, bool is_item)
{
	size_t n = strspn(text, NAME_LETTERS);

	return is_item && n > 0 && text[n] == '='
		       ? jaco_arena_printf(arena, "%.*s=%s", (int)n, text, REDACTED)
		       : REDACTED;
}

static void redact_scalar(struct jaco_arena *arena, struct jaco_yaml_node *node,
			  enum redact_reader reader, bool is_item)
{
	const char *text = node->text;

	if (reader >= READ_SHOWN || jaco_yaml_is_null(node))
		return;
	node->text = reader == READ_URL ? redact_url(arena, text)
					: hide(arena, text, is_item && reader == READ_NAMES);
	node->is_plain &= node->text == text;
}

/* Depth is bounded by the parser (JACO_YAML_DEPTH_MAX). */
static void redact_walk(struct jaco_arena *arena, struct jaco_yaml_node *node, const char *path,
			enum redact_reader reader, bool is_item)
{
	const struct redact_row *section = NULL;

	if (node->kind == JACO_YAML_SCALAR)
		redact_scalar(arena, node, reader, is_item);
	if (node->kind == JACO_YAML_MAP && reader >= READ_KEYS)
		section = redact_find_section(arena, path);
	if (node->kind == JACO_YAML_MAP && reader >= READ_KEYS && !section) { /* keys are names */
		path = jaco_arena_printf(arena, "%s.*", path);
		if (reader == READ_PAIRS)
			reader = READ_SHOWN;
		else if (!redact_find_section(arena, path))
			reader = READ_HIDDEN;
	}
	for (size_t i = 0; i < node->n; i++) {
		const struct jaco_yaml_entry *entry = &node->entries[i];

		if (section)
			redact_walk(arena, entry->value,
				    jaco_arena_printf(arena, "%s.%s", path, entry->key),
				    redact_find_reader(section, entry->key), false);
		else
			redact_walk(arena, entry->value, path, reader, !entry->key);
	}
}

static struct wire_bin redact(const struct wire_bin *document, const char *name,
			      struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_findings findings = {.arena = arena};
	struct jaco_yaml_node *root =
		jaco_yaml_parse(name, document->data, document->n, arena, &findings);

	if (!root)
		return (struct wire_bin){.data = "", .n = 0};
	redact_walk(arena, root, name, READ_KEYS, false);
	jaco_yaml_render(&text, root);
	return (struct wire_bin){jaco_arena_memdup(arena, text.data, text.n), text.n};
}

void redact_revision(void *record, struct jaco_arena *arena)
{
	struct wire_revision *revision = record;

	revision->jaco = redact(&revision->jaco, "jaco", arena);
	revision->compose = redact(&revision->compose, "compose", arena);
}

static void hide_values(struct wire_dict *dict, struct jaco_arena *arena)
{
	struct wire_pair *pairs = jaco_arena_alloc_n(arena, dict->n + 1, sizeof(*pairs));

	for (size_t i = 0; i < dict->n; i++)
		pairs[i] = (struct wire_pair){dict->v[i].key, REDACTED};
	dict->v = pairs;
}

static void redact_hashes(struct wire_route *route)
{
	for (size_t i = 0; i < route->basic_auth.n; i++)
		route->basic_auth.v[i].password_hash = REDACTED;
}

void redact_password(void *record, struct jaco_arena *arena)
{
	struct wire_route *route = record;

	if (route->password)
		redact_hashes(route);
}

void redact_route(void *record, struct jaco_arena *arena)
{
	struct wire_route *route = record;
	struct wire_route_auth *auth;

	hide_values(&route->request_set, arena);
	hide_values(&route->response_set, arena);
	redact_hashes(route);
	route->health_path = redact_url(arena, route->health_path);
	if (route->forward_auth) {
		auth = jaco_arena_memdup(arena, route->forward_auth, sizeof(*auth));
		auth->path = redact_url(arena, auth->path);
		route->forward_auth = auth;
	}
}

/* What a container printed last, or its health check, is in the reason why it does not run. */
static void hide_words(const char **words)
{
	if (*words)
		*words = REDACTED;
}

/* Engines find an image by its id, which also begins the tag of a built image, and some by its
 * digest under any name. */
static void redact_image(const char **image)
{
	if (*image && (jaco_str_starts(*image, JACO_BUILT) || strstr(*image, "sha256:") ||
		       strchr(*image, '@') || !(*image)[strspn(*image, "0123456789abcdef")]))
		*image = REDACTED;
}

void redact_audit(void *record, struct jaco_arena *arena)
{
	struct wire_audit *audit = record;
	struct wire_pair *pairs = jaco_arena_alloc_n(arena, audit->payload.n + 1, sizeof(*pairs));

	for (size_t i = 0; i < audit->payload.n; i++) {
		pairs[i] = audit->payload.v[i];
		if (audit->type != JACO_AUDIT_EXEC && jaco_str_eq(pairs[i].key, "command"))
			pairs[i].value = REDACTED;
	}
	audit->payload.v = pairs;
}

static void redact_service(struct wire_service *service)
{
	redact_image(&service->image);
	hide_words(&service->followed);
	for (size_t i = 0; i < service->images.n; i++)
		redact_image(&service->images.v[i].value);
	for (size_t i = 0; i < service->files.n; i++)
		redact_image(&service->files.v[i]);
}

void redact_deployment(void *record, struct jaco_arena *arena)
{
	struct wire_deployment *deployment = record;

	hide_words(&deployment->message);
	deployment->provenance = NULL;
	for (size_t i = 0; i < deployment->services.n; i++)
		redact_service(&deployment->services.v[i]);
	for (size_t i = 0; i < deployment->retired.n; i++)
		redact_service(&deployment->retired.v[i]);
}

static void redact_generation(struct wire_replica_gen *gen)
{
	redact_image(&gen->image);
	hide_words(&gen->content);
}

void redact_replica(void *record, struct jaco_arena *arena)
{
	struct wire_replica *replica = record;

	for (size_t i = 0; i < replica->generations.n; i++)
		redact_generation(&replica->generations.v[i]);
	if (replica->previous)
		redact_generation(replica->previous);
	hide_words(&replica->failure);
	replica->fault = NULL;
}

void redact_obs_replica(void *record, struct jaco_arena *arena)
{
	struct wire_obs_replica *replica = record;

	for (size_t i = 0; i < replica->generations.n; i++) {
		struct wire_obs_gen *gen = &replica->generations.v[i];

		hide_words(&gen->message);
		gen->fault = NULL;
		gen->diagnosis = NULL;
		gen->look = NULL;
		gen->outside.n = 0;
		hide_words(&gen->not_followed);
		redact_image(&gen->image);
		hide_words(&gen->content);
	}
}

void redact_rollout(void *record, struct jaco_arena *arena)
{
	struct wire_rollout *rollout = record;

	hide_words(&rollout->reason);
	rollout->fault = NULL;
}

void redact_counter(void *record, struct jaco_arena *arena)
{
	struct wire_counter *counter = record;

	hide_words(&counter->change);
	hide_words(&counter->extension);
}

void redact_restart(void *record, struct jaco_arena *arena)
{
	struct wire_restart *restart = record;

	hide_words(&restart->reason);
}

static void redact_run(struct wire_job_run *run)
{
	hide_words(&run->message);
	run->fault = NULL;
}

void redact_cron(void *record, struct jaco_arena *arena)
{
	struct wire_cron *cron = record;

	redact_image(&cron->tested);
	for (size_t i = 0; i < cron->runs.n; i++)
		redact_run(&cron->runs.v[i]);
	if (!cron->hourly)
		return;
	hide_words(&cron->hourly->shrank);
	cron->hourly->shrank_fault = NULL;
	if (cron->hourly->run)
		redact_run(cron->hourly->run);
}

void redact_operation(void *record, struct jaco_arena *arena)
{
	struct wire_operation *operation = record;

	hide_words(&operation->message);
	hide_words(&operation->result);
	hide_words(&operation->problem);
	if (operation->difference)
		operation->difference->names.n = 0;
}

void redact_obs_hooks(void *record, struct jaco_arena *arena)
{
	struct wire_obs_hooks *hooks = record;

	hooks->told.n = 0; /* of all deployments */
}

int redact_packed(redact_fn *hide_secrets, const struct jaco_desc *desc, struct wire_bin packed,
		  struct jaco_arena *arena, struct jaco_buf *out, struct jaco_err *err)
{
	void *record = jaco_arena_alloc(arena, desc->size);

	if (jaco_unpack(desc, packed.data, packed.n, arena, record, err) < 0)
		return jaco_err_pass(err);
	hide_secrets(record, arena);
	return jaco_pack(out, desc, record, err);
}
