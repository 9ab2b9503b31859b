/* SPDX-License-Identifier: Apache-2.0
 *
 * hang.h - finds out whether a replica that lets a request wait hangs.
 *
 * A slow request or a long poll proves nothing.  If the replica also answers no other request for a
 * second, it gets a probe.  It hangs if that has no response either, and until any response
 * arrives.  The verdict is in the replica's outcome, where all workers see it.
 *
 * A probe costs a slow site as much as a visit, so each slow one doubles the pause before the
 * next. */
#pragma once

struct route;
struct upstream;

/* A request of @route waits for @upstream.  Cheap if the replica is already being watched. */
void hang_suspect(struct upstream *upstream, const struct route *route);
