/* SPDX-License-Identifier: Apache-2.0
 *
 * redact.h - records without what may be secret in them: pure. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/base/buf.h"
#include "libjaco/wire/wire.h"

#define REDACTED "(redacted)"

/* Changes @record, which is the wire message that the function is named after. */
typedef void redact_fn(void *record, struct jaco_arena *arena);

/* Append to @out the message @packed, as @hide_secrets leaves it.  Errors: those of the codec. */
int redact_packed(redact_fn *hide_secrets, const struct jaco_desc *desc, struct wire_bin packed,
		  struct jaco_arena *arena, struct jaco_buf *out, struct jaco_err *err);

/* The record with both documents rendered anew: a value is replaced unless its row in
 * reach.def allows it.  Keys stay.  What cannot be read is left out whole. */
redact_fn redact_revision;

/* The route without the values of its headers, its password hashes and its queries. */
redact_fn redact_route;

/* The route without the hash of jaco password, which a copy has from another deployment. */
redact_fn redact_password;

/* The event without the command of a registry login.  Of an exec, only the program is recorded. */
redact_fn redact_audit;

/* The deployment without the message of its revision, and without the digests and ids of images. */
redact_fn redact_deployment;

/* The replica without the digests and ids of images. */
redact_fn redact_replica;

/* The record without the reason why something failed: it quotes what a container or its
 * health check said last.  Digests and ids of images go too.  States, codes and times stay. */
redact_fn redact_obs_replica;
redact_fn redact_rollout;
redact_fn redact_counter;
redact_fn redact_restart;
redact_fn redact_operation;
redact_fn redact_cron;

/* The record without what hooks were told: it says how all deployments are, in the same
 * words. */
redact_fn redact_obs_hooks;
