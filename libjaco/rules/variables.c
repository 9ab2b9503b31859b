/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/variables.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/manifest/variables/interpolate.h"
#include "libjaco/model/name.h"

#define DEPTH_MAX  20
#define SPENT_MAX  (32u << 20) /* bytes written, and names compared */
#define PATH_BYTES 512         /* of variable_use.path */
#define NAME_BYTES 255
#define EXEC_BYTES 131072 /* MAX_ARG_STRLEN of Linux, for NAME=VALUE and its NUL */

struct values_entry {
	const struct wire_variable *variable;
	struct jaco_expansion own;
	bool is_busy, is_done;
};

/* --- names --- */

const char *jaco_variables_find_service(const char *name, struct jaco_arena *arena)
{
	return strchr(name, '/') ? jaco_arena_strndup(arena, name, strcspn(name, "/")) : NULL;
}

const char *jaco_variables_make_path(const char *service, const char *name,
				     struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "\nservices\n%s\nenvironment\n%s", service, name);
}

const char *jaco_variables_name_file(const char *file)
{
	size_t n = 0;

	while (jaco_ascii_is_alnum(file[n]) || (file[n] && strchr(n ? "._/-" : "._/", file[n])))
		n++;
	return n > 0 && n <= 100 && !file[n] ? file : "FILE";
}

bool jaco_variables_is_key(const char *name, const char *value)
{
	static const char *const words[] = {"KEY",  "KEYS",       "SECRET",     "TOKEN",
					    "PASS", "PASSWD",     "PASSWORD",   "PASSPHRASE",
					    "DSN",  "CREDENTIAL", "CREDENTIALS"};
	const char *login = strstr(value, "://");

	if (!*value || jaco_str_eq_nocase(value, "true") || jaco_str_eq_nocase(value, "false"))
		return false;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(words); i++)
		for (const char *at = name; (at = strcasestr(at, words[i])); at++)
			if (strchr("_.-0123456789", at[strlen(words[i])]))
				return true;
	return login && strchr(login, '@');
}

/* --- the table --- */

static const char *variables_join(const char *scope, const char *name, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "%s\n%s", scope, name);
}

const char *jaco_variables_key(const struct wire_variable *variable, struct jaco_arena *arena)
{
	return variables_join(variable->origin == JACO_ORIGIN_SET  ? "\n"
			      : variable->passed && variable->file ? variable->file
								   : "",
			      variable->name, arena);
}

struct jaco_values jaco_variables_open(const struct wire_variables *table, struct jaco_arena *arena)
{
	struct jaco_values values = {.arena = arena};

	for (size_t i = 0; table && i < table->list.n; i++) {
		struct values_entry *entry = jaco_arena_alloc(arena, sizeof(*entry));

		entry->variable = &table->list.v[i];
		jaco_strmap_put(&values.entries, jaco_variables_key(entry->variable, arena), entry);
	}
	return values;
}

void jaco_variables_close(struct jaco_values *values)
{
	jaco_strmap_fini(&values->entries);
}

const struct wire_variable *jaco_variables_find(const struct jaco_values *values,
						const struct wire_variable *like)
{
	const struct values_entry *entry =
		jaco_strmap_find(&values->entries, jaco_variables_key(like, values->arena));

	return entry ? entry->variable : NULL;
}

const struct wire_variable *jaco_variables_find_set(const struct jaco_values *values,
						    const char *name)
{
	return jaco_variables_find(
		values, &(struct wire_variable){.name = name, .origin = JACO_ORIGIN_SET});
}

static struct values_entry *variables_find_entry(struct jaco_values *values, const char *scope,
						 const char *name)
{
	const char *key = variables_join(scope, name, values->arena);
	struct values_entry *entry = jaco_strmap_find(&values->entries, key);

	values->spent += strlen(key);
	return entry && entry->variable->text && !entry->is_busy ? entry : NULL;
}

