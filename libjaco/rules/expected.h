/* SPDX-License-Identifier: Apache-2.0
 *
 * expected.h - tells when a part of a deployment was backed up, and whether its data is in place.
 *
 * Pure over a view.  The record /expected/<deployment>/<part> outlives the deployment, so that its
 * backups can be offered to the next one. */
#pragma once

#include "libjaco/rules/copies.h"

/* A database, volume or host directory under backup:.  Borrowed from the view. */
struct jaco_expected {
	const struct jaco_view *view;
	const struct wire_deployment *deployment;
	const struct wire_service *job; /* that backs it up */
	const char *part;
	const struct wire_expected *record; /* NULL: it has never had a backup */
};

/* Iterate over the parts of @deployment, which may be NULL.  *@at starts at 0. */
bool jaco_expected_next(const struct jaco_view *view, const struct wire_deployment *deployment,
			size_t *at, struct jaco_expected *out);

/* False if @deployment does not back up @part. */
bool jaco_expected_find(const struct jaco_view *view, const char *deployment, const char *part,
			struct jaco_expected *out);

/* When its last complete backup ended, or up to when its log is saved; 0: neither is known. */
uint64_t jaco_expected_saved(const struct jaco_expected *one);

/* Does @service, which is no job, use data of the part? */
bool jaco_expected_is_used_by(const struct jaco_expected *one, const struct wire_service *service);

/* A user of the part for which jaco_standby_has_last_copy() holds; or NULL. */
const char *jaco_expected_find_on_standby(const struct jaco_expected *one);

/* The worst state of its data.  @out_node is where that data was; NULL: on an earlier server. */
enum jaco_copy_state jaco_expected_check(const struct jaco_expected *one, const char **out_node);

/* What the record should be now, beside @copies.  False: there should be none yet. */
bool jaco_expected_update(const struct jaco_expected *one, const struct jaco_copies *copies,
			  struct wire_expected *out);

/* Does the part have a backup, but none since its volumes were deleted?  @record may be NULL. */
bool jaco_expected_is_offered(const struct wire_expected *record);
