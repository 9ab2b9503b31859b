/* SPDX-License-Identifier: Apache-2.0
 *
 * origin.h - decides whether a restored cluster could pull a recorded image again.
 *
 * A private registry may delete an image soon after its tag has moved, and one in the cluster is
 * lost with it.  Public registries keep old digests, so only their refusal counts. */
#pragma once

struct runtimed;

enum origin_verdict {
	ORIGIN_PENDING, /* the registry is being asked: call again soon */
	ORIGIN_UNKNOWN, /* it has never answered */
	ORIGIN_SAFE,
	ORIGIN_UNSAFE,
};

/* For the image @content, "repository@digest", of @name, which is a tag or that digest.  The answer
 * is kept for 12 hours, and after that for as long as the registry gives no other. */
enum origin_verdict origin_check(struct runtimed *rt, const char *name, const char *content);
