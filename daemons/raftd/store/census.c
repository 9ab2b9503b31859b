/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/store/census.h"

#include <string.h>

#include "libjaco/api/api_facts.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/wire.h"

#define OBSERVED "/obs/"

static const char *const census_prefixes[] = {API_FACTS_PREFIXES};
static const char *const census_topics[] = {API_FACTS_TOPICS("")};

/* --- stored records --- */

static void census_copy_key(char out[static JACO_KEY_MAX + 1], struct kv_bytes key)
{
	(void)jaco_str_format(out, JACO_KEY_MAX + 1, "%.*s", (int)key.n, (const char *)key.data);
}

/* Take over a record, or its deletion. */
static void census_take(struct census *census, const char *key, const struct machine_change *change)
{
	const struct kv_bytes *value = &change->value;

	census->view.is_strict = true;
	if (value->data)
		(void)jaco_view_put(&census->view, key, change->revision, value->data, value->n,
				    &JACO_ERR_INIT);
	else
		jaco_view_remove(&census->view, key);
}

static int census_fill(struct census *census, struct machine *machine, const char *prefix,
		       struct jaco_err *err)
{
	char key[JACO_KEY_MAX + 1] = "";
	struct machine_change pair;
	int rc;

	while ((rc = machine_next(machine, KV_TEXT(prefix), KV_TEXT(key), &pair, err)) > 0) {
		census_copy_key(key, pair.key);
		census_take(census, key, &pair);
	}
	return rc;
}

const struct jaco_view *census_view(struct census *census, struct machine *machine,
				    struct jaco_err *err)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(census_prefixes) && !census->view.is_loaded; i++)
		if (census_fill(census, machine, census_prefixes[i], err) < 0) {
			census_clear(census);
			return NULL;
		}
	census->view.is_loaded = true;
	census->view.revision = machine->applied;
	return &census->view;
}

void census_note(struct census *census, const struct machine_change *change)
{
	char key[JACO_KEY_MAX + 1];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(census_prefixes) && census->view.is_loaded; i++) {
		if (!kv_bytes_start(change->key, KV_TEXT(census_prefixes[i])))
			continue;
		census_copy_key(key, change->key);
		census_take(census, key, change);
	}
}

void census_clear(struct census *census)
{
	jaco_view_close(&census->view);
	census->view.is_loaded = false;
	census->n_observed = 0;
}

/* --- reports --- */

static bool census_wants_report(const struct record *record)
{
	if (!record->value.data || record->is_strange)
		return false;
	return jaco_str_starts(record->key, "/obs/replica/") ||
	       jaco_str_is_in(strrchr(record->key, '/') + 1, census_topics,
			      JACO_ARRAY_SIZE(census_topics));
}

/* Remove the reports from index @at up to the key @next; NULL: all the rest. */
static void census_drop_reports(struct jaco_view *view, size_t at, const char *next)
{
	while (jaco_view_below(view, at, OBSERVED) && (!next || strcmp(view->v[at]->key, next) < 0))
		jaco_view_remove(view, view->v[at]->key);
}

/* Reports change far more often than the API reads them, so they are decoded only here.  Both lists
 * are sorted by key, and are walked side by side. */
void census_observe(struct census *census, const struct records *records)
{
	struct jaco_view *view = &census->view;
	size_t at = jaco_view_lower(view, OBSERVED);

	if (census->n_observed == records->changes)
		return;
	census->n_observed = records->changes;
	for (size_t i = 0; i < records->n; i++) {
		const struct record *record = records->items[i];
		struct jaco_err unreadable = JACO_ERR_INIT;
		bool is_current;

		if (!census_wants_report(record))
			continue;
		census_drop_reports(view, at, record->key);
		is_current = at < view->n && view->v[at]->revision == record->change &&
			     jaco_str_eq(view->v[at]->key, record->key);
		if (is_current ||
		    jaco_view_put(view, record->key, record->change, record->value.data,
				  record->value.n, &unreadable) >= 0)
			at++;
	}
	census_drop_reports(view, at, NULL);
}

uint32_t census_count_replicas(const struct jaco_view *view, const char *host)
{
	uint32_t n = 0;

	JACO_VIEW_FOREACH_RECORD(view, "/replica/", wire_replica, replica) {
		size_t last = replica->generations.n;

		n += last > 0 && !replica->done &&
		     jaco_str_eq(replica->generations.v[last - 1].host, host);
	}
	return n;
}
