/* SPDX-License-Identifier: Apache-2.0
 *
 * news.h - serves /news, which streams changes in cluster state and load to open pages. */
#pragma once

#include <jansson.h>

#include "cli/command/cli.h"
#include "cli/inspect/top.h"
#include "libjaco/daemon/httpd.h"
#include "libjaco/status/integrity_alarms.h"

struct news_stream;

#define NEWS_KEPT 120

struct news {
	struct cli *cli;
	struct jaco_view view;
	struct jaco_doubts doubts;
	TAILQ_HEAD(, news_stream) streams;
	struct jaco_timer change;   /* armed when the state has changed */
	json_t *state;              /* the last state that was sent */
	struct jaco_timer tick;
	struct top_scrape scrapes[2]; /* the latest scrape and the previous one */
	bool is_odd;                  /* the latest is scrapes[1] */
	struct jaco_pending *scraping, *listing;
	struct jaco_buf kept[NEWS_KEPT]; /* ring of the last hour's load, as JSON */
	size_t n_kept;                   /* total ever stored */
	int64_t kept_ms;                 /* time of the newest entry */
	struct jaco_buf certs;           /* JSON; empty if unknown */
	bool is_up;                      /* connected, as of the last loop iteration */
};

/* Connect and wait for the cluster state.  @news must be zeroed. */
int news_open(struct news *news, struct cli *cli, struct jaco_err *err);
void news_close(struct news *news);

/* Call after each loop iteration to handle a lost or restored connection. */
void news_check_connection(struct news *news);

/* Reply to @http with server-sent events: "state" (state.h) on every change, "history" with up to
 * an hour of load since the command started, and "load" every ten seconds.  With the query
 * "patches", changes after the first state are sent as "state-patch" (patch.h); a page of an older
 * version may still be open.  @fields: complete response header lines. */
void news_stream(struct news *news, struct jaco_httpd_call *http, const char *fields);