/* Rules 1 and 2.  @file: whose line asks, or with @is_passed whose variable a container gets. */
static struct values_entry *variables_choose(struct jaco_values *values, const char *name,
					     const char *file, bool is_passed)
{
	struct values_entry *set = variables_find_entry(values, "\n", name);
	struct values_entry *own = variables_find_entry(values, "", name);

	if (set)
		return own && own->variable->origin == JACO_ORIGIN_OPTION ? own : set;
	if (own && !is_passed)
		return own;
	return file ? variables_find_entry(values, file, name) : NULL;
}

/* Rule 4.  @name is the last key of @path. */
static struct values_entry *variables_find_own(struct jaco_values *values, const char *path,
					       const char *name)
{
	struct jaco_arena *arena = values->arena;
	const char *service = jaco_variables_get_part(path, 1, arena);

	if (!jaco_str_eq(path, jaco_variables_make_path(service, name, arena)))
		return NULL;
	return variables_find_entry(values, "\n", jaco_arena_printf(arena, "%s/%s", service, name));
}

/* --- expanding --- */

struct variables_pass {
	struct jaco_values *values;
	const char *file;
	struct jaco_expansion *out;
	bool is_masked;
};

static const struct jaco_expansion *variables_evaluate(struct jaco_values *values,
						       struct values_entry *entry);

static void variables_add_name(struct variables_pass *pass, const char *name)
{
	pass->values->spent += 8 * pass->out->names.n;
	if (pass->values->spent < SPENT_MAX)
		wire_strs_add(&pass->out->names, name, pass->values->arena);
}

/* @entry may be NULL. */
static const char *variables_take(struct variables_pass *pass, const char *name,
				  struct values_entry *entry)
{
	const struct jaco_expansion *its = entry ? variables_evaluate(pass->values, entry) : NULL;

	if (pass->is_masked)
		return its ? its->mask : NULL;
	variables_add_name(pass, name);
	if (!its)
		return NULL;
	for (size_t i = 0; i < its->names.n && pass->values->spent < SPENT_MAX; i++)
		variables_add_name(pass, its->names.v[i]);
	pass->out->error = pass->out->error ? pass->out->error : its->error;
	return its->text;
}

static const char *variables_on_name(void *ctx, const char *name)
{
	struct variables_pass *pass = ctx;

	if (pass->values->spent >= SPENT_MAX)
		return NULL;
	return variables_take(pass, name, variables_choose(pass->values, name, pass->file, false));
}

static void variables_on_unset(void *ctx, const char *name)
{
	struct variables_pass *pass = ctx;

	if (!pass->out->blank)
		pass->out->blank = jaco_arena_strdup(pass->values->arena, name);
}

/* The message of ${NAME:?message} may contain values, so only the name is reported. */
static const char *variables_interpolate(struct variables_pass *pass, const char *text)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_SECRET(JACO_DOCUMENT_MAX);
	const struct jaco_vars vars = {.find = variables_on_name, .ctx = pass};
	struct jaco_values *values = pass->values;
	struct jaco_err err = JACO_ERR_INIT;
	bool is_allowed = values->spent < SPENT_MAX && values->depth < DEPTH_MAX;
	int rc = -1;

	values->depth++;
	if (is_allowed)
		rc = jaco_interpolate_text(&out, text, &vars, true, variables_on_unset, pass, &err);
	values->depth--;
	values->spent += out.n + strlen(text);
	if (rc < 0 && jaco_err_get_detail(&err, JACO_DETAIL_VARIABLE))
		pass->out->error =
			jaco_arena_printf(values->arena, "the files require a value for %s",
					  jaco_err_get_detail(&err, JACO_DETAIL_VARIABLE));
	else if (rc < 0 || values->spent >= SPENT_MAX)
		pass->out->error = "the variables are malformed, too long or too deeply nested";
	return pass->out->error ? "" : jaco_arena_strdup(values->arena, jaco_buf_str(&out));
}

