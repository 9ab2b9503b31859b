/* SPDX-License-Identifier: Apache-2.0
 *
 * image.h - holds the state of each image that the replicas of this node need, and calls imaged.
 *
 * Each image is pulled once, however many replicas wait for it.  While imaged is down, nothing is
 * looked up or pulled, and that is no failure. */
#pragma once

#include <sys/queue.h>

#include "daemons/runtimed/decide/backoff.h"
#include "daemons/runtimed/decide/plan.h"
#include "libjaco/engine/types.h"
#include "libjaco/io/life.h"
#include "libjaco/wire/rpc.h"

struct runtimed;

/* follow.h */
struct image_follow {
	struct jaco_pending *query;
	struct jaco_pending *rpc; /* reports a new image to the cluster */
	uint64_t asked;           /* the last apply that it was checked for */
	int64_t due_ms;           /* monotonic: the next check */
	unsigned n_failed;        /* failed checks in a row */
	char error[JACO_ERR_TEXT_MAX];
	char digest[ENGINE_ID_BYTES], id[ENGINE_ID_BYTES]; /* of the tag, at the last check */
	char baseline[ENGINE_ID_BYTES];                    /* the digest that it is compared with */
	uint64_t comparison; /* identifies the one that is in progress */
};

/* What its tag referred to in the registry, at the last check for an apply. */
struct image_tag {
	struct jaco_pending *query;
	char digest[ENGINE_ID_BYTES], id[ENGINE_ID_BYTES]; /* as in image_resolved */
	char baseline[ENGINE_ID_BYTES]; /* the digest that ran when it was checked; or "" */
	char compared[ENGINE_ID_BYTES]; /* the last digest that was compared with that one */
	bool is_update;                 /* they differ for this node's platform */
};

struct image {
	struct jaco_life life;
	TAILQ_ENTRY(image) entry;
	struct runtimed *rt;
	char name[JACO_IMAGE_MAX + 1];
	char platform[64];             /* "": the engine's own */
	char key[JACO_IMAGE_MAX + 66]; /* both */
	char id[ENGINE_ID_BYTES];      /* of a digest, on some node; "": unknown */
	uint64_t reported;             /* hash of what running replicas report about it */
	bool is_used;                  /* since the last sweep */

	enum plan_image presence;
	struct engine_image info;        /* while PRESENT: the fields of image_found */
	int64_t given_ms;                /* as for engine_pin_describe() */
	char here[ENGINE_ID_BYTES];      /* local reference; "": use @name */
	char foreign[ENGINE_TEXT_BYTES]; /* message if it is built for another platform */
	bool is_moving;                  /* imaged is pulling its tag for an apply */

	struct jaco_pending *look;
	bool is_answered;        /* @look has had an event */
	struct image_need *need; /* a pull; it stays open after a failure */
	struct jaco_timer rest;  /* armed: the last call has failed, and the next one waits */
	bool is_pulling;
	bool is_retry_wanted; /* requested again during the pull: retry at once on failure */
	int64_t pulled_ms;    /* monotonic; 0: not pulled by this process */
	char progress[128];
	struct backoff backoff;
	char error[JACO_ERR_TEXT_MAX];
	enum jaco_code error_code;
	enum jaco_faults_id error_fault;
	bool lacks_room; /* the last pull ran out of disk space */

	uint64_t asked; /* last apply for which @tag was checked */
	struct image_tag tag;
	struct image_follow follow;
};

/* Never NULL; borrowed.  The image is freed by the second full pass after its last use. */
struct image *image_get(struct runtimed *rt, const char *name, const char *platform);

/* Also find @image by @id, here and on other nodes: an image loses its digest when it is copied,
 * and in some stores when its tag moves.  Accepts NULL. */
void image_set_id(struct image *image, const char *id);

/* True while the image is being inspected, pulled or copied. */
bool image_is_busy(const struct image *image);

/* The reference to create a container from. */
const char *image_reference(const struct image *image);

/* What a revision records if the tag @name refers to @image.  The result borrows from both. */
struct wire_pin image_describe(const struct image *image, const char *name);

/* Ask for a pass after a change of @image.  It wakes only the slots that the change affects. */
void image_poke(struct image *image);

/* --- calls --- */

bool image_is_imaged_up(const struct runtimed *rt);

void image_inspect(struct image *image);

/* Pull from the registry if @policy allows it; otherwise, or on failure, copy from another node. */
void image_pull(struct image *image, enum jaco_pull_policy policy);

/* Call image.resolve. */
struct jaco_pending *image_resolve(struct runtimed *rt, const struct wire_image_resolve *req,
				   jaco_reply_fn *done, void *ctx);

/* The disk is full: have imaged remove unused images. */
void image_make_room(struct runtimed *rt);
bool image_is_making_room(const struct runtimed *rt);

/* --- reasons to look again --- */

/* A user changed a deployment that needs the image: reset its pull backoff, and inspect it again in
 * case it was removed. */
void image_retry_now(struct runtimed *rt, const char *name);

/* Creating a container failed because the image is missing: inspect it again. */
void image_is_gone(struct runtimed *rt, const char *name);

/* Inspect missing images again, which may have been built or loaded here.  Call periodically. */
void image_recheck_missing(struct runtimed *rt);

/* Call this before the visits of each pass.  It retries all failed pulls if a node has got an image
 * from a user, or has come or gone.  It also notices the tags that imaged has moved. */
void image_check_uploads(struct runtimed *rt);

/* Applies are ordered by their wall times.  One made while the clock was ahead must not count as
 * later than the new apply @asked, or no tag would be checked until that time. */
void image_forget_later_applies(struct runtimed *rt, uint64_t asked);

/* For obs_engine.image_came. */
uint64_t image_get_upload_time(const struct runtimed *rt);

/* Including failed ones. */
uint64_t image_count_pulls(const struct runtimed *rt);
