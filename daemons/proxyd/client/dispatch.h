/* SPDX-License-Identifier: Apache-2.0
 *
 * dispatch.h - admits a request of any HTTP version, checks its password and starts its stream. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "daemons/proxyd/client/hasher.h"
#include "daemons/proxyd/decide/admit.h"
#include "daemons/proxyd/pass/stream.h"

struct worker;

struct dispatch_request {
	const struct http1_head *head;
	const struct jaco_netmatch_ip *ip, *peer; /* as in struct client */
	bool is_tls;
	bool is_trusted; /* the peer is a trusted proxy */
	bool is_h2;
	int fd; /* the client's socket */
	struct hasher_wait *wait;
};

/* ondemand_want() for a client at @ip. */
bool dispatch_want_certificate(struct worker *worker, const struct jaco_netmatch_ip *ip,
			       const char *name);

/* The verdict is valid until the next call.  NULL: call again once req->wait->fn is called. */
const struct admit_verdict *dispatch_admit(struct worker *worker,
					   const struct dispatch_request *req);

/* Start an admitted request; the caller sets ops, owner, slot, body and head_bytes in @start. */
void dispatch_begin(struct worker *worker, const struct dispatch_request *req,
		    const struct admit_verdict *verdict, struct stream_start *start);
