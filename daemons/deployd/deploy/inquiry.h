/* SPDX-License-Identifier: Apache-2.0
 *
 * inquiry.h - asks the nodes which images the tags of an apply refer to and what data they
 * have, and has some images pulled.
 *
 * raftd passes these calls on.  They have their own connection, whose end stops them. */
#pragma once

#include "daemons/deployd/admission/admission.h"
#include "daemons/deployd/state.h"

/* Fill the answers of @tags and @looks, in the arena of @call.  A node that is slow is left
 * out; a pull takes as long as it needs.  @done follows from the loop, unless the caller leaves. */
void inquiry_begin(struct deployd *deployd, struct jaco_call *call, struct admission_tags *tags,
		   struct admission_looks *looks, void (*done)(void *ctx), void *ctx);
