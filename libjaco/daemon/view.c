/* SPDX-License-Identifier: Apache-2.0
 *
 * view.c - a sorted array of decoded records, fed by kv.watch, saved beside. */
#include "libjaco/daemon/view.h"

#include <stdalign.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

#define SAFETY_MS      30000
#define SAVE_AFTER_MS  1000
#define SAVE_MAX_MS    30000
#define SAVE_BYTES_MS  32 /* per millisecond: a large view that changes all the time */
#define RESUBSCRIBE_MS 500
#define UNSAVED_SPARE  1024 /* keys beyond those of the view */
#define CARRY_MAX_MS   60000u
#define OBSERVED       "/obs/"
#define NODES          "/obs/node/"
#define OF_ANY_NODE    NODES "*/"

const char *const jaco_view_owned_spaces[] = {
	"/counter/",   "/cron/",       "/deployment/", "/expected/", "/obs/replica/",
	"/operation/", "/remembered/", "/replica/",    "/revision/", "/rollout/",
	"/sleep/",     "/standby/",    "/subnet/",     "/volume/",   NULL};

/* --- what has changed --- */

const char *jaco_view_owner(const struct jaco_view_entry *entry,
			    char buffer[static JACO_DEPLOYMENT_MAX + 1])
{
	if (entry->desc == &wire_obs_replica_desc)
		return ((const struct wire_obs_replica *)entry->msg)->deployment;
	if (entry->desc == &wire_route_desc)
		return ((const struct wire_route *)entry->msg)->deployment;
	if (entry->desc == &wire_tcproute_desc)
		return ((const struct wire_tcproute *)entry->msg)->deployment;
	for (const char *const *space = jaco_view_owned_spaces; *space; space++) {
		const char *name;
		size_t n;

		if (!jaco_str_starts(entry->key, *space))
			continue;
		name = entry->key + strlen(*space);
		n = strcspn(name, "/");
		if (n > JACO_DEPLOYMENT_MAX)
			break;
		memcpy(buffer, name, n);
		buffer[n] = '\0';
		return buffer;
	}
	return NULL;
}

bool jaco_view_is_shared(const struct wire_deployment *deployment)
{
	for (size_t i = 0; deployment && i < deployment->networks.n; i++)
		if (deployment->networks.v[i].shared)
			return true;
	return deployment && deployment->sharers.n > 0;
}

static void view_sift_one(struct jaco_view *view, const struct jaco_view_entry *entry)
{
	char buffer[JACO_DEPLOYMENT_MAX + 1];
	const char *owner = jaco_view_owner(entry, buffer);

	if (owner && !(entry->desc == &wire_deployment_desc && jaco_view_is_shared(entry->msg)))
		jaco_changes_add(&view->changes, owner);
	else
		jaco_changes_add_all(&view->changes);
}

static bool view_is_same_verdict(const struct wire_obs_liveness *a,
				 const struct wire_obs_liveness *b)
{
	return a->state == b->state && a->since == b->since;
}

void jaco_view_sift(struct jaco_view *view, const struct jaco_view_entry *before,
		    const struct jaco_view_entry *after)
{
	if (before && after && after->desc == &wire_obs_liveness_desc &&
	    view_is_same_verdict(before->msg, after->msg))
		return;
	if (before)
		view_sift_one(view, before);
	if (after)
		view_sift_one(view, after);
}

static void view_clear_unsaved(struct jaco_view *view)
{
	for (size_t i = 0; i < view->n_unsaved; i++)
		jaco_free(view->unsaved[i]);
	jaco_free(view->unsaved);
	view->unsaved = NULL;
	view->n_unsaved = view->cap_unsaved = 0;
}

/* The next save replaces the file. */
static void view_save_all(struct jaco_view *view)
{
	view->file.whole_bytes = 0;
	view_clear_unsaved(view);
}

static void view_note_change(struct jaco_view *view, const struct jaco_view_entry *before,
			     struct jaco_view_entry *after)
{
	if (!view->loop) /* a snapshot that is being received */
		return;
	view->n_changes++;
	(view->sift ? view->sift : jaco_view_sift)(view, before, after);
	if (view->n_unsaved > view->n + UNSAVED_SPARE)
		view_save_all(view);
	if (!view->file.whole_bytes)
		return;
	if (after)
		after->is_unsaved = true;
	if (before && before->is_unsaved)
		return;
	*JACO_APPEND(view->unsaved, view->n_unsaved, view->cap_unsaved) =
		jaco_strdup(before ? before->key : after->key);
}

