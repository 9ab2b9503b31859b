/* SPDX-License-Identifier: Apache-2.0
 *
 * tree.h - what a sender knows of the receiver's files.
 *
 * The tree is only in memory.  A new sender of a standby loads it from a description of the copy,
 * so that it sends only the differences. */
#pragma once

#include <stdbool.h>
#include <sys/stat.h>

#include "daemons/helpers/copy/blocks.h"
#include "daemons/helpers/copy/names.h"

#define TREE_DEPTH_MAX 900 /* each level of a walk keeps a descriptor open */
#define TREE_IDS_MAX   (1U << 17)

/* A name as the receiver has it.  Of the names of one file, the first in the walk owns the file,
 * and the others are links to it.  There may be millions, so every byte counts. */
struct entry {
	struct entry *parent;
	union {
		struct entry *next; /* in its bucket */
		uint64_t
			copy_stamp; /* while is_unchecked; @stamp is then that in the copy's mark */
	};
	struct entry **previous;
	uint64_t id;                    /* of the original (watch.h); 0: none */
	uint64_t file; /* counts the files that the receiver has created; 0: it has none here */
	uint64_t stamp;
	union {
		struct blocks blocks;
		struct {                         /* of a directory */
			struct entry **children; /* sorted by name */
			uint32_t n_children, cap_children;
		};
	};
	uint32_t outline;
	uint16_t type;
	bool is_link : 1;
	bool is_settled : 1;  /* any later change to the file changes its stamp */
	bool may_skim : 1;    /* it was read whole, and no writer has closed it since */
	bool is_skimmed : 1;  /* it is a log, of which the last read skipped the middle */
	bool is_due : 1;      /* due.h has this name; the visit clears it */
	bool is_file_due : 1; /* the same for all names with this id */
	bool is_unchecked : 1; /* it has a RECORD_MARK, and no walk has visited it */
	bool lacks_hashes : 1; /* @blocks is unknown, so a change replaces the file */
	char name[];
};

/* A list of TREE_IDS_MAX ids is incomplete. */
struct tree_ids {
	uint64_t *items;
	size_t n, cap;
};

struct tree {
	struct entry *root; /* its children are the volumes */
	uint64_t n_files;
	bool has_marks;          /* its description had */
	uint64_t unhashed_bytes; /* of the files that it left without hashes */
	struct entry **buckets; /* by id */
	size_t n_buckets, n_ids;
	struct tree_ids regrouped; /* files that have gained or lost a name, and have others */
	struct blocks_key key;     /* of all hashes */
};

void tree_init(struct tree *tree);
void tree_fini(struct tree *tree);

/* A hash of the inode, size and ctime. */
uint64_t tree_make_stamp(const struct tree *tree, const struct stat *st);

/* A hash of the size, mtime, mode and owner. */
uint32_t tree_make_outline(const struct tree *tree, const struct stat *st);

/* Reset @entry to a name that the receiver does not have. */
void tree_forget(struct tree *tree, struct entry *entry);

/* Make the next visit of @entry read what was skipped in it. */
void tree_distrust_log(struct entry *entry);

/* NULL also if @dir is no directory. */
struct entry *tree_find_child(const struct entry *dir, const char *name);

/* Give @dir a child for each of @names that it lacks. */
void tree_add_names(struct entry *dir, const struct names *names);

/* Free the children that the receiver does not have, among those with @names; NULL: among all. */
void tree_prune(struct entry *dir, const struct names *names);

void tree_set_id(struct tree *tree, struct entry *entry, uint64_t id);

/* The first entry with @id, and the next one with the id of @entry. */
struct entry *tree_find_id(const struct tree *tree, uint64_t id);
struct entry *tree_find_next(const struct entry *entry);

void tree_ids_add(struct tree_ids *ids, uint64_t id);
void tree_ids_fini(struct tree_ids *ids);

/* Add a record of a description (send.h) to @tree, which was empty before the first one.
 * Errors: PARSE_FAILED. */
int tree_load(struct tree *tree, const struct record *record, struct jaco_err *err);
