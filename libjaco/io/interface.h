/* SPDX-License-Identifier: Apache-2.0
 *
 * interface.h - the private addresses of this machine, among which raftd chooses for 0.0.0.0. */
#pragma once

#include "libjaco/io/sock.h"

/* Is @name a bridge that an engine or a hypervisor made for its guests? */
bool jaco_interface_is_for_guests(const char *name);

/* Set the host of @addr to a private IPv4 address of this machine, or return false.  If they are
 * not NULL, it is on interface @only, and in one subnet with @near.  Bridges for guests and the
 * interface @mesh do not count. */
bool jaco_interface_find_private(const char *only, const struct jaco_addr *near, const char *mesh,
				 struct jaco_addr *addr);

/* Can a socket listen at @addr?  Also at one that no interface names, as 127.0.0.2. */
bool jaco_interface_can_bind(const struct jaco_addr *addr);
