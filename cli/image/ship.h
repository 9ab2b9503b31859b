/* SPDX-License-Identifier: Apache-2.0
 *
 * ship.h - sends an image from the local engine to the cluster over the control connection.
 *
 * One node receives it; the other nodes copy it from there. */
#pragma once

#include "cli/command/cli.h"
#include "cli/stream/tar.h"

#define SHIP_ID_BYTES 128

struct ship_image {
	const char *engine;   /* the local engine: docker or podman */
	struct channel *from; /* if not NULL, read the archive from this session instead */
	/* If not NULL, this writes the archive instead.  It has only the last of @layers. */
	int (*write)(void *ctx, tar_write_fn *write, void *to, struct jaco_err *err);
	void *ctx;
	struct wire_strs layers;
	char id[SHIP_ID_BYTES];
	const char *name; /* the image's name in the cluster */
	const char *what; /* the name to show in messages */
};

/* The first local engine that responds: "docker" or "podman".  Errors: UNAVAILABLE. */
const char *ship_engine(struct jaco_err *err);

/* Set engine and id from the first engine that has image->name.  Errors: VALIDATION_FAILED. */
int ship_find(struct ship_image *image, struct jaco_err *err);

/* This machine's architecture, as container platforms spell it. */
const char *ship_local_arch(struct cli *cli);

struct ship_platform {
	const char *foreign; /* that of the nodes, such as "linux/arm64"; NULL: this machine's */
	const char *only;    /* an image for it is restricted to it; NULL: all nodes share one */
};

/* The platform that an image should have.  It is this machine's if any node has that. */
struct ship_platform ship_find_platform(struct cli *cli);

/* True if any node has an image called @name. */
bool ship_exists(struct cli *cli, const char *name);
/* True if any node has the image of @pin, under any name. */
bool ship_has_recorded(struct cli *cli, const struct wire_pin *pin);
/* True if an image called @name is newer than all images called @than. */
bool ship_is_newer(struct cli *cli, const char *name, const char *than);

/* Send and tag the image.  Returns 1 if it was sent, 0 if the node already had its content.
 * Errors: IMAGE_NOT_FOUND - the node lacks layers that image->write omits. */
int ship_send(struct cli *cli, const struct ship_image *image, struct jaco_err *err);
