/* SPDX-License-Identifier: Apache-2.0
 *
 * space.h - reports how full the disks of the engine and of JACO are, and which of them run low.
 *
 * image/disk.h decides when one is too full for new containers. */
#pragma once

#include <sys/types.h>

#include "daemons/runtimed/slot/gauge.h"
#include "libjaco/base/buf.h"
#include "libjaco/wire/wire.h"

/* The directories of the engine, its volumes, containerd and JACO. */
#define SPACE_DISKS 4

struct runtimed;

struct space_disk {
	char path[JACO_PLACE_MAX + 1]; /* the mount point; "": none, or that of an earlier one */
	dev_t device;
	struct gauge bytes, inodes;
};

struct space {
	struct space_disk disks[SPACE_DISKS];
	struct wire_node_disk report[SPACE_DISKS]; /* it ignores small changes */
	size_t n_report;
	int64_t report_ms;  /* monotonic: no new numbers before that */
	int64_t copying_ms; /* monotonic: a temporary copy may exist until then */
};

/* Measure the disks.  @engine_dir is "" while it is unknown.  True: the report has changed. */
bool space_check(struct runtimed *rt, const char *engine_dir);

/* A copy of data is being written.  It raises no alarm, since it may be removed soon. */
void space_note_copy(struct runtimed *rt);

/* Fill @out from the last check, and return the number of disks.  It borrows from @space. */
size_t space_list(const struct space *space, struct wire_node_disk out[static SPACE_DISKS]);

void space_render(const struct space *space, struct jaco_buf *out);
