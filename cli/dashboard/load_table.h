/* SPDX-License-Identifier: Apache-2.0
 *
 * load_table.h - sums the series of load.history over the nodes, into rates for the graphs.  Pure.
 */
#pragma once

#include "libjaco/base/buf.h"
#include "libjaco/base/strmap.h"
#include "libjaco/wire/wire.h"

/* Set the first four members, and zero the others. */
struct load_table {
	uint64_t start_ms, step_ms;
	size_t n;        /* steps */
	bool by_service; /* otherwise by deployment */
	struct jaco_arena arena;
	struct jaco_strmap series, nodes, problems;
};

void load_table_add(struct load_table *table, const struct wire_load_series *series);

/* {"series": {NAME: SERIES}, "nodes": {NAME: SERIES}, "problems": {NODE: TEXT}}.  A SERIES has an
 * array of n numbers for each of cpu (percent), memory (bytes), requests and errors (per second),
 * median and slow (milliseconds).  null: not known. */
void load_table_print(const struct load_table *table, struct jaco_buf *out);
void load_table_fini(struct load_table *table);
