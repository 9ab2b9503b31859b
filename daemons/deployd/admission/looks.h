/* SPDX-License-Identifier: Apache-2.0
 *
 * looks.h - asks the nodes what they have now, since their reports may be older than the files.
 *
 * Admission is pure.  The first call for a fact only notes it, and admission_decide() ends with
 * ADMISSION_INQUIRE.  The same call in its next run has the answer. */
#pragma once

#include "daemons/deployd/admission/apply.h"
#include "libjaco/rules/rollback.h"

static inline bool looks_are_pending(const struct apply *apply)
{
	return apply->looks && apply->looks->n > apply->looks->n_answered;
}

/* Have the facts say what each node has at the new absolute paths, which no node reports yet. */
void looks_want_paths(const struct apply *apply);

/* Have the facts list the volumes that exist now. */
void looks_want_volumes(const struct apply *apply);

/* Data of the revision in force, or a part of it.  The last two are as in volume.peek, or NULL. */
struct looks_spot {
	const char *node, *place, *inner, *pattern;
};

/* Missing: @spot.place does not exist.  Unknown: the node has not answered, or cannot look. */
enum jaco_content looks_find(const struct apply *apply, struct looks_spot spot);

/* Does the running database @service of the revision in force accept this login? */
enum jaco_login looks_try_login(const struct apply *apply, const char *service, const char *user,
				const char *password);

/* False if no node has the image of @service, and a pull has failed.  @pin may be NULL. */
bool looks_find_image(const struct apply *apply, const struct jaco_service *service,
		      const struct wire_pin *pin);
