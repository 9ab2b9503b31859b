/* SPDX-License-Identifier: Apache-2.0
 *
 * forwarding.h - checks for jaco doctor that this machine forwards the packets of containers, and
 * keeps its IPv6 default route when it does. */
#pragma once

#include "cli/commands.h"
#include "libjaco/base/err.h"

#define FORWARDING_UNTESTED "forwarding is enabled; JACO has no container here to test it with"

#define FORWARDING_ENABLE                                                                          \
	"echo net.ipv4.ip_forward=1 >/etc/sysctl.d/zz-forward.conf && sysctl --system"

/* Does a file of sysctl.d(5) enable IPv4 forwarding? */
bool forwarding_is_set_at_boot(void);

/* Has the fwd-nft of this machine test the paths of its containers.  @view is that of this
 * machine's cluster. */
struct wire_doctor_row forwarding_test(struct cli *cli, const struct jaco_view *view);

/* Set accept_ra to 2, now and at boot, on every interface that needs it (libjaco/daemon/uplink.h).
 * Returns 0 also if none does.  Errors: INTERNAL - for example, the caller is not root. */
int forwarding_keep_ipv6_route(struct jaco_err *err);
