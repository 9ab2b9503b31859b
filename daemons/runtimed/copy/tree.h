/* SPDX-License-Identifier: Apache-2.0
 *
 * tree.h - what a sender knows of the receiver's files.
 *
 * The tree is only in memory.  A new sender of a standby loads it from a description of the copy,
 * so that it sends only the differences. */
#pragma once

#include <stdbool.h>
#include <sys/stat.h>

#include "daemons/runtimed/copy/blocks.h"

/* A name as the receiver has it.  Of the names of one file, the first in the walk owns the file,
 * and the others are links to it. */
struct entry {
	char *name;
	uint64_t file; /* counts the files that the receiver has created; 0: it has none here */
	bool is_link;
	bool is_settled; /* any later change to the file changes its ctime or its size */
	mode_t type;
	ino_t inode;
	off_t size;
	struct timespec ctime;
	struct blocks blocks;
	struct entry *children; /* sorted by name */
	size_t n_children;
};

struct tree {
	struct entry root; /* its children are the volumes */
	uint64_t n_files;
	struct blocks_key key; /* of all hashes */
};

/* Reset @entry to a name that the receiver does not have. */
void tree_forget(struct entry *entry);

/* Add a record of a description (send.h) to @tree, which was empty before the first one.
 * Errors: PARSE_FAILED. */
int tree_load(struct tree *tree, const struct record *record, struct jaco_err *err);
