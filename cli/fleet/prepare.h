/* SPDX-License-Identifier: Apache-2.0
 *
 * prepare.h - installs and starts JACO on a machine that has only sshd.  Each step checks the
 * current state first, so a second run completes an interrupted one. */
#pragma once

#include "cli/fleet/fanout.h"
#include "cli/fleet/notes.h"
#include "cli/fleet/trust.h"

#define PACKAGES_MAX 16

struct prepare {
	const char *packages[PACKAGES_MAX]; /* packages built by contrib/package */
	size_t n_packages;
	const char *named_by; /* for hints: the option or command that takes a package */
	const char *configure; /* a script to run after the installation; or NULL */
	struct trust trust;
	bool is_public;     /* members use the addresses that ssh connects to */
	bool may_open;      /* the host's firewall may be changed */
	bool is_named;      /* the user named the package */
	bool may_downgrade; /* for prepare_upgrade() */
};

/* Find the packages at @path (a file or a directory) or, if it is NULL, in the default locations.
 * An installed command then also offers its own version.  Errors: VALIDATION_FAILED. */
int prepare_find_packages(struct cli *cli, const char *path, struct prepare *prepare,
			  struct jaco_err *err);

/* A fanout_fn; @ctx is a struct prepare.  Sets its result with member_set_result(). */
int prepare_host(struct cli *cli, const char *host, void *ctx, struct jaco_err *err);

/* Verify the package that prepare_upgrade() would install.  Returns 1, and fills @out_change, if it
 * would replace an installed version; else 0.  Errors: UPGRADE_VERIFICATION_FAILED. */
int prepare_check_upgrade(struct cli *cli, const char *host, const struct prepare *prepare,
			  struct notes_change *out_change, struct jaco_err *err);

/* Upgrade @host (NULL: this machine) if a package is newer than its version.
 * Errors: UPGRADE_VERIFICATION_FAILED; those of install_upgrade(). */
int prepare_upgrade(const char *host, const struct prepare *prepare, struct jaco_err *err);

/* A fanout_fn: switch this new server to an address of the family @ctx, "ipv4" or "ipv6".  Errors:
 * INTERNAL - it has no such address. */
int prepare_switch_family(struct cli *cli, const char *host, void *ctx, struct jaco_err *err);

/* A fanout_fn.  Errors: UNAVAILABLE - the cluster reports that this member does not serve requests,
 * for example because another program uses port 80.  With a true bool at @ctx, that one is
 * only a note. */
int prepare_check_serving(struct cli *cli, const char *host, void *ctx, struct jaco_err *err);

/* A fanout_fn: opens the ports that JACO needs in the firewall of @host. */
int prepare_open_firewall(struct cli *cli, const char *host, void *ctx, struct jaco_err *err);
