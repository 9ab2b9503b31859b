/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/admission/authors.h"

#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"

#define FORMER_MAX    8 /* of variable.former */
#define DIGEST_DIGITS 12
#define ABSENT        "-"
#define REMOVED_MS    (UINT64_C(30) * 24 * 3600 * 1000) /* for which a removal is remembered */
#define UNDONE_MAX    64

static const char *authors_digest(const char *text, struct jaco_arena *arena)
{
	char digest[JACO_SHA256_TEXT_BYTES];

	if (!text)
		return ABSENT;
	jaco_sha256_text(text, strlen(text), digest);
	return jaco_arena_strndup(arena, digest, DIGEST_DIGITS);
}

/* @old may be NULL. */
static void authors_update_one(const struct authors *authors, const struct wire_variable *old,
			       struct wire_variable *now, struct wire_dict *undone)
{
	struct jaco_arena *arena = authors->arena;

	if (old && (now->kept || jaco_str_eq(old->text, now->text))) {
		struct wire_variable same = *old;

		same.origin = now->kept ? old->origin : now->origin;
		same.file = now->kept ? old->file : now->file;
		same.project = now->project;
		*now = same;
		return;
	}
	*now = (struct wire_variable){.name = now->name,
				      .origin = now->origin,
				      .text = now->text,
				      .file = now->file,
				      .passed = now->passed,
				      .project = now->project,
				      .author = authors->person,
				      .time = authors->now_ms};
	if (now->origin == JACO_ORIGIN_BUILTIN || !authors->old->complete)
		return;
	wire_strs_add(&now->former, authors_digest(old ? old->text : NULL, arena), arena);
	for (size_t i = 0; old && i < old->former.n && now->former.n < FORMER_MAX; i++)
		wire_strs_add(&now->former, old->former.v[i], arena);
	if (old && now->origin != JACO_ORIGIN_OPTION && old->origin != JACO_ORIGIN_OPTION &&
	    old->author && !jaco_str_eq(old->author, authors->person) &&
	    wire_strs_has(&old->former, authors_digest(now->text, arena)) &&
	    undone->n < UNDONE_MAX && !wire_dict_get(undone, now->name))
		wire_dict_add(undone, now->name, old->author, arena);
}

struct wire_dict authors_update(const struct authors *authors, struct wire_variables *table)
{
	const struct wire_variables *before = authors->old;
	jaco_auto(jaco_values) struct jaco_values old = jaco_variables_open(before, authors->arena);
	jaco_auto(jaco_values) struct jaco_values sent = jaco_variables_open(table, authors->arena);
	struct wire_variable *all = jaco_arena_alloc_n(
		authors->arena, table->list.n + before->list.n + 1, sizeof(*all));
	struct wire_dict undone = {.n = 0};
	size_t n = 0;

	for (size_t i = 0; i < table->list.n; i++) {
		all[n] = table->list.v[i];
		if (all[n].origin == JACO_ORIGIN_SET)
			continue; /* only env.h has those */
		authors_update_one(authors, jaco_variables_find(&old, &all[n]), &all[n], &undone);
		n++;
	}
	for (size_t i = 0; i < before->list.n; i++) {
		const struct wire_variable *one = &before->list.v[i];

		if (one->origin == JACO_ORIGIN_SET || jaco_variables_find(&sent, one))
			continue;
		all[n] = *one;
		if (!table->partial && one->origin != JACO_ORIGIN_FILE)
			continue;
		if (!table->partial) {
			all[n].text = NULL;
			authors_update_one(authors, one, &all[n], &undone);
		}
		n += all[n].text || all[n].time + REMOVED_MS > authors->now_ms;
	}
	table->list.v = all;
	table->list.n = n;
	return undone;
}
