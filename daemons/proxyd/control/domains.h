/* SPDX-License-Identifier: Apache-2.0
 *
 * domains.h - stores the customer domains that the application allows, so that jaco-certd requests
 * certificates for them.
 *
 * Belongs to the control thread.  The application is asked again before a certificate is renewed,
 * and a domain that it no longer allows is deleted. */
#pragma once

#include "daemons/proxyd/pass/ondemand.h"
#include "libjaco/daemon/daemon.h"

struct worker;

struct domains {
	struct jaco_daemon *daemon; /* NULL: not open */
	struct ondemand *ondemand;
	struct worker *worker; /* runs the periodic queries */
	struct jaco_io io;
	struct jaco_timer review, repeat;
	struct ondemand_failure failure;
	struct jaco_pending *txn; /* one answer is written at a time */
};

void domains_open(struct domains *domains, struct jaco_daemon *daemon, struct ondemand *ondemand,
		  struct worker *worker);
void domains_close(struct domains *domains);

/* Set @out if the application fails to answer. */
void domains_find_fault(const struct domains *domains, struct jaco_err *out);
