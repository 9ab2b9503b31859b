/* SPDX-License-Identifier: Apache-2.0
 *
 * questions.c - serves the function `ask` of script.sh, in each container of restic.
 *
 * The script writes a line "NUMBER QUESTION" and a list of snapshots to the pipe BACKUP_ASK.  The
 * file BACKUP_ANSWER then gets a line "NUMBER STATUS", and the answer (answer.h) or an error.
 * "room BYTES" needs no list, and fails unless a copy of that size fits on this node.
 * "reserve BYTES" also keeps that room, or answers "wait" while other jobs have it.
 * grant.h answers "grant [removal]" and "release", and for a list of ids "expire" and
 * "removed". */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "daemons/runtimed/backup/answer.h"
#include "daemons/runtimed/backup/backup.h"
#include "daemons/runtimed/backup/grant.h"
#include "daemons/runtimed/backup/unsaved.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/prepare/files.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"

#define LIST_MAX   (256u << 20) /* about 250,000 snapshots */
#define READ_BYTES 65536
#define ROOM       "room "
#define RESERVE    "reserve "

TAILQ_HEAD(questions_list, questions);

struct questions {
	struct jaco_life life;
	TAILQ_ENTRY(questions) entry;
	struct slot *slot; /* holds a reference */
	int fd;
	struct jaco_io io;
	struct jaco_buf input;
};

static bool questions_has_container(const struct slot *slot)
{
	return !jaco_life_is_over(&slot->life) && slot->has_container &&
	       engine_container_is_up(&slot->c);
}

/* All backups begin at the same time.  Those whose copies do not fit together take turns. */
static int questions_reserve(struct slot *slot, uint64_t bytes, struct jaco_buf *out,
			     struct jaco_err *err)
{
	const struct slot *other;
	uint64_t taken = 0;

	slot->reserved_bytes = 0;
	TAILQ_FOREACH(other, &slot->rt->slots, entry)
		taken += questions_has_container(other) ? other->reserved_bytes : 0;
	if (disk_check_copy(slot->rt, NULL, taken + bytes, err) == 0)
		slot->reserved_bytes = bytes;
	else if (taken == 0)
		return jaco_err_pass(err);
	else
		jaco_buf_add_str(out, "wait\n");
	return 0;
}

static bool questions_answer_grant(struct slot *slot, const char *question, const char *list,
				   struct jaco_buf *out)
{
	if (jaco_str_eq(question, "grant") || jaco_str_eq(question, "grant removal"))
		jaco_buf_printf(out, "%s\n", grant_take(slot, !jaco_str_eq(question, "grant")));
	else if (jaco_str_eq(question, "release"))
		grant_release(slot);
	else if (jaco_str_eq(question, "expire"))
		grant_expire(slot->rt, list, out);
	else if (jaco_str_eq(question, "removed"))
		grant_note_removed(slot->rt, list, out);
	else
		return false;
	return true;
}

static int questions_answer(const struct questions *questions, const char *question,
			    const char *list, struct jaco_buf *out, struct jaco_err *err)
{
	const struct jaco_buf *input = &questions->input;
	uint64_t bytes;

	if (jaco_str_starts(question, ROOM) &&
	    jaco_str_to_u64(question + strlen(ROOM), INT64_MAX, &bytes))
		return disk_check_copy(questions->slot->rt, NULL, bytes, err);
	if (jaco_str_starts(question, RESERVE) &&
	    jaco_str_to_u64(question + strlen(RESERVE), INT64_MAX, &bytes))
		return questions_reserve(questions->slot, bytes, out, err);
	if (jaco_str_eq(question, "unsaved")) {
		unsaved_note(questions->slot, list);
		return 0;
	}
	if (questions_answer_grant(questions->slot, question, list, out))
		return 0;
	if (input->overflow)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the list of snapshots exceeds 256 MB. Remove old ones with "
				    "restic forget");
	return answer_question(question, list, input->n - (size_t)(list - input->data),
			       jaco_time_wall_ms(), out, err);
}