static struct jaco_expansion variables_expand_text(struct jaco_values *values, const char *text,
						   const char *file)
{
	struct jaco_expansion out = {.text = NULL};
	struct variables_pass pass = {values, file, &out};

	out.text = variables_interpolate(&pass, text);
	pass.is_masked = true;
	out.mask = out.names.n ? variables_interpolate(&pass, text) : out.text;
	return out;
}

static const struct jaco_expansion *variables_evaluate(struct jaco_values *values,
						       struct values_entry *entry)
{
	const struct wire_variable *variable = entry->variable;

	if (entry->is_done || !variable->text)
		return &entry->own;
	entry->is_busy = true;
	entry->own = variables_expand_text(values, variable->text,
					   variable->passed ? variable->file : NULL);
	entry->is_busy = false;
	entry->is_done = true;
	if (variable->origin == JACO_ORIGIN_SET && *entry->own.text)
		entry->own.mask = jaco_arena_printf(values->arena, "${%s}", variable->name);
	return &entry->own;
}

struct jaco_expansion jaco_variables_evaluate(struct jaco_values *values,
					      const struct wire_variable *variable)
{
	return *variables_evaluate(
		values,
		jaco_strmap_find(&values->entries, jaco_variables_key(variable, values->arena)));
}

struct jaco_expansion jaco_variables_expand(struct jaco_values *values,
					    const struct wire_variable_use *use)
{
	const char *end = strrchr(use->keys, '\n'), *name = end ? end + 1 : use->keys;
	struct jaco_expansion out = {.text = NULL};
	struct variables_pass pass = {values, NULL, &out};
	struct values_entry *entry = variables_find_own(values, use->keys, name);

	if (entry)
		name = entry->variable->name;
	else if (use->text && !use->bare)
		return variables_expand_text(values, use->text, NULL);
	else if (use->text || use->file)
		entry = variables_choose(values, name, use->file, !use->bare);
	out.text = variables_take(&pass, name, entry);
	out.mask = entry ? entry->own.mask : NULL;
	values->spent += out.text ? strlen(out.text) : 0;
	if (values->spent >= SPENT_MAX)
		out.error = "the variables are too long";
	return out;
}

struct jaco_strmap jaco_variables_list_used(const struct wire_variables *table,
					    struct jaco_arena *arena)
{
	jaco_auto(jaco_values) struct jaco_values values = jaco_variables_open(table, arena);
	struct jaco_strmap used = JACO_STRMAP_INIT;

	for (size_t i = 0; i < table->uses.n; i++) {
		struct wire_strs names = jaco_variables_expand(&values, &table->uses.v[i]).names;

		for (size_t k = 0; k < names.n; k++)
			jaco_strmap_put(&used, names.v[k], arena);
	}
	return used;
}

bool jaco_variables_is_current(const struct jaco_expansion *expansion,
			       const struct jaco_yaml_node *node)
{
	return !expansion->error &&
	       jaco_str_eq(expansion->text, jaco_yaml_is_null(node) ? NULL : node->text);
}

/* --- the document --- */

/* The parser bounds the depth. */
static void variables_walk(struct jaco_yaml_node *node, const char *path, struct jaco_scalars *out,
			   struct jaco_arena *arena)
{
	if (node->kind == JACO_YAML_SCALAR)
		*JACO_ARENA_APPEND(arena, out->v, out->n) = (struct jaco_scalar){path, node};
	for (size_t i = 0; i < node->n; i++) {
		const char *key = node->entries[i].key;

		key = key ? key : jaco_arena_printf(arena, "%zu", i);
		if (strlen(path) + strlen(key) < PATH_BYTES && !strchr(key, '\n') &&
		    (*path || !jaco_str_starts(key, "x-")))
			variables_walk(node->entries[i].value, variables_join(path, key, arena),
				       out, arena);
	}
}

struct jaco_scalars jaco_variables_list_scalars(struct jaco_yaml_node *root,
						struct jaco_arena *arena)
{
	struct jaco_scalars scalars = {.n = 0};

