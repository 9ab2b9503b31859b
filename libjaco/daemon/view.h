/* SPDX-License-Identifier: Apache-2.0
 *
 * view.h - typed tables kept current by a watch.
 *
 * A view subscribes to key prefixes of both planes, decodes every value by the descriptor of its
 * keyspace, and calls back soon after a change, no more often than its pace allows, and
 * every 30 s regardless: level-triggered.  Of what all nodes tell it takes single topics where it
 * is asked for "/obs/node/" and then "*", "/" and the topic: with many nodes the rest is much.
 * It collects what has changed, by deployment, so that a pass need not look at the rest.  Whatever
 * belongs to no deployment, a snapshot and the pass every 30 s count as a change of everything.
 * It is saved to a cache file, and a daemon that starts while raftd is down serves from that and
 * says so.
 * A raftd that was restarted hears again what was observed only when those who observed it are
 * connected again; until then, for 30 s at most, what the run before it told stands.
 * Entries are borrowed: valid until control returns to the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"
#include "libjaco/daemon/changes.h"
#include "libjaco/daemon/pace.h"
#include "libjaco/daemon/view_file.h"
#include "libjaco/io/loop.h"
#include "libjaco/wire/rpc.h"

struct jaco_view_entry {
	const char *key;
	uint64_t revision;             /* of its last change; a local count below /obs/ */
	const struct jaco_desc *desc;
	const void *msg;               /* struct wire_<desc->name> */
	struct jaco_arena arena;       /* holds everything above */
	bool is_carried;               /* not told by this run of raftd yet */
	bool is_unsaved;               /* its key is in the view's list of those */
};

struct jaco_view;
typedef void jaco_view_fn(struct jaco_view *view, void *ctx);

/* Add to @view->changes what is affected when a record changes, if the daemon knows better than
 * jaco_view_sift().  @before is NULL for a new record, and @after for a deleted one. */
typedef void jaco_view_sift_fn(struct jaco_view *view, const struct jaco_view_entry *before,
			       const struct jaco_view_entry *after);

enum jaco_view_need {
	JACO_VIEW_WHOLE,
	JACO_VIEW_TRIMMED, /* a change of only the fields that were cleared is no change */
	JACO_VIEW_NOTHING, /* the record counts as deleted */
};

/* What does the daemon on node @host need of the record @msg?  It may clear fields of it. */
typedef enum jaco_view_need jaco_view_trim_fn(const struct jaco_desc *desc, void *msg,
					      const char *host);

struct jaco_view {
	struct jaco_loop *loop;
	struct jaco_client *client;
	const char *const *prefixes;   /* NULL-terminated, kept by reference */
	jaco_view_sift_fn *sift;       /* NULL: jaco_view_sift() */
	jaco_view_trim_fn *trim;       /* NULL: whole records */
	const char *host;              /* for @trim */
	const char *routes_of;         /* raftd may leave out the routes of other deployments */
	bool is_strict;                /* keeps no record that raftd has replaced or forgotten */
	char **unreadable;             /* with @is_strict: the stored keys that it cannot read */
	size_t n_unreadable, cap_unreadable;
	uint64_t n_changes;            /* of its records */
	struct jaco_changes changes;   /* since the daemon last took them */
	struct jaco_view_entry **v;    /* sorted by key */
	size_t n;
	size_t cap;
	uint64_t revision;             /* of the store the tables are true at */
	uint64_t generation; /* of the last change that somebody may wait for us to take over: what
			      * is observed and who is a member are none */
	uint64_t awaited;              /* of our newest write, unless a snapshot came since */
	bool is_current; /* a live raftd has confirmed it since start; never back to false */
	bool is_live;                  /* the watch stands now */
	bool is_loaded;                /* there is something to serve: live or cached */
	uint32_t n_snapshots; /* taken whole; with a new one this node may be in another cluster */
	struct jaco_pace pace;         /* of passes */
	struct jaco_view *next;        /* tables being received */
	struct jaco_pending *watch;
	struct jaco_err refused;       /* why raftd refuses the watch, which is tried again */
	struct jaco_timer debounce;
	struct jaco_timer safety;
	struct jaco_timer save;
	struct jaco_view_file file;
	size_t saved_bytes; /* written the last time */
	char **unsaved;     /* keys that have changed since */
	size_t n_unsaved, cap_unsaved;
	struct jaco_timer resubscribe;
	struct jaco_timer uncarry;     /* the end of entries that are carried */
	jaco_view_fn *on_change;
	void *ctx;
};

