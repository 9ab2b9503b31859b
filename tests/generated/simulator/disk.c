/* SPDX-License-Identifier: Apache-2.0
 *
 * disk.c - models the data of the nodes, and replaces jaco-copy in moves.  Data is a
 * list of marks, which programs append to, and the time of its newest write. */
#include <string.h>

#include "daemons/runtimed/change/walk.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/loss/comparison.h"
#include "daemons/runtimed/operation/directories.h"
#include "daemons/runtimed/operation/fill_node.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/standby/driver.h"
#include "daemons/runtimed/volume/peek.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/former.h"
#include "libjaco/rules/operation.h"
#include "tests/generated/simulator/simulator.h"

#define OLDER_MS      86400000

json_t *disk_ensure(struct sim_node *node, const char *name, const char *deployment)
{
	static int n_inodes;

	if (!json_object_get(node->disk, name))
		json_object_set_new(node->disk, name,
				    json_pack("{s:[], s:f, s:s?, s:I, s:i}", "marks", "until", 0.0,
					      "deployment", deployment, "created",
					      (json_int_t)jaco_time_wall_ms(), "inode",
					      ++n_inodes));
	return json_object_get(node->disk, name);
}

json_t *disk_find(const struct sim_node *node, const char *name)
{
	json_t *entry = json_object_get(node->disk, name);

	return *sim_text(entry, "device") ? json_object_get(node->disk, sim_text(entry, "device"))
					  : entry;
}

void disk_share(struct sim_node *node, const char *name)
{
	for (size_t i = 0; i < SIM_NODES; i++)
		if (sim_number(disk_find(&sim_nodes[i], name), "is_shared"))
			json_object_set(node->disk, name, disk_find(&sim_nodes[i], name));
	sim_set(disk_ensure(node, name, NULL), "is_shared", 1);
}

void disk_note_change(json_t *entry, bool is_new_file)
{
	if (!json_object_get(entry, "changes"))
		json_object_set_new(entry, "changes", json_array());
	json_array_append_new(json_object_get(entry, "changes"),
			      json_pack("{s:I, s:i}", "time", (json_int_t)jaco_time_wall_ms(),
					"is_new", is_new_file));
}

/* --- faults of the disk --- */

/* The system and JACO's own state are on the root file system. */
static bool disk_is_on_root(const char *name)
{
	return jaco_str_starts(name, "/etc/") || jaco_str_starts(name, "/dev/") ||
	       strstr(name, "/" STANDBY_DIR "/");
}

void disk_unmount(struct sim_node *node, bool is_of_engine)
{
	json_t *entries = json_object(), *entry;
	const char *name;

	json_object_foreach(node->disk, name, entry)
	{
		if (!disk_is_on_root(name) && (*name != '/') == is_of_engine)
			json_object_set(entries, name, entry);
	}
	json_object_foreach(entries, name, entry)
	{
		json_object_del(node->disk, name);
		(void)disk_ensure(node, name,
				  json_string_value(json_object_get(entry, "deployment")));
		json_object_set(json_object_get(node->disk, name), "device",
				json_object_get(entry, "device"));
		if (is_of_engine)
			sim_set(json_object_get(node->disk, name), "created",
				sim_number(entry, "created") - OLDER_MS);
	}
	node->unmounted = json_pack("{s:o}", "entries", entries);
	if (is_of_engine) {
		json_object_set_new(node->unmounted, "containers", node->containers);
		node->containers = json_object();
	}
}

void disk_remount(struct sim_node *node)
{
	json_t *containers = json_object_get(node->unmounted, "containers");

	json_object_update(node->disk, json_object_get(node->unmounted, "entries"));
	if (containers) {
		json_decref(node->containers);
		node->containers = json_incref(containers);
	}
	json_decref(node->unmounted);
	node->unmounted = NULL;
}

void disk_set_full(struct sim_node *node, bool is_full)
{
	node->is_full = is_full;
	node->rt.is_engine_dirty = true;
	runtimed_poke(&node->rt);
}

void disk_report_low(struct sim_node *node)
{
	struct wire_node_disk disk = {.path = "/", .used_permille = 950, .low = "space"};
	struct wire_obs_pressure record = {.disks = {&disk, 1}};

	SIM_MUST(jaco_daemon_publish_topic(node->rt.daemon, "pressure", &wire_obs_pressure_desc,
					   &record, &err));
}

const char *disk_full(const struct runtimed *rt)
{
	return node_of(rt)->is_full ? "the engine's disk is full" : NULL;
}

/* --- copies --- */

void disk_rename(struct sim_node *node, const char *from, const char *to)
{
	json_t *entry = json_object_get(node->disk, from);

	if (entry) {
		json_object_set(node->disk, to, entry);
		json_object_del(node->disk, from);
	}
}

