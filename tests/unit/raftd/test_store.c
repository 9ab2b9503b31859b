/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/store/store.h"

#include <stdlib.h>
#include <sys/wait.h>

#include "libjaco/base/mem.h"
#include "libjaco/io/fs.h"
#include "tests/unit/raftd/tmpdir.h"

struct rig {
	struct jaco_loop loop;
	struct store store;
	struct store_events events;
	unsigned n_changes;
	unsigned n_done;
	unsigned n_committed;
	unsigned n_failed;
	int tell_fd; /* each committed number is written there; -1: nobody listens */
};

static void on_change(void *ctx, const struct machine_change *change)
{
	struct rig *rig = ctx;

	(void)change;
	rig->n_changes++;
}

static void rig_open(struct rig *rig, const char *dir)
{
	struct jaco_err err = JACO_ERR_INIT;

	memset(rig, 0, sizeof(*rig));
	rig->tell_fd = -1;
	rig->events = (struct store_events){.on_change = on_change, .ctx = rig};
	JT_OK(jaco_loop_open(&rig->loop, &err), &err);
	if (!store_exists(dir))
		JT_OK(store_create(dir, 1, true, &err), &err);
	JT_OK(store_open(&rig->store, &rig->loop, dir, &rig->events, &err), &err);
	for (int i = 0; i < 100 && !store_is_leader(&rig->store); i++)
		jaco_loop_once(&rig->loop, 10);
	JT_TRUE(store_is_leader(&rig->store));
}

static void rig_close(struct rig *rig)
{
	store_close(&rig->store);
	jaco_loop_close(&rig->loop);
}

static void on_done(void *ctx, const struct machine_result *result, const struct jaco_err *err)
{
	struct rig *rig = ctx;

	(void)err;
	rig->n_done++;
	rig->n_committed += result && result->is_committed;
	rig->n_failed += !result;
	if (result && rig->tell_fd >= 0 &&
	    write(rig->tell_fd, &result->revision, sizeof(result->revision)) < 0)
		_exit(4);
}

static int put(struct rig *rig, unsigned n, struct jaco_err *err)
{
	char key[32];
	struct txn_op op = {.kind = TXN_PUT, .value = KV_TEXT("v")};
	struct txn txn = {.ops = &op, .n_ops = 1};

	snprintf(key, sizeof(key), "/lock/k%05u", n);
	op.key = KV_TEXT(key);
	return store_propose(&rig->store, &txn, on_done, rig, err);
}

static void wait_done(struct rig *rig, unsigned n)
{
	for (int i = 0; i < 1000 && rig->n_done < n; i++)
		jaco_loop_once(&rig->loop, 10);
	JT_EQ(rig->n_done, n);
}

static void remove_all(const struct tmpdir *dir)
{
	static const char *const subs[] = {"wal", "state"};

	for (size_t i = 0; i < 2; i++) {
		struct tmpdir sub;

		snprintf(sub.path, sizeof(sub.path), "%.50s/%s", dir->path, subs[i]);
		tmpdir_cleanup(&sub);
	}
}

JT_CASE(a_hundred_writes_of_one_pass_cost_one_flush)
{
	jaco_auto(tmpdir) struct tmpdir dir;
	struct jaco_err err = JACO_ERR_INIT;
	struct rig rig;
	uint64_t before;

	tmpdir_init(&dir);
	rig_open(&rig, dir.path);
	before = rig.store.wal.n_flushes;
	for (unsigned i = 0; i < 100; i++)
		JT_OK(put(&rig, i, &err), &err);
	wait_done(&rig, 100);
	JT_EQ(rig.n_committed, 100);
	JT_EQ(rig.n_changes, 100);
	JT_EQ(rig.store.wal.n_flushes - before, 1);
	rig_close(&rig);
	remove_all(&dir);
}

