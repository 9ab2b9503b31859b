/* SPDX-License-Identifier: Apache-2.0
 *
 * flush.c - waits for disks on a thread, since a busy one can take minutes. */
#include "libjaco/engine/call.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"

#define POLL_MS 5

struct flush {
	int (*work)(const struct flush *flush, struct jaco_err *err);
	char path[JACO_PATH_MAX + 1];
	const char *others[2]; /* directories that may have disks of their own; NULL: none */
	struct jaco_buf text;
	struct jaco_err err;
	atomic_int n_owners; /* the call, and the thread until it has a result */
};

static int flush_disks(const struct flush *flush, struct jaco_err *err)
{
	const char *const *others = flush->others;
	jaco_auto(jaco_fd) int top = open(flush->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct stat own, st;

	CHAOS(engine_flush);
	if (top < 0 || fstat(top, &own) < 0) { /* the directory is hidden from us */
		sync();
		return 0;
	}
	if (syncfs(top) < 0)
		return jaco_err_errno(err, "cannot flush %s to disk", flush->path);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(flush->others); i++) {
		jaco_auto(jaco_fd) int fd =
			others[i] ? openat(top, others[i], O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;

		if (fd >= 0 && fstat(fd, &st) == 0 && st.st_dev != own.st_dev && syncfs(fd) < 0)
			return jaco_err_errno(err, "cannot flush %s to disk", others[i]);
	}
	return 0;
}

static int flush_file(const struct flush *flush, struct jaco_err *err)
{
	return jaco_fs_replace(flush->path, flush->text.data, flush->text.n, 0600, err);
}

static int flush_content(const struct flush *flush, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = open(flush->path, O_RDONLY | O_CLOEXEC);

	return fd < 0 || fsync(fd) < 0 ? jaco_err_errno(err, "cannot flush %s to disk", flush->path)
				       : 0;
}

static void flush_release(struct flush *flush)
{
	if (atomic_fetch_sub(&flush->n_owners, 1) > 1)
		return;
	jaco_buf_fini(&flush->text);
	jaco_free(flush);
}

static void *flush_run(void *ctx)
{
	struct flush *flush = ctx;

	(void)flush->work(flush, &flush->err);
	flush_release(flush);
	return NULL;
}

static void flush_on_poll(struct jaco_timer *timer, void *ctx)
{
	struct engine_call *call = ctx;

	if (atomic_load(&call->flush->n_owners) > 1)
		jaco_timer_arm(timer, POLL_MS);
	else
		engine_call_complete(call, &call->flush->err);
}

static void flush_on_call_over(struct engine_call *call)
{
	flush_release(call->flush);
}

static struct engine_call *flush_begin(struct engine *engine, struct flush *take_flush,
				       engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, NULL, done, ctx);
	sigset_t all, before;
	pthread_t thread;
	int rc;

	call->flush = take_flush;
	call->on_over = flush_on_call_over;
	jaco_life_timer(&call->life, &call->poll, flush_on_poll, call);
	jaco_timer_arm(&call->poll, 1);
	atomic_init(&take_flush->n_owners, 2);
	sigfillset(&all); /* signals belong to the loop's thread */
	pthread_sigmask(SIG_BLOCK, &all, &before);
	rc = pthread_create(&thread, NULL, flush_run, take_flush);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (rc == 0) {
		pthread_detach(thread);
		return call;
	}
	errno = rc;
	(void)jaco_err_errno(&take_flush->err, "cannot start a thread to flush the disk");
	atomic_store(&take_flush->n_owners, 1);
	return call;
}

/* An engine with a stuck network volume reports no directory, and sync() would hang there too. */
static const char *flush_choose_directory(const struct engine *engine)
{
	if (engine->data_dir[0])
		return engine->data_dir;
	return jaco_fs_exists("/var/lib/docker") ? "/var/lib/docker" : "/var/lib";
}

static struct flush *flush_new_for_disks(const struct engine *engine, const char *other)
{
	struct flush *flush = jaco_alloc(sizeof(*flush));

	flush->work = flush_disks;
	flush->others[0] = engine_may_use_containerd(&engine->info) ? ENGINE_CONTAINERD_DIR : NULL;
	flush->others[1] = other;
	(void)jaco_str_copy(flush->path, sizeof(flush->path), flush_choose_directory(engine));
	return flush;
}

struct engine_call *engine_flush(struct engine *engine, engine_done_fn *done, void *ctx)
{
	return flush_begin(engine, flush_new_for_disks(engine, "volumes"), done, ctx);
}

struct engine_call *engine_flush_images(struct engine *engine, engine_done_fn *done, void *ctx)
{
	return flush_begin(engine, flush_new_for_disks(engine, NULL), done, ctx);
}

struct engine_call *engine_flush_content(struct engine *engine, const char *path,
					 engine_done_fn *done, void *ctx)
{
	struct flush *flush = jaco_alloc(sizeof(*flush));

	flush->work = flush_content;
	(void)jaco_str_copy(flush->path, sizeof(flush->path), path);
	return flush_begin(engine, flush, done, ctx);
}

struct engine_call *engine_flush_file(struct engine *engine, const char *path,
				      const struct jaco_buf *text, engine_done_fn *done, void *ctx)
{
	struct flush *flush = jaco_alloc(sizeof(*flush));

	flush->work = flush_file;
	flush->text = JACO_BUF_INIT;
	jaco_buf_add(&flush->text, text->data, text->n);
	(void)jaco_str_copy(flush->path, sizeof(flush->path), path);
	return flush_begin(engine, flush, done, ctx);
}
