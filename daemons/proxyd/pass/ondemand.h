/* SPDX-License-Identifier: Apache-2.0
 *
 * ondemand.h - asks the application which customer domains get a certificate (`ask` in
 * jaco.yaml(5)).
 *
 * To stop clients from flooding the application, a refusal is cached for a minute, and the number
 * of new names per minute is limited; names beyond the limit are refused. */
#pragma once

#include <stdbool.h>

#include "libjaco/base/err.h"
#include "libjaco/base/limits.h"
#include "libjaco/model/netmatch.h"

#define ONDEMAND_NAMES 1024 /* per minute */

struct ondemand;
struct worker;

int ondemand_open(struct ondemand **out, struct jaco_err *err);
/* Call after all workers have stopped.  Accepts NULL. */
void ondemand_close(struct ondemand *take_ondemand);

/* On a worker's thread: might @name, which has no certificate, get one soon?  Also true while the
 * query is in progress.  New names are rate-limited per @client; NULL: no limit. */
bool ondemand_want(struct worker *worker, const char *name, const struct jaco_netmatch_ip *client);

/* --- on the control thread --- */

struct ondemand_answer {
	char name[JACO_DOMAIN_MAX + 1];
	bool is_allowed;
};

/* The queries since the last answer. */
struct ondemand_failure {
	unsigned n;
	int status;                     /* of the last one; 0: no response */
	char name[JACO_DOMAIN_MAX + 1]; /* the same */
};

struct ondemand_failure ondemand_get_failure(struct ondemand *ondemand);

/* Readable when a query has ended. */
int ondemand_fd(const struct ondemand *ondemand);

/* Take the next pending answer; returns false if there is none. */
bool ondemand_take(struct ondemand *ondemand, struct ondemand_answer *out);
