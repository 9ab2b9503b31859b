/* SPDX-License-Identifier: Apache-2.0
 *
 * traces.h - traces each deployment change and sends the finished trace to otlp_endpoint.
 *
 * Every hookd with an endpoint follows all changes, but only the leader's sends them.  A trace that
 * cannot be sent after several attempts is dropped. */
#pragma once

#include <sys/queue.h>

#include "daemons/hookd/otlp/trace.h"
#include "libjaco/daemon/daemon.h"
#include "libjaco/io/http.h"

#define TRACES_MAX 256 /* changes per ten minutes */

struct change;

struct traces {
	struct jaco_daemon *daemon;
	struct jaco_http *http;
	TAILQ_HEAD(change_list, change) changes;
	size_t n_changes;
	struct jaco_timer wake;
	int64_t began_ms;
	bool is_on, is_failing;
	char problem[JACO_ERR_TEXT_MAX];
	uint64_t n_sent, n_dropped; /* spans */
};

void traces_open(struct traces *traces, struct jaco_daemon *daemon, struct jaco_http *http);
void traces_reload(struct traces *traces);
void traces_close(struct traces *traces);

/* Call when the view changes. */
void traces_update(struct traces *traces);

/* Why traces are not delivered; NULL if they are, or if tracing is off. */
const char *traces_problem(const struct traces *traces);
void traces_metrics(const struct traces *traces, struct jaco_buf *out);
