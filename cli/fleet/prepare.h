/* SPDX-License-Identifier: Apache-2.0
 *
 * prepare.h - installs and starts JACO on a machine that has only sshd.  Each step checks the
 * current state first, so a second run completes an interrupted one. */
#pragma once

#include "cli/fleet/fanout.h"

#define PACKAGES_MAX 16

struct prepare {
	const char *packages[PACKAGES_MAX]; /* packages built by contrib/package */
	size_t n_packages;
	bool is_public;    /* members use the addresses that ssh connects to */
	bool may_open;     /* the host's firewall may be changed */
	bool must_upgrade; /* install the package on existing members too */
	bool is_named;     /* the user named the package, so allow a downgrade */
	bool has_installed; /* set by prepare_host(): it has begun to install a package */
};

extern const char prepare_repack_sh[]; /* embedded by contrib/embed */

/* Find the packages at @path (a file or a directory) or, if it is NULL, in the default locations.
 * An installed command then also offers its own version.  Errors: VALIDATION_FAILED. */
int prepare_find_packages(struct cli *cli, const char *path, struct prepare *prepare,
			  struct jaco_err *err);

/* A fanout_fn; @ctx is a struct prepare.  Sets its result with member_set_result(). */
int prepare_host(struct cli *cli, const char *host, void *ctx, struct jaco_err *err);

/* A fanout_fn: switch this new server to an address of the family @ctx, "ipv4" or "ipv6".  Errors:
 * INTERNAL - it has no such address. */
int prepare_switch_family(struct cli *cli, const char *host, void *ctx, struct jaco_err *err);

/* A fanout_fn.  Errors: UNAVAILABLE - the cluster reports that this member does not serve requests,
 * for example because another program uses port 80. */
int prepare_check_serving(struct cli *cli, const char *host, void *ctx, struct jaco_err *err);
