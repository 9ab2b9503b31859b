/* SPDX-License-Identifier: Apache-2.0
 *
 * basis.c - serves deploy.basis: gives deployd what a decision needs besides the records.
 *
 * The answer follows the changes of deployd's watch on the same connection.  So its view then has
 * all that this node knew when it was asked, reports included. */
#include <sys/resource.h>

#include "daemons/raftd/api/storage.h"
#include "daemons/raftd/request/api.h"

/* The units of raftd and proxyd have the same limit, and `jaco supervise` passes on its own. */
static uint64_t basis_count_descriptors(void)
{
	struct rlimit limit;

	return getrlimit(RLIMIT_NOFILE, &limit) < 0 ? UINT64_MAX : limit.rlim_max;
}

static void basis_add_levels(struct wire_basis *basis, struct raftd *raftd,
			     struct jaco_arena *arena)
{
	const struct link_peer *peer;

	*JACO_ARENA_APPEND(arena, basis->levels.v, basis->levels.n) =
		(struct wire_level){.host = raftd->node.host, .knows = raftd->node.knows};
	TAILQ_FOREACH(peer, &raftd->link.peers, next)
		if (peer->knows >= 0)
			*JACO_ARENA_APPEND(arena, basis->levels.v, basis->levels.n) =
				(struct wire_level){.host = peer->host,
						    .knows = (uint32_t)peer->knows};
}

int raftd_on_deploy_basis(struct raftd *raftd, struct jaco_call *call,
			  const struct wire_nothing *req, struct jaco_err *err)
{
	struct wire_basis basis = {.current = watch_flush(&raftd->node.hub, call->conn),
				   .revision = raftd->node.store.machine.applied,
				   .seal_key = {raftd->seal_key, sizeof(raftd->seal_key)},
				   .descriptors = basis_count_descriptors(),
				   .has_storage = storage_exists(raftd),
				   .exposes_password = storage_exposes_password(raftd)};

	basis_add_levels(&basis, raftd, call->arena);
	jaco_call_reply(call, raftd_deploy_basis, &basis);
	return 0;
}
