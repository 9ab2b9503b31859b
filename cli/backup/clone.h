/* SPDX-License-Identifier: Apache-2.0
 *
 * clone.h - clones one service into a separate deployment, with empty volumes and without routes,
 * ports, jobs or backups. */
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

/* Call after clone_check().  @service belongs to @revision.  @filler may be NULL. */
int clone_create(struct cli *cli, const struct jaco_service *service,
		 const struct wire_revision *revision, const char *name,
		 const struct clone_filler *filler, struct jaco_err *err);

/* Is @name a clone into which nothing has been restored yet? */
bool clone_is_unused(struct cli *cli, const char *name);

/* Delete the deployment and its volumes; best effort. */
void clone_delete(struct cli *cli, const char *name);