/* Load the cache and prepare; the watch starts with jaco_view_start().  on_change is called from
 * the loop only. */
void jaco_view_open(struct jaco_view *view, struct jaco_loop *loop, struct jaco_client *client,
		    const char *const *prefixes, int64_t debounce_ms, const char *cache_path,
		    jaco_view_fn *on_change, void *ctx);

/* The client's connection came up or went away. */
void jaco_view_connected(struct jaco_view *view, bool is_up);

/* Ask for a pass soon, as if everything had changed. */
void jaco_view_poke(struct jaco_view *view);

/* Ask for a pass soon, over only what has changed. */
void jaco_view_schedule_pass(struct jaco_view *view);

/* Harmless for a zeroed view, and when repeated. */
void jaco_view_close(struct jaco_view *view);
#define jaco_view_cleanup jaco_view_close

/* We have written @revision: until the watch has brought it, or a snapshot, which is all that this
 * raftd has, the tables are behind, and who decides by them would decide the same again. */
void jaco_view_await(struct jaco_view *view, uint64_t revision);
bool jaco_view_is_behind(const struct jaco_view *view);

/* The record at @key, or NULL.  The caller knows its type from the keyspace. */
const void *jaco_view_get(const struct jaco_view *view, const char *key);
const void *jaco_view_getf(const struct jaco_view *view, const char *fmt, ...) JACO_PRINTF(2, 3);
const struct jaco_view_entry *jaco_view_entry(const struct jaco_view *view, const char *key);

/* Returns the observed state of generation @gen of replica @id; NULL if not reported yet. */
const struct wire_obs_gen *jaco_view_seen(const struct jaco_view *view, const char *id,
					  const struct wire_replica_gen *gen);

/* The record of @entry, for use after control has returned to the loop. */
void *jaco_view_copy(const struct jaco_view_entry *entry, struct jaco_arena *arena);

/* Does @entry, which may be NULL, have the record that jaco_pack() has turned into @raw? */
bool jaco_view_equals(const struct jaco_view_entry *entry, const void *raw, size_t raw_bytes);

/* Index of the first entry at or after @prefix; v[i] belongs to it while the key starts with it. */
size_t jaco_view_lower(const struct jaco_view *view, const char *prefix);
bool jaco_view_below(const struct jaco_view *view, size_t i, const char *prefix);
size_t jaco_view_count(const struct jaco_view *view, const char *prefix);

/* for each `const struct jaco_view_entry *entry` below @prefix, in key order */
#define JACO_VIEW_FOREACH(view, prefix, entry)                                                     \
	for (size_t view_i_ = jaco_view_lower(view, prefix);                                       \
	     jaco_view_below(view, view_i_, prefix) && ((entry) = (view)->v[view_i_], true);       \
	     view_i_++)

/* The same for the records alone: declares `const struct @type *@record`.  The outer loop runs
 * once, and only holds the index. */
#define JACO_VIEW_FOREACH_RECORD(view, prefix, type, record)                                       \
	for (size_t record##_i_ = jaco_view_lower(view, prefix); record##_i_ != SIZE_MAX;          \
	     record##_i_ = SIZE_MAX)                                                               \
		for (const struct type *record; jaco_view_below(view, record##_i_, prefix) &&      \
						((record) = (view)->v[record##_i_]->msg, true);    \
		     record##_i_++)

/* The prefixes below which a key names a deployment, sorted and NULL-terminated. */
extern const char *const jaco_view_owned_spaces[];

/* The deployment that @entry belongs to, possibly copied to @buffer; NULL: none. */
const char *jaco_view_owner(const struct jaco_view_entry *entry,
			    char buffer[static JACO_DEPLOYMENT_MAX + 1]);

/* Does @deployment, which may be NULL, share a network or data with others? */
bool jaco_view_is_shared(const struct wire_deployment *deployment);

/* The change of a record affects its owner.  It affects everything if it has none, or if it is the
 * record of a deployment that is or was shared in that way.  A node's liveness affects nothing
 * while only its measurements change. */
void jaco_view_sift(struct jaco_view *view, const struct jaco_view_entry *before,
		    const struct jaco_view_entry *after);

/* Change the tables by hand, also those of a view that was only zeroed. */
void jaco_view_remove(struct jaco_view *view, const char *key);
int jaco_view_put(struct jaco_view *view, const char *key, uint64_t revision, const void *raw,
		  size_t raw_bytes, struct jaco_err *err);
