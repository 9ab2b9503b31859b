/* SPDX-License-Identifier: Apache-2.0
 *
 * census.h - keeps a view of the cluster for raftd's API, as the other daemons keep theirs.  It is
 * filled on first use.
 *
 * It has the records about nodes, deployments, their data and their ingress.  It lacks revisions,
 * which are large, and all that is sealed or secret. */
#pragma once

#include "daemons/raftd/kv/machine.h"
#include "daemons/raftd/observed/record.h"
#include "libjaco/daemon/view.h"

/* Zero-initialized: not filled yet. */
struct census {
	struct jaco_view view;
	uint64_t n_observed; /* records.changes at the last census_observe() */
};

/* The view, valid until the next change of the store or call of census_observe().
 * It lacks the records that this version cannot read.  NULL: @err is INTERNAL. */
const struct jaco_view *census_view(struct census *census, struct machine *machine,
				    struct jaco_err *err);

/* Bring the reports in the view up to date: those of replicas, and those of nodes about their
 * liveness, engine, ingress, data and standbys.  One that this version cannot read is missing.
 * Call census_view() first. */
void census_observe(struct census *census, const struct records *records);

/* The unfinished replicas in @view whose newest generation is on @host. */
uint32_t census_count_replicas(const struct jaco_view *view, const char *host);

/* Must be called for every change of the machine. */
void census_note(struct census *census, const struct machine_change *change);

/* The machine's state was replaced, or is closed. */
void census_clear(struct census *census);