void disk_copy_files(json_t *copy, const json_t *original)
{
	json_object_set_new(copy, "marks",
			    original ? json_copy(json_object_get(original, "marks"))
				     : json_array());
	json_object_set_new(copy, "until",
			    json_real(json_real_value(json_object_get(original, "until"))));
	json_object_del(copy, "databases");
	json_object_set_new(copy, "databases",
			    json_deep_copy(json_object_get(original, "databases")));
	json_object_set_new(copy, "format", json_string(sim_text(original, "format")));
}

static int64_t disk_count_marks(const json_t *entry)
{
	return (int64_t)json_array_size(json_object_get(entry, "marks"));
}

bool disk_can_copy(const char *from, const struct sim_node *to)
{
	return network_reaches(node_find(from)) && network_reaches(to) && !to->is_full &&
	       !to->is_stalled;
}

bool disk_copy(const struct wire_operation_volume *volumes, size_t n, const char *from,
	       struct sim_node *to)
{
	struct sim_node *source = node_find(from);

	if (!disk_can_copy(from, to))
		return false;
	program_flush_all(source);
	for (size_t i = 0; i < n; i++) {
		json_t *original = disk_find(source, volumes[i].from);

		disk_copy_files(disk_ensure(to, volumes[i].to, NULL), original);
		sim_set(original, "marks_copied", disk_count_marks(original));
	}
	return true;
}

/* The last changes are read once the writers have stopped. */
bool disk_is_held(const struct wire_operation *operation)
{
	struct sim_node *source = node_find(operation->from_node);

	return network_reaches(source) && !operation_has_writers(&source->rt, operation);
}

struct copier *directories_begin(struct runtimed *rt, const struct wire_operation *record,
				 const char *task, const struct copier_ops *ops, void *ctx)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct sim_node *node = node_of(rt);

	if (jaco_str_eq(task, "promote") && record->phase != JACO_PHASE_SWITCH)
		return NULL; /* the real helper waits for that phase */
	for (size_t i = 0; i < record->volumes.n; i++) {
		const struct wire_operation_volume *one = &record->volumes.v[i];

		if (one->from[0] != '/' || jaco_str_eq(task, "find") || jaco_str_eq(task, "flush"))
			continue;
		if (jaco_str_eq(task, "discard")) {
			json_object_del(node->disk, one->to);
		} else if (jaco_str_eq(task, "prepare")) {
			(void)disk_ensure(node, one->to, NULL);
		} else if (jaco_str_eq(task, "demote")) {
			if (!json_object_get(node->disk, one->to))
				disk_rename(node, one->from, one->to);
		} else if (json_object_get(node->disk, one->to)) {
			disk_rename(node, one->from, jaco_operation_previous(record, one, &arena));
			disk_rename(node, one->to, one->from);
		}
	}
	return NULL; /* there is nothing to wait for */
}

/* A copy differs if it has a write from after the standby's last pass.  A mark may follow that
 * within the same millisecond. */
void comparison_begin(struct comparison *comparison, struct runtimed *rt,
		      const struct wire_operation *takeover, const char *node,
		      const struct copier_ops *ops, void *ctx)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	unsigned n = 0;

	for (size_t i = 0; i < takeover->volumes.n; i++) {
		const json_t *old =
			disk_find(node_of(rt), jaco_former_find(rt->view, takeover, i, &arena));
		double until_s = json_real_value(json_object_get(old, "until"));

		n += disk_count_marks(old) > sim_number(old, "marks_copied") ||
		     (sim_now_s() - until_s) * 1000 <=
			     (double)(jaco_time_wall_ms() - (int64_t)takeover->copied) - 1.5;
	}
	ops->on_line(ctx, jaco_arena_printf(&arena, "compared 0 %u 0", n));
}

/* Nothing is measured. */
int runtimed_on_volume_sizes(struct runtimed *rt, struct jaco_call *call,
			     const struct wire_sizes_query *req, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_UNAVAILABLE, "the model has no sizes");
}

/* --- looks at paths; an anonymous volume is at /volumes/NAME/_data --- */

struct peek {
	struct wire_obs_place seen;
};

static const json_t *disk_find_path(const struct runtimed *rt, const char *path)
{
	char name[PATH_MAX];

	if (sscanf(path, "/volumes/%255[^/]", name) != 1)
		(void)jaco_str_copy(name, sizeof(name), path);
	return disk_find(node_of(rt), name);
}

struct peek *peek_begin(struct runtimed *rt, const char *path)
{
	struct peek *peek = jaco_alloc(sizeof(*peek));
	const json_t *entry = disk_find_path(rt, path);