/* --- the table --- */

static void free_entry(struct jaco_view_entry *entry)
{
	struct jaco_arena arena;

	if (!entry)
		return;
	arena = entry->arena; /* the entry itself lives in it */
	jaco_arena_fini(&arena);
}

/* @key NULL: all. */
static void view_forget_unreadable(struct jaco_view *view, const char *key)
{
	for (size_t i = view->n_unreadable; i-- > 0;)
		if (!key || jaco_str_eq(view->unreadable[i], key)) {
			jaco_free(view->unreadable[i]);
			view->unreadable[i] = view->unreadable[--view->n_unreadable];
		}
}

static void clear(struct jaco_view *view)
{
	view_forget_unreadable(view, NULL);
	jaco_free(view->unreadable);
	view->unreadable = NULL;
	view->cap_unreadable = 0;
	for (size_t i = 0; i < view->n; i++)
		free_entry(view->v[i]);
	jaco_free(view->v);
	view->v = NULL;
	view->n = 0;
	view->cap = 0;
}

size_t jaco_view_lower(const struct jaco_view *view, const char *prefix)
{
	return JACO_LOWER_BOUND(view->v, view->n, ->key, prefix);
}

bool jaco_view_below(const struct jaco_view *view, size_t i, const char *prefix)
{
	return i < view->n && jaco_str_starts(view->v[i]->key, prefix);
}

size_t jaco_view_count(const struct jaco_view *view, const char *prefix)
{
	size_t first = jaco_view_lower(view, prefix), i = first;

	while (jaco_view_below(view, i, prefix))
		i++;
	return i - first;
}

const struct jaco_view_entry *jaco_view_entry(const struct jaco_view *view, const char *key)
{
	size_t i = jaco_view_lower(view, key);

	return i < view->n && strcmp(view->v[i]->key, key) == 0 ? view->v[i] : NULL;
}

const void *jaco_view_get(const struct jaco_view *view, const char *key)
{
	const struct jaco_view_entry *entry = jaco_view_entry(view, key);

	return entry ? entry->msg : NULL;
}

const void *jaco_view_getf(const struct jaco_view *view, const char *fmt, ...)
{
	char key[JACO_KEY_MAX + 1];
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(key, sizeof(key), fmt, ap);
	va_end(ap);
	return n > 0 && (size_t)n < sizeof(key) ? jaco_view_get(view, key) : NULL;
}

const struct wire_obs_gen *jaco_view_seen(const struct jaco_view *view, const char *id,
					  const struct wire_replica_gen *gen)
{
	const struct wire_obs_replica *seen =
		jaco_view_getf(view, "/obs/replica/%s@%s", id, gen->host);

	for (size_t i = 0; seen && i < seen->generations.n; i++)
		if (seen->generations.v[i].generation == gen->generation)
			return &seen->generations.v[i];
	return NULL;
}

void jaco_view_remove(struct jaco_view *view, const char *key)
{
	size_t i = jaco_view_lower(view, key);

	view_forget_unreadable(view, key);
	if (i == view->n || strcmp(view->v[i]->key, key) != 0)
		return;
	view_note_change(view, view->v[i], NULL);
	free_entry(view->v[i]);
	memmove(view->v + i, view->v + i + 1, (view->n - i - 1) * sizeof(*view->v));
	view->n--;
}

/* Entries do not keep their bytes, which would double their size. */
static struct wire_bin view_pack(const struct jaco_view_entry *entry, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;

	JACO_ASSERT(jaco_pack(&packed, entry->desc, entry->msg, NULL) >= 0);
	return (struct wire_bin){jaco_arena_memdup(arena, packed.data, packed.n), packed.n};
}

void *jaco_view_copy(const struct jaco_view_entry *entry, struct jaco_arena *arena)
{
	struct wire_bin raw = view_pack(entry, arena);
	void *msg = jaco_arena_alloc(arena, entry->desc->size);

	JACO_ASSERT(jaco_unpack(entry->desc, raw.data, raw.n, arena, msg, NULL) >= 0);
	return msg;
}

bool jaco_view_equals(const struct jaco_view_entry *entry, const void *raw, size_t raw_bytes)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;

	return entry && jaco_pack(&packed, entry->desc, entry->msg, NULL) >= 0 &&
	       packed.n == raw_bytes && memcmp(packed.data, raw, raw_bytes) == 0;
}

