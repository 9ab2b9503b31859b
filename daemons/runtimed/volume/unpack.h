/* SPDX-License-Identifier: Apache-2.0
 *
 * unpack.h - unpacks the images that carry mounted files into volumes, which containers mount
 * read-only.
 *
 * Only the newest engines can mount an image.  All replicas of a node share one volume per image.
 * It is only a cache: one that no container mounts is unpacked again after a restart, because it
 * may be incomplete. */
#pragma once

#include "daemons/runtimed/image/sent.h"
#include "daemons/runtimed/slot/slot.h"

#define UNPACK_PREFIX "jaco-files." /* of the volumes; outside the names of deployments */

/* The complete volume with the files of @image.  Otherwise NULL: fill @out and, if @may_start, do
 * the next step.  Call this in every pass until then. */
const char *unpack_volume(struct runtimed *rt, const char *image, bool may_start,
			  struct sent_wait *out);

/* The same for all mounts of @slot's service. */
bool unpack_is_ready(const struct slot *slot, bool may_start, struct sent_wait *out);

/* @service with those volumes in the place of the images.  NULL if one is not ready. */
const struct jaco_service *unpack_mounted(const struct runtimed *rt,
					  const struct jaco_service *service,
					  struct jaco_arena *arena);

/* A container could not be created, so check again that the volumes exist. */
void unpack_doubt(struct runtimed *rt);

/* The engine has the volume @name, which begins with UNPACK_PREFIX. */
void unpack_on_listed(struct runtimed *rt, const char *name);