/* The script asks again if no answer comes. */
static void questions_reply(struct questions *questions)
{
	jaco_auto(jaco_buf) struct jaco_buf answer = JACO_BUF_INIT, file = JACO_BUF_INIT;
	char *list = questions->input.data, *question = strsep(&list, "\n");
	const char *number = strsep(&question, " ");
	struct jaco_err err = JACO_ERR_INIT;
	char path[FILES_PATH_BYTES];

	if (!list || !question)
		return;
	if (questions_answer(questions, question, list, &answer, &err) < 0)
		jaco_buf_printf(&file, "%.64s 1\n%s\n", number, err.text);
	else
		jaco_buf_printf(&file, "%.64s 0\n%s", number, jaco_buf_str(&answer));
	files_path(questions->slot, BACKUP_ANSWER, path);
	jaco_err_clear(&err);
	if (jaco_fs_replace(path, file.data, file.n, 0644, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot answer a backup job", &err,
				 KV_STR(replica, questions->slot->id));
}

static int questions_open_pipe(const struct slot *slot)
{
	char path[FILES_PATH_BYTES];

	files_path(slot, BACKUP_ASK, path);
	return open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

static void questions_end(struct questions *questions)
{
	TAILQ_REMOVE(questions->slot->rt->parts.questions, questions, entry);
	jaco_life_release(&questions->slot->life);
	jaco_life_end(&questions->life);
}

static void questions_check(struct slot *slot);

/* A pipe keeps reporting its end, so it is opened anew for the next question. */
static void questions_on_input(struct jaco_io *io, unsigned events, void *ctx)
{
	struct questions *questions = ctx;
	char data[READ_BYTES];
	ssize_t n = read(questions->fd, data, sizeof(data));

	if (n > 0)
		jaco_buf_add(&questions->input, data, (size_t)n);
	if (n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR)))
		return;
	questions_end(questions);
	questions_check(questions->slot);
	questions_reply(questions);
}

static void questions_on_over(struct jaco_life *life)
{
	struct questions *questions = JACO_CONTAINER_OF(life, struct questions, life);

	jaco_fd_close(&questions->fd);
	jaco_buf_fini(&questions->input);
	jaco_free(questions);
}

static void questions_check(struct slot *slot)
{
	struct questions *questions;
	int fd;

	if (!slot->service || !slot->service->backup || !questions_has_container(slot))
		return;
	TAILQ_FOREACH(questions, slot->rt->parts.questions, entry)
		if (questions->slot == slot)
			return;
	fd = questions_open_pipe(slot);
	if (fd < 0) /* an older version has started it */
		return;
	questions = jaco_alloc(sizeof(*questions));
	questions->slot = slot;
	questions->fd = fd;
	questions->input = JACO_BUF_BOUND(LIST_MAX);
	jaco_life_hold(&slot->life);
	jaco_life_begin(&questions->life, slot->rt->loop, questions_on_over);
	jaco_life_watch(&questions->life, &questions->io, fd, JACO_IO_READ, questions_on_input,
			questions);
	TAILQ_INSERT_TAIL(slot->rt->parts.questions, questions, entry);
}

static void questions_end_unused(struct runtimed *rt, bool all)
{
	for (struct questions *one = TAILQ_FIRST(rt->parts.questions), *next; one; one = next) {
		next = TAILQ_NEXT(one, entry);
		if (all || !questions_has_container(one->slot))
			questions_end(one);
	}
}

static void questions_sweep(struct runtimed *rt, struct pass *pass)
{
	questions_end_unused(rt, false);
}

static void questions_stop(struct runtimed *rt, const struct jaco_err *why)
{
	questions_end_unused(rt, true);
}

static void questions_open(struct runtimed *rt)
{
	TAILQ_INIT(rt->parts.questions);
}

const struct part questions_part = {.size = sizeof(struct questions_list),
				    .open = questions_open,
				    .check = questions_check,
				    .sweep = questions_sweep,
				    .stop = questions_stop};