/* A record that was decoded once, to check, trim and measure it. */
struct view_draft {
	const struct jaco_desc *desc;
	struct jaco_arena arena;
	struct wire_bin raw;
	size_t msg_bytes;
	enum jaco_view_need need;
};

static void *view_unpack(const struct view_draft *draft, struct jaco_arena *arena,
			 struct jaco_err *err)
{
	void *msg = jaco_arena_alloc(arena, draft->desc->size);

	return jaco_unpack(draft->desc, draft->raw.data, draft->raw.n, arena, msg, err) < 0 ? NULL
											    : msg;
}

static int view_measure(const struct jaco_view *view, struct view_draft *draft,
			struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	void *msg = view_unpack(draft, &draft->arena, err);
	size_t before;

	if (!msg)
		return jaco_err_pass(err);
	draft->msg_bytes = draft->arena.used_bytes;
	draft->need = view->trim ? view->trim(draft->desc, msg, view->host) : JACO_VIEW_WHOLE;
	if (draft->need != JACO_VIEW_TRIMMED)
		return 0;
	if (jaco_pack(&packed, draft->desc, msg, err) < 0)
		return jaco_err_pass(err);
	draft->raw = (struct wire_bin){jaco_arena_memdup(&draft->arena, packed.data, packed.n),
				       packed.n};
	before = draft->arena.used_bytes;
	if (!view_unpack(draft, &draft->arena, err))
		return jaco_err_pass(err);
	draft->msg_bytes = draft->arena.used_bytes - before;
	return 0;
}

static size_t view_aligned(size_t bytes)
{
	return (bytes + alignof(max_align_t) - 1) & ~(alignof(max_align_t) - 1);
}

/* Several daemons hold each record, so it takes one block of exactly its size. */
static struct jaco_view_entry *view_new_entry(const struct view_draft *draft, const char *key,
					      uint64_t revision)
{
	struct jaco_arena arena = jaco_arena_sized(
		view_aligned(sizeof(struct jaco_view_entry)) + draft->msg_bytes + strlen(key) + 1);
	struct jaco_view_entry *entry = jaco_arena_alloc(&arena, sizeof(*entry));
	struct jaco_err err = JACO_ERR_INIT;

	entry->key = jaco_arena_strdup(&arena, key);
	entry->revision = revision;
	entry->desc = draft->desc;
	entry->msg = view_unpack(draft, &arena, &err);
	JACO_ASSERT(entry->msg);
	entry->arena = arena;
	return entry;
}

static void view_store(struct jaco_view *view, const struct view_draft *draft, const char *key,
		       uint64_t revision)
{
	size_t i = jaco_view_lower(view, key);
	struct jaco_view_entry *old =
		i < view->n && strcmp(view->v[i]->key, key) == 0 ? view->v[i] : NULL;
	struct jaco_view_entry *entry;

	view_forget_unreadable(view, key);
	if (old && draft->need == JACO_VIEW_TRIMMED &&
	    jaco_view_equals(old, draft->raw.data, draft->raw.n)) {
		old->revision = revision;
		old->is_carried = false;
		return;
	}
	entry = view_new_entry(draft, key, revision);
	view_note_change(view, old, entry);
	if (old)
		view->v[i] = entry;
	else
		JACO_INSERT(view->v, view->n, view->cap, i, entry);
	free_entry(old);
}

static void view_note_unreadable(struct jaco_view *view, const char *key)
{
	char *copy = jaco_strdup(key);

	jaco_view_remove(view, copy);
	if (jaco_str_starts(copy, OBSERVED))
		jaco_free(copy);
	else
		*JACO_APPEND(view->unreadable, view->n_unreadable, view->cap_unreadable) = copy;
}

int jaco_view_put(struct jaco_view *view, const char *key, uint64_t revision, const void *raw,
		  size_t raw_bytes, struct jaco_err *err)
{
	const struct jaco_keyspace *space = jaco_keyspace_find(key);
	struct view_draft draft = {.desc = space ? space->desc : NULL, .raw = {raw, raw_bytes}};
	int rc = space ? view_measure(view, &draft, err)
		       : jaco_err_set(err, JACO_VALIDATION_FAILED, "no such keyspace");

	if (rc < 0)
		rc = jaco_err_wrap(err, "%s", key);
	else if (draft.need == JACO_VIEW_NOTHING)
		jaco_view_remove(view, key);
	else
		view_store(view, &draft, key, revision);
	if (rc < 0 && view->is_strict)
		view_note_unreadable(view, key);
	jaco_arena_fini(&draft.arena);
	return rc;
}

