/* SPDX-License-Identifier: Apache-2.0
 *
 * caught_up.c - pauses watches during catch-up; a file "joining" marks a state as incomplete. */
#include "daemons/raftd/member/caught_up.h"

#include <unistd.h>

#include "daemons/raftd/link/duplicate.h"
#include "daemons/raftd/raftd.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

#define POLL_MS    50
#define COMMAND_MS 15000 /* until commands stop waiting; lag.c knows the cause by then */

static void caught_up_marker_path(const struct raftd *raftd, char out[static 640])
{
	(void)jaco_str_format(out, 640, "%s/joining", raftd->node.dir);
}

bool caught_up_with_leader(struct raftd *raftd)
{
	struct core_status status = store_status(&raftd->node.store);
	const struct link_peer *leader;

	if (!raftd->node.is_initialised)
		return false;
	if (status.role == CORE_LEADER)
		return raftd->node.store.machine.applied >= raftd->caught_up.target;
	leader = link_find_id(&raftd->link, status.leader);
	return leader && leader->commit > 0 && raftd->node.store.machine.applied >= leader->commit;
}

bool caught_up_has_no_state(const struct raftd *raftd)
{
	return !raftd->node.is_initialised && raftd->node.store.is_open &&
	       link_has_peers_file(&raftd->link);
}

const char *caught_up_explain(const struct raftd *raftd, struct jaco_arena *arena)
{
	const struct node *node = &raftd->node;

	if (node->behind.code)
		return jaco_arena_printf(arena, "%s does not receive changes: %s", node->host,
					 node->behind.text);
	if (!node->is_initialised)
		return "this node " CAUGHT_UP_NO_STATE;
	return jaco_arena_printf(arena,
				 "%s has not caught up with the cluster since its start; run `jaco "
				 "status` on another node",
				 node->host);
}

/* Daemons wait for as long as it takes, but a user needs an answer.  A view would retry after
 * UNAVAILABLE. */
static void caught_up_fail_commands(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_TIMEOUT, "%s", caught_up_explain(raftd, &arena));
	watch_fail_role(&raftd->node.hub, ROLE_ADMIN, &err);
}

static void caught_up_finish(struct raftd *raftd)
{
	char path[640];

	caught_up_marker_path(raftd, path);
	if (raftd->caught_up.has_joined)
		(void)unlink(path);
	raftd->caught_up.has_joined = raftd->caught_up.is_waiting = false;
	jaco_timer_disarm(&raftd->caught_up.timer);
	watch_hold(&raftd->node.hub, false);
}

void caught_up_check(struct raftd *raftd)
{
	const struct caught_up *caught_up = &raftd->caught_up;

	if (caught_up->is_waiting && caught_up_with_leader(raftd))
		caught_up_finish(raftd);
}

static void caught_up_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct raftd *raftd = ctx;
	struct caught_up *caught_up = &raftd->caught_up;
	int64_t waited = jaco_time_diff_ms(jaco_loop_now(timer->loop), caught_up->since);

	caught_up_check(raftd);
	if (!caught_up->is_waiting)
		return;
	if (waited >= COMMAND_MS)
		caught_up_fail_commands(raftd);
	if (raftd->node.is_duplicate) { /* its daemons must stop, and no leader will come */
		caught_up_finish(raftd);
		return;
	}
	if (waited < CAUGHT_UP_MS || caught_up->has_joined || duplicate_is_disputed(&raftd->link) ||
	    store_status(&raftd->node.store).leader != 0) {
		jaco_timer_arm(timer, POLL_MS);
		return;
	}
	jaco_log_notice("no leader: this node's daemons use its last saved state",
			KV_INT(revision, raftd->node.store.machine.applied));
	caught_up_finish(raftd);
}

void caught_up_begin(struct raftd *raftd)
{
	struct caught_up *caught_up = &raftd->caught_up;
	char path[640];

	caught_up_marker_path(raftd, path);
	caught_up->has_joined = jaco_fs_exists(path);
	caught_up->is_waiting = true;
	caught_up->since = jaco_loop_now(&raftd->node.daemon->loop);
	caught_up->target = store_status(&raftd->node.store).last_index;
	watch_hold(&raftd->node.hub, true);
	jaco_timer_arm(&caught_up->timer, POLL_MS);
}

int caught_up_join(struct raftd *raftd, struct jaco_err *err)
{
	char path[640];

	caught_up_marker_path(raftd, path);
	return jaco_fs_replace(path, "", 0, 0600, err);
}

void caught_up_init(struct raftd *raftd)
{
	jaco_timer_init(&raftd->node.daemon->loop, &raftd->caught_up.timer, caught_up_on_timer,
			raftd);
}
