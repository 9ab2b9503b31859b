/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_item.c - builds one condition from its row in conditions.def. */
#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"
#include "libjaco/model/name.h"
#include "libjaco/status/conditions.h"
#include "libjaco/status/deadline.h"

static const struct {
	enum jaco_conditions_stops stops;
	const char *code, *key, *effect, *cause, *remedy;
} rows[] = {
#define CONDITION(id, stops, code, key, effect, cause, remedy)                                     \
	{JACO_STOPS_##stops, code, key, effect, cause, remedy},
#include "libjaco/status/conditions.def"
};

const char *jaco_conditions_item_fill(const char *template, const struct wire_pair *words, size_t n,
				      struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	for (const char *at = template; *at;) {
		size_t i = 0, len = strcspn(at, "{");

		jaco_buf_add(&text, at, len);
		at += len;
		if (!*at)
			break;
		len = strcspn(++at, "}");
		while (i < n &&
		       (strlen(words[i].key) != len || strncmp(words[i].key, at, len) != 0))
			i++;
		jaco_buf_add_str(&text, i < n && words[i].value ? words[i].value : "?");
		at += len + 1;
	}
	return jaco_arena_strdup(arena, jaco_buf_str(&text));
}

size_t jaco_conditions_item_cut(const char *text)
{
	const char *remedy = strstr(text, "; ");

	return remedy ? (size_t)(remedy - text) : strlen(text);
}

const char *jaco_conditions_item_what(const struct jaco_conditions_item *one,
				      struct jaco_arena *arena)
{
	char *text = jaco_arena_printf(arena, "%s%s%s", one->effect, *one->cause ? ": " : "",
				       one->cause);

	for (char *at = text; (at = strstr(at, "; "));) /* "; " is reserved for the remedy */
		*at = ',';
	return text;
}

const char *jaco_conditions_item_text(const struct jaco_conditions_item *one,
				      struct jaco_arena *arena)
{
	const char *summary = jaco_conditions_item_what(one, arena);

	return one->remedy ? jaco_arena_printf(arena, "%s; %s", summary, one->remedy) : summary;
}

bool jaco_conditions_item_needs_action(const struct jaco_conditions_item *one)
{
	return !one->is_note && !one->is_passing;
}

bool jaco_conditions_item_is_visible(const struct jaco_facts *facts, const char *deployment)
{
	return !facts || facts->scope.n == 0 ||
	       jaco_name_is_in_scope(facts->scope.v, facts->scope.n, deployment);
}

const char *jaco_conditions_item_no_majority(const struct jaco_facts *facts)
{
	for (size_t i = 0; facts && i < facts->alarms.n; i++)
		if (jaco_str_starts(facts->alarms.v[i], JACO_ALARM_NO_MAJORITY))
			return facts->alarms.v[i];
	return NULL;
}

bool jaco_conditions_item_is_lost(const struct jaco_view *view, const char *host)
{
	const struct wire_obs_liveness *live = jaco_view_getf(view, "/obs/node/%s/liveness", host);

	return live && live->state == JACO_LIVENESS_UNREACHABLE;
}

const void *jaco_conditions_item_topic(const struct jaco_view *view, const char *host,
				       const char *topic)
{
	return jaco_conditions_item_is_lost(view, host)
		       ? NULL
		       : jaco_view_getf(view, "/obs/node/%s/%s", host, topic);
}

bool jaco_conditions_item_has_replicas(const struct jaco_view *view, const char *host,
				       const char *deployment)
{
	char prefix[JACO_KEY_MAX];
	const struct jaco_view_entry *entry;

	(void)jaco_str_format(prefix, sizeof(prefix), "/replica/%s%s", deployment,
			      *deployment ? "/" : "");
	JACO_VIEW_FOREACH(view, prefix, entry) {
		const struct wire_replica *replica = entry->msg;

		for (size_t i = 0; i < replica->generations.n; i++)
			if (jaco_str_eq(replica->generations.v[i].host, host))
				return true;
	}
	return false;
}

/* Insert a slot for @id.  The list is ordered by row, then by order of detection. */
static struct jaco_conditions_item *conditions_insert(struct jaco_conditions *list,
						      enum jaco_conditions_id id)
{
	size_t at = list->n;

	list->v = jaco_arena_append(list->arena, list->v, list->n, sizeof(*list->v));
	for (; at > 0 && list->v[at - 1].id > id; at--)
		list->v[at] = list->v[at - 1];
	list->n++;
	return &list->v[at];
}

struct jaco_conditions_item *jaco_conditions_item_add(struct jaco_conditions *list,
						      enum jaco_conditions_id id, const char *host,
						      const char *name, const char *said,
						      uint64_t since)
{
	const char *summary =
		said ? jaco_arena_strndup(list->arena, said, jaco_conditions_item_cut(said))
		     : "no details";
	const char *advice = said && said[strlen(summary)]
				     ? jaco_arena_strdup(list->arena, said + strlen(summary) + 2)
				     : NULL;
	const char *colon = strstr(summary, ": ");
	bool is_split = colon && strstr(rows[id].effect, "{effect}");
	const struct wire_pair words[] = {
		{"node", host},
		{"name", name},
		{"effect",
		 is_split ? jaco_arena_strndup(list->arena, summary, (size_t)(colon - summary))
			  : summary},
		{"cause", is_split                              ? colon + 2
			  : strstr(rows[id].effect, "{effect}") ? ""
								: summary}};
	const size_t n = JACO_ARRAY_SIZE(words);
	struct jaco_conditions_item *one = conditions_insert(list, id);
	const struct jaco_deadline *deadline = jaco_deadline_find(rows[id].code);

	*one = (struct jaco_conditions_item){
		.id = id,
		.stops = rows[id].stops,
		.key = jaco_conditions_item_fill(rows[id].key, words, n, list->arena),
		.code = rows[id].code,
		.host = host,
		.effect = jaco_conditions_item_fill(rows[id].effect, words, n, list->arena),
		.cause = jaco_conditions_item_fill(rows[id].cause, words, n, list->arena),
		.remedy =
			advice || !rows[id].remedy
				? advice
				: jaco_conditions_item_fill(rows[id].remedy, words, n, list->arena),
		.since = since,
		.is_note = rows[id].stops == JACO_STOPS_NOTHING};
	if (one->remedy || one->is_note || !deadline)
		return one;
	one->is_passing = !jaco_deadline_has_passed(deadline, since);
	if (!one->is_passing)
		one->remedy = jaco_conditions_item_fill(deadline->remedy, words, n, list->arena);
	return one;
}
