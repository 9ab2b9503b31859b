/* SPDX-License-Identifier: Apache-2.0
 *
 * daemon_health.h - checks that the daemons of this node respond.  Publishes the unresponsive ones,
 * the faults of the others and of raftd itself, and errors in jacod.yaml, as
 * /obs/node/<host>/daemons. */
#pragma once

#include "daemons/raftd/node.h"

struct daemon_health;
struct relay;

/* Uses the connections of @relay.  @trouble (borrowed) is this node's problem, or "" if none. */
struct daemon_health *daemon_health_new(struct node *node, struct relay *relay,
					const struct jaco_err *trouble);
/* Publish the record again, after @trouble or the dashboard domain has changed. */
void daemon_health_publish(struct daemon_health *daemon_health);
/* Does @host report a problem? */
bool daemon_health_has_trouble(const struct node *node, const char *host);
/* Call before relay_free(). */
void daemon_health_free(struct daemon_health *daemon_health);

/* Does @host report that it receives no changes of the cluster's state? */
bool daemon_health_is_behind(const struct node *node, const char *host);
