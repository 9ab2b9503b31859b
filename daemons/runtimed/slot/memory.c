/* SPDX-License-Identifier: Apache-2.0
 *
 * A JSON list of small objects; damage of any kind means remembering nothing.  A short list is
 * replaced whole.  Changes to a long one go to a log, one object per line, until that is as long as
 * the list.  Its first line is the hash of the list that it continues. */
#include "daemons/runtimed/slot/memory.h"

#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include <jansson.h>

#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json_out.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"

#define SAVE_MS   500
#define FILE_MAX  (16u << 20)
#define SHORT_MAX 8192 /* bytes */
#define HEAD_BYTES 18

struct memory {
	struct memory_item *items; /* as loaded; owned */
	size_t n, cap;
	char path[512], log_path[512];
	struct jaco_timer save;
	LIST_HEAD(, slot) unsaved;
	struct jaco_buf lines; /* for the log, not written yet */
	size_t list_bytes;     /* as this process wrote it; 0: the list must be replaced */
	size_t log_bytes;
	char head[HEAD_BYTES]; /* first line of the log */
};

static bool read_item(const json_t *entry, struct memory_item *out)
{
	const char *id = json_string_value(json_object_get(entry, "id"));
	const char *container = json_string_value(json_object_get(entry, "container"));
	const char *group = json_string_value(json_object_get(entry, "group"));
	const json_t *answered = json_object_get(entry, "answered");

	*out = (struct memory_item){
		.generation = (uint32_t)json_integer_value(json_object_get(entry, "generation")),
		.started_ms = json_integer_value(json_object_get(entry, "started_ms")),
		.ready_ms = json_integer_value(json_object_get(entry, "ready_ms")),
		.is_good = json_is_true(json_object_get(entry, "good")),
		.is_exhausted = json_is_true(json_object_get(entry, "exhausted")),
		.has_ended = json_is_true(json_object_get(entry, "ended")),
		.is_cut_short = json_is_true(json_object_get(entry, "cut")),
		.has_stop = json_is_true(json_object_get(entry, "stopped")),
		.restarts = (uint32_t)json_integer_value(json_object_get(entry, "restarts")),
		.backoff_count = (uint32_t)json_integer_value(json_object_get(entry, "backoff")),
		.answered = json_is_integer(answered) ? (uint64_t)json_integer_value(answered)
						      : MEMORY_UNKNOWN,
		.logged_ns = (uint64_t)json_integer_value(json_object_get(entry, "logged_ns"))};
	if (group && !jaco_str_copy(out->group, sizeof(out->group), group))
		return false;
	return id && container && jaco_str_copy(out->id, sizeof(out->id), id) &&
	       jaco_str_copy(out->container, sizeof(out->container), container);
}

static struct memory_item *memory_search(const struct memory *memory, const char *id,
					 uint32_t generation)
{
	for (size_t i = 0; i < memory->n; i++)
		if (memory->items[i].generation == generation &&
		    jaco_str_eq(memory->items[i].id, id))
			return &memory->items[i];
	return NULL;
}

static void memory_add(struct memory *memory, const struct memory_item *item)
{
	if (memory->n >= ENGINE_CONTAINERS_MAX)
		return;
	*JACO_APPEND(memory->items, memory->n, memory->cap) = *item;
}

static void memory_render_head(char out[static HEAD_BYTES], const struct jaco_buf *list)
{
	(void)jaco_str_format(out, HEAD_BYTES, "%016" PRIx64 "\n",
			      jaco_hash(JACO_HASH_START, list->data, list->n));
}

static bool memory_replay_line(struct memory *memory, const char *line, size_t n)
{
	json_t *entry = json_loadb(line, n, 0, NULL);
	bool is_gone = json_is_true(json_object_get(entry, "gone"));
	struct memory_item item, *known;
	bool is_valid = read_item(entry, &item);

	json_decref(entry);
	if (!is_valid)
		return false;
	known = memory_search(memory, item.id, item.generation);
	if (known)
		*known = memory->items[--memory->n];
	if (!is_gone)
		memory_add(memory, &item);
	return true;
}

static void memory_replay(struct memory *memory, const struct jaco_buf *list)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	char head[HEAD_BYTES];
	const char *line, *end;

	memory_render_head(head, list);
	if (jaco_fs_read(memory->log_path, FILE_MAX, &text, NULL) < 0 ||
	    !jaco_str_starts(jaco_buf_str(&text), head))
		return;
	for (line = text.data + strlen(head); (end = strchr(line, '\n')); line = end + 1)
		if (!memory_replay_line(memory, line, (size_t)(end - line)))
			return;
}

