/* SPDX-License-Identifier: Apache-2.0
 *
 * deployd.h - takes the questions of raftd, and gives each to its handler. */
#pragma once

#include "daemons/deployd/state.h"

/* After jaco_daemon_subscribe(). */
void deployd_open(struct deployd *deployd, struct jaco_daemon *daemon);

/* Harmless for a zeroed daemon. */
void deployd_close(struct deployd *deployd);
#define deployd_cleanup deployd_close

/* jaco_daemon_spec.metrics */
void deployd_metrics(void *self, struct jaco_buf *out);

extern const struct jaco_service_row deployd_methods[];
