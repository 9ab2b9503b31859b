/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/command/ask.h"

#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

int ask_line(const char *what, char *out, size_t n, struct jaco_err *err)
{
	if (isatty(STDIN_FILENO))
		fprintf(stderr, "%s: ", what);
	if (!fgets(out, (int)n, stdin))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "no %s on standard input", what);
	out[strcspn(out, "\r\n")] = '\0';
	return *out ? 0 : jaco_err_set(err, JACO_VALIDATION_FAILED, "the %s is empty", what);
}

int ask_secret(const char *what, char *out, size_t n, struct jaco_err *err)
{
	struct termios saved;
	struct termios quiet;
	int rc;

	if (tcgetattr(STDIN_FILENO, &saved) < 0)
		return ask_line(what, out, n, err);
	quiet = saved;
	quiet.c_lflag &= ~(tcflag_t)ECHO;
	(void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &quiet);
	rc = ask_line(what, out, n, err);
	(void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &saved);
	fputs("\n", stderr);
	return rc;
}

bool ask_is_possible(struct cli *cli)
{
	return isatty(STDIN_FILENO) && cli->is_tty && !cli_opt(cli, "yes");
}
