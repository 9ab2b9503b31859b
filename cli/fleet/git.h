/* SPDX-License-Identifier: Apache-2.0
 *
 * git.h - the hooks of the repositories that jaco server git creates. */
#pragma once

#include "libjaco/base/err.h"

/* Embedded by contrib/embed. */
extern const char git_deploy_sh[], git_mounts_sh[];

/* Replace the hooks of all repositories on @host, unless its JACO is too old for them.  Errors: as
 * ssh_run(). */
int git_upgrade_hooks(const char *host, struct jaco_err *err);
