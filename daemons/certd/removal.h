/* SPDX-License-Identifier: Apache-2.0
 *
 * removal.h - deletes the TXT records of finished dns-01 challenges (record.h), one at a time.
 *
 * The store tracks each record from before its creation until its deletion, so it does not matter
 * how the order ended or which certd created it.  After four weeks of failures, certd gives up and
 * logs a warning with the record's name. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/base/limits.h"
#include "libjaco/base/time.h"

struct certd;
struct jaco_pending;
struct jaco_view_entry;
struct updater;

struct removal {
	struct updater *updater;
	struct jaco_pending *txn;
	char key[JACO_KEY_MAX]; /* store key of the latest removal; "": none yet */
	uint64_t revision;
	uint32_t n_failures; /* consecutive */
	struct jaco_time next; /* earliest next attempt */
};

/* Delete the TXT record of the challenge @entry, then wake certd.  Not while removal_is_busy(). */
void removal_begin(struct certd *certd, const struct jaco_view_entry *entry);

/* Is the TXT record of the challenge @key being deleted right now? */
bool removal_has(const struct certd *certd, const char *key);
bool removal_is_busy(const struct certd *certd);
void removal_stop(struct certd *certd);
