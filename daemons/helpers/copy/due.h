/* SPDX-License-Identifier: Apache-2.0
 *
 * due.h - decides which names the next walk of a sender visits.
 *
 * Events (watch.h) only say where to look.  These rules cover what they leave out:
 *
 *   mmap(2) and AIO  write without an event, but need an open file.  So a file is due from when it
 *                    is opened until a walk has found that no writer has it open or mapped.
 *   hard links       All names of a file are due together.  If a walk finds that they have changed,
 *                    a second one visits them all.
 *   renames          Both names are due, and a directory that is new at its name is read whole.
 *   lost events      Everything is due, as after a mount and without fanotify.
 *   anything else    is found by audit.h. */
#pragma once

#include "daemons/helpers/copy/tree.h"
#include "daemons/helpers/copy/watch.h"

struct due {
	struct tree *tree;
	struct watch *watch;
	bool is_all;
	struct due_name *names; /* with the directories that lead to them */
	size_t n, cap;
	size_t n_sorted;
	struct tree_ids kept;
};

/* Before a walk: add the files of due_keep(), and the events up to now. */
void due_collect(struct due *due);

/* Have the next due_collect() add the file with @id. */
void due_keep(struct due *due, uint64_t id);

bool due_has(struct due *due, const struct entry *dir, const char *name);

/* The names in @dir that are due, unless all are.  @dir may lack some of them. */
void due_list(struct due *due, const struct entry *dir, struct names *out);

/* After a walk.  True if it may have visited only some names of a file: all are due then. */
bool due_finish(struct due *due);

void due_fini(struct due *due);
