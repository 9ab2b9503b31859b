/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/snapshots.h"

#include <string.h>

#include <jansson.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/manifest/service.h"

#define POSITION     "position="
#define POSITION_MAX 512
#define NUMBER_MAX   (UINT64_C(1) << 62)
#define PRUNE_MS     (INT64_C(24) * 3600 * 1000)
#define EMPTIED_MS   (3 * PRUNE_MS)
#define LARGE_LOSS   10000000 /* bytes */
#define TINY_LOSS    100000

enum position_field {
	FIELD_SERIES,
	FIELD_SYSTEM,
	FIELD_GAP,
	FIELD_TIMELINE,
	FIELD_LSN,
	FIELD_SUM,
	FIELD_SINCE,
	FIELD_UNTIL,
	FIELD_GROUP,
	FIELD_FIRST,
	FIELD_BASE,
	FIELD_BASE_FROM,
	FIELD_BASE_END,
	FIELD_BASE_TIME,
	FIELD_END
};

/* --- reading --- */

static bool snapshots_read_position(const char *tag, struct jaco_arena *arena,
				    struct snapshot_position *out)
{
	char *fields[FIELD_END], *text, *rest;

	if (strlen(tag) > POSITION_MAX || tag[strspn(tag, "0123456789abcdef:-")])
		return false;
	rest = jaco_arena_strdup(arena, tag);
	for (size_t i = 0; i < FIELD_END; i++) {
		fields[i] = strsep(&rest, ":");
		if (!fields[i] || !*fields[i])
			return false;
	}
	out->text = text = jaco_arena_strdup(arena, tag);
	while ((text = strchr(text, ':')))
		*text = ' ';
	out->group = fields[FIELD_GROUP];
	out->base = fields[FIELD_BASE];
	return !rest && jaco_str_to_u64(fields[FIELD_SERIES], NUMBER_MAX, &out->series) &&
	       jaco_str_to_u64(fields[FIELD_TIMELINE], NUMBER_MAX, &out->timeline) &&
	       jaco_str_to_u64(fields[FIELD_LSN], NUMBER_MAX, &out->lsn) &&
	       jaco_str_to_u64(fields[FIELD_SINCE], NUMBER_MAX, &out->since) &&
	       jaco_str_to_u64(fields[FIELD_UNTIL], NUMBER_MAX, &out->until) &&
	       jaco_str_to_u64(fields[FIELD_FIRST], NUMBER_MAX, &out->first) &&
	       jaco_str_to_u64(fields[FIELD_BASE_FROM], NUMBER_MAX, &out->base_from);
}

/* SNAPSHOT_KIND_END if @tag is not one of @part. */
static enum snapshot_kind snapshots_read_kind(const char *tag, const char *part)
{
	static const char *const suffixes[] = {[SNAPSHOT_BACKUP] = "",
					       [SNAPSHOT_BASE] = ":base",
					       [SNAPSHOT_LOG] = ":log",
					       [SNAPSHOT_CONFIRMED] = ".confirmed",
					       [SNAPSHOT_RESTORED] = ".restored",
					       [SNAPSHOT_REPAIRED] = ".repaired"};

	while (*part) {
		size_t n = strcspn(part, ",");

		for (size_t i = 0; strncmp(tag, part, n) == 0 && i < JACO_ARRAY_SIZE(suffixes); i++)
			if (jaco_str_eq(tag + n, suffixes[i]))
				return (enum snapshot_kind)i;
		part += n + (part[n] == ',');
	}
	return jaco_str_eq(tag, "jaco.pruned") ? SNAPSHOT_PRUNED : SNAPSHOT_KIND_END;
}

