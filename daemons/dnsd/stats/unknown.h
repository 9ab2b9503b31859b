/* SPDX-License-Identifier: Apache-2.0
 *
 * unknown.h - remembers the service names that containers recently asked for in vain.
 *
 * `jaco status` names them as a cause of failing requests.  Pure.  A container can replace only its
 * own entries and the oldest of all. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/limits.h"

#define UNKNOWN_MAX        64 /* limit of obs_dns.unknown */
#define UNKNOWN_PER_SOURCE 4
#define UNKNOWN_KEEP_MS    120000
#define UNKNOWN_ROUNDS     3 /* after so many, the container keeps asking */

struct unknown_name {
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	char name[128];  /* "db" or "db.shop" */
	uint32_t source; /* host byte order; 0: a free entry */
	bool exists;     /* a service has the name, but no address */
	int64_t asked_ms;
	unsigned rounds;  /* queries that were well apart, up to UNKNOWN_ROUNDS */
	int64_t round_ms; /* the last of them */
};

/* Zeroed: empty. */
struct unknown {
	struct unknown_name v[UNKNOWN_MAX];
};

/* @source, a container of @deployment, got no address for the valid wire name @name.  Names of more
 * than two labels are ignored: they are reverse lookups, or come from a search list.  Returns true
 * if the entry is new, or has something new to publish. */
bool unknown_add(struct unknown *unknown, const char *deployment, uint32_t source,
		 const uint8_t *name, bool exists, int64_t now_ms);

bool unknown_is_recent(const struct unknown_name *entry, int64_t now_ms);
