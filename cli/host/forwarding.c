/* SPDX-License-Identifier: Apache-2.0
 *
 * forwarding.c - reads the sysctl files, and words the result of fwd.test as jaco status would. */
#include "cli/host/forwarding.h"

#include <glob.h>
#include <regex.h>

#include "libjaco/base/assert.h"
#include "libjaco/io/fs.h"
#include "libjaco/status/conditions.h"

#define FILES    "{/etc/sysctl.conf,{/etc,/usr/local/lib,/usr/lib}/sysctl.d/*.conf}"
#define LINE     "^[ \t-]*net.ipv4.(ip_forward|conf.all.forwarding)[ \t]*=[ \t]*1"
#define FILE_MAX (1u << 20)

bool forwarding_is_set_at_boot(void)
{
	glob_t files = {.gl_pathc = 0};
	bool is_set = false;
	regex_t line;

	JACO_ASSERT(regcomp(&line, LINE, REG_EXTENDED | REG_NEWLINE | REG_NOSUB) == 0);
	(void)glob(FILES, GLOB_BRACE, NULL, &files);
	for (size_t i = 0; i < files.gl_pathc && !is_set; i++) {
		jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

		is_set = jaco_fs_read(files.gl_pathv[i], FILE_MAX, &text, NULL) >= 0 &&
			 regexec(&line, jaco_buf_str(&text), 0, NULL, 0) == 0;
	}
	globfree(&files);
	regfree(&line);
	return is_set;
}

struct wire_doctor_row forwarding_test(struct cli *cli, const struct jaco_view *view)
{
	struct jaco_conditions list = {.view = view, .arena = &cli->arena};
	struct jaco_err err = JACO_ERR_INIT;
	const struct jaco_conditions_item *item;
	struct wire_fwd_paths paths;

	if (cli_call(cli, &wire_fwd_test, NULL, &paths, &err) < 0)
		return (struct wire_doctor_row){
			.result = "warning",
			.message = jaco_arena_printf(&cli->arena,
						     "no test packets were sent: %.300s", err.text),
			.remedy = "see journalctl -u jaco-fwd-nft"};
	if (!paths.message)
		return (struct wire_doctor_row){
			.result = "ok",
			.message = !paths.bridge
					   ? FORWARDING_UNTESTED
					   : jaco_arena_printf(
						     &cli->arena,
						     "test packets: containers reach each other%s; "
						     "unpublished ports are closed",
						     paths.internal ? "" : " and other machines")};
	item = jaco_conditions_item_report(&list, JACO_CONDITIONS_HOST_SETTING, paths.host, NULL,
					   paths.message, paths.fault);
	return (struct wire_doctor_row){.result = paths.may_be_intended ? "warning" : "failed",
					.message = jaco_conditions_item_what(item, &cli->arena),
					.remedy = item->remedy.text};
}
