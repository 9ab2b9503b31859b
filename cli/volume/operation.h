/* SPDX-License-Identifier: Apache-2.0
 *
 * operation.h - submits operations on data, and follows them.  The cluster runs them, so the
 * command may be killed at any moment. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/wire/wire.h"

/* Submit @req, and set the deployment, id, kind and part of @out.  If the same request is running,
 * that one is returned; if another operation has the data, this waits for it.  If deployd has
 * questions, this asks them unless --yes is given. */
int operation_submit(struct cli *cli, const struct wire_operation_submit *req,
		     struct wire_operation *out, struct jaco_err *err);

/* Ask for the record that the promotion @req would get now.  Errors: those of a submit. */
int operation_plan(struct cli *cli, const struct wire_operation_submit *req,
		   struct wire_operation *out, struct jaco_err *err);

/* Show the progress of @n operations until each has switched or failed, and update their records.
 * Then wait up to @watch_ms (< 0: not at all) for their services to start.
 *
 * Errors: only those of following; see operation_check() for the outcome. */
int operation_follow(struct cli *cli, struct wire_operation *operations, size_t n, int64_t watch_ms,
		     struct jaco_err *err);

/* Follow a reset or an undo to its switch, and print the outcome.  Errors: operation_check(). */
int operation_finish(struct cli *cli, struct wire_operation *operation, struct jaco_err *err);

/* The outcome after operation_follow().  Errors: CONTAINER_EXITED - it failed. */
int operation_check(const struct wire_operation *operation, struct jaco_err *err);

/* Wait for the users of the data in other deployments.  One that fails is only a warning. */
void operation_await_guests(struct cli *cli, const struct wire_operation *operation, int64_t ms);

/* After the switch, wait up to @ms for the services of @operation, and then until the cluster has
 * kept the new data or has switched back.  Errors: those of wait_services(); CONTAINER_EXITED. */
int operation_await_services(struct cli *cli, struct wire_operation *operation, int64_t ms,
			     struct jaco_err *err);

/* The cluster would wait minutes for a @node that is lost.  Errors: UNAVAILABLE. */
int operation_check_reachable(struct cli *cli, const char *node, struct jaco_err *err);

/* "12.3 MB ", or "" if @operation has copied very little. */
const char *operation_amount(struct cli *cli, const struct wire_operation *operation);

/* Say where the data that @operation has replaced is kept, and how to return to it. */
void operation_say_previous(struct cli *cli, const struct wire_operation *operation);

/* After the restore of a directory's files: if its services do not use them, say so. */
void operation_say_unused(struct cli *cli, const struct wire_operation *operation);

/* For --detach: say that @operation runs, and how to follow it. */
void operation_say_detached(struct cli *cli, const struct wire_operation *operation);

/* Returns 1 with the operation of @kind on all of @part that has not switched or failed, else 0. */
int operation_find_pending(struct cli *cli, enum jaco_operation_kind kind, const char *deployment,
			   const char *part, struct wire_operation *out, struct jaco_err *err);

/* For --cancel: cancel the running operations of @kind on @ref, DEPLOYMENT[/PART] or NULL for all,
 * and dismiss the failed ones.  Errors: PATH_NOT_FOUND - there are none; CONFLICT - too late. */
int operation_cancel(struct cli *cli, enum jaco_operation_kind kind, const char *ref,
		     struct jaco_err *err);

/* Say what follows from an operation that may have lost writes; nothing for any other. */
void operation_say_loss(struct cli *cli, const struct wire_operation *operation);

/* Add a hint to @err on how to get back the data that a restore has replaced. */
int operation_hint_return(struct jaco_err *err);
