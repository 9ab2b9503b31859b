/* SPDX-License-Identifier: Apache-2.0
 *
 * auth.h - identifies the client of a request and checks its Basic credentials (RFC 7617). */
#pragma once

#include "daemons/proxyd/client/hasher.h"
#include "daemons/proxyd/decide/route.h"

struct dispatch_request;

/* The client's address; behind a trusted proxy, the last one in X-Forwarded-For. */
struct jaco_netmatch_ip auth_client(const struct worker *worker,
				    const struct dispatch_request *req);

/* The same address as a key for per-client limits: a whole IPv6 /48 counts as one client. */
struct jaco_netmatch_ip auth_source(const struct worker *worker,
				    const struct dispatch_request *req);
struct jaco_netmatch_ip auth_site(struct jaco_netmatch_ip ip);

/* Check the request's user and password against @route.  An unknown user takes as long as a known
 * one. */
enum hasher_verdict auth_check(struct worker *worker, const struct dispatch_request *req,
			       const struct route *route);

/* Does the request carry route->password?  The application may have a user of the same name. */
enum hasher_verdict auth_check_password(struct worker *worker, const struct dispatch_request *req,
					const struct route *route);
