/* SPDX-License-Identifier: Apache-2.0
 *
 * image.h - holds the state of each image that the replicas of this node need. */
#pragma once

#include <sys/queue.h>

#include "daemons/runtimed/decide/backoff.h"
#include "daemons/runtimed/decide/plan.h"
#include "libjaco/engine/engine.h"
#include "libjaco/io/life.h"
#include "libjaco/wire/rpc.h"

struct runtimed;
struct slot;

struct tag_query;

/* follow.h */
struct image_follow {
	struct tag_query *query;
	struct jaco_pending *rpc; /* reports a new image to the cluster */
	uint64_t asked;           /* the last apply that it was checked for */
	int64_t due_ms;           /* monotonic: the next check */
	unsigned n_failed;        /* failed checks in a row */
	char error[JACO_ERR_TEXT_MAX];
	char digest[ENGINE_ID_BYTES], id[ENGINE_ID_BYTES]; /* of the tag, at the last check */
	char baseline[ENGINE_ID_BYTES];                    /* the digest that it is compared with */
	uint64_t comparison; /* identifies the one that is in progress */
};

struct image {
	struct jaco_life life;
	TAILQ_ENTRY(image) entry;
	struct runtimed *rt;
	char name[JACO_IMAGE_MAX + 1];
	char platform[64]; /* "": the engine's own */
	char key[JACO_IMAGE_MAX + 66]; /* both */
	uint64_t reported;             /* hash of what running replicas report about it */
	enum plan_image presence;
	struct engine_image info;        /* while PRESENT */
	char foreign[ENGINE_TEXT_BYTES]; /* message if it is built for another platform */
	struct backoff backoff;
	struct backoff last_backoff; /* before the last pull, whose image may prove damaged */
	struct engine_call *call; /* inspect or pull */
	struct tag_query *tag;    /* tag check for an apply */
	struct image_follow follow;
	struct image_fetch *fetch; /* copy from another node */
	char id[ENGINE_ID_BYTES];   /* of a digest, on some node; "": unknown */
	bool is_by_id;              /* @fetch asks for that */
	bool is_update;             /* only the registry can answer this pull */
	char here[ENGINE_ID_BYTES]; /* local reference; "": use @name */
	bool was_absent;            /* when the current pull began */
	bool may_ask_registry;      /* the current pull may still try the registry */
	struct jaco_err refusal;    /* the registry's error in the current pull */
	struct jaco_pending *rpc;   /* fetches credentials */
	bool is_pulling;
	uint64_t asked;       /* last apply for which it was checked */
	char tag_digest[ENGINE_ID_BYTES], tag_id[ENGINE_ID_BYTES]; /* its answer; tag.h */
	char tag_baseline[ENGINE_ID_BYTES]; /* the digest that ran when it was checked; or "" */
	char tag_compared[ENGINE_ID_BYTES]; /* the last digest that was compared with that one */
	bool is_tag_update;                 /* they differ for this node's platform */
	bool is_fresh;        /* pulled, and not inspected since */
	bool is_retry_wanted; /* requested again during the pull: retry at once on failure */
	int64_t pulled_ms;    /* monotonic; 0: not pulled by this process */
	bool is_used;         /* since the last sweep */
	char error[JACO_ERR_TEXT_MAX];
	enum jaco_code error_code;
	enum jaco_faults_id error_fault;
	bool lacks_room;              /* the last pull ran out of disk space */
	char credential[JACO_IMAGE_MAX + 1]; /* key used for the last pull */
	uint64_t credential_hash;            /* of the whole credential */
	struct jaco_timer login;             /* polls for new credentials after a failed pull */
	char progress[128];
	uint64_t done_bytes, total_bytes;
};

/* Ask for a pass after a change of @image.  It wakes only the slots that the change affects. */
void image_poke(struct image *image);

/* True while the image is being inspected, pulled or copied. */
bool image_is_busy(const struct image *image);

/* The reference to create a container from. */
const char *image_reference(const struct image *image);

/* True if a replica of this node needs @name, which may be an id. */
bool image_is_known(const struct runtimed *rt, const char *name);

/* Creating a container failed because the image is missing: inspect it again. */
void image_is_gone(struct runtimed *rt, const char *name);

/* Other images were removed: retry at once the pulls that ran out of space. */
void image_has_room(struct runtimed *rt);

/* Retry all failed pulls at once if a node has got an image from a user, or has come or gone. */
void image_check_uploads(struct runtimed *rt);

/* Inspect missing images again, which may have been built or loaded here.  Call periodically. */
void image_recheck_missing(struct runtimed *rt);
