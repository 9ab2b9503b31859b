/* SPDX-License-Identifier: Apache-2.0
 *
 * permit.h - a node's permission to run a container that must never run twice.
 *
 * runtimed keeps one file for each in PERMIT_DIR, and the watchdog enforces them.  Both run on the
 * same machine, so a file is the bare struct.  The watchdog of the previous version reads it during
 * an upgrade: add members only at its end. */
#pragma once

#include <sys/types.h>

#include "libjaco/wire/wire.h"

#define PERMIT_DIR    "runtimed/permits" /* below the runtime directory */
#define PERMIT_SUFFIX ".permit"

/* Marks, named like the permit and then so. */
#define PERMIT_STARTING ".starting" /* by runtimed: the engine has not answered a start */
#define PERMIT_PAUSED   ".paused"   /* by runtimed: it has paused the container */
#define PERMIT_STOPPED  ".stopped"  /* by the watchdog, a link to the permit: it has sent SIGSTOP */
#define PERMIT_KILLED   ".killed"   /* by the watchdog: it has killed the container */

struct permit {
	int64_t confirmed_ms; /* monotonic: when the last confirmed read was sent */
	uint32_t fence_ms;
	uint32_t generation;
	char container[72];
	char host[64];
	char key[512]; /* of the replica's record */
};

enum permit_state {
	PERMIT_FRESH,
	PERMIT_OVERDUE, /* runtimed has missed a renewal */
	PERMIT_EXPIRED, /* runtimed would have killed the container by now */
};

/* True if @permit, of which @n bytes were read, is complete and names exactly one container. */
bool permit_is_valid(const struct permit *permit, ssize_t n);

/* After this long without a confirmation, runtimed stops a container. */
int64_t permit_stop_ms(int64_t fence_ms);

/* The longest grace period that it then gets. */
int64_t permit_grace_ms(int64_t fence_ms);

/* A permit from the future is from before a reboot, and has expired. */
enum permit_state permit_judge(const struct permit *permit, int64_t now_ms);

/* True if @got is a replica's record that has @generation run on @host.  @got may be NULL. */
bool permit_is_confirmed(const struct wire_got *got, uint32_t generation, const char *host);