JT_CASE(a_restart_finds_everything_with_and_without_a_clean_stop)
{
	jaco_auto(tmpdir) struct tmpdir dir;
	struct jaco_err err = JACO_ERR_INIT;
	struct digest digest;
	struct rig rig;

	tmpdir_init(&dir);
	rig_open(&rig, dir.path);
	for (unsigned i = 0; i < 500; i++)
		JT_OK(put(&rig, i, &err), &err);
	wait_done(&rig, 500);
	digest = rig.store.machine.digest;
	rig_close(&rig);
	rig_open(&rig, dir.path);
	JT_MEM(&rig.store.machine.digest, &digest, sizeof(digest));
	JT_EQ(rig.n_changes, 0); /* nothing had to be replayed */
	JT_OK(machine_verify(&rig.store.machine, &err), &err);
	rig_close(&rig);
	remove_all(&dir);
}

JT_CASE(a_read_is_confirmed_and_a_forgotten_caller_is_not_called)
{
	jaco_auto(tmpdir) struct tmpdir dir;
	struct jaco_err err = JACO_ERR_INIT;
	struct rig rig;

	tmpdir_init(&dir);
	rig_open(&rig, dir.path);
	JT_OK(put(&rig, 1, &err), &err);
	store_forget(&rig.store, &rig);
	for (int i = 0; i < 20; i++)
		jaco_loop_once(&rig.loop, 5);
	JT_EQ(rig.n_done, 0);
	JT_EQ(rig.n_changes, 1);
	rig_close(&rig);
	remove_all(&dir);
}

JT_CASE(old_segments_go_once_the_state_holds_them)
{
	jaco_auto(tmpdir) struct tmpdir dir;
	jaco_auto(jaco_ptr) char *big = jaco_alloc(200001);
	struct jaco_err err = JACO_ERR_INIT;
	struct rig rig;

	memset(big, 'b', 200000);
	tmpdir_init(&dir);
	rig_open(&rig, dir.path);
	for (unsigned i = 0; i < 200; i++) {
		struct txn_op op = {
			.kind = TXN_PUT, .key = KV_TEXT("/lock/big"), .value = KV_TEXT(big)};
		struct txn txn = {.ops = &op, .n_ops = 1};

		JT_OK(store_propose(&rig.store, &txn, on_done, &rig, &err), &err);
		wait_done(&rig, i + 1);
	}
	/* 40 MB were written; the active segment and the next one are beside what is kept */
	for (int i = 0; i < 300 && wal_bytes(&rig.store.wal) > STORE_KEEP_BYTES + 2 * SEGMENT_BYTES;
	     i++)
		jaco_loop_once(&rig.loop, 10);
	JT_TRUE(wal_bytes(&rig.store.wal) <= STORE_KEEP_BYTES + 2 * SEGMENT_BYTES);
	JT_TRUE(rig.store.wal.base_index > 100);
	rig_close(&rig);
	rig_open(&rig, dir.path);
	JT_TRUE(rig.store.machine.applied >= 201);
	rig_close(&rig);
	remove_all(&dir);
}

JT_CASE(what_a_crash_left_of_a_snapshot_goes_at_the_next_start)
{
	static const char *const names[] = {"snapshot.in", "snapshot.out"};
	jaco_auto(tmpdir) struct tmpdir dir;
	struct jaco_err err = JACO_ERR_INIT;
	struct rig rig;
	char path[128];

	tmpdir_init(&dir);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++) {
		snprintf(path, sizeof(path), "%s/%s", dir.path, names[i]);
		JT_OK(jaco_fs_replace(path, "half", 4, 0600, &err), &err);
	}
	rig_open(&rig, dir.path);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++) {
		snprintf(path, sizeof(path), "%s/%s", dir.path, names[i]);
		JT_FALSE(jaco_fs_exists(path));
	}
	rig_close(&rig);
	remove_all(&dir);
}

static void keep_answer(void *ctx, const struct core_message *msg)
{
	if (msg->type == CORE_SNAP_RESP)
		*(struct core_message *)ctx = *msg;
}

