/* SPDX-License-Identifier: Apache-2.0
 *
 * namespace.h - tracks containers that share the namespaces of another service's container
 * (network_mode, ipc and pid "service:x").
 *
 * A namespace lasts for one run of its owner.  So such a container is restarted when the owner is
 * restarted, and recreated when the owner is replaced. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

enum namespace_state {
	NAMESPACE_OK,          /* also if it shares nothing */
	NAMESPACE_NO_OWNER,    /* the owner is not running on this node */
	NAMESPACE_STALE,       /* the owner restarted after this container */
	NAMESPACE_WRONG_OWNER, /* it shares the namespaces of the wrong container */
};

/* The local slot of @service whose namespaces @slot shares or will share.  Prefers one that is
 * meant to keep running, then one with the same index.  NULL: none. */
struct slot *namespace_owner(const struct slot *slot, const char *service);

/* Does @service share the namespaces of another one? */
bool namespace_is_guest(const struct jaco_service *service);

/* @out_service: the owner's service, unless the result is NAMESPACE_OK; borrowed. */
enum namespace_state namespace_check(const struct slot *slot, const char **out_service);
