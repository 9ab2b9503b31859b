/* SPDX-License-Identifier: Apache-2.0
 *
 * traffic.h - measures the requests, failures and latency of a deployment during a rollout. */
#pragma once

#include "cli/command/cli.h"
#include "cli/inspect/top.h"

struct traffic {
	bool is_wanted;           /* the command waits for the rollout */
	struct top_scrape before; /* at_ms 0: not measured */
};

/* Take the baseline; call this before applying the change. */
void traffic_begin(struct cli *cli, struct traffic *traffic, const char *deployment);

/* Print and store the requests since the baseline, if the deployment has routes and received any.
 * Errors are ignored: the rollout itself has succeeded. */
void traffic_report(struct cli *cli, struct traffic *traffic, const struct wire_applied *got);
void traffic_fini(struct traffic *traffic);

/* "1204 requests, 0 failed, 95 % within 31 ms (28 ms before)" */
const char *traffic_text(const struct wire_traffic *traffic, struct jaco_arena *arena);
