/* SPDX-License-Identifier: Apache-2.0
 *
 * delegation.h - checks the delegation of the public zone periodically, and publishes the result.
 *
 * Only the zone's name servers check.  dns/parent.h has the steps, and
 * libjaco/rules/delegation.h judges the result. */
#pragma once

#include "libjaco/daemon/daemon.h"

struct delegation {
	struct jaco_daemon *daemon;
	struct jaco_timer timer;
	struct parent *parent; /* NULL: this node does not check */
	struct exchange *exchange;
	uint64_t subject; /* hash of the zone, its serial and its name servers */
	uint64_t serial;
	unsigned n_checks, n_failures;
};

void delegation_init(struct delegation *delegation, struct jaco_daemon *daemon);
void delegation_fini(struct delegation *delegation);

/* Start or stop checking, after a change of the view. */
void delegation_follow(struct delegation *delegation);