static bool snapshots_read_one(const json_t *item, const char *part, struct jaco_arena *arena,
			       struct snapshot *out)
{
	const json_t *tags = json_object_get(item, "tags"), *paths = json_object_get(item, "paths");
	const char *id = json_string_value(json_object_get(item, "id"));
	const char *time = json_string_value(json_object_get(item, "time"));
	json_int_t bytes = json_integer_value(
		json_object_get(json_object_get(item, "summary"), "total_bytes_processed"));
	const char *path = json_string_value(json_array_get(paths, 0));
	const char *host = json_string_value(json_object_get(item, "hostname"));
	const char *position = "";

	*out = (struct snapshot){
		.kind = SNAPSHOT_KIND_END,
		.bytes = JACO_MIN((uint64_t)JACO_MAX(bytes, (json_int_t)0), NUMBER_MAX),
		.is_hourly = jaco_str_eq(host, JACO_BACKUP_HOURLY_HOST) ||
			     jaco_str_eq(host, JACO_BACKUP_UPDATE_HOST),
		.is_update = jaco_str_eq(host, JACO_BACKUP_UPDATE_HOST),
		.is_files = json_array_size(paths) == 1 && jaco_str_eq(path, "/data")};
	if (!id || strspn(id, "0123456789abcdef") < SNAPSHOTS_ID_DIGITS || !time ||
	    !jaco_rfc3339_parse(time, &out->time_ms))
		return false;
	memcpy(out->id, id, SNAPSHOTS_ID_DIGITS);
	for (size_t i = 0; i < json_array_size(tags); i++) {
		const char *tag = json_string_value(json_array_get(tags, i));

		if (tag && jaco_str_starts(tag, POSITION))
			position = tag + strlen(POSITION);
		else if (tag && out->kind == SNAPSHOT_KIND_END)
			out->kind = snapshots_read_kind(tag, part);
	}
	return out->kind == SNAPSHOT_LOG ? snapshots_read_position(position, arena, &out->position)
					 : out->kind != SNAPSHOT_KIND_END;
}

static size_t snapshots_skip_space(const char *json, size_t n, size_t at)
{
	while (at < n && jaco_ascii_is_space(json[at]))
		at++;
	return at;
}

/* Item by item, since a log on append-only storage leaves a snapshot each minute. */
int snapshots_read(const char *json, size_t n, const char *part, struct jaco_arena *arena,
		   struct snapshots *out, struct jaco_err *err)
{
	size_t at = snapshots_skip_space(json, n, 0);

	*out = (struct snapshots){.n = 0};
	if (n - at >= strlen("null") && memcmp(json + at, "null", strlen("null")) == 0)
		return 0;
	for (char before = '['; at < n && json[at] == before; before = ',') {
		json_error_t where;
		json_t *item;

		at = snapshots_skip_space(json, n, at + 1);
		if (before == '[' && at < n && json[at] == ']')
			return 0;
		item = json_loadb(json + at, n - at, JSON_DISABLE_EOF_CHECK, &where);
		if (!item)
			break;
		out->v = jaco_arena_append(arena, out->v, out->n, sizeof(*out->v));
		out->n += snapshots_read_one(item, part, arena, &out->v[out->n]);
		json_decref(item);
		at = snapshots_skip_space(json, n, at + (size_t)where.position);
		if (at < n && json[at] == ']')
			return 0;
	}
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "restic's list of snapshots is not valid at byte %zu", at);
}

int snapshots_print_rejected(const char *json, size_t n, struct jaco_buf *out, struct jaco_err *err)
{
	json_t *groups;

	if (snapshots_skip_space(json, n, 0) == n) /* no snapshot has matched */
		return 0;
	groups = json_loadb(json, n, 0, NULL);
	if (!groups)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "restic's list of snapshots to remove is not valid");
	for (size_t i = 0; i < json_array_size(groups); i++) {
		const json_t *list = json_object_get(json_array_get(groups, i), "remove");

		for (size_t k = 0; k < json_array_size(list); k++) {
			const char *id =
				json_string_value(json_object_get(json_array_get(list, k), "id"));

			if (id && strspn(id, "0123456789abcdef") >= SNAPSHOTS_ID_DIGITS)
				jaco_buf_printf(out, "%.*s\n", SNAPSHOTS_ID_DIGITS, id);
		}
	}
	json_decref(groups);
	return 0;
}

