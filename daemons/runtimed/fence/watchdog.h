/* SPDX-License-Identifier: Apache-2.0
 *
 * watchdog.h - keeps the fence (fence/fence.h) in force while runtimed or the engine cannot act.
 *
 * Each confirmation renews the container's permit (watchdog/permit.h).  jaco-watchdog kills those
 * whose permit has expired.  It runs in a container so that it outlives a stop of JACO. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call at every visit; renews or removes the permit. */
void watchdog_check(struct slot *slot, int64_t now_ms);

/* When the last confirmation of a previous runtimed expires, by its permit; 0: not known. */
int64_t watchdog_read_expiry_ms(const struct slot *slot, int64_t fence_ms);

/* True if @c is the helper of a previous runtimed, and must run until ours does. */
bool watchdog_spares(const struct runtimed *rt, const struct engine_container *c);

/* For jaco_daemon_spec: reports a helper that keeps failing. */
void watchdog_fault(void *self, struct jaco_err *out);

/* False while the start of @slot must wait for the watchdog, which could not be started any more
 * once the engine hangs.  A watchdog that fails otherwise blocks nothing. */
bool watchdog_allows_start(struct slot *slot);

/* Call with true before a start is sent, and with false once the engine has answered it. */
void watchdog_set_starting(struct slot *slot, bool is_starting);

/* Call before the plan; notices that the watchdog has killed the container. */
void watchdog_notice_kill(struct slot *slot);

/* Set, read and clear fence.is_paused.  A file keeps it for the next runtimed, which must not end
 * the pause of a person. */
int watchdog_note_pause(struct slot *slot, struct jaco_err *err);
void watchdog_recall_pause(struct slot *slot);
void watchdog_clear_pause(struct slot *slot);

/* Remove the files of a slot that ends. */
void watchdog_forget(struct slot *slot);
