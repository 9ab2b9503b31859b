/* SPDX-License-Identifier: Apache-2.0
 *
 * census.h - keeps decoded what admission and `cluster.status` need to know of all deployments, so
 * that a call does not read them all from the store.  It is filled on first use. */
#pragma once

#include "daemons/raftd/kv/machine.h"
#include "libjaco/base/strmap.h"
#include "libjaco/daemon/view.h"

/* Zero-initialized: not filled yet. */
struct census {
	struct jaco_view view;
	struct jaco_strmap counts; /* by host; both in @arena */
	struct jaco_arena arena;
	bool has_counts;
};

/*
 * A view with only these fields, valid until the next change of the store:
 *   /deployment/  name, deleting, preview_of, asked, certificates; name, placement and replicas of
 *                 each service
 *   /route/       deployment, domain
 *   /subnet/      deployment, network, cidr
 * NULL: @err is INTERNAL or VALIDATION_FAILED, a record cannot be read.
 */
const struct jaco_view *census_view(struct census *census, struct machine *machine,
				    struct jaco_err *err);

/* The replicas whose newest generation is on @host. */
uint32_t census_count_replicas(struct census *census, struct machine *machine, const char *host);

/* Must be called for every change of the machine. */
void census_note(struct census *census, const struct machine_change *change);

/* The machine's state was replaced, or is closed. */
void census_clear(struct census *census);
