/* SPDX-License-Identifier: Apache-2.0
 *
 * proxy_step.h - the last step of an import: which sites still depend on the old proxy, and how to
 * stop it. */
#pragma once

#include "cli/import/proxy.h"

/* Name each site of @proxy that the cluster's routes do not serve alike.  Only if all its sites are
 * known, print how to stop it. */
void proxy_step_print(struct cli *cli, const struct proxy *proxy);
