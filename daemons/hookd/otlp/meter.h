/* SPDX-License-Identifier: Apache-2.0
 *
 * meter.h - sends the metrics of this node to otlp_endpoint, at the interval otlp_metrics. */
#pragma once

#include "libjaco/daemon/daemon.h"
#include "libjaco/io/http.h"

struct meter {
	struct jaco_daemon *daemon;
	struct jaco_http *http;
	struct jaco_timer timer;
	struct jaco_pending *collect_call;
	struct jaco_http_call *post;
	struct jaco_buf text;
	char problem[JACO_ERR_TEXT_MAX]; /* "": the last export succeeded */
};

void meter_open(struct meter *meter, struct jaco_daemon *daemon, struct jaco_http *http);
void meter_reload(struct meter *meter);
void meter_close(struct meter *meter);

/* Why metrics are not delivered; NULL if they are, or if the export is off. */
const char *meter_problem(const struct meter *meter);
