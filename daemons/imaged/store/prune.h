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
#include <sys/queue.h>

#include "libjaco/engine/pin.h"

#define PRUNE_LIST "images.json" /* in the cache directory */

struct imaged;
struct engine_listed_image;

/* Protects an image while a call needs it.  The names are borrowed, and may be NULL. */
struct prune_hold {
	LIST_ENTRY(prune_hold) entry;
	const char *names[3];
	void (*on_room)(
		void *ctx); /* other images were removed; may release this hold, or be NULL */
	void *ctx;
};

void prune_open(struct imaged *im);
void prune_close(struct imaged *im);

void prune_hold(struct imaged *im, struct prune_hold *hold);
void prune_release(struct prune_hold *hold);

/* Track @image, which the engine did not have before JACO added it. */
void prune_track(struct imaged *im, const char *image);

/* Record that the tracked @image has the id @id.  @is_sent: by a user, instead of being fetched. */
void prune_set_id(struct imaged *im, const char *image, const char *id, bool is_sent);

/* Record that a registry has provided the id of the tracked @image. */
void prune_set_pulled(struct imaged *im, const char *image);

/* Did @info come from a registry?  With containerd's store, Docker tells that only since 29.2. */
bool prune_is_pulled(const struct imaged *im, const struct engine_image *info);

/* When a user has made the tag @image refer to @info; 0: at an unknown time; -1: JACO has. */
int64_t prune_find_given_ms(const struct imaged *im, const char *image,
			    const struct engine_image *info);

/* engine_pin_describe() with that time. */
struct wire_pin prune_describe_pin(const struct imaged *im, const char *image,
				   const struct engine_image *info);

/* The local reference for @image: an id from an engine with another image store may differ here,
 * and the engine does not know the digest of an image from a backup. */
const char *prune_local_name(const struct imaged *im, const char *image);

/* Protect @image for a while: a user has sent it for an upcoming apply. */
void prune_expect(struct imaged *im, const char *image);

/* True while @image is being removed. */
bool prune_is_removing(const struct imaged *im, const char *image);

/* True if no replica and no kept revision uses @image.  May err towards false. */
bool prune_is_spare(const struct imaged *im, const struct engine_listed_image *image);

/* True if only earlier revisions use @image. */
bool prune_is_for_rollbacks(const struct imaged *im, const struct engine_listed_image *image);

bool prune_is_tracked(const struct imaged *im, const char *image);

/* The disk is full: remove unused images now or, if there are none, those of older revisions. */
void prune_make_room(struct imaged *im);

/* Whether an image that has been unused since @idle_ms is due for removal.  Pure. */
bool prune_is_due(int64_t idle_ms, int64_t now_ms, bool is_room_wanted);
