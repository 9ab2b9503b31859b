/* SPDX-License-Identifier: Apache-2.0
 *
 * former_call.h - serves volume.former, and volume.send for the digests of a comparison. */
#pragma once

#include "daemons/runtimed/slot/state.h"

int former_call_send_digests(struct runtimed *rt, struct jaco_call *call,
			     const struct wire_volume_send *req, struct jaco_err *err);
