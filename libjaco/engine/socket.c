/* SPDX-License-Identifier: Apache-2.0
 *
 * socket.c - chooses between the sockets of Docker and Podman. */
#include "libjaco/engine/engine.h"

#include <errno.h>
#include <unistd.h>

#include "libjaco/base/str.h"

#define DOCKER_SOCKET "/var/run/docker.sock"
#define PODMAN_SOCKET "/run/podman/podman.sock"

const char *engine_choose_socket(const char *path, const char *kind)
{
	return *path ? path : jaco_str_eq(kind, "podman") ? PODMAN_SOCKET : DOCKER_SOCKET;
}

/* An inaccessible socket may well exist, and its permission error is worth reporting. */
static bool socket_may_exist(const char *path)
{
	return access(path, F_OK) == 0 || errno == EACCES;
}

bool engine_try_other_socket(struct engine *engine, const char *path, const char *kind)
{
	const char *other =
		jaco_str_eq(engine_socket(engine), DOCKER_SOCKET) ? PODMAN_SOCKET : DOCKER_SOCKET;

	if (*path || !jaco_str_eq(kind, "auto") || !socket_may_exist(other))
		return false;
	engine_set_socket(engine, other);
	return true;
}
