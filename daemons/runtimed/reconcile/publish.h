/* SPDX-License-Identifier: Apache-2.0
 *
 * publish.h - publishes this node's observed records: one per replica, and one for the engine. */
#pragma once

struct runtimed;

void publish_replica(struct runtimed *rt, const char *id);
void publish_engine(struct runtimed *rt);

/* Withdraw the records of replicas that were removed while runtimed was down. */
void publish_sweep(struct runtimed *rt);

/* Update the daemon's status line. */
void publish_status(struct runtimed *rt);
