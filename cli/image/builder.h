/* SPDX-License-Identifier: Apache-2.0
 *
 * builder.h - chooses the program that builds images on this machine, and bounds its cache. */
#pragma once

#include "libjaco/wire/wire.h"

enum builder_kind {
	BUILDER_PODMAN,
	BUILDER_BUILDX,
	BUILDER_BUILT_IN, /* the BuildKit client of Docker 20.10 */
	BUILDER_LEGACY,
};

struct builder {
	const char *engine; /* "docker" or "podman"; NULL: none is chosen yet */
	enum builder_kind kind;
	const char *plugin;    /* the path of buildx, if it was found */
	bool lacks_plugin;     /* which is why it is the legacy builder */
	bool lacks_bridge;     /* the engine has no default network */
	struct wire_dict made; /* the id of each image, by its platform and build: */
};

/* Prefer BuildKit, which may need DOCKER_BUILDKIT in our environment.  Errors: of ship_engine(). */
int builder_choose(struct builder *builder, struct jaco_arena *arena, struct jaco_err *err);

/* On a server, drop the least recently used parts of BuildKit's cache, until it has a tenth of the
 * engine's disk and 10 GB at most.  On other machines, the cache is the user's. */
void builder_trim_cache(const struct builder *builder);