/* --- backups --- */

const struct snapshot *snapshots_find(const struct snapshots *all, const char *id)
{
	for (size_t i = all->n; i-- > 0;)
		if (all->v[i].kind == SNAPSHOT_BACKUP &&
		    (jaco_str_eq(id, "latest") ||
		     (strlen(id) == SNAPSHOTS_SHORT_DIGITS && jaco_str_starts(all->v[i].id, id))))
			return &all->v[i];
	return NULL;
}

/* From hour to hour, a small volume also halves when SQLite empties its log. */
static bool snapshots_is_shrunk(const struct snapshot *one, uint64_t before)
{
	if (one->bytes * 2 >= before)
		return false;
	return !one->is_hourly || before - one->bytes >= LARGE_LOSS ||
	       (before - one->bytes >= TINY_LOSS && one->bytes <= before / 10);
}

struct sizes {
	uint64_t last, regular; /* of the latest backup, and of the latest regular one */
	uint64_t before;        /* of the data before it shrank; 0: it has grown back */
	bool is_excused, is_restored;
	int64_t refilled_ms; /* when it last grew back by itself; 0: never */
};

static void snapshots_add_size(struct sizes *sizes, const struct snapshot *one)
{
	uint64_t larger;

	if (sizes->before && one->bytes * 2 >= sizes->before) {
		sizes->refilled_ms = sizes->is_restored ? sizes->refilled_ms : one->time_ms;
		sizes->before = sizes->regular = 0;
	}
	larger = JACO_MAX(sizes->last, sizes->regular);
	if (sizes->before && sizes->is_excused && one->time_ms - sizes->refilled_ms >= EMPTIED_MS)
		sizes->before = sizes->regular = 0;
	else if (!sizes->before && snapshots_is_shrunk(one, larger))
		*sizes =
			(struct sizes){.before = larger,
				       .is_excused = sizes->refilled_ms &&
						     one->time_ms - sizes->refilled_ms < EMPTIED_MS,
				       .refilled_ms = sizes->refilled_ms};
	sizes->last = one->bytes;
	if (!one->is_hourly)
		sizes->regular = one->bytes;
}

/* A dump is far smaller than the files, and a database may get each in turn. */
unsigned snapshots_find_shrink(const struct snapshots *all)
{
	const struct snapshot *latest = snapshots_find(all, "latest");
	struct sizes sizes = {.last = 0};

	for (size_t i = 0; i < all->n; i++) {
		const struct snapshot *one = &all->v[i];

		if (one->kind == SNAPSHOT_BACKUP && one->is_files == latest->is_files)
			snapshots_add_size(&sizes, one);
		sizes.is_restored |=
			one->kind == SNAPSHOT_RESTORED || one->kind == SNAPSHOT_REPAIRED;
		if (one->kind == SNAPSHOT_CONFIRMED)
			sizes = (struct sizes){.refilled_ms = sizes.refilled_ms};
	}
	if (!sizes.before || sizes.is_excused)
		return 0;
	return (unsigned)(100 - 100.0 * (double)sizes.last / (double)sizes.before);
}

/* A mark from the future must not end all prunes. */
bool snapshots_is_prune_due(const struct snapshots *all, int64_t now_ms)
{
	int64_t last_ms = all->n > 0 ? all->v[0].time_ms : now_ms;
	bool is_asked = false;

	for (size_t i = 0; i < all->n; i++) {
		if (all->v[i].kind == SNAPSHOT_PRUNED) {
			last_ms = all->v[i].time_ms;
			is_asked = false;
		}
		is_asked |= all->v[i].kind == SNAPSHOT_CONFIRMED;
	}
	return is_asked || now_ms - last_ms >= PRUNE_MS || last_ms - now_ms >= PRUNE_MS;
}
