/* SPDX-License-Identifier: Apache-2.0
 *
 * holder.h - says who holds a volume or a host directory, for advice and for admission.  Pure.
 *
 * Data without a holder is unused.  A service may share its data with other deployments; nothing
 * may mount the data of another holder, since JACO itself writes and deletes it. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

enum jaco_holder_kind {
	JACO_HOLDER_NONE,
	JACO_HOLDER_SERVICE,   /* mounts it, also while stopped or asleep */
	JACO_HOLDER_STANDBY,   /* keeps its copy there, or is removing that */
	JACO_HOLDER_OPERATION, /* a restore, move or promotion that has not switched to it yet */
};

/* The texts are borrowed from the holder's record. */
struct jaco_holder {
	enum jaco_holder_kind kind;
	const char *deployment;
	const char *part; /* the service; of an operation, what the user named */
};

/* Does the record @msg hold @data, which is the engine name of a volume or an absolute path?
 * Records other than deployments, standbys and operations hold nothing. */
struct jaco_holder jaco_holder_of(const struct jaco_desc *desc, const void *msg, const char *data);

/* A holder of @data among the records of @view. */
struct jaco_holder jaco_holder_find(const struct jaco_view *view, const char *data);