	peek->seen.content = !entry ? JACO_CONTENT_MISSING
			     : json_array_size(json_object_get(entry, "marks"))
				     ? JACO_CONTENT_FILLED
				     : JACO_CONTENT_EMPTY;
	peek->seen.id = (uint64_t)json_integer_value(json_object_get(entry, "inode"));
	peek->seen.shared = sim_number(entry, "is_shared");
	return peek;
}

/* Marks are in every directory of their data.  A file that matches a pattern is an entry of its
 * own, PLACE/PATTERN.  The entry PLACE/closed keeps the node from looking. */
struct peek *peek_begin_inside(struct runtimed *rt, const struct wire_volume_peek *query)
{
	const char *place = query->volume ? query->volume : query->path;
	struct peek *peek = peek_begin(rt, place);
	char name[PATH_MAX];

	if (query->pattern && disk_find_path(rt, place) &&
	    jaco_str_format(name, sizeof(name), "%s/%s", place, query->pattern))
		peek->seen.content =
			disk_find_path(rt, name) ? JACO_CONTENT_FILLED : JACO_CONTENT_EMPTY;
	if (jaco_str_format(name, sizeof(name), "%s/closed", place) && disk_find_path(rt, name))
		peek->seen.content = JACO_CONTENT_UNKNOWN;
	return peek;
}

bool peek_read(const struct peek *peek, struct wire_obs_place *out)
{
	out->content = peek->seen.content;
	out->id = peek->seen.id;
	out->shared = peek->seen.shared;
	return true;
}

void peek_end(struct peek *peek)
{
	jaco_free(peek);
}

/* --- walks: each entry lists its changes --- */

struct walk {
	struct runtimed *rt;
	json_t *places; /* by target: its path, is_shared, and the number of changes at the start */
	struct walk_result result;
};

static const json_t *walk_find_changes(struct runtimed *rt, const char *path)
{
	return json_object_get(disk_find_path(rt, path), "changes");
}

struct walk *walk_new(struct runtimed *rt, const struct walk_request *request)
{
	const struct jaco_pairs *places = &request->places;
	struct walk *walk = jaco_alloc(sizeof(*walk));

	*walk = (struct walk){rt, json_object()};
	for (const struct jaco_pair *at = places->items; at < places->items + places->n; at++)
		json_object_set_new(
			walk->places, at->key,
			json_pack("{s:s, s:i, s:i}", "path", at->value, "is_shared",
				  jaco_str_is_in(at->key, request->shared.items, request->shared.n),
				  "before",
				  (int)json_array_size(walk_find_changes(rt, at->value))));
	return walk;
}

bool walk_is_busy(const struct walk *walk)
{
	return false;
}

void walk_compare(struct walk *walk)
{
	const char *target;
	json_t *place;

	walk->result = (struct walk_result){.is_known = true};
	json_object_foreach(walk->places, target, place)
	{
		const json_t *changes = walk_find_changes(walk->rt, sim_text(place, "path"));

		walk->result.is_known &= *sim_text(place, "path") != '\0';
		for (size_t i = (size_t)sim_number(place, "before"); i < json_array_size(changes);
		     i++) {
			const json_t *change = json_array_get(changes, i);

			if ((sim_number(change, "is_new") && sim_number(place, "is_shared")) ||
			    (walk->result.time_ms &&
			     walk->result.time_ms <= sim_number(change, "time")))
				continue;
			walk->result.time_ms = sim_number(change, "time");
			(void)jaco_str_format(walk->result.change, sizeof(walk->result.change),
					      "the directory %s", target);
		}
	}
}

struct walk_result walk_get_result(const struct walk *walk)
{
	return walk->result;
}

void walk_free(struct walk *walk)
{
	json_decref(walk ? walk->places : NULL);
	jaco_free(walk);
}

/* --- moves: fill->state is set in the phase hold --- */

static void move_check(struct fill *fill)
{
	const struct wire_operation *record = fill->record;

	if ((fill->state && !disk_is_held(record)) ||
	    !disk_copy(record->volumes.v, record->volumes.n, record->from_node, node_of(fill->rt)))
		return;
	if (fill->state)
		(void)directories_begin(fill->rt, record, "place", NULL, NULL);
	fill->done(fill, NULL);
}

static void move_hold(struct fill *fill)
{
	fill->state = fill;
}

static void move_discard(struct fill *fill)
{
	(void)directories_begin(fill->rt, fill->record, "discard", NULL, NULL);
	fill->done(fill, NULL);
}

static void move_end(struct fill *fill)
{
}

const struct fill_source fill_node_source = {.fill = move_check,
					     .hold = move_hold,
					     .discard = move_discard,
					     .check = move_check,
					     .end = move_end};
