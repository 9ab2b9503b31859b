/* SPDX-License-Identifier: Apache-2.0
 *
 * notes.h - shows the release notes before an upgrade changes a server, or refuses that upgrade.
 *
 * The newer of the two versions knows what lies between them, and may be newer than this command.
 * So its contrib/deb/preinst decides, on the server. */
#pragma once

#include "cli/fleet/trust.h"

struct notes_change {
	const char *host;      /* NULL: this machine */
	const char *installed; /* its version */
	const char *package;   /* the path of the one that it gets */
};

/* Print the notes for the @n @changes, each text once.  If there are any, ask on a terminal.
 * Errors: VALIDATION_FAILED - names the release to install first; CONFLICT - the user has declined;
 * those of install_load() and ssh_run(). */
int notes_confirm(struct cli *cli, const struct notes_change *changes, size_t n,
		  const struct trust *trust, struct jaco_err *err);
