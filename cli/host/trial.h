/* SPDX-License-Identifier: Apache-2.0
 *
 * trial.h - tries for jaco doctor whether the container engine and the kernel work.
 *
 * The engine gets plain HTTP/1.0, since the command has no libcurl.  The kernel's network features
 * are tried in a network namespace that ends with the attempt. */
#pragma once

#include <jansson.h>
#include <linux/netlink.h>

#include "libjaco/base/err.h"

/* The JSON at @path of the engine at @socket_path, or NULL.  The caller releases it. */
json_t *trial_engine_get(const char *socket_path, const char *path);

/* Run a container that exits at once, from an image with only this machine's dynamic loader, and
 * remove both.  Errors: DOCKER_ERROR - the engine cannot start it; others - nothing is known. */
int trial_engine_run(const char *socket_path, struct jaco_err *err);

/* Send one request.  Returns 0 or -errno. */
int trial_kernel_ask(int family, const struct nlmsghdr *request);

/* Create an interface of @kind, such as "bridge", "veth" or "tun".  Returns 0 or -errno; -EPERM
 * means that the caller may not try. */
int trial_kernel_link(const char *kind);
