/* SPDX-License-Identifier: Apache-2.0
 *
 * command.h - runs allowlisted jaco(1) commands for the page, as the current user and against the
 * same cluster. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/daemon/httpd.h"

#define COMMAND_BODY_MAX (2u << 20) /* a manifest's two files, plus the command */

struct command;

struct commands {
	struct cli *cli;
	TAILQ_HEAD(, command) all;
	unsigned last_id;
};

/* Handle a POST of {"words": ["restart", "shop/web"]}.  "input" becomes standard input,
 * "file" becomes /dev/fd/3, and "variables" /dev/fd/4.  With "merge": true, standard error is part
 * of the output, and "error" is the command's error as JSON.  A shell gets a terminal instead, of
 * "size": [rows, columns].
 *
 * The response is a line with the command's id for command_input(), the command's output, then '\0'
 * and {"status", "error"}.  @fields: complete response header lines.  The command is killed when
 * the client disconnects. */
void command_run(struct commands *commands, struct jaco_httpd_call *http, const char *fields);

/* Handle a POST of {"typed": "ls\r", "size": [24, 80]}, both optional, for a command's terminal.
 * The query string is the command's id. */
void command_input(struct commands *commands, struct jaco_httpd_call *http, const char *fields);
