/* SPDX-License-Identifier: Apache-2.0
 *
 * read.h - reads and decodes records from this node's copy of the state. */
#pragma once

#include "daemons/raftd/store/store.h"
#include "libjaco/wire/wire.h"

struct records;

/* Decode the record at @key into @out_msg, allocating from @arena.  Returns 1, or 0 if absent. */
int store_get(struct store *store, const char *key, const struct jaco_desc *desc,
	      struct jaco_arena *arena, void *out_msg, uint64_t *out_revision,
	      struct jaco_err *err);

/* Iterate: advance @key (JACO_KEY_MAX + 1 bytes, "" to start) to the next key below @prefix. */
int store_next(struct store *store, const char *prefix, char *key, const struct jaco_desc *desc,
	       struct jaco_arena *arena, void *out_msg, uint64_t *out_revision,
	       struct jaco_err *err);

/* census_view() of this store; NULL also if any of its records cannot be read. */
const struct jaco_view *store_census(struct store *store, struct jaco_err *err);

/* Decode the observed record /obs/node/<host>/<topic> into @out_msg.  Returns false if it is
 * missing or this version cannot decode it. */
bool read_observed(const struct records *records, const char *host, const char *topic,
		   const struct jaco_desc *desc, struct jaco_arena *arena, void *out_msg);
