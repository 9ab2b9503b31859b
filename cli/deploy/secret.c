/* SPDX-License-Identifier: Apache-2.0
 *
 * secret.c - jaco secret set: replaces the value of a secret in a new revision. */
#include <stdio.h>
#include <unistd.h>

#include "cli/command/ask.h"
#include "cli/commands.h"
#include "cli/deploy/release.h"
#include "cli/follow/traffic.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

/* As it is, with the end of its last line. */
static int secret_read_value(const char *path, struct jaco_buf *out, struct jaco_err *err)
{
	struct jaco_err why = JACO_ERR_INIT;
	char chunk[8192];
	size_t n;
	int rc = 0;

	if (path && !jaco_str_eq(path, "-")) {
		if (jaco_fs_read(path, JACO_DOCUMENT_MAX, out, &why) < 0)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "cannot read the new value: %s", why.text);
	} else if (isatty(STDIN_FILENO)) {
		rc = ask_secret("new value", chunk, sizeof(chunk), err);
		if (rc == 0)
			jaco_buf_add_str(out, chunk);
	} else {
		while (!out->overflow && (n = fread(chunk, 1, sizeof(chunk), stdin)) > 0)
			jaco_buf_add(out, chunk, n);
	}
	jaco_wipe(chunk, sizeof(chunk));
	if (rc == 0 && out->n == 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "the new value is empty");
	return rc;
}

int deploy_secret(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf value = JACO_BUF_SECRET(JACO_DOCUMENT_MAX);
	struct traffic traffic = {.is_wanted = true};
	struct wire_secret_set req = {.has = 0};
	struct wire_applied got;
	int64_t ms;

	if (wait_asked(cli, &ms, err) < 0 ||
	    cli_split_ref(cli, cli_arg(cli, 0), &req.deployment, &req.name, err) < 0)
		return -(int)err->code;
	if (!req.name)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "name the secret as well: %s/SECRET", req.deployment);
	if (secret_read_value(cli_arg(cli, 1), &value, err) < 0)
		return -(int)err->code;
	if (value.overflow)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "the value is larger than %d bytes",
				    JACO_DOCUMENT_MAX);
	req.value = (struct wire_bin){value.data, value.n};
	if (release_request(cli, &wire_raftd_secret_set, &req, req.deployment, &got,
			    ms >= 0 ? &traffic : NULL, err) < 0)
		return -(int)err->code;
	out_say(cli, "%s: revision %llu %s", got.deployment, (unsigned long long)got.revision,
		got.changed ? "applied" : "already has this value");
	return release_finish(cli, &got, NULL, ms, &traffic, err);
}