static void load(struct memory *memory)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	json_t *root, *entry;
	size_t i;

	if (jaco_fs_read(memory->path, FILE_MAX, &text, NULL) < 0)
		return; /* the first start, or a cleaned cache */
	root = json_loadb(text.data, text.n, 0, NULL);
	json_array_foreach(root, i, entry)
	{
		struct memory_item item;

		if (read_item(entry, &item))
			memory_add(memory, &item);
	}
	json_decref(root);
	memory_replay(memory, &text);
}

static json_t *item_json(const struct memory_item *item)
{
	return json_pack(
		"{s:s, s:I, s:s, s:s, s:I, s:b, s:b, s:b, s:b, s:b, s:I, s:I, s:I, s:I, s:I}", "id",
		item->id, "generation", (json_int_t)item->generation, "container", item->container,
		"group", item->group, "started_ms", (json_int_t)item->started_ms, "good",
		item->is_good, "exhausted", item->is_exhausted, "ended", item->has_ended, "cut",
		item->is_cut_short, "stopped", item->has_stop, "restarts",
		(json_int_t)item->restarts, "backoff", (json_int_t)item->backoff_count, "answered",
		(json_int_t)item->answered, /* unknown: -1 */
		"logged_ns", (json_int_t)item->logged_ns, "ready_ms", (json_int_t)item->ready_ms);
}

/* Of a container that the engine has not described to us yet we know what an earlier life knew:
 * this one may end before it learns more. */
static struct memory_item memory_item_of(const struct slot *slot)
{
	const struct memory_item *known =
		slot->is_listed ? memory_find(slot->rt, slot->id, slot->generation) : NULL;
	struct memory_item item = {.generation = slot->generation,
				   .started_ms = slot->c.started_ms,
				   .ready_ms = slot->ready_ms,
				   .is_good = slot->r.health.verdict == HEALTH_GOOD &&
					      slot->has_container && slot->c.is_inspected,
				   .is_exhausted = slot->r.is_exhausted,
				   .has_ended = slot->has_ended,
				   .is_cut_short = slot->is_cut_short,
				   .has_stop = slot->has_stop,
				   .restarts = slot->r.restarts,
				   .backoff_count = slot->r.restart.count,
				   .logged_ns = slot->logged_ns,
				   .answered = slot->answered};

	if (known && jaco_str_eq(known->container, slot->c.id))
		return *known;
	jaco_str_copy(item.id, sizeof(item.id), slot->id);
	jaco_str_copy(item.container, sizeof(item.container),
		      slot->has_container ? slot->c.id : "");
	jaco_str_copy(item.group, sizeof(item.group), slot->group);
	return item;
}

static uint64_t memory_hash(const struct memory_item *item)
{
	const uint64_t numbers[] = {(uint64_t)item->started_ms,
				    (uint64_t)item->ready_ms,
				    item->is_good,
				    item->is_exhausted,
				    item->has_ended,
				    item->is_cut_short,
				    item->has_stop,
				    item->restarts,
				    item->backoff_count,
				    item->answered,
				    item->logged_ns};
	uint64_t hash = jaco_hash(JACO_HASH_START, numbers, sizeof(numbers));

	return jaco_hash_text(jaco_hash_text(hash, item->container), item->group);
}

static json_t *memory_export(struct slot *slot)
{
	struct memory_item item = memory_item_of(slot);

	slot->saved_hash = memory_hash(&item);
	memory_detach(slot);
	return item_json(&item);
}

static void memory_add_line(struct memory *memory, json_t *take_entry)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	json_out_dump(take_entry, false, &text);
	json_decref(take_entry);
	jaco_buf_printf(&memory->lines, "%s\n", jaco_buf_str(&text));
}

/* False: the list must be replaced instead. */
static bool memory_append(struct memory *memory)
{
	jaco_auto(jaco_fd) int fd = -1;
	bool is_new = memory->log_bytes == 0;

	if (memory->list_bytes <= SHORT_MAX || memory->log_bytes > memory->list_bytes)
		return false;
	while (!LIST_EMPTY(&memory->unsaved))
		memory_add_line(memory, memory_export(LIST_FIRST(&memory->unsaved)));
	fd = open(memory->log_path,
		  O_WRONLY | O_APPEND | O_CLOEXEC | (is_new ? O_CREAT | O_TRUNC : 0), 0600);
	if (fd < 0 || (is_new && write(fd, memory->head, HEAD_BYTES - 1) != HEAD_BYTES - 1) ||
	    write(fd, memory->lines.data, memory->lines.n) != (ssize_t)memory->lines.n)
		return false;
	memory->log_bytes += memory->lines.n;
	return true;
}

