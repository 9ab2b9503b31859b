/* SPDX-License-Identifier: Apache-2.0
 *
 * redact.h - records without what may be secret in them: pure. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/base/buf.h"
#include "libjaco/wire/wire.h"

#define REDACTED "(redacted)"

/* The record @packed with both documents rendered anew: values of environments, build arguments,
 * labels, annotations and headers, commands, inline contents, options of drivers, password hashes
 * and everything below x-... are replaced; the names of what is a name and a value stay.  What
 * cannot be read is left out whole. */
int redact_revision(const void *packed, size_t n, struct jaco_arena *arena, struct jaco_buf *out,
		    struct jaco_err *err);

/* The route @packed without the values of its headers and without its password hashes. */
int redact_route(const void *packed, size_t n, struct jaco_arena *arena, struct jaco_buf *out,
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
