/* SPDX-License-Identifier: Apache-2.0
 *
 * sockets.h - chooses the socket of the container engine. */
#pragma once

struct jaco_config;
struct runtimed;

/* The socket to try first. */
const char *sockets_path(const struct jaco_config *config);

/* After a failed connection, switch between Docker and Podman.  Applies only with `engine: auto`,
 * and only until one of them has responded. */
void sockets_try_other(struct runtimed *rt);
