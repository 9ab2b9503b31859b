/* SPDX-License-Identifier: Apache-2.0
 *
 * audit.c - the writers run meanwhile, so a difference counts only if no event follows it. */
#include "daemons/helpers/copy/audit.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "daemons/helpers/copy/attrs.h"

#define STEP_NAMES  2000
#define STEP_MS     200  /* on a slow disk */
#define BLOCK_NAMES 32   /* cost as much as a block of a log */
#define GRACE_MS    2000 /* an event comes at the end of its system call */
#define POLL_MS     10

struct audit_run {
	struct audit *audit;
	struct due *due;
	int budget;
	int64_t until_ms;
	struct jaco_buf *missed;
};

static int64_t audit_now_ms(void)
{
	struct timespec now = {.tv_sec = 0};

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* False: the step ends. */
static bool audit_spend(struct audit_run *run, int cost)
{
	run->budget -= cost;
	return run->budget > 0 && !run->missed->n && !run->due->is_all &&
	       audit_now_ms() < run->until_ms;
}

static void audit_add_path(struct jaco_buf *out, const struct entry *dir, const char *name)
{
	if (dir->parent)
		audit_add_path(out, dir->parent, dir->name);
	jaco_buf_printf(out, "%s%s", dir->parent ? "/" : "", name);
}

static void audit_suspect(struct audit_run *run, const struct entry *dir, const char *name)
{
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;

	audit_add_path(&path, dir, name);
	if (run->missed->n || record_is_own(path.data))
		return;
	for (int i = 0; !due_has(run->due, dir, name); i++) {
		if (i > GRACE_MS / POLL_MS) {
			jaco_buf_add_str(run->missed, path.data);
			return;
		}
		if (i > 0)
			(void)usleep(POLL_MS * 1000);
		due_collect(run->due);
	}
}

static void audit_check_names(struct audit_run *run, const struct entry *dir, int fd)
{
	jaco_auto(names) struct names names = {.n = 0};

	(void)names_read(&names, fd, NULL);
	for (size_t i = 0; i < names.n; i++)
		if (!tree_find_child(dir, names.items[i]))
			audit_suspect(run, dir, names.items[i]);
}

/* This and the next two return false if the step has ended before they were done. */
static bool audit_check_log(struct audit_run *run, const struct entry *log, int path_fd)
{
	jaco_auto(names_fd) int fd = open(attrs_path_of(path_fd).text, O_RDONLY | O_CLOEXEC);
	const struct blocks_key *key = &run->due->tree->key;

	while (fd >= 0 && blocks_is_skipped(&log->blocks, ++run->audit->block)) {
		if (!blocks_is_same(&log->blocks, run->audit->block, key, fd)) {
			due_collect(run->due);
			if (log->is_skimmed && !run->missed->n &&
			    blocks_is_continued_log(&log->blocks, key, fd))
				audit_add_path(run->missed, log->parent, log->name);
			break;
		}
		if (!audit_spend(run, BLOCK_NAMES))
			return false;
	}
	return true;
}

static bool audit_check_children(struct audit_run *run, const struct entry *dir, int fd,
				 uint32_t *at);

/* A new ctime alone is no fault: setting only the atime, for one, has no event of ours. */
static bool audit_check_entry(struct audit_run *run, const struct entry *entry, int dir,
			      uint32_t *below)
{
	jaco_auto(names_fd) int fd = openat(dir, entry->name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;
	bool is_same_file;

	if (fd < 0 && errno != ENOENT)
		return true;
	is_same_file =
		fd >= 0 && fstat(fd, &st) == 0 && watch_add(run->due->watch, fd, &st) == entry->id;
	if (!is_same_file || entry->outline != tree_make_outline(run->due->tree, &st))
		audit_suspect(run, entry->parent, entry->name);
	else if (!entry->is_link && entry->stamp != tree_make_stamp(run->due->tree, &st))
		due_keep(run->due, entry->id);
	if (is_same_file && S_ISDIR(entry->type))
		return audit_check_children(run, entry, fd, below);
	return !is_same_file || !entry->is_skimmed || audit_check_log(run, entry, fd);
}

static bool audit_check_children(struct audit_run *run, const struct entry *dir, int fd,
				 uint32_t *at)
{
	while (at[0] <= dir->n_children) {
		if (at[0] == 0)
			audit_check_names(run, dir, fd);
		else if (!audit_check_entry(run, dir->children[at[0] - 1], fd, at + 1))
			return false;
		at[0]++;
		at[1] = 0;
		run->audit->block = 0;
		if (!audit_spend(run, 1))
			return false;
	}
	return true;
}

bool audit_step(struct audit *audit, struct due *due, int base, struct jaco_buf *out_path)
{
	struct audit_run run = {.audit = audit,
				.due = due,
				.budget = STEP_NAMES,
				.until_ms = audit_now_ms() + STEP_MS,
				.missed = out_path};

	due_collect(due);
	if (!due->is_all && audit_check_children(&run, due->tree->root, base, audit->at))
		audit->at[0] = 0;
	return out_path->n > 0;
}
