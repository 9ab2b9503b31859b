/* SPDX-License-Identifier: Apache-2.0
 *
 * The files that jaco import writes for a stack, with a program in the engine's place. */
#include "cli/import/stack.c"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/test.h"

JT_CASE(written_files_follow_the_umask)
{
	static const char engine[] = "#!/bin/sh\necho '\"c2VjcmV0\"'\n";
	static const char *const made[] = {"shop/configs/key", "shop/configs", "shop/compose.yaml",
					   "shop/jaco.yaml", "shop"};
	static struct cli cli = {.arena = JACO_ARENA_INIT, .is_quiet = true};
	json_t *all = json_pack("[{}, {s: {}}, {s: s}]", "key", "key", "shop_key");
	struct stack stack = {.cli = &cli,
			      .engine = "./engine",
			      .name = "shop",
			      .deployment = "shop",
			      .dir = "shop",
			      .rollback = "true",
			      .file = {.services = json_array_get(all, 0),
				       .configs = json_array_get(all, 1),
				       .names = json_array_get(all, 2)}};
	char dir[] = "/tmp/jaco-stack-XXXXXX";
	struct jaco_err err = JACO_ERR_INIT;
	struct stat st;

	JT_NOT_NULL(mkdtemp(dir));
	JT_EQ(chdir(dir), 0);
	JT_OK(jaco_fs_replace_cache("engine", engine, strlen(engine), 0700, &err), &err);
	umask(0027);
	JT_OK(stack_write_files(&stack, &err), &err);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(made); i++) {
		JT_EQ(stat(made[i], &st), 0);
		JT_EQ(st.st_mode & 0777, S_ISDIR(st.st_mode) ? 0750 : 0640);
		JT_EQ(remove(made[i]), 0);
	}
	JT_EQ(remove("engine"), 0);
	JT_EQ(rmdir(dir), 0);
	json_decref(all);
	jaco_arena_fini(&cli.arena);
}

JT_MAIN(JT_RUN(written_files_follow_the_umask))
