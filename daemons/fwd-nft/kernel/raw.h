/* SPDX-License-Identifier: Apache-2.0
 *
 * raw.h - captures and forges TCP segments, with CAP_NET_RAW (packet(7), raw(7)). */
#pragma once

#include "daemons/fwd-nft/kernel/segment.h"

/* Returns a non-blocking socket that receives the IP packets of all interfaces to one of
 * @targets, before any translation of those from containers.  It may receive others too. */
int raw_open_capture(const struct jaco_netmatch_ip *targets, size_t n, struct jaco_err *err);

/* Send a segment to the source of @flow, as if its target had.  @seq is in network order. */
int raw_answer(const struct segment_flow *flow, uint8_t flags, uint32_t seq, struct jaco_err *err);
