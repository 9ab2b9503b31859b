/* SPDX-License-Identifier: Apache-2.0
 *
 * quote.h - masks secrets in what runtimed repeats of a container's output or an engine's error.
 *
 * Such text reaches alarms, hooks and the logs of pipelines.  It passes through here before it is
 * shortened, since a part of a secret could no longer be recognized. */
#pragma once

#include "daemons/runtimed/decide/last_output.h"
#include "libjaco/base/buf.h"

struct runtimed;

/* Mask the secrets of @deployment in @text, or with NULL those of all deployments on this node. */
void quote_mask(struct runtimed *rt, const char *deployment, char *text);

/* The @n bytes of @text after quote_mask(), in @scratch. */
const char *quote_copy(struct runtimed *rt, const char *deployment, const char *text, size_t n,
		       struct jaco_buf *scratch);

/* last_output_add() and last_output_take() for masked text. */
void quote_add(struct runtimed *rt, const char *deployment, char words[static LAST_OUTPUT_BYTES],
	       const char *text, size_t n);
void quote_take(struct runtimed *rt, const char *deployment, struct last_output *output,
		bool is_stderr, const char *text, size_t n);

/* No revision has the content of a secret, so it is remembered when it is written. */
void quote_remember_secret(struct runtimed *rt, const char *deployment, const void *content,
			   size_t n);