/* --- the cache --- */

static struct wire_entry view_export(struct jaco_view_entry *entry, struct jaco_arena *arena)
{
	entry->is_unsaved = false;
	return (struct wire_entry){.key = entry->key,
				   .value = view_pack(entry, arena),
				   .revision = entry->revision};
}

static bool view_save_changes(struct jaco_view *view)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_ptr) struct wire_entry *entries =
		jaco_alloc_n(view->n_unsaved + 1, sizeof(*entries));
	size_t before = view->file.bytes;

	for (size_t i = 0; i < view->n_unsaved; i++) {
		const char *key = view->unsaved[i];
		size_t at = jaco_view_lower(view, key);

		entries[i] = at < view->n && strcmp(view->v[at]->key, key) == 0
				     ? view_export(view->v[at], &arena)
				     : (struct wire_entry){.key = key};
	}
	if (!jaco_view_file_append(&view->file, view->revision, entries, view->n_unsaved))
		return false;
	view->saved_bytes = view->file.bytes - before;
	return true;
}

static void view_save_whole(struct jaco_view *view)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_ptr) struct wire_entry *entries =
		jaco_alloc_n(view->n + 1, sizeof(*entries));
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t i = 0; i < view->n; i++)
		entries[i] = view_export(view->v[i], &arena);
	if (jaco_view_file_write(&view->file, view->revision, entries, view->n, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot save the view", &err,
				 KV_STR(path, view->file.path));
	view->saved_bytes = view->file.bytes;
}

static void save_now(struct jaco_timer *timer, void *ctx)
{
	struct jaco_view *view = ctx;

	if (!view_save_changes(view))
		view_save_whole(view);
	view_clear_unsaved(view);
}

static void view_on_saved_entry(void *ctx, const struct wire_entry *entry)
{
	struct jaco_err ignored = JACO_ERR_INIT; /* of a newer version: served without it */

	if (entry->value.data)
		(void)jaco_view_put(ctx, entry->key, entry->revision, entry->value.data,
				    entry->value.n, &ignored);
	else
		jaco_view_remove(ctx, entry->key);
}

static void load_cache(struct jaco_view *view)
{
	struct jaco_err err = JACO_ERR_INIT;
	int rc = jaco_view_file_read(&view->file, view_on_saved_entry, view, &view->revision, &err);

	if (rc < 0) {
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "saved view ignored", &err);
		clear(view);
		view->revision = 0;
	}
	if (rc <= 0)
		return;
	view->generation = view->revision;
	view->is_loaded = true;
	jaco_timer_arm(&view->debounce, 0);
}

/* --- the watch --- */

void jaco_view_schedule_pass(struct jaco_view *view)
{
	jaco_timer_arm_if_idle(&view->debounce,
			       jaco_pace_wait_ms(&view->pace, jaco_loop_now(view->loop)));
}

static void touched(struct jaco_view *view)
{
	jaco_view_schedule_pass(view);
	if (view->file.path[0])
		jaco_timer_arm_if_idle(&view->save,
				       JACO_MIN(JACO_MAX((int64_t)view->saved_bytes / SAVE_BYTES_MS,
							 SAVE_AFTER_MS),
						SAVE_MAX_MS));
}

static void begin_snapshot(struct jaco_view *view)
{
	if (!view->next)
		view->next = jaco_alloc(sizeof(*view->next));
	clear(view->next);
	view->next->trim = view->trim;
	view->next->host = view->host;
	view->next->is_strict = view->is_strict;
}

static void take_entries(struct jaco_view *table, const struct wire_watch_event *event)
{
	for (size_t i = 0; i < event->entries.n; i++) {
		const struct wire_entry *entry = &event->entries.v[i];
		struct jaco_err err = JACO_ERR_INIT;

		if (!entry->value.data)
			jaco_view_remove(table, entry->key);
		else if (jaco_view_put(table, entry->key, entry->revision, entry->value.data,
				       entry->value.n, &err) < 0)
			JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot decode record", &err);
	}
}

