/* SPDX-License-Identifier: Apache-2.0
 *
 * choice.h - chooses the replica for a request, by sticky cookie or by the route's `balance`.
 *
 * Prefers healthy, untried replicas in the client's group (main or canary), then in the other. */
#pragma once

#include "daemons/proxyd/pass/stream.h"

#define CHOICE_COOKIE_BYTES 160

/* Read the request's balance key, sticky cookie, canary group and CORS origin. */
void choice_begin(struct stream *stream, const struct stream_start *start);

/* The route of @stream in the current table; NULL if it was removed or cannot take the request. */
const struct route *choice_find_current(const struct stream *stream);

/* Switch to the current route table: replicas may change between attempts. */
void choice_refresh(struct stream *stream);

/* Returns NULL if the route has no replica, or all have been tried. */
struct upstream *choice_of(struct stream *stream);

/* The Set-Cookie value for a sticky route; NULL if the client already has this cookie. */
const char *choice_cookie(const struct stream *stream, char out[static CHOICE_COOKIE_BYTES]);
