/* SPDX-License-Identifier: Apache-2.0
 *
 * state.h - all that deployd keeps.  It can be built again from raftd at any time. */
#pragma once

#include "libjaco/daemon/daemon.h"

struct refresh;

struct deployd {
	struct jaco_daemon *daemon;
	const struct wire_basis *basis; /* only while a callback of basis_await() runs */
	struct refresh *refresh;
	uint64_t n_decisions;
};
