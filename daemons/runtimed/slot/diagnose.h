/* SPDX-License-Identifier: Apache-2.0
 *
 * diagnose.h - examines a container while its deployment fails requests, or it fails its checks.
 *
 * It finds what the container listens on, which of its disks are full or read-only, and its last
 * error lines.  libjaco/status/explain/explain_cause.c draws the conclusions. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* The findings for the slot's record, or NULL.  Borrowed until the next visit. */
struct wire_diagnosis *diagnose_findings(const struct slot *slot);

/* False if the engine numbers processes in another namespace, or the process has ended. */
bool diagnose_has_process(const struct slot *slot);

/* False if they cannot be read, or not all. */
bool diagnose_list_listeners(const struct slot *slot, struct procfs_listeners *out);

/* Is its TCP @port known to be open? */
bool diagnose_is_listening(const struct slot *slot, unsigned port);

/* A probe of @port failed: write what the container listens on instead.  NONE: nothing to say. */
enum jaco_faults_id diagnose_port(const struct slot *slot, unsigned port, char *out, size_t size);

/* The container's TCP or UDP sockets of both families, as proc(5) lists them, for jaco_free().
 * NULL if they cannot be read, or some that receive may be missing. */
char *diagnose_read_sockets(const struct slot *slot, bool is_udp);

/* Drop the findings, and cancel what is in progress. */
void diagnose_end(struct slot *slot);
