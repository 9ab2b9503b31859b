/* SPDX-License-Identifier: Apache-2.0
 *
 * admit.h - decides whether a parsed request goes to a replica or is answered by proxyd.
 *
 * Pure.  The checks, in order: ACME challenge (200), unknown host or path (404), HTTPS redirect
 * (308), client networks (403), a login without a certificate (503), rate limit (429), the routes
 * of the path's other readings (400 or 429), CORS preflight (200), credentials (401, or 429 if too
 * many checks wait for one address), maintenance (503), redirect, body size (413), a sleeping
 * service that the route may not wake (200).  Password checks are slow, so the caller runs them
 * and passes the result to admit_login(). */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/proxyd/decide/answer.h"
#include "daemons/proxyd/decide/http1.h"
#include "libjaco/model/netmatch.h"
#include "daemons/proxyd/decide/route.h"

#define ADMIT_FIELDS_BYTES (20 * 1024)

struct admit_request {
	const struct route_table *table;
	const struct http1_head *head;
	const struct jaco_netmatch_ip *ip;
	const struct jaco_netmatch_ip *peer; /* of the connection; a PROXY header changes @ip */
	bool is_tls;
	uint16_t https_port; /* for the redirect; 0: no HTTPS */
	bool (*has_certificate)(const void *store, const char *host);
	const void *store;
	bool (*is_within_rate)(const void *rate_ctx, const struct route *route);
	const void *rate_ctx;
	char *scratch;         /* HTTP1_HEAD_MAX bytes; match.rest may point into it */
};

enum admit_step {
	ADMIT_PASS,   /* forward to a replica of match.route */
	ADMIT_LOGIN,  /* check the credentials, then call admit_login() */
	ADMIT_ANSWER, /* respond with @answer */
};

struct admit_verdict {
	enum admit_step step;
	struct answer answer;
	struct route_match match;
	bool has_password;               /* for forward_client; the caller sets it */
	char fields[ADMIT_FIELDS_BYTES]; /* storage for answer.fields */
};

enum admit_login { ADMIT_RIGHT, ADMIT_WRONG, ADMIT_BUSY };

void admit(const struct admit_request *req, struct admit_verdict *verdict);

/* Continue after ADMIT_LOGIN with the result of the password check. */
void admit_login(const struct admit_request *req, enum admit_login login,
		 struct admit_verdict *verdict);

/* Does the client at @ip need no login on @route, which has `auth`?  @peer is the other end of the
 * connection: the client itself, or the trusted proxy that reports @ip. */
bool admit_is_exempt(const struct route_table *table, const struct route *route,
		     const struct jaco_netmatch_ip *peer, const struct jaco_netmatch_ip *ip);
