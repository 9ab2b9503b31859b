/* SPDX-License-Identifier: Apache-2.0
 *
 * target.h - which cluster a command talks to: the control socket of this machine, or servers far
 * away.
 *
 * The first of these decides: --socket or --root; --server; --context; JACO_CONTEXT; JACO_SOCKET or
 * JACO_ROOT; the context in use; the control socket. */
#pragma once

#include "cli/command/cli.h"

/* Fill cli->remote when the servers are far away; cli->is_remote says so.  Who asks again after an
 * error has it again: no other cluster takes the place of the one that was named.
 * Errors: VALIDATION_FAILED - no CA, no token, no such context: nothing is ever sent unverified. */
int target_choose(struct cli *cli, struct jaco_err *err);
void target_fini(struct cli *cli);

/* For a command that connects through @transport, which checks no token.
 * Errors: VALIDATION_FAILED - --token or --token-file was given. */
int target_refuse_token(const struct cli *cli, const char *transport, struct jaco_err *err);
