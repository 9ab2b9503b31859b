/* SPDX-License-Identifier: Apache-2.0
 *
 * ask.h - reads one line from the terminal, or from standard input. */
#pragma once

#include <stddef.h>

#include "cli/command/cli.h"

/* @what is the prompt on a terminal.  Errors: VALIDATION_FAILED - EOF, or an empty line. */
int ask_line(const char *what, char *out, size_t n, struct jaco_err *err);

/* Like ask_line(), but without echo. */
int ask_secret(const char *what, char *out, size_t n, struct jaco_err *err);

/* Does a user answer questions?  False in a script, and with --yes. */
bool ask_is_possible(struct cli *cli);

/* Read the file @path as it is.  For NULL or "-", read standard input, or ask on a terminal.  The
 * caller checks @out->overflow.  Errors: VALIDATION_FAILED, also if it is empty. */
int ask_value(const char *path, struct jaco_buf *out, struct jaco_err *err);
