/* SPDX-License-Identifier: Apache-2.0
 *
 * trial_kernel.h - tries the kernel's network features for jaco doctor, in a network namespace that
 * ends with the attempt. */
#pragma once

#include <linux/netlink.h>

/* Send one request.  Returns 0 or -errno. */
int trial_kernel_ask(int family, const struct nlmsghdr *request);

/* Create an interface of @kind, such as "bridge", "veth" or "tun".  Returns 0 or -errno; -EPERM
 * means that the caller may not try. */
int trial_kernel_link(const char *kind);
