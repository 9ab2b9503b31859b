/* SPDX-License-Identifier: Apache-2.0
 *
 * passes.h - runs the walks of a sender (send.h) that the letters on its input ask for. */
#pragma once

#include "libjaco/base/err.h"

/* For a move:
 *   w  walk while the writers run, until little is left to copy
 *   l  the last walk, after the writers have stopped */
int passes_serve_move(int base, int in, int out, struct jaco_err *err);

/* For a standby.  It first sends the note ORIGIN, reads a description of the copy from @in, and
 * sends the note LOADED.  Each letter but a, t and c is then answered with a note (record.h):
 *   a  search all files for missed changes, while the writers run
 *   t  trust that search in the next l
 *   w  walk while the writers run: QUIET or WARM
 *   f  walk while they are frozen, and send nothing before the note: STILL, DISTURBED or OVERFLOW
 *   l  walk while none runs: STILL or DISTURBED
 *   c  make the receiver commit, with RECORD_END_LAST
 *   n  end the pass without a commit: DROPPED
 * @boot is for marks.h, and may be NULL. */
int passes_serve_standby(int base, int in, int out, const char *boot, struct jaco_err *err);

/* The same letters for a copy that starts empty, without the notes and the description before. */
int passes_serve_mirror(int base, int in, int out, struct jaco_err *err);
