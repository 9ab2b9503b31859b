/* SPDX-License-Identifier: Apache-2.0
 *
 * standby.h - does this node's share of standbys, and publishes their state.
 *
 * It follows the records that name this node.  It creates and removes the volumes of a copy, gets
 * the images that a promotion will need, and puts promoted directories in place.  A driver
 * (driver.h) does the rest. */
#pragma once

struct runtimed;

void standby_open(struct runtimed *rt);

/* Call this in every pass. */
void standby_sweep(struct runtimed *rt);

/* Stop all work; the copies stay. */
void standby_stop_all(struct runtimed *rt);

void standby_close(struct runtimed *rt);
