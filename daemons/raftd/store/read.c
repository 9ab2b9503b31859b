/* SPDX-License-Identifier: Apache-2.0
 *
 * read.c - decodes replicated and observed records with the wire codec. */
#include "daemons/raftd/store/read.h"

#include <string.h>

#include "daemons/raftd/observed/record.h"
#include "libjaco/api/api_facts.h"

int store_get(struct store *store, const char *key, const struct jaco_desc *desc,
	      struct jaco_arena *arena, void *out_msg, uint64_t *out_revision, struct jaco_err *err)
{
	struct kv_bytes value;
	uint64_t revision = 0;
	int rc = machine_get(&store->machine, KV_TEXT(key), &value, &revision, err);

	if (out_revision)
		*out_revision = revision;
	if (rc <= 0)
		return rc;
	if (jaco_unpack(desc, value.data, value.n, arena, out_msg, err) < 0)
		return jaco_err_wrap(err, "%s", key);
	return 1;
}

int store_next(struct store *store, const char *prefix, char *key, const struct jaco_desc *desc,
	       struct jaco_arena *arena, void *out_msg, uint64_t *out_revision,
	       struct jaco_err *err)
{
	struct machine_change pair;
	int rc = machine_next(&store->machine, KV_TEXT(prefix), KV_TEXT(key), &pair, err);

	if (rc <= 0)
		return rc;
	memcpy(key, pair.key.data, pair.key.n);
	key[pair.key.n] = '\0';
	if (out_revision)
		*out_revision = pair.revision;
	if (jaco_unpack(desc, pair.value.data, pair.value.n, arena, out_msg, err) < 0)
		return jaco_err_wrap(err, "%s", key);
	return 1;
}

const struct jaco_view *store_census(struct store *store, struct jaco_err *err)
{
	const struct jaco_view *view = census_view(&store->census, &store->machine, err);

	return view && api_facts_check(view, NULL, err) == 0 ? view : NULL;
}

bool read_observed(const struct records *records, const char *host, const char *topic,
		   const struct jaco_desc *desc, struct jaco_arena *arena, void *out_msg)
{
	const struct record *record =
		records_find(records, jaco_arena_printf(arena, "/obs/node/%s/%s", host, topic));
	struct jaco_err ignored = JACO_ERR_INIT;

	return record && jaco_unpack(desc, record->value.data, record->value.n, arena, out_msg,
				     &ignored) >= 0;
}
