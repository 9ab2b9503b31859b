/* SPDX-License-Identifier: Apache-2.0
 *
 * forwarding.h - the row of jaco doctor for the test packets that fwd-nft sends. */
#pragma once

#include "cli/commands.h"

#define FORWARDING_UNTESTED "forwarding is enabled; JACO has no container here to test it with"

/* Has the fwd-nft of this machine test the paths of its containers.  @view is that of this
 * machine's cluster. */
struct wire_doctor_row forwarding_test(struct cli *cli, const struct jaco_view *view);
