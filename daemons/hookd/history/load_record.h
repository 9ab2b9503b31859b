/* SPDX-License-Identifier: Apache-2.0
 *
 * load_record.h - gets the load from runtimed and proxyd at the end of each minute, and adds it to
 * the file (load_file.h). */
#pragma once

#include "daemons/hookd/history/load_file.h"
#include "libjaco/daemon/daemon.h"

struct load_recorder {
	struct jaco_daemon *daemon;
	struct jaco_timer timer;
	struct jaco_pending *containers, *requests; /* NULL once answered */
	struct jaco_time sampled;                   /* start of the last sample; 0: none */
	int64_t interval_ms;                        /* what that sample covers; 0: not known */
	uint64_t time_s;                            /* wall: the middle of that interval */
	struct jaco_arena arena;
	struct load_entry *entries; /* of the sample in progress */
	size_t n_entries;
	bool is_failing;
};

void load_record_open(struct load_recorder *recorder, struct jaco_daemon *daemon);
void load_record_close(struct load_recorder *recorder);

/* Sample now, unless the last sample is only seconds old.  Whoever keeps querying thus sees the
 * current minute grow. */
void load_record_refresh(struct load_recorder *recorder);