/* The file went (no room, a restart) and the leader is at its end: it has to begin anew. */
JT_CASE(a_last_chunk_without_the_others_is_answered_with_the_wish_for_the_first)
{
	jaco_auto(tmpdir) struct tmpdir dir;
	struct jaco_err err = JACO_ERR_INIT;
	struct core_conf conf = {.n = 0};
	struct core_message msg = {.type = CORE_SNAP_REQ,
				   .from = 1,
				   .to = 2,
				   .term = 1,
				   .index = 50,
				   .log_term = 1,
				   .conf = &conf,
				   .offset = 4096,
				   .done = true,
				   .data = (const uint8_t *)"tail",
				   .n_data = 4};
	struct core_message answer = {.offset = 1};
	struct store_events events = {.on_send = keep_answer, .ctx = &answer};
	struct jaco_loop loop;
	struct store store;

	tmpdir_init(&dir);
	JT_OK(core_conf_set(&conf, 1, true, &err), &err);
	JT_OK(jaco_loop_open(&loop, &err), &err);
	JT_OK(store_create(dir.path, 2, false, &err), &err);
	JT_OK(store_open(&store, &loop, dir.path, &events, &err), &err);
	store_receive(&store, &msg);
	for (int i = 0; i < 100 && answer.to == 0; i++)
		jaco_loop_once(&loop, 10);
	JT_EQ(answer.to, 1);
	JT_EQ(answer.index, 50);
	JT_EQ(answer.hint, 4096);
	JT_EQ(answer.offset, 0);
	store_close(&store);
	jaco_loop_close(&loop);
	remove_all(&dir);
}

static void keep_error(void *ctx, const struct machine_result *result, const struct jaco_err *err)
{
	JT_NULL(result);
	*(struct jaco_err *)ctx = *err;
}

/* Clients repeat a request after no_leader, unless the error has this mark. */
JT_CASE(a_write_that_loses_its_leader_is_reported_as_uncertain)
{
	jaco_auto(tmpdir) struct tmpdir dir;
	struct jaco_err err = JACO_ERR_INIT, lost = JACO_ERR_INIT;
	struct txn_op op = {.kind = TXN_PUT, .key = KV_TEXT("/lock/k"), .value = KV_TEXT("v")};
	const struct store_pending *write;
	struct core_entry *noop;
	struct rig rig;

	tmpdir_init(&dir);
	rig_open(&rig, dir.path);
	JT_OK(put(&rig, 0, &err), &err);
	wait_done(&rig, 1);
	JT_OK(store_propose(&rig.store, &(struct txn){.ops = &op, .n_ops = 1}, keep_error, &lost,
			    &err),
	      &err);
	write = TAILQ_FIRST(&rig.store.writes);
	noop = core_entry_load(CORE_ENTRY_NOOP, write->index, write->term + 1, "", 0);
	store_receive(&rig.store, &(struct core_message){.type = CORE_APP_REQ,
							 .from = 2,
							 .to = 1,
							 .term = noop->term,
							 .index = write->index - 1,
							 .log_term = write->term,
							 .commit = noop->index,
							 .entries = &noop,
							 .n_entries = 1});
	core_entry_unref(noop);
	for (int i = 0; i < 1000 && !lost.code; i++)
		jaco_loop_once(&rig.loop, 10);
	JT_EQ(lost.code, JACO_NO_LEADER);
	JT_NOT_NULL(jaco_err_get_detail(&lost, "uncertain"));
	rig_close(&rig);
	remove_all(&dir);
}

static const char *self; /* this program, also under valgrind */

/* One more commit of the state, without waiting a second for it: on a busy machine commits that
 * are only asked for fall together, and a fault point named by its count is never reached. */
static void wait_saved(struct rig *rig)
{
	uint64_t before = rig->store.n_commits;

	jaco_timer_arm(&rig->store.save, 0);
	while (rig->store.n_commits == before)
		jaco_loop_once(&rig->loop, 10);
}

static int crash_writer(const char *path, int fd)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct rig rig;

	rig_open(&rig, path);
	rig.tell_fd = fd;
	for (unsigned i = 0; i < 400; i++) {
		if (put(&rig, i, &err) < 0)
			return 2;
		if (i % 7 == 0)
			wait_done(&rig, i + 1);
		if (i % 100 == 99)
			wait_saved(&rig);
	}
	wait_done(&rig, 400);
	rig_close(&rig);
	return 0;
}

