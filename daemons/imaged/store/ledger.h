/* SPDX-License-Identifier: Apache-2.0
 *
 * ledger.h - records which images are safely on disk, and decides which others need a check.
 *
 * An image that exists after a boot without a recorded flush is suspect.  The engine also keeps and
 * reuses the layers of an interrupted pull, and those of its build cache.  So for a day after an
 * interrupted write or any damage, each new image is suspect too.
 *
 * Pure; times are wall milliseconds. */
#pragma once

#include "libjaco/base/buf.h"
#include "libjaco/engine/types.h"

#define LEDGER_DOUBT_MS (24LL * 3600 * 1000)

enum ledger_state {
	LEDGER_SUSPECT,
	LEDGER_DAMAGED,
	LEDGER_WRITTEN,  /* intact, but perhaps only in memory */
	LEDGER_FLUSHING, /* it was written before the current flush began */
	LEDGER_FLUSHED,
};

/* Of the last check. */
enum ledger_verdict {
	LEDGER_VERDICT_INTACT, /* or it needed none */
	LEDGER_VERDICT_UNKNOWN,
	LEDGER_VERDICT_DAMAGED,
};

struct ledger_entry {
	char id[ENGINE_ID_BYTES];
	enum ledger_state state;
	enum ledger_verdict verdict;
	uint64_t bytes; /* 0 until it is listed */
	bool is_listed;
	bool may_grow; /* it is new, and containerd lists an image before it unpacks it */
};

/* Zero-initialized: that of a node without a saved ledger, whose images are all trusted. */
struct ledger {
	struct ledger_entry *entries;
	size_t n, cap;
	unsigned n_writes;  /* pulls and loads in progress */
	bool is_after_boot; /* the images of the previous boot have not been listed yet */
	int64_t doubt_ms;   /* of the last interrupted write or damage; 0: none */
};

/* Add the entries of @text, from ledger_render().  Malformed lines are ignored. */
void ledger_parse(struct ledger *ledger, const char *text);
void ledger_render(const struct ledger *ledger, struct jaco_buf *out);

/* The engine has the image @id.  Entries are borrowed until the next change. */
struct ledger_entry *ledger_get(struct ledger *ledger, const char *id, int64_t now_ms);
struct ledger_entry *ledger_find_state(const struct ledger *ledger, enum ledger_state state);
void ledger_forget(struct ledger *ledger, const char *id);

/* An image of unknown condition is used, but not recorded.  Known damage outlasts such a check. */
void ledger_set_verdict(struct ledger_entry *entry, enum ledger_verdict verdict);
bool ledger_has_verdict(const struct ledger *ledger, enum ledger_verdict verdict);

/* Make the images with @verdict suspect again. */
void ledger_recheck(struct ledger *ledger, enum ledger_verdict verdict);

/* Change the state of all entries in @from, and return their number. */
size_t ledger_move(struct ledger *ledger, enum ledger_state from, enum ledger_state to);

/* One of @ledger->n_writes has ended, so the images that appeared meanwhile need another flush. */
void ledger_end_write(struct ledger *ledger);

/* Forget the checked images that ledger_get() does not name between these two calls.  One that
 * returns later has new files. */
void ledger_begin_listing(struct ledger *ledger);
void ledger_end_listing(struct ledger *ledger);

void ledger_fini(struct ledger *ledger);
