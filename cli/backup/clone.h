/* SPDX-License-Identifier: Apache-2.0
 *
 * clone.h - clones a service or an application into a separate deployment, with empty volumes and
 * without routes, ports, jobs or backups. */
#pragma once

#include "cli/volume/data.h"
#include "libjaco/model/manifest/service.h"

/* Errors: VALIDATION_FAILED - @name is not a valid deployment name; CONFLICT - the volumes of
 * an earlier deployment exist. */
int clone_check(struct cli *cli, const char *name, struct jaco_err *err);

/* Fills the volumes of a clone before it is created. */
struct clone_filler {
	const char *node; /* on which the clone then runs */
	/* @volume is the name in the clone's compose file, which replaces @mount. */
	int (*fill)(void *ctx, const struct jaco_mount *mount, const char *volume,
		    struct jaco_err *err);
	void *ctx;
};

/* The data that a clone is made for. */
struct clone_part {
	const char *service; /* that uses it; NULL: none does */
	const char *volume;  /* that gets its files; NULL: it is all data of @service */
	const char *path;    /* the directory that @volume stands for; or NULL */
	const char *target;  /* where @service then mounts that */
};

/* With one part, it has only that service.  With several, it has the whole application on an
 * internal network: a copy must not send mail or charge cards with the keys of its original. */
struct clone {
	const char *name;
	const struct wire_revision *revision;
	const struct jaco_manifest *manifest;
	const struct clone_part *parts;
	size_t n_parts;
	const struct clone_filler *filler; /* may be NULL */
};

/* Call after clone_check(). */
int clone_create(struct cli *cli, const struct clone *clone, struct jaco_err *err);

/* Is @name a clone into which nothing has been restored yet? */
bool clone_is_unused(struct cli *cli, const char *name);

/* Delete the deployment and its volumes; best effort. */
void clone_delete(struct cli *cli, const char *name);
