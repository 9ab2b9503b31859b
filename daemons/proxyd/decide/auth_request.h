/* SPDX-License-Identifier: Apache-2.0
 *
 * auth_request.h - writes the request to a login service, and reads the headers that it returns.
 *
 * Pure.  The request is a GET without a body.  It has the client's headers, and describes the
 * client's request in X-Forwarded-Method, -Proto, -Host, -Uri and -For, as Traefik and Caddy do. */
#pragma once

#include "daemons/proxyd/decide/forward.h"

/* Remove the fields from @head that only a login service may set, also if spelled with '_'.  Unless
 * it is @for_login, that includes credentials that the login service replaces. */
void auth_request_strip(struct http1_head *head, const struct route_auth *auth, bool for_login);

/* Write the request about @head, whose path is normalised, for the login service of @route. */
void auth_request_write(struct forward_out *out, const struct http1_head *head,
			const struct forward_client *client, const struct route *route);

/* An upper bound on what auth_request_write() writes for a head of @head_bytes. */
size_t auth_request_bound(size_t head_bytes, const struct route *route);

/* Returns the sign-in page of @auth for the request @head, from the heap.  NULL: there is none, or
 * the request is no visit of a browser, which alone can sign in. */
char *auth_request_sign_in(const struct http1_head *head, bool is_tls,
			   const struct route_auth *auth);

/* Turn @response into a redirect to @location if it is a 401 that names no way to log in.  It then
 * borrows from @location. */
void auth_request_redirect(struct http1_head *response, const char *location);

/* Write the field lines of the login service's @response that the application gets. */
void auth_request_put_copied(struct forward_out *out, const struct http1_head *response,
			     const struct route *route);

/* Write the Set-Cookie lines of @response. */
void auth_request_put_cookies(struct forward_out *out, const struct http1_head *response);

/* Add these lines to the application's @response, which then borrows from @lines. */
void auth_request_add_cookies(struct http1_head *response, const char *lines);
