/* SPDX-License-Identifier: Apache-2.0
 *
 * keys.h - gives new servers the named SSH keys of the members. */
#pragma once

#include "cli/fleet/fanout.h"

/* The named keys that all responding @members have, for keys_copy().  A key that only some have may
 * be left from an incomplete removal, and is reported instead.  NULL: none responds. */
const char *keys_find_common(struct cli *cli, struct fanout_host *members, size_t n);

/* Add @keys to @host, and remove its other named keys.  A failure is a warning: it must not
 * block the replacement of a server. */
void keys_copy(struct cli *cli, const char *keys, const char *host);
