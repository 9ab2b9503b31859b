/* SPDX-License-Identifier: Apache-2.0
 *
 * written.h - decides which of the files that a container wrote outside its volumes are data, and
 * in which directories they are.  Pure. */
#pragma once

#include <stdbool.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/strmap.h"
#include "libjaco/model/manifest/service.h"

#define WRITTEN_DIRECTORY_MAX 200 /* as in outside_directory */
#define WRITTEN_NAMED         3   /* as in kept_files and obs_gen */

/* False for caches, logs, temporary files, bytecode and the files of the system. */
bool written_is_data(const char *path);

/* When a container was starting.  Wall times; 0: unknown. */
struct written_starts {
	int64_t ready_ms;               /* it was healthy for the first time */
	int64_t started_ms, settled_ms; /* the span of its latest start */
};

/* False for what an entrypoint has written.  Archives have times in whole seconds. */
bool written_is_late(const struct written_starts *starts, int64_t modified_ms);

struct written_path {
	const char *path;
	const char *directory; /* for a volume that would hold it; NULL unless it is data */
	bool is_added, has_children;
	bool is_wanted; /* data, or a directory above data */
	bool is_late;   /* a directory that got or lost an entry after the start */
};

struct written_directory {
	const char *path;
	size_t n_files;
};

/* The engine's list of changes.  It cannot tell an empty directory from a file.  Zeroed: empty. */
struct written {
	struct jaco_arena arena;
	struct jaco_strmap by_path;
	struct written_path **v;
	size_t n, n_files;
	struct written_directory *directories; /* most files first */
	size_t n_directories;
};

void written_add(struct written *written, const char *path, bool is_added);

/* Once the list is complete: find the data that is not below one of @mounts. */
void written_select(struct written *written, const struct jaco_strings *mounts);

/* NULL: the container has not changed @path. */
const struct written_path *written_find(const struct written *written, const char *path);

/* Programs such as unzip give their files old times, but not the directory that they unpack into.
 * That of a program does not count, since its logs and locks change it too. */
void written_note_late(struct written *written, const char *directory);
bool written_has_late_parent(const struct written *written, const char *path);

/* False if a volume at @directory would hide the programs of later images. */
bool written_suits_volume(const char *directory);

/* Leaves it empty. */
void written_fini(struct written *written);
