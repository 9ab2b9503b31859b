/* SPDX-License-Identifier: Apache-2.0
 *
 * install.h - verifies a package, sends it to a server and installs it there.  A NULL host is this
 * machine. */
#pragma once

#include "cli/fleet/trust.h"
#include "libjaco/base/digest.h"

/* The content is read once, so the bytes that were verified are the bytes that are installed. */
struct install_package {
	const char *name;
	struct jaco_buf content;
	char digest[JACO_SHA256_TEXT_BYTES];
};

/* embedded by contrib/embed */
extern const char install_keys_sh[];
extern const char install_preinst_sh[];
extern const char install_repack_sh[];
extern const char install_replace_sh[];
extern const char install_update_sh[];
extern const char install_upgrade_sh[];

/* Read the package @path and verify it.  Release @package->content afterwards, also on failure.
 * Errors: UPGRADE_VERIFICATION_FAILED; INTERNAL. */
int install_load(const char *path, const struct trust *trust, struct install_package *package,
		 struct jaco_err *err);

/* Install on a server that runs no workload yet, with Docker if it has no engine. */
int install_first(const char *host, const struct install_package *package, struct jaco_err *err);

/* Give the docker command of @host its plugin for BuildKit, if it needs one and apt has it.  A
 * failure is no error: only builds need the plugin, and they name it. */
void install_buildx(const char *host);

/* Wait for the end of an upgrade that an earlier command has started on @host. */
int install_await_upgrade(const char *host, struct jaco_err *err);

/* Replace the installed version, and wait until the server has kept or undone the change.
 * Errors: UPGRADE_FAILED - the text says which version is installed now; UNAVAILABLE - the
 * connection broke, and the server continues alone. */
int install_upgrade(const char *host, const struct install_package *package, struct jaco_err *err);