/* Into @next goes what @view has of the observed plane and @next has not. */
static void carry_observed(struct jaco_view *view, struct jaco_view *next)
{
	for (size_t i = jaco_view_lower(view, OBSERVED); jaco_view_below(view, i, OBSERVED); i++) {
		struct jaco_view_entry *entry = view->v[i];
		size_t at = jaco_view_lower(next, entry->key);

		if (at < next->n && strcmp(next->v[at]->key, entry->key) == 0)
			continue;
		JACO_INSERT(next->v, next->n, next->cap, at, entry);
		entry->is_carried = true;
		view->v[i] = NULL;
	}
}

static void uncarry(struct jaco_timer *timer, void *ctx)
{
	struct jaco_view *view = ctx;
	size_t n = 0;

	for (size_t i = 0; i < view->n; i++)
		if (view->v[i]->is_carried)
			free_entry(view->v[i]);
		else
			view->v[n++] = view->v[i];
	if (n == view->n)
		return;
	view->n = n;
	jaco_changes_add_all(&view->changes);
	view_save_all(view);
	touched(view);
}

static void adopt_snapshot(struct jaco_view *view, const struct wire_watch_event *synced)
{
	struct jaco_view *next = view->next;

	/* A view that was only saved may be older than the last start of the machine. */
	if (view->is_current && !view->is_strict && synced->young_ms > 0) {
		carry_observed(view, next);
		jaco_timer_arm(&view->uncarry, (int64_t)JACO_MIN(synced->young_ms, CARRY_MAX_MS));
	}
	clear(view);
	view->v = next->v;
	view->n = next->n;
	view->cap = next->cap;
	view->unreadable = next->unreadable;
	view->n_unreadable = next->n_unreadable;
	view->cap_unreadable = next->cap_unreadable;
	jaco_free(next);
	view->next = NULL;
	/* less than before in another, younger cluster */
	view->revision = view->generation = synced->revision;
	view->awaited = 0;
	jaco_err_clear(&view->refused);
	view->is_current = true;
	view->is_live = true;
	view->is_loaded = true;
	view->n_snapshots++;
	jaco_changes_add_all(&view->changes);
	view_save_all(view);
}

/* Each node that joins makes changes below /node/.  Were they awaited, every daemon of every node
 * would have to tell all others that it has seen them. */
static bool is_awaited(const struct wire_watch_event *event)
{
	for (size_t i = 0; i < event->entries.n; i++)
		if (!jaco_str_starts(event->entries.v[i].key, OBSERVED) &&
		    !jaco_str_starts(event->entries.v[i].key, "/node/"))
			return true;
	return false;
}

static void on_event(void *ctx, const void *msg)
{
	struct jaco_view *view = ctx;
	const struct wire_watch_event *event = msg;
	uint64_t n_changes = view->n_changes;
	bool is_idle = false; /* all that has changed was trimmed */

	/* A part of a snapshot nobody announced (another version of raftd) begins one. */
	if (!view->next && (event->kind == JACO_WATCH_SNAPSHOT || event->kind == JACO_WATCH_SYNCED))
		begin_snapshot(view);
	switch (event->kind) {
	case JACO_WATCH_SNAPSHOT:
		take_entries(view->next, event);
		return;
	case JACO_WATCH_SYNCED:
		take_entries(view->next, event);
		adopt_snapshot(view, event);
		break;
	case JACO_WATCH_CHANGE:
		take_entries(view, event);
		if (is_awaited(event))
			view->generation = JACO_MAX(view->generation, event->revision);
		else if (view->n_changes == n_changes && !jaco_view_is_behind(view))
			is_idle = true;
		break;
	case JACO_WATCH_RESYNC:
		begin_snapshot(view);
		return;
	case JACO_WATCH_END:
		return;
	}
	if (event->revision > view->revision)
		view->revision = event->revision;
	if (!is_idle)
		touched(view);
}

/* What a start, an election or a join resolves is no refusal. */
static bool is_refusal(const struct jaco_view *view, const struct jaco_err *err)
{
	return view->client->is_up && err->code != JACO_UNAVAILABLE &&
	       err->code != JACO_NO_LEADER && err->code != JACO_CLUSTER_UNINITIALIZED;
}

static void on_ended(void *ctx, const void *out, const struct jaco_err *err)
{
	struct jaco_view *view = ctx;

	if (err && is_refusal(view, err)) {
		if (!jaco_str_eq(view->refused.text, err->text))
			JACO_LOG_FAILURE(JACO_LOG_WARNING, "raftd refused the watch", err);
		view->refused = *err;
	} else if (err) {
		jaco_log_debug("watch ended", KV_STR(error, err->text));
	}
	view->watch = NULL;
	view->is_live = false;
	jaco_timer_arm(&view->resubscribe, RESUBSCRIBE_MS);
}

