/* SPDX-License-Identifier: Apache-2.0
 *
 * pg_helper.h - keeps an idle container in which the commands of a PostgreSQL standby run.
 *
 * It has the image that the primary runs, the service's networks, and the copy or the original as
 * its data.  When the primary's image changes, the next container is started before the previous
 * one is removed.  Removing a container is also how its commands are killed.  Commits wait
 * for the server in a standby's container, so a new runtimed adopts that one. */
#pragma once

#include <limits.h>

#include "daemons/runtimed/decide/backoff.h"
#include "daemons/runtimed/standby/driver.h"

struct pg_helper;

struct pg_container {
	struct pg_helper *helper;
	struct once *once; /* NULL: none */
	char spec_hash[JACO_HASH_MAX + 1], content[JACO_IMAGE_MAX + 1];
	char mount[JACO_PATH_MAX + 1]; /* where it has the data */
};

/* Starts zeroed, except for the first two fields, and must not move. */
struct pg_helper {
	struct standby *standby;
	bool has_original; /* instead of the copy */
	struct pg_container containers[2];
	size_t current;
	bool is_alone; /* no earlier container runs beside the current one */
	bool is_adopted; /* that one, from a previous runtimed: its commands may still run */
	struct backoff backoff;
	char problem[JACO_ERR_TEXT_MAX]; /* why a container does not start; "": no known reason */
};

/* True while @slot must be left alone, because its standby may still adopt it. */
bool pg_helper_spares(const struct slot *slot);

/* Call this in every step.  Returns the id of the container once commands may run in it, else NULL.
 * With @may_update, the container is replaced if the primary has changed. */
const char *pg_helper_keep(struct pg_helper *helper, bool may_update);

/* Where that container has the data. */
const char *pg_helper_mount(const struct pg_helper *helper);

/* Remove the containers.  pg_helper_keep() starts a new one. */
void pg_helper_stop(struct pg_helper *helper);

/* True while a helper of the service may run that nobody needs: one that is being removed, or one
 * of an earlier runtimed. */
bool pg_helper_has_leftovers(const struct standby *standby);
