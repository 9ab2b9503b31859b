/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/volume/read_lock.h"

#include "daemons/runtimed/slot/quote.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/attach.h"

struct read_lock {
	struct jaco_life life;
	struct runtimed *rt;
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	struct engine_attach *attach;
	struct jaco_buf output;
	char words[LAST_OUTPUT_BYTES];
	bool is_taken, is_released;
	read_lock_fn *fn;
	void *ctx;
};

static void read_lock_on_over(struct jaco_life *life)
{
	struct read_lock *lock = JACO_CONTAINER_OF(life, struct read_lock, life);

	jaco_buf_fini(&lock->output);
	jaco_free(lock);
}

void read_lock_end(struct read_lock *lock)
{
	if (!lock)
		return;
	engine_attach_cancel(lock->attach);
	jaco_life_end(&lock->life);
}

void read_lock_release(struct read_lock *lock)
{
	JACO_ASSERT(lock->is_taken);
	lock->is_released = true;
	engine_attach_finish(lock->attach);
}

static void read_lock_finish(struct read_lock *lock, enum read_lock_news news, const char *why)
{
	read_lock_end(lock);
	lock->fn(lock->ctx, news, why);
}

static void read_lock_on_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct read_lock *lock = ctx;
	const char *said;

	if (is_stderr) {
		quote_add(lock->rt, lock->deployment, lock->words, data, n);
		return;
	}
	jaco_buf_add(&lock->output, data, n);
	said = jaco_buf_str(&lock->output);
	if (!jaco_str_ends(said, "\n"))
		return;
	if (!lock->is_taken && jaco_str_eq(said, "locked\n")) {
		lock->is_taken = true;
		lock->fn(lock->ctx, READ_LOCK_TAKEN, "");
	} else if (lock->is_released && jaco_str_eq(said, "locked\nheld\n")) {
		read_lock_finish(lock, READ_LOCK_HELD, "");
	} else {
		read_lock_finish(lock, READ_LOCK_FAILED, lock->words);
	}
}

static void read_lock_on_end(void *ctx, int status, const struct jaco_err *err)
{
	struct read_lock *lock = ctx;

	lock->attach = NULL;
	read_lock_finish(lock, READ_LOCK_FAILED, err ? err->text : lock->words);
}

struct read_lock *read_lock_take(const struct slot *database, const char *script, int wait_ms,
				 read_lock_fn *fn, void *ctx)
{
	static const struct engine_attach_ops ops = {.on_output = read_lock_on_output,
						     .on_end = read_lock_on_end};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *argv[] = {"/bin/sh", "-c", jaco_arena_printf(&arena, "action=lock %s", script),
			      "sh",
			      jaco_arena_printf(&arena, "%d.%03d", wait_ms / 1000, wait_ms % 1000)};
	struct jaco_strings command = {.items = argv, .n = JACO_ARRAY_SIZE(argv)}, env = {.n = 0};
	struct read_lock *lock = jaco_alloc(sizeof(*lock));

	*lock = (struct read_lock){.rt = database->rt,
				   .output = JACO_BUF_BOUND(LAST_OUTPUT_BYTES),
				   .fn = fn,
				   .ctx = ctx};
	(void)jaco_str_copy(lock->deployment, sizeof(lock->deployment), database->deployment);
	jaco_life_begin(&lock->life, lock->rt->loop, read_lock_on_over);
	lock->attach = engine_attach(lock->rt->engine, database->c.id,
				     &(struct engine_attach_spec){.command = &command, .env = &env},
				     &ops, lock);
	return lock;
}
