/* SPDX-License-Identifier: Apache-2.0
 *
 * forwarding.c - calls fwd.test, and words its result as jaco status would. */
#include "cli/host/forwarding.h"

#include "libjaco/status/conditions.h"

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
