/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/reconcile/sockets.h"

#include <errno.h>
#include <unistd.h>

#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/str.h"

#define DOCKER_SOCKET "/var/run/docker.sock"
#define PODMAN_SOCKET "/run/podman/podman.sock"

const char *sockets_path(const struct jaco_config *config)
{
	if (config->engine_socket[0])
		return config->engine_socket;
	return jaco_str_eq(config->engine, "podman") ? PODMAN_SOCKET : DOCKER_SOCKET;
}

/* An inaccessible socket may well exist, and its permission error is worth reporting. */
static bool sockets_may_exist(const char *path)
{
	return access(path, F_OK) == 0 || errno == EACCES;
}

void sockets_try_other(struct runtimed *rt)
{
	const struct jaco_config *config = &rt->daemon->config;
	const char *other = jaco_str_eq(engine_socket(rt->engine), DOCKER_SOCKET) ? PODMAN_SOCKET
										  : DOCKER_SOCKET;

	if (!rt->was_engine_up && !config->engine_socket[0] &&
	    jaco_str_eq(config->engine, "auto") && sockets_may_exist(other))
		engine_set_socket(rt->engine, other);
}
