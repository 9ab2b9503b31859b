/* SPDX-License-Identifier: Apache-2.0
 *
 * probe.h - sends health probes to containers. */
#pragma once

struct jaco_timer;
struct slot;

/* Send one probe; the result is stored in slot->r.health. */
void probe_send(struct slot *slot);

/* Arm slot->probe_timer for the next probe.  Unlike the slot's own timer, it causes no pass. */
void probe_schedule(struct slot *slot);

/* The callback of slot->probe_timer. */
void probe_on_due(struct jaco_timer *timer, void *ctx);

void probe_cancel(struct slot *slot);
