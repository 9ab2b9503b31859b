/* SPDX-License-Identifier: Apache-2.0
 *
 * news.h - serves /news, which streams changes in cluster state to open pages. */
#pragma once

#include <jansson.h>

#include "cli/command/cli.h"
#include "cli/dashboard/state.h"
#include "libjaco/daemon/httpd.h"
#include "libjaco/status/conditions/integrity_alarms.h"

struct news_stream;

struct news {
	struct cli *cli;
	struct jaco_view view;
	struct jaco_doubts doubts;
	TAILQ_HEAD(, news_stream) streams;
	struct wire_caller caller; /* in the command's arena */
	struct jaco_timer change;  /* armed when the state has changed */
	json_t *state;             /* the last state that was sent */
	struct calm calm;
	struct jaco_timer tick;
	struct jaco_pending *listing;
	struct jaco_buf certs; /* JSON; empty if unknown */
	struct jaco_timer beat;
	struct jaco_pending *ping;
	struct jaco_time heard; /* when the state was last known to be current */
	bool is_silent;         /* the last ping timed out */
	/* as of the last loop iteration: */
	bool is_up;      /* connected; a tunnel may still lead nowhere */
	bool is_current; /* the server responds, and has sent its state over this connection */
};

/* Connect and wait for the cluster state.  @news must be zeroed. */
int news_open(struct news *news, struct cli *cli, struct jaco_err *err);
void news_close(struct news *news);

/* Call after each loop iteration to handle a lost or restored connection. */
void news_check_connection(struct news *news);

/* Reply to @http with server-sent events:
 *
 *   state   on every change: that of state.h, and is_current
 *   beat    every two seconds: age_ms, the time since the state was known to be current
 *   load    every ten seconds: the certificates
 *
 * Changes after the first state are sent as "state-patch" (patch.h).
 * @fields: complete response header lines. */
void news_stream(struct news *news, struct jaco_httpd_call *http, const char *fields);