static void memory_replace(struct runtimed *rt)
{
	struct memory *memory = rt->parts.memory;
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	json_t *root = json_array();
	struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry)
		json_array_append_new(root, memory_export(slot));
	json_out_dump(root, false, &text);
	json_decref(root);
	memory->list_bytes = memory->log_bytes = 0;
	if (jaco_fs_replace_cache(memory->path, text.data, text.n, 0600, &err) < 0) {
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot save health state", &err);
		return;
	}
	(void)unlink(memory->log_path);
	memory_render_head(memory->head, &text);
	memory->list_bytes = text.n;
}

static void save(struct runtimed *rt)
{
	jaco_timer_disarm(&rt->parts.memory->save);
	if (!memory_append(rt->parts.memory))
		memory_replace(rt);
	jaco_buf_fini(&rt->parts.memory->lines);
}

/* Before the first listing there is nothing to say, and saying it would lose what is known. */
static void memory_poke(struct runtimed *rt)
{
	if (rt->is_engine_up)
		jaco_timer_arm_if_idle(&rt->parts.memory->save, SAVE_MS);
}

static void on_save(struct jaco_timer *timer, void *ctx)
{
	save(ctx);
}

void memory_open(struct runtimed *rt)
{
	rt->parts.memory = jaco_alloc(sizeof(*rt->parts.memory));
	jaco_str_format(rt->parts.memory->path, sizeof(rt->parts.memory->path),
			"%.490s/replicas.json", rt->daemon->cache_dir);
	jaco_str_format(rt->parts.memory->log_path, sizeof(rt->parts.memory->log_path),
			"%.490s/replicas.log", rt->daemon->cache_dir);
	jaco_timer_init(rt->loop, &rt->parts.memory->save, on_save, rt);
	load(rt->parts.memory);
}

const struct memory_item *memory_find(const struct runtimed *rt, const char *id,
				      uint32_t generation)
{
	return memory_search(rt->parts.memory, id, generation);
}

void memory_forget(struct runtimed *rt, const char *id, uint32_t generation)
{
	struct memory *memory = rt->parts.memory;
	struct memory_item *item = memory_search(memory, id, generation);

	if (item)
		*item = memory->items[--memory->n];
	memory_add_line(memory, json_pack("{s:s, s:I, s:s, s:b}", "id", id, "generation",
					  (json_int_t)generation, "container", "", "gone", true));
	memory_poke(rt);
}

void memory_clear(struct runtimed *rt)
{
	rt->parts.memory->n = 0;
	rt->parts.memory->list_bytes = 0;
	memory_poke(rt);
}

void memory_note(struct slot *slot)
{
	struct memory *memory = slot->rt->parts.memory;
	struct memory_item item;

	if (!memory || jaco_life_is_over(&slot->life))
		return;
	item = memory_item_of(slot);
	if (!slot->is_unsaved && memory_hash(&item) != slot->saved_hash) {
		LIST_INSERT_HEAD(&memory->unsaved, slot, unsaved);
		slot->is_unsaved = true;
	}
	if (slot->is_unsaved)
		memory_poke(slot->rt);
}

void memory_flush(struct slot *slot)
{
	memory_note(slot);
	if (slot->rt->is_engine_up && slot->is_unsaved)
		save(slot->rt);
}

void memory_detach(struct slot *slot)
{
	if (slot->is_unsaved)
		LIST_REMOVE(slot, unsaved);
	slot->is_unsaved = false;
}

/* The next to read the list may be an earlier version, which ignores the log. */
void memory_close(struct runtimed *rt)
{
	struct memory *memory = rt->parts.memory;

	if (memory->save.is_armed || memory->log_bytes > 0)
		memory_replace(rt);
	while (!LIST_EMPTY(&memory->unsaved))
		memory_detach(LIST_FIRST(&memory->unsaved));
	jaco_timer_fini(&memory->save);
	jaco_buf_fini(&memory->lines);
	jaco_free(memory->items);
	jaco_free(memory);
	rt->parts.memory = NULL;
}

const struct part memory_part = {.open = memory_open};
