/* SPDX-License-Identifier: Apache-2.0
 *
 * inquiry.h - asks the nodes which images the tags of an apply refer to, and has some pulled.
 *
 * raftd calls its own control socket for that, since forward/spread.h serves callers. */
#pragma once

#include "daemons/raftd/admission/admission.h"
#include "daemons/raftd/raftd.h"

/* Fill the answers of @tags, in the arena of @call.  A node that is slow to list an image is left
 * out; a pull takes as long as it needs.  @done follows from the loop, unless the caller leaves. */
void inquiry_begin(struct raftd *raftd, struct jaco_call *call, struct admission_tags *tags,
		   void (*done)(void *ctx), void *ctx);