static void subscribe(struct jaco_timer *timer, void *ctx)
{
	struct jaco_view *view = ctx;
	const char *prefixes[32], *topics[32];
	struct wire_watch req = {
		.prefixes.v = prefixes, .topics.v = topics, .routes_of = view->routes_of};

	if (view->watch || !view->client->is_up)
		return;
	for (const char *const *at = view->prefixes; *at; at++) {
		bool is_topic = jaco_str_starts(*at, OF_ANY_NODE);

		JACO_ASSERT(req.prefixes.n < JACO_ARRAY_SIZE(prefixes) &&
			    req.topics.n < JACO_ARRAY_SIZE(topics));
		if (is_topic)
			topics[req.topics.n++] = *at + strlen(OF_ANY_NODE);
		if (!is_topic || req.topics.n == 1)
			prefixes[req.prefixes.n++] = is_topic ? NODES : *at;
	}
	begin_snapshot(view);
	view->watch = jaco_client_stream(view->client, &wire_raftd_kv_watch, &req, on_event,
					 on_ended, view);
}

void jaco_view_connected(struct jaco_view *view, bool is_up)
{
	view->is_live = view->is_live && is_up;
	if (is_up)
		jaco_timer_arm(&view->resubscribe, 0);
	else
		jaco_view_poke(view); /* that nothing is heard any more is news too */
}

/* --- passes --- */

static void run_pass(struct jaco_timer *timer, void *ctx)
{
	struct jaco_view *view = ctx;

	jaco_pace_begin(&view->pace, jaco_loop_now(view->loop));
	if (view->is_loaded)
		view->on_change(view, view->ctx);
	jaco_pace_end(&view->pace, jaco_loop_now(view->loop));
}

static void view_on_safety(struct jaco_timer *timer, void *ctx)
{
	jaco_timer_arm(timer, SAFETY_MS);
	jaco_view_poke(ctx);
}

void jaco_view_await(struct jaco_view *view, uint64_t revision)
{
	view->awaited = JACO_MAX(view->awaited, revision); /* answers may come in any order */
}

bool jaco_view_is_behind(const struct jaco_view *view)
{
	return view->revision < view->awaited;
}

void jaco_view_poke(struct jaco_view *view)
{
	jaco_changes_add_all(&view->changes);
	jaco_view_schedule_pass(view);
}

void jaco_view_open(struct jaco_view *view, struct jaco_loop *loop, struct jaco_client *client,
		    const char *const *prefixes, int64_t debounce_ms, const char *cache_path,
		    jaco_view_fn *on_change, void *ctx)
{
	*view = (struct jaco_view){.loop = loop,
				   .client = client,
				   .prefixes = prefixes,
				   .changes = {.is_all = true},
				   .pace = {.distance_ms = debounce_ms},
				   .on_change = on_change,
				   .ctx = ctx};
	(void)jaco_str_copy(view->file.path, sizeof(view->file.path), cache_path ? cache_path : "");
	jaco_timer_init(loop, &view->debounce, run_pass, view);
	jaco_timer_init(loop, &view->safety, view_on_safety, view);
	jaco_timer_init(loop, &view->save, save_now, view);
	jaco_timer_init(loop, &view->resubscribe, subscribe, view);
	jaco_timer_init(loop, &view->uncarry, uncarry, view);
	jaco_timer_arm(&view->safety, SAFETY_MS);
	load_cache(view);
	jaco_view_connected(view, client->is_up);
}

void jaco_view_close(struct jaco_view *view)
{
	jaco_client_cancel(view->watch);
	view->watch = NULL;
	/* the next to read it may be an earlier version, which ignores appended changes */
	if (view->save.is_armed ||
	    (view->file.bytes > view->file.whole_bytes && jaco_fs_exists(view->file.path)))
		view_save_whole(view);
	view->file = (struct jaco_view_file){.bytes = 0};
	view_clear_unsaved(view);
	jaco_changes_fini(&view->changes);
	jaco_timer_fini(&view->debounce);
	jaco_timer_fini(&view->safety);
	jaco_timer_fini(&view->save);
	jaco_timer_fini(&view->resubscribe);
	jaco_timer_fini(&view->uncarry);
	if (view->next) {
		clear(view->next);
		jaco_free(view->next);
		view->next = NULL;
	}
	clear(view);
}
