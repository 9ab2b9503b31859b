/* SPDX-License-Identifier: Apache-2.0
 *
 * prune.h - tracks the images that JACO pulled or received, and removes them when unused.
 *
 * An image that no stored revision or replica refers to is removed after a week, or at once when
 * disk space is low.  Images that others pulled, built or loaded are not tracked and never removed.
 * The engine refuses to remove an image that a container uses. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/engine/types.h"

struct runtimed;
struct engine_listed_image;
struct prune_job;

void prune_open(struct runtimed *rt);
void prune_close(struct runtimed *rt);

/* Track @image, which the engine did not have before JACO added it. */
void prune_track(struct runtimed *rt, const char *image);

/* Record that the tracked @image has the id @id.  @is_sent: by a user, instead of being fetched. */
void prune_set_id(struct runtimed *rt, const char *image, const char *id, bool is_sent);

/* Record that a registry has provided the id of the tracked @image. */
void prune_set_pulled(struct runtimed *rt, const char *image);

/* Did @info come from a registry?  With containerd's store, Docker tells that only since 29.2. */
bool prune_is_pulled(const struct runtimed *rt, const struct engine_image *info);

/* When a user has made the tag @image refer to @info; 0: at an unknown time; -1: JACO has. */
int64_t prune_find_given_ms(const struct runtimed *rt, const char *image,
			    const struct engine_image *info);

/* The local reference for @image: an id from an engine with another image store may differ here,
 * and the engine does not know the digest of an image from a backup. */
const char *prune_local_name(const struct runtimed *rt, const char *image);

/* Protect @image for a while: a user has sent it for an upcoming apply. */
void prune_expect(struct runtimed *rt, const char *image);

/* True while @image is being removed. */
bool prune_is_removing(const struct runtimed *rt, const char *image);

/* True if no replica and no kept revision uses @image.  May err towards false. */
bool prune_is_spare(const struct runtimed *rt, const struct engine_listed_image *image);

/* True if only earlier revisions use @image. */
bool prune_is_for_rollbacks(const struct runtimed *rt, const struct engine_listed_image *image);

bool prune_is_tracked(const struct runtimed *rt, const char *image);

/* The disk is full: remove unused images now or, if there are none, those of older revisions. */
void prune_make_room(struct runtimed *rt);

/* True while a prune job is running. */
bool prune_is_running(const struct runtimed *rt);

/* Whether an image that has been unused since @idle_ms is due for removal.  Pure. */
bool prune_is_due(int64_t idle_ms, int64_t now_ms, bool is_room_wanted);
