/* SPDX-License-Identifier: Apache-2.0
 *
 * sudo.h - keeps the passwords that sudo(8) needs on servers, in memory, until the command ends.
 *
 * A password reaches sudo on its standard input, before the input of the script.  So it is in no
 * argument, variable or file, and only servers whose sudo asks for one receive it. */
#pragma once

#include <stdbool.h>

#include "libjaco/base/buf.h"

/* Does sudo on @host accept the password on the first line of @input? */
typedef bool sudo_try_fn(const char *host, const struct jaco_buf *input);

/* Find the password for @host: that of the previous server, or else one that the user types.  It
 * does so once for each host.  False: there is none. */
bool sudo_learn(const char *host, sudo_try_fn *try);

/* Has sudo_learn() been called for @host, with any result? */
bool sudo_was_asked(const char *host);

/* For a child process, which must not share the terminal with others. */
void sudo_stop_prompting(void);

/* The sh script that runs the shell command $0 as root on @host, if its input begins with what this
 * appends to @input.  NULL: no password is known. */
const char *sudo_prepare(const char *host, struct jaco_buf *input);
