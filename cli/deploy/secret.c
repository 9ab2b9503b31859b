/* SPDX-License-Identifier: Apache-2.0
 *
 * secret.c - jaco secret set: replaces the value of a secret in a new revision. */
#include "cli/command/ask.h"
#include "cli/commands.h"
#include "cli/deploy/provenance.h"
#include "cli/deploy/release.h"
#include "cli/follow/traffic.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"

int deploy_secret(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf value = JACO_BUF_SECRET(JACO_DOCUMENT_MAX);
	struct traffic traffic = {.is_wanted = true};
	struct wire_secret_set req = {.confirmed = cli_opt(cli, "yes") != NULL};
	struct wire_applied got;
	int64_t ms;

	if (wait_asked(cli, &ms, err) < 0 ||
	    cli_split_ref(cli, cli_arg(cli, 0), &req.deployment, &req.name, err) < 0)
		return -(int)err->code;
	if (!req.name)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "name the secret as well: %s/SECRET", req.deployment);
	if (ask_value(cli_arg(cli, 1), &value, err) < 0)
		return -(int)err->code;
	if (value.overflow)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "the value is larger than %d bytes",
				    JACO_DOCUMENT_MAX);
	req.value = (struct wire_bin){value.data, value.n};
	if (cli_connect(cli, err) < 0)
		return jaco_err_pass(err);
	req.provenance = provenance_find_login(cli);
	if (release_request(cli, &wire_raftd_secret_set, &req, req.deployment, &got,
			    ms >= 0 ? &traffic : NULL, err) < 0)
		return -(int)err->code;
	out_say(cli, "%s: revision %llu %s", got.deployment, (unsigned long long)got.revision,
		got.changed ? "applied" : "already has this value");
	return release_finish(cli, &got, NULL, ms, &traffic, err);
}
