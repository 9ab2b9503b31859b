/* SPDX-License-Identifier: Apache-2.0
 *
 * set_aside.h - names the files that a restart has taken out of a service with its old containers,
 * and the command that returns them. */
#pragma once

#include "cli/follow/await.h"

/* Starts zeroed. */
struct set_aside {
	struct wire_strs earlier; /* the archives from before the restart */
	bool has_begun;
};

/* Call with each @view while the restart of @what runs. */
void set_aside_watch(struct set_aside *aside, struct cli *cli, const struct jaco_view *view,
		     const struct wire_deployment_ref *what);

/* Call once all replicas are new.  It waits briefly for the removal of the old containers. */
void set_aside_tell(const struct set_aside *aside, struct await *await,
		    const struct wire_deployment_ref *what);

/* For a command that does not wait. */
void set_aside_announce(const struct cli *cli, const char *deployment);
