/* SPDX-License-Identifier: Apache-2.0
 *
 * old_proxy.h - keeps imported services in the engine network of the reverse proxy that served them
 * under docker compose, while that proxy runs.
 *
 * jaco import writes a record, old-proxy.DEPLOYMENT in the state directory:
 *
 *     {"proxy": CONTAINER, "services": {SERVICE: {"network": NAME, "aliases": [NAME, ...]}}}
 *
 * runtimed adds "created", that of the deployment, so that no later one of that name inherits it.
 * It is a file and not a key of the store, so that only root on this node can ask for it.  A
 * service joins only while it is a member of the shared network of the same name, so two
 * deployments that meet there are one scope already.  The packets never cross a bridge of JACO. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Connect the container of @slot if a record says so, and call @then, whatever the result.  For use
 * before a start: Traefik looks at a container only then. */
void old_proxy_before_start(struct slot *slot,
			    void (*then)(struct slot *slot, const struct jaco_err *err));

/* Report the services that the proxies reach. */
void old_proxy_fill(const struct runtimed *rt, struct wire_obs_engine *record,
		    struct jaco_arena *arena);
