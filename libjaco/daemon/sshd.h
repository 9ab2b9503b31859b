/* SPDX-License-Identifier: Apache-2.0
 *
 * sshd.h - finds the addresses of this machine's SSH server, which JACO never listens on.
 *
 * They come from its configuration, not from its sockets: a port that is taken while sshd restarts
 * locks the administrator out. */
#pragma once

#include "libjaco/io/sock.h"

#define JACO_SSHD_MAX 32

struct jaco_sshd {
	struct jaco_addr v[JACO_SSHD_MAX]; /* 0.0.0.0: all addresses of both families */
	size_t n;
	size_t n_known; /* the first ones are certain; the others are only assumed */
};

/* Read sshd_config(5) and an enabled ssh.socket below @root ("" for this machine).
 * Without sshd the result is empty.  If a file cannot be read, it may move the port, so the
 * addresses are only assumed. */
void jaco_sshd_read(const char *root, struct jaco_sshd *out);

/* Add the addresses of the sshd_config text @config, which is modified.  Included files are
 * read below @root. */
void jaco_sshd_parse(const char *root, char *config, struct jaco_sshd *out);

/* Is it certain that a TCP listener on @addr would keep sshd from starting? */
bool jaco_sshd_conflicts(const struct jaco_sshd *sshd, const struct jaco_addr *addr);
