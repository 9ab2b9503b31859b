/* SPDX-License-Identifier: Apache-2.0
 *
 * redact.h - records without what may be secret in them: pure. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/base/buf.h"
#include "libjaco/wire/wire.h"

#define REDACTED "(redacted)"

/* The record @packed with both documents rendered anew: a value is replaced unless its row in
 * reach.def allows it.  Keys stay.  What cannot be read is left out whole. */
int redact_revision(const void *packed, size_t n, struct jaco_arena *arena, struct jaco_buf *out,
		    struct jaco_err *err);

/* The route @packed without the values of its headers, its password hashes and its queries. */
int redact_route(const void *packed, size_t n, struct jaco_arena *arena, struct jaco_buf *out,
		 struct jaco_err *err);

/* The event without the command of a registry login.  Of an exec, only the program is recorded. */
void redact_audit_event(struct wire_audit *audit, struct jaco_arena *arena);
int redact_audit(const void *packed, size_t n, struct jaco_arena *arena, struct jaco_buf *out,
		 struct jaco_err *err);

/* The deployment @packed without the message of its revision. */
int redact_deployment(const void *packed, size_t n, struct jaco_arena *arena, struct jaco_buf *out,
		      struct jaco_err *err);

/* The record @packed without the reason why something failed: it quotes what a container or its
 * health check said last.  States, codes and times stay. */
int redact_obs_replica(const void *packed, size_t n, struct jaco_arena *arena, struct jaco_buf *out,
		       struct jaco_err *err);
int redact_rollout(const void *packed, size_t n, struct jaco_arena *arena, struct jaco_buf *out,
		   struct jaco_err *err);
int redact_restart(const void *packed, size_t n, struct jaco_arena *arena, struct jaco_buf *out,
		   struct jaco_err *err);
int redact_operation(const void *packed, size_t n, struct jaco_arena *arena, struct jaco_buf *out,
		     struct jaco_err *err);
int redact_cron(const void *packed, size_t n, struct jaco_arena *arena, struct jaco_buf *out,
		struct jaco_err *err);

/* The record @packed without what hooks were told: it says how all deployments are, in the same
 * words. */
int redact_obs_hooks(const void *packed, size_t n, struct jaco_arena *arena, struct jaco_buf *out,
		     struct jaco_err *err);
