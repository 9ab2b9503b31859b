/* SPDX-License-Identifier: Apache-2.0
 *
 * db_helper.h - keeps an idle container in which the commands of a database's standby run.
 *
 * It has the image that the primary runs, the service's networks, and the copy or the original as
 * its data.  When the primary's image changes, the next container is started before the previous
 * one is removed.  Removing a container is also how its commands are killed.  Commits wait
 * for the server or receiver in a standby's container, so a new runtimed adopts that one. */
#pragma once

#include <limits.h>

#include "daemons/runtimed/decide/backoff.h"
#include "daemons/runtimed/standby/driver.h"

#define DB_FAILURES_MAX 3 /* in a row, until a promotion fails or a copy is broken */

struct db_helper;

struct db_container {
	struct db_helper *helper;
	struct once *once; /* NULL: none */
	char spec_hash[JACO_HASH_MAX + 1], content[JACO_IMAGE_MAX + 1];
	char mount[JACO_PATH_MAX + 1]; /* where it has the data */
};

/* Starts zeroed, except for the first two fields, and must not move. */
struct db_helper {
	struct standby *standby;
	bool has_original; /* instead of the copy */
	struct db_container containers[2];
	size_t current;
	bool is_alone;   /* no earlier container runs beside the current one */
	bool is_adopted; /* that one, from a previous runtimed: its commands may still run */
	struct backoff backoff;
	char problem[JACO_ERR_TEXT_MAX]; /* why a container does not start; "": no known reason */
};

/* True while @slot must be left alone, because its standby may still adopt it. */
bool db_helper_spares(const struct slot *slot);

/* Call this in every step.  Returns the id of the container once commands may run in it, else NULL.
 * With @may_update, the container is replaced if the primary has changed. */
const char *db_helper_keep(struct db_helper *helper, bool may_update);

/* Where that container has the data. */
const char *db_helper_mount(const struct db_helper *helper);

/* Its service, as the manifest has it; NULL if that is gone.  Valid until the pass ends. */
const struct jaco_service *db_helper_service(const struct db_helper *helper);

/* Remove the containers.  db_helper_keep() starts a new one. */
void db_helper_stop(struct db_helper *helper);

/* True while a helper of the service may run that nobody needs: one that is being removed, or one
 * of an earlier runtimed. */
bool db_helper_has_leftovers(const struct standby *standby);
