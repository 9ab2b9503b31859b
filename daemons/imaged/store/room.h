/* SPDX-License-Identifier: Apache-2.0
 *
 * room.h - monitors the disks that store images, so that pulls stop before running containers run
 * out of space. */
#pragma once

#include "libjaco/engine/room.h"

struct imaged;

void room_open(struct imaged *im);
void room_close(struct imaged *im);

/* Query the engine's data directory and image store in the background. */
void room_on_engine_up(struct imaged *im);

/* True until that query is answered, unless it has failed before. */
bool room_is_info_pending(const struct imaged *im);

/* A message for users if a disk is full now; else NULL. */
const char *room_find_full(struct imaged *im);

/* Check during a pull that running containers keep enough space.  Errors: IMAGE_PULL_FAILED. */
int room_need(struct imaged *im, struct jaco_err *err);

/* engine_room_is_tight() for these disks, now. */
bool room_is_tight(struct imaged *im);

/* Errors: CONFLICT - the engine's disk has no room for a copy of @bytes. */
int room_check_copy(const struct imaged *im, uint64_t bytes, struct jaco_err *err);
