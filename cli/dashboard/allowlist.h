/* SPDX-License-Identifier: Apache-2.0
 *
 * allowlist.h - lists the commands that the page may run.  None names a file of the machine that
 * runs it.  The cluster checks the user's rights, as for a typed command.  Pure. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

/* @words: an array of the arguments of jaco(1); any other value is refused. */
bool allowlist_has(const json_t *words);
