/* SPDX-License-Identifier: Apache-2.0
 *
 * liveness.h - decides whether the reports of a node are current.  Pure over a view. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* Has @host stopped sending heartbeats?  If so, its last reports are stale. */
bool jaco_liveness_is_lost(const struct jaco_view *view, const char *host);
/* Is @host lost although its machine runs?  Its packets still arrive in the mesh then. */
bool jaco_liveness_is_blocked(const struct jaco_view *view, const char *host, int64_t now_ms);
/* Returns the report that @host publishes as @topic; NULL if there is none or @host is lost. */
const void *jaco_liveness_topic(const struct jaco_view *view, const char *host, const char *topic);
