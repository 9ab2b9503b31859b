/* SPDX-License-Identifier: Apache-2.0
 *
 * feed_images.h - offers a backup job the images that a restored cluster could not pull.
 *
 * BACKUP_IMAGES lists them, one per line: "DEPLOYMENT NAME=ID PIPE".  Reading that pipe yields the
 * archive of the image.  Each pipe ends as in feed.h. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call this for every slot in every pass, after feed_check(). */
void feed_images_check(struct slot *slot);
