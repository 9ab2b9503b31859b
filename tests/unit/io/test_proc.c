/* SPDX-License-Identifier: Apache-2.0
 *
 * What a child finds when it starts: the descriptors it is passed, and whose they are. */
#include "libjaco/io/proc.h"

#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

static struct jaco_loop loop;
static int exit_status;

static void on_exit_of_child(struct jaco_proc *proc, int status, void *ctx)
{
	(void)proc;
	(void)ctx;
	exit_status = WEXITSTATUS(status);
	jaco_loop_stop(&loop);
}

static int run(const struct jaco_proc_options *options)
{
	struct jaco_proc proc = JACO_PROC_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_loop_open(&loop, &err), &err);
	exit_status = -1;
	JT_OK(jaco_proc_start(&loop, &proc, options, on_exit_of_child, NULL, &err), &err);
	JT_OK(jaco_loop_run(&loop, &err), &err);
	jaco_loop_close(&loop);
	return exit_status;
}

JT_CASE(passed_descriptors_arrive_from_three_on_with_their_names)
{
	static const char *const argv[] = {
		"sh", "-c",
		"[ $LISTEN_FDS = 2 ] && [ $LISTEN_PID = $$ ] && [ $LISTEN_FDNAMES = udp:tcp ] && "
		"echo one >&3 && echo two >&4",
		NULL};
	int first[2], second[2];
	char text[8] = "";

	JT_EQ(pipe(first), 0);
	JT_EQ(pipe(second), 0);
	JT_EQ(run(&(struct jaco_proc_options){.argv = argv,
					      .out_fd = -1,
					      .n_fds = 2,
					      .fd_names = "udp:tcp",
					      .fds = (const int[]){first[1], second[1]}}),
	      0);
	JT_EQ(read(first[0], text, sizeof(text)), 4);
	JT_EQ(memcmp(text, "one\n", 4), 0);
	JT_EQ(read(second[0], text, sizeof(text)), 4);
	JT_EQ(memcmp(text, "two\n", 4), 0);
	for (int i = 0; i < 2; i++) {
		close(first[i]);
		close(second[i]);
	}
}

/* Without the right to be protected, a process must only be able to start its children. */
JT_CASE(only_daemons_inherit_the_protection_from_the_out_of_memory_killer)
{
	char score[16];
	const char *const argv[] = {"grep", "-qxe", score, "/proc/self/oom_score_adj", NULL};
	int as_daemon;

	(void)jaco_str_format(score, sizeof(score), "%d", JACO_PROC_OOM_SCORE);
	jaco_proc_protect(true);
	as_daemon = run(&(struct jaco_proc_options){.argv = argv, .out_fd = -1, .is_daemon = true});
	JT_EQ(as_daemon, jaco_proc_is_protected() ? 0 : 1);
	JT_EQ(run(&(struct jaco_proc_options){.argv = argv, .out_fd = -1}), 1);
	jaco_proc_protect(false);
}

JT_CASE(without_descriptors_nothing_is_said_of_them)
{
	static const char *const argv[] = {"sh", "-c", "[ -z \"$LISTEN_FDS$LISTEN_PID\" ]", NULL};

	JT_EQ(run(&(struct jaco_proc_options){.argv = argv, .out_fd = -1}), 0);
}

/* Whoever started us may have left anything open: a lock that nobody would ever release. */
JT_CASE(nothing_else_that_is_open_here_is_open_there)
{
	static const char *const argv[] = {"sh", "-c", "[ ! -e /dev/fd/77 ] && echo one >&3", NULL};
	int ends[2];

	JT_EQ(pipe(ends), 0);
	JT_EQ(dup2(ends[1], 77), 77);
	JT_EQ(run(&(struct jaco_proc_options){.argv = argv,
					      .out_fd = -1,
					      .n_fds = 1,
					      .fd_names = "one",
					      .fds = (const int[]){ends[1]}}),
	      0);
	close(77);
	close(ends[0]);
	close(ends[1]);
}

JT_CASE(a_program_gets_its_input_and_what_it_writes_comes_back)
{
	static const char *const argv[] = {"sh", "-c", "cat; echo $WHAT; echo no >&2; exit 3",
					   NULL};
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_BOUND(64);
	struct jaco_err err = JACO_ERR_INIT;
	int in[2], complaints[2];
	char text[8] = "";

	JT_EQ(pipe(in), 0);
	JT_EQ(pipe(complaints), 0);
	JT_EQ(write(in[1], "one\n", 4), 4);
	close(in[1]);
	JT_EQ(WEXITSTATUS(jaco_proc_run(
		      &(struct jaco_proc_options){.argv = argv,
						  .env = (const char *const[]){"WHAT=two", NULL},
						  .in_fd = in[0],
						  .err_fd = complaints[1]},
		      &out, &err)),
	      3);
	JT_STR(jaco_buf_str(&out), "one\ntwo\n");
	JT_EQ(read(complaints[0], text, sizeof(text)), 3);
	close(in[0]);
	close(complaints[0]);
	close(complaints[1]);
}

JT_CASE(a_program_that_writes_too_much_is_stopped)
{
	static const char *const argv[] = {"yes", NULL};
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_BOUND(10000);
	struct jaco_err err = JACO_ERR_INIT;

	JT_FAILS_WITH(jaco_proc_run(&(struct jaco_proc_options){.argv = argv}, &out, &err),
		      LIMIT_EXCEEDED, "yes printed more than 10000 bytes", &err);
}

JT_MAIN(JT_RUN(a_program_gets_its_input_and_what_it_writes_comes_back),
	JT_RUN(a_program_that_writes_too_much_is_stopped),
	JT_RUN(nothing_else_that_is_open_here_is_open_there),
	JT_RUN(passed_descriptors_arrive_from_three_on_with_their_names),
	JT_RUN(only_daemons_inherit_the_protection_from_the_out_of_memory_killer),
	JT_RUN(without_descriptors_nothing_is_said_of_them))
