/* SPDX-License-Identifier: Apache-2.0
 *
 * The addresses of sshd are found in every form that its configuration allows. */
#include "libjaco/daemon/sshd.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/arena.h"
#include "libjaco/io/fs.h"
#include "tests/lib/test.h"

static const char *render(const struct jaco_sshd *sshd, struct jaco_arena *arena)
{
	char text[JACO_ADDR_TEXT_BYTES];
	const char *all = "";

	for (size_t i = 0; i < sshd->n; i++) {
		jaco_addr_render(text, &sshd->v[i]);
		all = jaco_arena_printf(arena, "%s%s%s", all, i ? " " : "", text);
	}
	return all;
}

JT_CASE(ports_and_addresses_combine_as_in_sshd)
{
	static const char *const cases[][2] = {
		{"", "0.0.0.0:22"},
		{"#Port 23\n  port=2222 # moved\r\nPort \"24\"", "0.0.0.0:2222 0.0.0.0:24"},
		{"ListenAddress 10.0.0.1\nListenAddress fd00::1\nPort 23",
		 "10.0.0.1:23 [fd00::1]:23"},
		{"Port 23\nListenAddress [fd00::1]:24 rdomain a", "[fd00::1]:24"},
		{"ListenAddress ::\nListenAddress gate.example.com:25", "0.0.0.0:22 0.0.0.0:25"},
	};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(cases); i++) {
		struct jaco_sshd sshd = {.n = 0};

		jaco_sshd_parse("/dev/null", jaco_arena_strdup(&arena, cases[i][0]), &sshd);
		JT_STR(render(&sshd, &arena), cases[i][1]);
	}
}

JT_CASE(included_files_and_the_socket_unit_count)
{
	static const char *const dirs[] = {"/etc/ssh/d", "/etc/ssh",
					   "/etc/systemd/system/ssh.socket.d",
					   "/etc/systemd/system", "/etc/systemd", "/etc", ""};
	static const char *const files[][2] = {
		{"/etc/ssh/sshd_config", "Include missing d/*.conf\n"},
		{"/etc/ssh/d/a.conf", "Port 2222\nInclude /etc/ssh/d/loop\n"},
		{"/etc/ssh/d/loop", "Include d/loop d/loop\n"},
		{"/etc/systemd/system/ssh.socket.d/a.conf",
		 "[Socket]\nListenStream=\nListenStream=23\nListenStream=10.0.0.1:24\n"},
	};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	char root[] = "/tmp/jaco-sshd-XXXXXX";
	struct jaco_sshd sshd;

	JT_NOT_NULL(mkdtemp(root));
	jaco_sshd_read(root, &sshd);
	JT_EQ(sshd.n, 0);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(dirs); i++)
		JT_OK(jaco_fs_mkdirs(jaco_arena_printf(&arena, "%s%s", root, dirs[i]), 0700, &err),
		      &err);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(files); i++)
		JT_OK(jaco_fs_replace_cache(jaco_arena_printf(&arena, "%s%s", root, files[i][0]),
					    files[i][1], strlen(files[i][1]), 0600, &err),
		      &err);
	jaco_sshd_read(root, &sshd);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(files); i++)
		(void)unlink(jaco_arena_printf(&arena, "%s%s", root, files[i][0]));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(dirs); i++)
		(void)rmdir(jaco_arena_printf(&arena, "%s%s", root, dirs[i]));
	JT_STR(render(&sshd, &arena), "0.0.0.0:2222 0.0.0.0:23 10.0.0.1:24");
}

static bool conflicts(const struct jaco_sshd *sshd, const char *text)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_addr addr;

	JT_OK(jaco_addr_parse(&addr, text, 0, &err), &err);
	return jaco_sshd_conflicts(sshd, &addr);
}

JT_CASE(another_address_of_the_same_port_stays_free)
{
	char config[] = "ListenAddress 10.0.0.1:22\nListenAddress 0.0.0.0:23";
	struct jaco_sshd sshd = {.n = 0};

	jaco_sshd_parse("/dev/null", config, &sshd);
	JT_TRUE(conflicts(&sshd, "10.0.0.1:22"));
	JT_TRUE(conflicts(&sshd, "0.0.0.0:22"));
	JT_FALSE(conflicts(&sshd, "10.0.0.2:22"));
	JT_FALSE(conflicts(&sshd, "[::]:22"));
	JT_TRUE(conflicts(&sshd, "[fd00::1]:23"));
	JT_FALSE(conflicts(&sshd, "0.0.0.0:24"));
}

JT_MAIN(JT_RUN(ports_and_addresses_combine_as_in_sshd),
	JT_RUN(included_files_and_the_socket_unit_count),
	JT_RUN(another_address_of_the_same_port_stays_free))
