/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/fence/stale.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>

#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

struct stale {
	char history[128]; /* names the cluster, and tells it from a restored one; "": no hold */
	uint64_t revision; /* of the store, at which the hold began */
};

static void stale_path(const struct runtimed *rt, char out[static PATH_MAX])
{
	(void)jaco_str_format(out, PATH_MAX, "%s/last-hold", rt->daemon->state_dir);
}

/* A restore of the cluster's state sets the revisions back, and rewrites this record. */
static struct stale stale_of_view(const struct runtimed *rt)
{
	const struct jaco_view_entry *meta = jaco_view_entry(rt->view, "/cluster/meta");
	struct stale now = {.revision = rt->view->revision};

	(void)jaco_str_format(now.history, sizeof(now.history), "%s@%" PRIu64, rt->cluster_id,
			      meta ? meta->revision : 0);
	return now;
}

/* Read what an earlier process has stored. */
static void stale_open(struct runtimed *rt)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_err ignored = JACO_ERR_INIT;
	char path[PATH_MAX], *space;

	stale_path(rt, path);
	if (jaco_fs_read(path, 256, &text, &ignored) < 0 || !text.n)
		return;
	space = strchr(text.data, ' ');
	if (space && jaco_str_to_u64(space + 1, UINT64_MAX, &rt->parts.stale->revision))
		(void)jaco_str_format(rt->parts.stale->history, sizeof(rt->parts.stale->history),
				      "%.*s", (int)(space - text.data), text.data);
}

int stale_set(struct runtimed *rt, uint64_t revision, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct stale next = stale_of_view(rt);
	char path[PATH_MAX];

	if (jaco_str_eq(next.history, rt->parts.stale->history) &&
	    revision <= rt->parts.stale->revision)
		return 0;
	next.revision = revision;
	stale_path(rt, path);
	jaco_buf_printf(&text, "%s %" PRIu64, next.history, revision);
	if (jaco_fs_replace(path, text.data, text.n, 0600, err) < 0)
		return -(int)err->code;
	*rt->parts.stale = next;
	return 0;
}

bool stale_blocks(const struct slot *slot)
{
	const struct runtimed *rt = slot->rt;

	if (rt->view->revision >= rt->parts.stale->revision ||
	    !jaco_str_eq(stale_of_view(rt).history, rt->parts.stale->history))
		return false;
	for (size_t i = 0; slot->service && i < slot->service->n_mounts; i++) {
		const struct jaco_mount *mount = &slot->service->mounts[i];

		if (!mount->read_only &&
		    (mount->directory || (mount->type == JACO_MOUNT_VOLUME && mount->source)))
			return true;
	}
	return false;
}

const struct part stale_part = {.size = sizeof(struct stale), .open = stale_open};