	if (root)
		variables_walk(root, "", &scalars, arena);
	if (scalars.n > 0)
		JACO_SORT(scalars.v, scalars.n, path);
	return scalars;
}

/* Routes with a weight share their domain and path. */
static const char *variables_name_route(const struct jaco_yaml_node *route,
					struct jaco_arena *arena)
{
	static const char *const keys[] = {"domain", "path", "service", "port"};
	size_t n = jaco_yaml_get(route, "weight") ? JACO_ARRAY_SIZE(keys) : 2;
	const char *name = "";

	for (size_t i = 0; i < n; i++)
		if (jaco_yaml_text(route, keys[i]))
			name = jaco_arena_printf(arena, "%s%s%s", name, i < 2 ? "" : " ",
						 jaco_yaml_text(route, keys[i]));
	return name;
}

struct jaco_scalars jaco_variables_list_switches(const struct jaco_yaml_node *jaco,
						 struct jaco_arena *arena)
{
	const struct jaco_yaml_node *routes = jaco_yaml_get(jaco, "routes");
	struct jaco_scalars out = {.n = 0};

	for (size_t i = 0; routes && i < routes->n; i++) {
		const struct jaco_yaml_node *route = routes->entries[i].value;

		for (size_t k = 0; k < route->n; k++)
			if (jaco_manifest_is_switch(route->entries[k].key))
				*JACO_ARENA_APPEND(arena, out.v, out.n) = (struct jaco_scalar){
					jaco_arena_printf(arena, JACO_SWITCHES "%s\n%.480s",
							  route->entries[k].key,
							  variables_name_route(route, arena)),
					route->entries[k].value};
	}
	if (out.n > 0)
		JACO_SORT(out.v, out.n, path);
	return out;
}

struct jaco_scalars jaco_variables_list_all(const struct jaco_yaml_node *jaco,
					    struct jaco_yaml_node *compose,
					    struct jaco_arena *arena)
{
	struct jaco_scalars switches = jaco_variables_list_switches(jaco, arena);
	struct jaco_scalars all = jaco_variables_list_scalars(compose, arena);

	for (size_t i = 0; i < switches.n; i++)
		if (switches.v[i].node->kind == JACO_YAML_SCALAR)
			*JACO_ARENA_APPEND(arena, all.v, all.n) = switches.v[i];
	if (switches.n > 0 && all.n > 0)
		JACO_SORT(all.v, all.n, path);
	return all;
}

struct jaco_yaml_node *jaco_variables_find_scalar(const struct jaco_scalars *scalars,
						  const char *path)
{
	size_t i = JACO_LOWER_BOUND(scalars->v, scalars->n, .path, path);

	return i < scalars->n && jaco_str_eq(scalars->v[i].path, path) ? scalars->v[i].node : NULL;
}

const char *jaco_variables_get_part(const char *path, unsigned depth, struct jaco_arena *arena)
{
	for (unsigned i = 0; i <= depth && *path; i++) {
		path += strcspn(path, "\n");
		path += *path == '\n';
	}
	return jaco_arena_strndup(arena, path, strcspn(path, "\n"));
}

/* --- new values --- */

static bool variables_is_name(const char *name)
{
	size_t n = 0;

	while (name[n] &&
	       (jaco_ascii_is_alnum(name[n]) || name[n] == '_' || (n > 0 && strchr(".-", name[n]))))
		n++;
	return n > 0 && !name[n] && !jaco_ascii_is_digit(*name);
}

/* YAML has no form for a few control characters. */
static bool variables_is_text(const char *value)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	const struct jaco_yaml_node *read;

	if (!jaco_str_is_utf8(value, strlen(value)))
		return false;
	jaco_yaml_render(&text, jaco_yaml_new_text(&arena, value, (struct jaco_pos){0}));
	read = jaco_yaml_parse("value", text.data, text.n, &arena, &findings);
	return read && jaco_str_eq(read->text, value);
}

