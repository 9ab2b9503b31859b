/* SPDX-License-Identifier: Apache-2.0
 *
 * requests.h - publishes the ledger as /obs/node/<host>/requests, and runs the connect checks.
 *
 * Belongs to the control thread.  The record follows within two seconds while a replica is new or
 * something fails, and within fifteen otherwise.  Without traffic it does not change. */
#pragma once

#include "daemons/proxyd/control/backends.h"
#include "daemons/proxyd/control/proxy.h"
#include "libjaco/daemon/daemon.h"

struct requests {
	struct jaco_daemon *daemon; /* NULL: not open */
	const struct proxy *proxy;
	struct ledger *ledger;
	const struct backends *backends;
	struct jaco_timer tick;
	uint64_t table;       /* generation at the last requests_follow() */
	int64_t published_ms; /* monotonic */
	int64_t offset_ms;    /* wall clock minus monotonic clock */
	bool was_urgent;      /* at the last publication */
};

void requests_open(struct requests *requests, struct jaco_daemon *daemon, struct proxy *proxy,
		   const struct backends *backends);
void requests_close(struct requests *requests);

/* Call after each pass over the view, once this process is the one that publishes. */
void requests_follow(struct requests *requests, const struct tls_store *store);
