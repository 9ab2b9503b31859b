/* SPDX-License-Identifier: Apache-2.0
 *
 * sftp.h - obtains the SSH keys for backup storage on an SFTP server. */
#pragma once

#include "cli/command/cli.h"

#define SFTP_KEY   "SSH_KEY"         /* private key */
#define SFTP_HOSTS "SSH_KNOWN_HOSTS" /* lines of known_hosts */

/* Add a new key pair and the host keys of the server in @repository to @env, unless it has them.
 * The user confirms both.  @env must have room for two more pairs. */
int sftp_add_keys(struct cli *cli, const char *repository, struct wire_dict *env,
		  struct jaco_err *err);