int jaco_variables_check(const char *name, const char *value, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *service = jaco_variables_find_service(name, &arena);

	if (strlen(name) > NAME_BYTES ||
	    !variables_is_name(service ? name + strlen(service) + 1 : name) ||
	    (service && jaco_name_check_service(service, &JACO_ERR_INIT) < 0))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "\"%.40s\" is no name for a variable. Use up to %d letters, "
				    "digits and underscores, and do not begin with a digit",
				    name, NAME_BYTES);
	if (value && strlen(value) > JACO_VARIABLE_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "the value of %s is larger than %d bytes. Use a secret instead",
				    name, JACO_VARIABLE_MAX);
	if (value && !variables_is_text(value))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"the value of %s is not UTF-8 text. Encode it, for example with "
			"base64",
			name);
	return 0;
}

/* " (BIG from .env)" for the longest of @sources in the @text of @name, or "". */
static const char *variables_name_source(const struct jaco_variables *sources, const char *name,
					 const char *text, struct jaco_arena *arena)
{
	const struct jaco_variable *found = NULL;
	size_t n = strlen(text) / 8;

	for (size_t i = 0; sources && i < sources->n; i++)
		if (strlen(sources->items[i].value) > n && strstr(text, sources->items[i].value)) {
			found = &sources->items[i];
			n = strlen(found->value);
		}
	if (!found)
		return "";
	name = jaco_str_eq(name, found->name) ? NULL : found->name;
	return jaco_arena_printf(arena, " (%.100s%sfrom %.200s)", name ? name : "", name ? " " : "",
				 found->file                           ? found->file
				 : found->origin == JACO_ORIGIN_OPTION ? "--set"
								       : "the shell");
}

struct variables_sizes {
	const struct jaco_variables *sources;
	struct jaco_findings *findings;
	const struct jaco_service *service;
	const struct jaco_yaml_node *node; /* of @service; NULL: it is derived from another */
};

/* @name is NULL for an argument. */
static void variables_check_size(const struct variables_sizes *sizes, const char *key,
				 const char *name, const char *text)
{
	size_t n_max =
		EXEC_BYTES - 1 - (name ? JACO_MIN(strlen(name), (size_t)EXEC_BYTES / 2) + 1 : 0);
	const struct jaco_yaml_node *node = jaco_yaml_get(sizes->node, key);
	struct jaco_arena *arena = sizes->findings->arena;

	if (strlen(text) <= n_max)
		return;
	if (name && jaco_yaml_get(node, name))
		node = jaco_yaml_get(node, name);
	jaco_findings_error(
		sizes->findings, JACO_LIMIT_EXCEEDED, node ? node->pos : sizes->service->pos,
		jaco_arena_printf(arena, "services.%s.%s", sizes->service->name, key),
		"pass it as a file, with secrets or configs",
		"%.100s%s has %zu bytes, and Linux starts no program with more than %zu",
		name ? name : "an argument",
		variables_name_source(sizes->sources, name, text, arena), strlen(text), n_max);
}

void jaco_variables_check_sizes(const struct jaco_manifest *manifest,
				const struct jaco_yaml_node *root,
				const struct jaco_variables *sources,
				struct jaco_findings *findings)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *s = &manifest->services[i];
		const struct variables_sizes sizes = {
			sources, findings, s,
			jaco_yaml_get(jaco_yaml_get(root, "services"), s->name)};

		for (size_t k = 0; sizes.node && k < s->environment.n; k++)
			variables_check_size(&sizes, "environment", s->environment.items[k].key,
					     s->environment.items[k].value);
		for (size_t k = 0; sizes.node && k < s->entrypoint.n; k++)
			variables_check_size(&sizes, "entrypoint", NULL, s->entrypoint.items[k]);
		for (size_t k = 0; k < s->command.n; k++)
			variables_check_size(&sizes, "command", NULL, s->command.items[k]);
		for (size_t k = 0; k < s->healthcheck.test.n; k++)
			variables_check_size(&sizes, "healthcheck", NULL,
					     s->healthcheck.test.items[k]);
	}
}
