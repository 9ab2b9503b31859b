/* SPDX-License-Identifier: Apache-2.0
 *
 * net.h - the engine networks of this node's replicas: made before the first,
 * removed 60 s after their last replica - at once when the subnet is not this node's any more: it
 * may be given to another network or node by then. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* 1: ready; 0: being made, a pass follows; negative: DOCKER_ERROR with @err. */
int net_ensure(struct runtimed *rt, const char *deployment, const struct slot_lease *lease,
	       bool is_internal, struct jaco_err *err);

/* The engine has the network of @lease, or makes it: a container that names it may be made. */
bool net_is_coming(struct runtimed *rt, const char *deployment, const struct slot_lease *lease);

/* And it has it, so that the container may be started. */
bool net_is_ready(struct runtimed *rt, const char *deployment, const struct slot_lease *lease);

/* Can a container have the IPv6 address of @lease?  Not in a network that was made without. */
bool net_has_ipv6(struct runtimed *rt, const char *deployment, const struct slot_lease *lease);

/* The engine's name of a network that was ensured; borrowed until the pass ends. */
const char *net_engine_name(struct runtimed *rt, const char *deployment, const char *network);

/* It is in use.  A container that @is_over, like that of a finished job, keeps the network only as
 * long as this node has its subnet: another network may need those addresses. */
void net_use(struct runtimed *rt, const char *deployment, const char *network, bool is_over);

/* Known to the engine from an earlier life. */
void net_saw(struct runtimed *rt, const struct engine_network *network);

/* The engine came back or complained: look again before the next use. */
void net_forget_ready(struct runtimed *rt);

/* The same after a container failed to start.  A network that @err names is recreated if it has no
 * bridge. */
void net_note_start_error(struct runtimed *rt, const struct jaco_err *err);

/* End of a pass: start the linger of what nobody uses, remove what has lingered.  Returns when to
 * look again (monotonic), INT64_MAX for never. */
int64_t net_sweep(struct runtimed *rt, bool may_remove, int64_t now_ms);
