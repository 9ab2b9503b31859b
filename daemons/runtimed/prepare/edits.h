/* SPDX-License-Identifier: Apache-2.0
 *
 * edits.h - keeps what containers write to the text files that an apply has sent.
 *
 * The containers of a service on one node mount one file, as under docker compose.  Once they
 * change it, the cluster stores its content, and other nodes get that instead of the one that was
 * sent.  So the file outlives its node, and does not tie the service to it.  If two nodes change it
 * at once, the first to be stored wins. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

#define EDITS_DIR_BYTES 400

/* Has the files of all services of @deployment, each named by jaco_edits_name(). */
void edits_dir(const struct runtimed *rt, const char *deployment, char out[static EDITS_DIR_BYTES]);

/* Give the node the current version of the files of @slot, before its container is created.
 * The call is slot->rpc.  @then may be called from within this call. */
void edits_prepare(struct slot *slot, void (*then)(struct slot *slot, const struct jaco_err *err));

/* The target of a file of @slot that has grown too large for the cluster; or NULL. */
const char *edits_find_unsaved(const struct slot *slot);
