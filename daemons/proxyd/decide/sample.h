/* SPDX-License-Identifier: Apache-2.0
 *
 * sample.h - records who a replica has served and how, so that a rollout can compare releases.
 *
 * Pure.  Each worker writes its own lane; the control thread moves the lanes into a sample. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "daemons/proxyd/decide/http1.h"
#include "libjaco/model/netmatch.h"

#define SAMPLE_HALF_MS    30000 /* a sample covers one to two of these */
#define SAMPLE_SLOW_MS    125   /* the first limit; each further one is twice as long */
#define SAMPLE_SLOW_STEPS 8
#define SAMPLE_PAGES      256

/* As in the message request_sample. */
enum sample_count {
	SAMPLE_SERVED,
	SAMPLE_MISSING,
	SAMPLE_REGRESSED,
	SAMPLE_DATAGRAMS,
	SAMPLE_REPLIES,
	SAMPLE_BOUNCED,
	SAMPLE_SLOW, /* one for each limit */
	SAMPLE_COUNTS = SAMPLE_SLOW + SAMPLE_SLOW_STEPS,
};

enum sample_clients {
	SAMPLE_SERVED_CLIENTS,
	SAMPLE_FAILED_CLIENTS,
	SAMPLE_SLOW_CLIENTS,
	SAMPLE_CLIENT_SETS,
};

struct sample_lane {
	_Atomic uint64_t clients[SAMPLE_CLIENT_SETS];
	_Atomic uint32_t counts[SAMPLE_COUNTS]; /* they only grow, and may wrap */
	uint32_t taken[SAMPLE_COUNTS];          /* by the control thread */
};

/* The requests that a route has served lately, and the release that served each.  Shared by all
 * workers; a request displaces another one with the same slot. */
struct sample_pages {
	_Atomic uint32_t slots[SAMPLE_PAGES];
};

struct sample_request {
	uint32_t page;  /* hash of method, host, path and query */
	uint8_t client; /* 0 to 63 */
	bool is_asset;  /* a script or an image, whose name may change with each release */
};

struct sample_result {
	unsigned status;
	bool is_failure;
	int64_t ms; /* until the response began */
	uint64_t revision;
	uint32_t generation; /* both of the replica */
};

struct sample_counts {
	uint64_t clients[SAMPLE_CLIENT_SETS];
	uint32_t ok, failed;
	uint32_t counts[SAMPLE_COUNTS];
};

/* Zeroed: empty. */
struct sample {
	struct sample_counts before, current;
	int64_t half; /* number of the current one since the clock began */
};

/* As in struct sample_request. */
uint8_t sample_client(const struct jaco_netmatch_ip *client);

struct sample_request sample_identify(const struct http1_head *head,
				      const struct jaco_netmatch_ip *client);

/* On the lane's worker.  @pages may be NULL. */
void sample_note(struct sample_lane *lane, struct sample_pages *pages,
		 struct sample_request request, const struct sample_result *result);
void sample_count(struct sample_lane *lane, enum sample_count what);

/* Would sample_take() find a regression? */
bool sample_has_regressed(const struct sample_lane *lane);

/* Add what is new in @lane to @more. */
void sample_take(struct sample_lane *lane, struct sample_counts *more);

/* Add @more, and drop what is too old.  @now_ms is monotonic. */
void sample_add(struct sample *sample, const struct sample_counts *more, int64_t now_ms);
struct sample_counts sample_sum(const struct sample *sample);

/* Does @status deny a page?  Frameworks answer 400 for a domain that is not in their settings. */
static inline bool sample_is_missing(unsigned status)
{
	return status == 404 || status == 400;
}
