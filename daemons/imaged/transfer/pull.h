/* SPDX-License-Identifier: Apache-2.0
 *
 * pull.h - checks whether an image is present, and obtains it if it is not.
 *
 * The sources are, in order: a node that built it, its registry, any node.  Pulls of the same image
 * run one after the other, so the later ones find it present. */
#pragma once

#include "libjaco/engine/engine.h"

struct imaged;
struct pull;

enum pull_mode {
	PULL_LOOK,    /* do not obtain it */
	PULL_NODES,   /* if it is missing, and only from another node */
	PULL_MISSING, /* if it is missing */
	PULL_ALWAYS,  /* from its registry; if that fails and it is missing, from another node */
	PULL_UPDATE,  /* only from its registry */
};

/* All of it is copied.  Except for @image, NULL means none. */
struct pull_spec {
	enum pull_mode mode;
	const char *image;    /* name, digest or id */
	const char *platform; /* "os/arch" */
	/* Also find it by this id, here and on other nodes: an image loses its digest when it is
	 * copied, and in some stores when its tag moves. */
	const char *id;
	const char *local; /* of an earlier result */
};

struct pull_result {
	bool is_present;
	struct engine_image info;    /* empty if the engine does not describe what it has pulled */
	char local[ENGINE_ID_BYTES]; /* its reference in this engine; "": its name */
	struct jaco_err error;       /* for users; clear on success, and if a look finds nothing */
	struct jaco_err refusal;     /* the part of @error that the registry gave */
	enum jaco_faults_id fault;
	bool lacks_room;
	bool has_asked_registry;
	uint64_t credential; /* credential_hash() of that request */
};

typedef void pull_progress_fn(void *ctx, const char *text);
typedef void pull_fn(void *ctx, const struct pull_result *result);

/* @done is called once, from the loop, and then the pull is gone.  @on_progress may be NULL. */
struct pull *pull_begin(struct imaged *im, const struct pull_spec *spec,
			pull_progress_fn *on_progress, pull_fn *done, void *ctx);

/* No callback follows.  Accepts NULL. */
void pull_cancel(struct pull *pull);

/* Is a PULL_UPDATE of the tag @image in progress? */
bool pull_is_updating(const struct imaged *im, const char *image);

/* An attempt to reach the engine has ended.  Waiting pulls begin, or fail with @err. */
void pull_on_engine(struct imaged *im, const struct jaco_err *err);
