/* SPDX-License-Identifier: Apache-2.0
 *
 * The addresses of sshd are found in every form that its configuration allows. */
#include "libjaco/daemon/sshd.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/arena.h"
#include "libjaco/io/fs.h"
#include "tests/lib/test.h"

/* An assumed address ends with "?". */
static const char *render(const struct jaco_sshd *sshd, struct jaco_arena *arena)
{
	char text[JACO_ADDR_TEXT_BYTES];
	const char *all = "";

	for (size_t i = 0; i < sshd->n; i++) {
		jaco_addr_render(text, &sshd->v[i]);
		all = jaco_arena_printf(arena, "%s%s%s%s", all, i ? " " : "", text,
					i < sshd->n_known ? "" : "?");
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

#define PROGRAM "/usr/sbin/sshd", ""
#define CONFIG  "/etc/ssh/sshd_config"
#define ENABLED "/etc/systemd/system/sockets.target.wants/ssh.socket", ""
#define UNIT    "/lib/systemd/system/ssh.socket", "[Socket]\nListenStream=22\n"
#define LOCAL_A "/etc/systemd/system/ssh.socket.d/a.conf"
#define LOCAL_B "/etc/systemd/system/ssh.socket.d/b.conf"
#define MOVED   "[Socket]\nListenStream=\nListenStream=23\nListenStream=10.0.0.1:24\n"

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
	(void)st;
	(void)type;
	(void)at;
	return remove(path);
}

/* @files: pairs of a path and a text.  A NULL text makes a directory, which even root cannot read
 * as a file. */
static void check_machine(const char *expected, const char *const *files)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	char root[] = "/tmp/jaco-sshd-XXXXXX";
	struct jaco_sshd sshd;

	JT_NOT_NULL(mkdtemp(root));
	for (; *files; files += 2) {
		const char *path = jaco_arena_printf(&arena, "%s%s", root, files[0]);

		JT_OK(jaco_fs_mkdirs(path, 0700, &err), &err);
		if (!files[1])
			continue;
		JT_EQ(remove(path), 0);
		JT_OK(jaco_fs_replace_cache(path, files[1], strlen(files[1]), 0600, &err), &err);
	}
	jaco_sshd_read(root, &sshd);
	JT_EQ(nftw(root, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
	JT_STR(render(&sshd, &arena), expected);
	JT_EQ(conflicts(&sshd, "0.0.0.0:22"), strcmp(expected, "0.0.0.0:22") == 0);
}

#define CHECK_MACHINE(expected, ...) check_machine(expected, (const char *[]){__VA_ARGS__, NULL})

JT_CASE(included_files_are_read)
{
	CHECK_MACHINE("0.0.0.0:22", PROGRAM, CONFIG, "Include d/*.conf\n");
	CHECK_MACHINE("0.0.0.0:2222", PROGRAM, CONFIG, "Include missing d/*.conf\n",
		      "/etc/ssh/d/a.conf", "Port 2222\nInclude /etc/ssh/d/loop\n",
		      "/etc/ssh/d/loop", "Include d/loop d/loop\n");
}

JT_CASE(a_machine_without_sshd_has_no_addresses)
{
	CHECK_MACHINE("", PROGRAM);
	CHECK_MACHINE("", CONFIG, "Port 22\n", ENABLED, UNIT);
}

JT_CASE(with_an_unreadable_file_the_port_is_only_assumed)
{
	CHECK_MACHINE("0.0.0.0:22?", PROGRAM, CONFIG, NULL);
	CHECK_MACHINE("0.0.0.0:22?", PROGRAM, CONFIG, "Include d/*\n", "/etc/ssh/d/a", NULL);
	CHECK_MACHINE("0.0.0.0:22?", PROGRAM, CONFIG, "", ENABLED, UNIT, LOCAL_A, NULL);
}

JT_CASE(enabled_socket_unit_overrides_sshd_config)
{
	CHECK_MACHINE("0.0.0.0:22", PROGRAM, CONFIG, "", UNIT, LOCAL_A, MOVED);
	CHECK_MACHINE("0.0.0.0:22", PROGRAM, CONFIG, NULL, ENABLED, UNIT);
	CHECK_MACHINE("0.0.0.0:23 10.0.0.1:24", PROGRAM, CONFIG, "", ENABLED, UNIT,
		      LOCAL_A, MOVED);
	CHECK_MACHINE("0.0.0.0:23 10.0.0.1:24 0.0.0.0:22?", PROGRAM, CONFIG, "Port 22\n", ENABLED,
		      UNIT, LOCAL_B, MOVED, "/run/systemd/generator/ssh.socket.d/a.conf",
		      "ListenStream=25\n", "/lib/systemd/system/ssh.socket.d/b.conf",
		      "ListenStream=26\n");
}

JT_MAIN(JT_RUN(ports_and_addresses_combine_as_in_sshd), JT_RUN(included_files_are_read),
	JT_RUN(a_machine_without_sshd_has_no_addresses),
	JT_RUN(with_an_unreadable_file_the_port_is_only_assumed),
	JT_RUN(enabled_socket_unit_overrides_sshd_config),
	JT_RUN(another_address_of_the_same_port_stays_free))