#ifdef JACO_FAULTS
static void crash_at(const char *fault)
{
	jaco_auto(tmpdir) struct tmpdir dir;
	struct jaco_err err = JACO_ERR_INIT;
	uint64_t promised = 0, next;
	char fd_text[16];
	int fds[2], status;
	struct rig rig;
	pid_t pid;

	tmpdir_init(&dir);
	JT_EQ(pipe(fds), 0);
	snprintf(fd_text, sizeof(fd_text), "%d", fds[1]);
	pid = fork();
	if (pid == 0) {
		setenv("JACO_FAULT", fault, 1);
		execl(self, self, dir.path, fd_text, NULL);
		_exit(3);
	}
	close(fds[1]);
	while (read(fds[0], &next, sizeof(next)) == sizeof(next))
		promised = next;
	close(fds[0]);
	JT_EQ(waitpid(pid, &status, 0), pid);
	JT_EQ(WEXITSTATUS(status), 99);
	rig_open(&rig, dir.path);
	JT_TRUE(store_status(&rig.store).last_index >= promised);
	JT_TRUE(rig.store.machine.applied >= promised);
	JT_OK(machine_verify(&rig.store.machine, &err), &err);
	rig_close(&rig);
	remove_all(&dir);
}
#endif

JT_CASE(acknowledged_is_present_after_a_crash_at_any_point)
{
#ifdef JACO_FAULTS
	static const char *const faults[] = {
		"exit:log_append*9", "exit:log_flush*8", "exit:log_flush*31", "exit:apply*20",
		"exit:apply*300",    "exit:commit*5",	 "exit:commit*6",     "exit:commit*7"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(faults); i++)
		crash_at(faults[i]);
#else
	skip();
#endif
}

/* A state that cannot be saved: writes are refused with the reason, reads go on, and it
 * recovers. */
static int full_writer(const char *path)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct rig rig;

	rig_open(&rig, path);
	if (put(&rig, 1, &err) < 0)
		return 2;
	wait_done(&rig, 1);
	for (int i = 0; i < 300 && rig.store.full[0] == '\0'; i++)
		jaco_loop_once(&rig.loop, 10);
	if (put(&rig, 2, &err) != -JACO_UNAVAILABLE || !strstr(err.text, "committing"))
		return 5;
	if (machine_get(&rig.store.machine, KV_TEXT("/lock/k00001"), NULL, NULL, &err) != 1)
		return 6;
	for (int i = 0; i < 500 && rig.store.full[0] != '\0'; i++)
		jaco_loop_once(&rig.loop, 10);
	if (put(&rig, 3, &err) < 0)
		return 7;
	wait_done(&rig, 2);
	if (machine_verify(&rig.store.machine, &err) < 0)
		return 8;
	rig_close(&rig);
	return 0;
}

JT_CASE(a_full_disk_refuses_writes_and_recovers)
{
#ifdef JACO_FAULTS
	jaco_auto(tmpdir) struct tmpdir dir;
	struct jaco_err err = JACO_ERR_INIT;
	pid_t pid;
	int status;

	tmpdir_init(&dir);
	JT_OK(store_create(dir.path, 1, true, &err), &err);
	pid = fork();
	if (pid == 0) {
		setenv("JACO_FAULT", "fail:state_full*1", 1);
		execl(self, self, dir.path, NULL);
		_exit(3);
	}
	JT_EQ(waitpid(pid, &status, 0), pid);
	JT_EQ(WEXITSTATUS(status), 0);
	remove_all(&dir);
#else
	skip();
#endif
}

int main(int argc, char **argv)
{
	const struct CMUnitTest cases[] = {
		JT_RUN(a_hundred_writes_of_one_pass_cost_one_flush),
		JT_RUN(a_restart_finds_everything_with_and_without_a_clean_stop),
		JT_RUN(a_read_is_confirmed_and_a_forgotten_caller_is_not_called),
		JT_RUN(old_segments_go_once_the_state_holds_them),
		JT_RUN(acknowledged_is_present_after_a_crash_at_any_point),
		JT_RUN(what_a_crash_left_of_a_snapshot_goes_at_the_next_start),
		JT_RUN(a_last_chunk_without_the_others_is_answered_with_the_wish_for_the_first),
		JT_RUN(a_write_that_loses_its_leader_is_reported_as_uncertain),
		JT_RUN(a_full_disk_refuses_writes_and_recovers),
	};

	self = argv[0];
	if (argc == 3)
		return crash_writer(argv[1], (int)strtol(argv[2], NULL, 10));
	if (argc == 2)
		return full_writer(argv[1]);
	return cmocka_run_group_tests(cases, NULL, NULL);
}
