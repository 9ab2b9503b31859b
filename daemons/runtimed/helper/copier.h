/* SPDX-License-Identifier: Apache-2.0
 *
 * copier.h - runs jaco-copy or jaco-watchdog in a helper container that has some volumes.
 *
 * runtimed may not read volumes itself, and the engine's archives lose ACLs, extended attributes
 * and holes.  The container needs no registry: its image is empty, and the program and the C
 * library of this node are uploaded into it. */
#pragma once

#include "libjaco/engine/engine.h"

/* Of the containers' names.  Older versions clean up by them too, after an upgrade was undone. */
#define COPIER_PREFIX   "jaco-copy."
#define COPIER_WATCHDOG COPIER_PREFIX "watchdog."

struct copier;
struct runtimed;
struct wire_operation_volume;

struct copier_spec {
	bool is_sender;             /* the volumes are read-only then */
	bool is_freezer;            /* it has no volumes, and may trace the node's processes */
	bool is_watchdog;           /* jaco-watchdog, which may kill the node's processes */
	bool has_host_users;        /* the engine's userns-remap does not apply */
	const char *const *volumes; /* engine names, which must exist; or paths of the node */
	size_t n_volumes;           /* in the same order on both nodes */
	const char *writes_to;      /* a container whose mounts it also gets; may be NULL */
	const char *task;           /* instead of send or receive, see copy/main.c; may be NULL */
	struct jaco_strings args;   /* of @task */
};

struct copier_ops {
	/* copier_write() may be called from now on.  May be NULL. */
	void (*on_start)(void *ctx);
	void (*on_output)(void *ctx, const void *data, size_t n);
	/* Instead of on_output: each line, without its end.  Long ones are cut. */
	void (*on_line)(void *ctx, char *line);
	/* The program never ends by itself, except by an error.  Call copier_end() then. */
	void (*on_failure)(void *ctx, const struct jaco_err *err);
};

/* @spec is borrowed for this call, @ops until copier_end().  Callbacks come from the loop. */
struct copier *copier_begin(struct runtimed *rt, const struct copier_spec *spec,
			    const struct copier_ops *ops, void *ctx);

/* Does a service with userns_mode: host mount the original of one of @volumes?  A remapped helper
 * could neither read its private files nor give them their owners. */
bool copier_needs_host_users(const struct runtimed *rt, const char *deployment,
			     const struct wire_operation_volume *volumes, size_t n);

/* Write to the program's stdin.  Wait for copier_has_room() to bound the queue. */
void copier_write(struct copier *copier, const void *data, size_t n);
bool copier_has_room(const struct copier *copier);

/* Pause the output while the reader is slow. */
void copier_pause(struct copier *copier, bool on);

/* Remove the container; no callback follows.  Accepts NULL. */
void copier_end(struct copier *copier);

/* Like copier_end(), but leave the container to copier_on_listed(). */
void copier_forget(struct copier *copier);

/* True while a helper has mounted the engine's volume @name, which then must not be removed.
 * If the helper is still being created, the engine would create the volume again. */
bool copier_has_volume(const struct runtimed *rt, const char *name);

/* If @err begins with a path of a copier, replace its number with the name from @volumes. */
void copier_name_volume(struct jaco_err *err, const struct wire_operation_volume *volumes,
			size_t n);

/* Remove a listed container if it is a helper that a previous runtimed left. */
void copier_on_listed(struct runtimed *rt, const struct engine_container *c);
