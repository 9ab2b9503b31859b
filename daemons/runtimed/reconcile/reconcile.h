/* SPDX-License-Identifier: Apache-2.0
 *
 * reconcile.h - runs one reconcile pass over all replicas of this node.  Idempotent. */
#pragma once

struct runtimed;

void reconcile(struct runtimed *rt);
