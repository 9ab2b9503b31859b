/* SPDX-License-Identifier: Apache-2.0
 *
 * helper.h - creates and removes a container without network that runtimed needs for itself. */
#pragma once

#include "libjaco/engine/engine.h"
#include "libjaco/engine/json_out.h"

/* The owner zeroes it, and sets @engine and @name. */
struct helper {
	struct engine *engine;
	char name[ENGINE_NAME_BYTES];
	struct engine_call *call; /* the owner keeps its own calls here too */
	json_t *request;
	bool makes_volumes; /* otherwise a missing one is an error */
	bool is_creating, is_unwanted;
	bool has_image; /* the empty image was just created */
	engine_done_fn *done;
	void *ctx;
};

/* Begin the request for a container of @image, which is made on demand if it is ENGINE_EMPTY_IMAGE.
 * With @cluster_id, listings include it.  Returns the request's HostConfig. */
json_t *helper_describe(struct helper *helper, const char *image, const char *cluster_id);

/* Add @volume to the request.  Returns its VolumeOptions. */
json_t *helper_mount(struct helper *helper, const char *volume, const char *target,
		     bool is_read_only);

void helper_create(struct helper *helper, engine_done_fn *done, void *ctx);

/* Remove the container at any stage, instead of any call in progress. */
void helper_remove(struct helper *helper, engine_done_fn *done, void *ctx);

/* Cancel any call and free the request.  The container stays. */
void helper_cancel(struct helper *helper);
