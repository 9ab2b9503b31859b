/* SPDX-License-Identifier: Apache-2.0
 *
 * chat.h - escapes the mentions and links in a message, which may quote a container's output.
 *
 * Pure.  A URL does not say which chat service it belongs to, so one form must be safe in all of
 * them.  Only what could be markup changes, so that commands can still be copied. */
#pragma once

#include "libjaco/base/buf.h"

/* Append @text.  "<!channel>" and "<url|label>" get HTML entities; "@here" and "[label](url)" get
 * a zero-width space.  A bare URL stays, since it shows where it leads. */
void chat_escape(struct jaco_buf *out, const char *text);
