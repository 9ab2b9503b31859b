/* SPDX-License-Identifier: Apache-2.0
 *
 * chat.h - builds the request body that the service behind a URL expects.
 *
 * Pure.  A message may quote a container's output, so its mentions and links are escaped.  Only
 * what could be markup changes, so that commands can still be copied. */
#pragma once

#include <jansson.h>

#include "libjaco/base/buf.h"

/* Append @text.  "@here" and "[label](url)" get a zero-width space.  So do "<!channel>" and
 * "<url|label>", unless they get HTML entities.  A bare URL stays: it shows where it leads. */
void chat_escape(struct jaco_buf *out, const char *text, bool use_entities);

/* The body for @url, which may be @event, a hook_call, after changes.  A string is plain text.
 * @origin is jaco_config_shown() of @url.  The caller owns the result. */
json_t *chat_body(const char *origin, const char *url, json_t *event);
