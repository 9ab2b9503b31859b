/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/io/fs.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/lib/test.h"

static void touch(const char *path)
{
	FILE *f = fopen(path, "we");

	JT_NOT_NULL(f);
	(void)fclose(f);
}

JT_CASE(a_sweep_takes_temporaries_of_the_dead_and_nothing_else)
{
	char dir[] = "/tmp/jaco-test-fs-XXXXXX";
	char dead[128], living[128];
	static const char *const kept[] = {"a.tmp", "a.12x.tmp", "12.tmp", ".tmp",
					   "a.99999999999999.tmp"};
	pid_t pid;

	JT_NOT_NULL(mkdtemp(dir));
	JT_EQ(chdir(dir), 0);
	pid = fork();
	if (pid == 0)
		_exit(0);
	JT_EQ(waitpid(pid, NULL, 0), pid);
	(void)snprintf(dead, sizeof(dead), "view.%d.tmp", (int)pid);
	(void)snprintf(living, sizeof(living), "view.%d.tmp", (int)getppid());
	touch(dead);
	touch(living);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(kept); i++)
		touch(kept[i]);
	jaco_fs_sweep(dir);
	jaco_fs_sweep("/nonexistent");
	JT_FALSE(jaco_fs_exists(dead));
	JT_TRUE(jaco_fs_exists(living));
	JT_EQ(unlink(living), 0);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(kept); i++)
		JT_EQ(unlink(kept[i]), 0);
	JT_EQ(rmdir(dir), 0);
}

static unsigned mode_of(const char *path)
{
	struct stat st;

	JT_EQ(stat(path, &st), 0);
	return st.st_mode & 0777;
}

JT_CASE(new_files_under_a_strict_umask_get_the_given_mode)
{
	char dir[] = "/tmp/jaco-test-fs-XXXXXX";
	static const char *const made[] = {"a/b/file", "a/b/cache", "a/b/log", "a/b", "a"};
	struct jaco_err err = JACO_ERR_INIT;
	mode_t before = umask(0077);

	JT_NOT_NULL(mkdtemp(dir));
	JT_EQ(chdir(dir), 0);
	JT_EQ(jaco_fs_mkdirs("./a/b", 0755, &err), 0);
	JT_EQ(jaco_fs_replace("a/b/file", "x", 1, 0644, &err), 0);
	JT_EQ(jaco_fs_replace_cache("a/b/cache", "x", 1, 0644, &err), 0);
	JT_EQ(close(jaco_fs_open_log("a/b/log", 0640)), 0);
	JT_EQ(close(jaco_fs_open_log("a/b/log", 0666)), 0);
	JT_EQ(mode_of("."), 0700); /* it existed */
	JT_EQ(mode_of("a"), 0755);
	JT_EQ(mode_of("a/b"), 0755);
	JT_EQ(mode_of("a/b/file"), 0644);
	JT_EQ(mode_of("a/b/cache"), 0644);
	JT_EQ(mode_of("a/b/log"), 0640);
	JT_EQ(jaco_fs_apply_umask(0644), 0600);
	JT_EQ(umask(before), 0077);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(made); i++)
		JT_EQ(remove(made[i]), 0);
	JT_EQ(rmdir(dir), 0);
}

JT_MAIN(JT_RUN(a_sweep_takes_temporaries_of_the_dead_and_nothing_else),
	JT_RUN(new_files_under_a_strict_umask_get_the_given_mode))
