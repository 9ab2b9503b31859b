/* SPDX-License-Identifier: Apache-2.0
 *
 * wire.c - the descriptors, method table and keyspaces made from def/. */
#include "libjaco/wire/wire.h"

#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"

/* pass: field descriptors */
#include "libjaco/wire/pass_tables.h"
#include "libjaco/wire/def/all.def"
#include "libjaco/wire/pass_end.h"

/* pass: methods */
#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, name_, in_, out_, r, f)                                                       \
	const struct jaco_method wire_##d##_##m = {.name = name_,                                  \
						   .in = &wire_##in_##_desc,                       \
						   .out = &wire_##out_##_desc,                     \
						   .roles = r,                                     \
						   .flags = f};
#include "libjaco/wire/def/all.def"
#include "libjaco/wire/pass_end.h"

const struct jaco_method *const jaco_methods[] = {
#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, name, in, out, r, f) &wire_##d##_##m,
#include "libjaco/wire/def/all.def"
#include "libjaco/wire/pass_end.h"
};
const size_t jaco_n_methods = JACO_ARRAY_SIZE(jaco_methods);

/* pass: messages */
#include "libjaco/wire/pass_methods.h"
#undef MSG
#define MSG(m, doc) &wire_##m##_desc,
#define METHOD(d, m, name, in, out, r, f)
const struct jaco_desc *const jaco_messages[] = {
#include "libjaco/wire/def/all.def"
};
#include "libjaco/wire/pass_end.h"
const size_t jaco_n_messages = JACO_ARRAY_SIZE(jaco_messages);

/* pass: keyspaces */
#include "libjaco/wire/pass_methods.h"
#undef KEYSPACE
#define KEYSPACE(n, p, d, r, w, doc_) {p, &wire_##d##_desc, r, w, doc_},
#define METHOD(d, m, name, in, out, r, f)
const struct jaco_keyspace jaco_keyspaces[] = {
#include "libjaco/wire/def/state.def"
};
#include "libjaco/wire/pass_end.h"
const size_t jaco_n_keyspaces = JACO_ARRAY_SIZE(jaco_keyspaces);

#include "libjaco/wire/pass_methods.h"
#undef OBSSPACE
#define OBSSPACE(t, d, w, doc_) {t, &wire_##d##_desc, ROLE_ALL, w, doc_},
#define METHOD(d, m, name, in, out, r, f)
static const struct jaco_keyspace topics[] = {
#include "libjaco/wire/def/state.def"
};
#include "libjaco/wire/pass_end.h"

#define OBS_NODE "/obs/node/"

static const struct jaco_keyspace *find_topic(const char *key)
{
	const char *topic = strchr(key + strlen(OBS_NODE), '/');

	if (!topic)
		return NULL;
	return JACO_FIND(topics, JACO_ARRAY_SIZE(topics), .prefix, topic + 1);
}

const struct jaco_keyspace *jaco_keyspace_find(const char *key)
{
	if (strncmp(key, OBS_NODE, strlen(OBS_NODE)) == 0)
		return find_topic(key);
	for (size_t i = 0; i < jaco_n_keyspaces; i++)
		if (strncmp(key, jaco_keyspaces[i].prefix, strlen(jaco_keyspaces[i].prefix)) == 0)
			return &jaco_keyspaces[i];
	return NULL;
}

const struct jaco_method *jaco_method_find(const char *name)
{
	for (size_t i = 0; i < jaco_n_methods; i++)
		if (strcmp(jaco_methods[i]->name, name) == 0)
			return jaco_methods[i];
	return NULL;
}

bool wire_strs_has(const struct wire_strs *list, const char *text)
{
	return jaco_str_is_in(text, list->v, list->n);
}

bool wire_strs_equal(const struct wire_strs *a, const struct wire_strs *b)
{
	for (size_t i = 0; a->n == b->n && i < a->n; i++)
		if (!jaco_str_eq(a->v[i], b->v[i]))
			return false;
	return a->n == b->n;
}

void wire_strs_add(struct wire_strs *list, const char *text, struct jaco_arena *arena)
{
	if (wire_strs_has(list, text))
		return;
	*JACO_ARENA_APPEND(arena, list->v, list->n) = jaco_arena_strdup(arena, text);
}

const char *wire_dict_get(const struct wire_dict *dict, const char *key)
{
	for (size_t i = 0; i < dict->n; i++)
		if (strcmp(dict->v[i].key, key) == 0)
			return dict->v[i].value;
	return NULL;
}

void wire_dict_add(struct wire_dict *dict, const char *key, const char *value,
		   struct jaco_arena *arena)
{
	struct wire_pair *all = jaco_arena_alloc_n(arena, dict->n + 1, sizeof(*all));

	for (size_t i = 0; i < dict->n; i++)
		all[i] = dict->v[i];
	all[dict->n++] = (struct wire_pair){key, value};
	dict->v = all;
}
