/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/pass/access.c"

#include <sys/resource.h>

#include "libjaco/io/fs.h"
#include "tests/lib/test.h"

static char path[64];

static void say(struct access_log *log, size_t n)
{
	const struct access_end end = {.status = 200};

	for (size_t i = 0; i < n; i++)
		access_end(log, jaco_strdup(",\"path\":\"/\""), &end);
}

static struct access_log *begin(void)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct access_log *log = access_open(path, 1, &err);

	JT_NOT_NULL(log);
	return log;
}

JT_CASE(full_disk_drops_whole_lines_and_counts_them)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct access_log *log;
	struct rlimit before, small;

	(void)jaco_str_format(path, sizeof(path), "/tmp/jaco-test-access-%d", (int)getpid());
	(void)signal(SIGXFSZ, SIG_IGN);
	JT_EQ(getrlimit(RLIMIT_FSIZE, &before), 0);
	small = (struct rlimit){.rlim_cur = 100, .rlim_max = before.rlim_max};
	log = begin();
	JT_EQ(setrlimit(RLIMIT_FSIZE, &small), 0);
	say(log, 5); /* one of them fits, and a part of the next */
	for (bool is_counted = false; !is_counted; (void)usleep(1000)) {
		(void)pthread_mutex_lock(&log->lock);
		is_counted = log->n_lost > 0;
		(void)pthread_mutex_unlock(&log->lock);
	}
	JT_EQ(setrlimit(RLIMIT_FSIZE, &before), 0);
	say(log, 1);
	access_close(log);
	JT_OK(jaco_fs_read(path, 4096, &text, &err), &err);
	(void)unlink(path);
	JT_EQ(access_count_lines(text.data, text.n), 3);
	JT_TRUE(strstr(jaco_buf_str(&text), "}\n{\"lost\":4}\n") != NULL);
	for (const char *at = jaco_buf_str(&text); *at; at = strchr(at, '\n') + 1)
		JT_EQ(*at, '{');
}

JT_MAIN(JT_RUN(full_disk_drops_whole_lines_and_counts_them))
