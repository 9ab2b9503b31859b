/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/fence/watchdog.h"

#include <fcntl.h>
#include <inttypes.h>
#include <unistd.h>

#include "daemons/helpers/watchdog/permit.h"
#include "daemons/runtimed/helper/copier.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/faults.h"

#define RETRY_MS  5000
#define REPEAT_MS 60000

/* --- the helper --- */

struct watchdog {
	struct copier *helper;
	bool is_running;
	bool is_refused;               /* its last failure was no timeout */
	int64_t failed_ms;             /* monotonic; 0: never */
	char fault[JACO_ERR_TEXT_MAX]; /* of a repeated failure */
};

static void watchdog_note_failure(struct runtimed *rt, const struct jaco_err *err)
{
	struct watchdog *watchdog = rt->parts.watchdog;
	bool is_repeated =
		watchdog->failed_ms && runtimed_now(rt) - watchdog->failed_ms < REPEAT_MS;

	if (!is_repeated || !jaco_str_eq(watchdog->fault, err->text))
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "watchdog failed, trying again", err);
	(void)jaco_str_copy(watchdog->fault, sizeof(watchdog->fault), is_repeated ? err->text : "");
	watchdog->failed_ms = runtimed_now(rt);
	watchdog->is_refused = err->code != JACO_TIMEOUT;
}

static void watchdog_on_start(void *ctx)
{
	struct runtimed *rt = ctx;

	rt->parts.watchdog->is_running = true;
	rt->parts.watchdog->fault[0] = '\0';
	rt->needs_relisting = true; /* which removes its predecessor */
	runtimed_poke_awake(rt);
}

/* Its only line says that no permit is left.  One may have been written since. */
static void watchdog_on_line(void *ctx, char *line)
{
	struct runtimed *rt = ctx;

	copier_end(rt->parts.watchdog->helper);
	*rt->parts.watchdog = (struct watchdog){.helper = NULL};
	runtimed_poke(rt);
}

/* Perhaps only the connection to the engine broke, so the container is left to a later listing. */
static void watchdog_on_failure(void *ctx, const struct jaco_err *err)
{
	struct runtimed *rt = ctx;

	copier_forget(rt->parts.watchdog->helper);
	rt->parts.watchdog->helper = NULL;
	rt->parts.watchdog->is_running = false;
	watchdog_note_failure(rt, err);
}

static int watchdog_make_directory(const struct runtimed *rt, struct jaco_err *err)
{
	char dir[JACO_PATH_MAX];

	(void)jaco_str_format(dir, sizeof(dir), "%s/" PERMIT_DIR, rt->daemon->run_dir);
	return jaco_fs_mkdirs(dir, 0700, err);
}

static void watchdog_start(struct runtimed *rt, int64_t now_ms)
{
	static const struct copier_ops ops = {.on_start = watchdog_on_start,
					      .on_line = watchdog_on_line,
					      .on_failure = watchdog_on_failure};
	const char *run_dir = rt->daemon->run_dir;
	struct copier_spec spec = {.is_watchdog = true, .volumes = &run_dir, .n_volumes = 1};
	struct jaco_err err = JACO_ERR_INIT;

	if (rt->parts.watchdog->helper || !rt->is_engine_up ||
	    now_ms < rt->parts.watchdog->failed_ms + RETRY_MS)
		return;
	if (watchdog_make_directory(rt, &err) < 0)
		watchdog_note_failure(rt, &err);
	else
		rt->parts.watchdog->helper = copier_begin(rt, &spec, &ops, rt);
}

bool watchdog_spares(const struct runtimed *rt, const struct engine_container *c)
{
	return !rt->parts.watchdog->is_running && jaco_str_starts(c->name, COPIER_WATCHDOG) &&
	       engine_container_is_up(c);
}

void watchdog_fault(void *self, struct jaco_err *out)
{
	const struct runtimed *rt = self;

	if (rt->parts.watchdog->fault[0] && rt->is_engine_up &&
	    runtimed_now(rt) - rt->parts.watchdog->failed_ms < REPEAT_MS)
		(void)jaco_faults_set(out, JACO_FAULTS_WATCHDOG_FAILS,
				      JACO_VALUES("output", rt->parts.watchdog->fault));
}

/* --- permits --- */

/* @mark: "" for the permit itself. */
static void watchdog_format_path(const struct slot *slot, const char *mark,
				 char out[static JACO_PATH_MAX])
{
	(void)jaco_str_format(out, JACO_PATH_MAX,
			      "%s/" PERMIT_DIR "/%s.%" PRIu32 PERMIT_SUFFIX "%s",
			      slot->rt->daemon->run_dir, slot->id, slot->generation, mark);
}

/* True if the file existed. */
static bool watchdog_remove_file(const struct slot *slot, const char *mark)
{
	char path[JACO_PATH_MAX];

	watchdog_format_path(slot, mark, path);
	return unlink(path) == 0;
}

static bool watchdog_has_file(const struct slot *slot, const char *mark)
{
	char path[JACO_PATH_MAX];

	watchdog_format_path(slot, mark, path);
	return access(path, F_OK) == 0;
}

static void watchdog_write_permit(struct slot *slot, int64_t confirmed_ms)
{
	struct permit permit = {.confirmed_ms = confirmed_ms,
				.fence_ms = (uint32_t)slot->fence.ms,
				.generation = slot->generation};
	struct jaco_err err = JACO_ERR_INIT;
	char path[JACO_PATH_MAX];

	(void)jaco_str_copy(permit.container, sizeof(permit.container), slot->c.id);
	(void)jaco_str_copy(permit.host, sizeof(permit.host), slot->rt->daemon->host);
	slot_format_key(slot, permit.key);
	watchdog_format_path(slot, "", path);
	if (watchdog_make_directory(slot->rt, &err) < 0 ||
	    jaco_fs_replace_cache(path, &permit, sizeof(permit), 0600, &err) < 0)
		watchdog_note_failure(slot->rt, &err);
	else
		slot->fence.permit_ms = confirmed_ms;
}

int64_t watchdog_read_expiry_ms(const struct slot *slot, int64_t fence_ms)
{
	jaco_auto(jaco_fd) int fd = -1;
	char path[JACO_PATH_MAX];
	struct permit permit = {};

	watchdog_format_path(slot, "", path);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || !permit_is_valid(&permit, read(fd, &permit, sizeof(permit))) ||
	    permit_judge(&permit, runtimed_now(slot->rt)) == PERMIT_EXPIRED)
		return 0;
	return permit.confirmed_ms + permit_stop_ms(JACO_MIN(fence_ms, (int64_t)permit.fence_ms));
}

static void watchdog_remove_permit(struct slot *slot)
{
	if (slot->fence.permit_ms < 0)
		return;
	slot->fence.permit_ms = -1;
	(void)watchdog_remove_file(slot, "");
	(void)watchdog_remove_file(slot, PERMIT_STARTING);
}

/* A helper for each run of a job would cost more than most jobs do. */
static bool watchdog_covers(const struct slot *slot)
{
	const struct jaco_view_entry *entry;

	if (!slot->fence.ms || (slot->service && slot->service->job))
		return false;
	JACO_VIEW_FOREACH(slot->rt->view, "/node/", entry) {
		const struct wire_node *node = entry->msg;

		if (!jaco_str_eq(node->host, slot->rt->daemon->host))
			return true;
	}
	return false; /* no other node can take over */
}

/* A container that is to stop keeps its grace period, as long as schedd waits for our report. */
static int64_t watchdog_renewal_ms(const struct slot *slot)
{
	bool is_awaited = slot->intent != PLAN_RUN && slot->rt->is_engine_up &&
			  !slot->rt->is_evicted && !slot->fence.is_paused;

	return is_awaited ? slot->fence.answered_ms : slot->fence.confirmed_ms;
}

static void watchdog_renew(struct slot *slot, int64_t now_ms)
{
	int64_t renewal_ms = watchdog_renewal_ms(slot);

	if (!renewal_ms || now_ms - renewal_ms >= permit_stop_ms(slot->fence.ms))
		return;
	if (renewal_ms > slot->fence.permit_ms)
		watchdog_write_permit(slot, renewal_ms);
	if (renewal_ms == slot->fence.permit_ms)
		watchdog_start(slot->rt, now_ms);
}

/* The permit of a previous runtimed stays until the cluster or the engine says otherwise. */
void watchdog_check(struct slot *slot, int64_t now_ms)
{
	struct runtimed *rt = slot->rt;
	bool is_start_due = slot->fence.is_start_due;

	slot->fence.is_start_due = false;
	if (slot->fence.is_paused)
		watchdog_start(rt, now_ms); /* only it can continue what it has stopped */
	if (!watchdog_covers(slot)) {
		if (rt->view->is_current)
			watchdog_remove_permit(slot);
		return;
	}
	if (slot->busy == PLAN_CREATE && !slot->is_held)
		watchdog_start(rt, now_ms); /* so that the start need not wait for it */
	if (slot->has_container && engine_container_is_up(&slot->c))
		watchdog_set_starting(slot, false);
	if (is_start_due || slot_may_run(slot) ||
	    (slot->has_container && watchdog_has_file(slot, PERMIT_STARTING)))
		watchdog_renew(slot, now_ms);
	else if (rt->is_engine_up && !slot->is_listed)
		watchdog_remove_permit(slot);
}

void watchdog_forget(struct slot *slot)
{
	watchdog_remove_permit(slot);
	(void)watchdog_remove_file(slot, PERMIT_KILLED);
	(void)watchdog_remove_file(slot, PERMIT_PAUSED);
}

/* --- pauses --- */

int watchdog_note_pause(struct slot *slot, struct jaco_err *err)
{
	char path[JACO_PATH_MAX];

	watchdog_format_path(slot, PERMIT_PAUSED, path);
	if (watchdog_make_directory(slot->rt, err) < 0 ||
	    jaco_fs_replace_cache(path, "", 0, 0600, err) < 0)
		return jaco_err_pass(err);
	slot->fence.is_paused = true;
	return 0;
}

void watchdog_recall_pause(struct slot *slot)
{
	slot->fence.is_paused = watchdog_has_file(slot, PERMIT_PAUSED);
}

void watchdog_clear_pause(struct slot *slot)
{
	slot->fence.is_paused = false;
	(void)watchdog_remove_file(slot, PERMIT_PAUSED);
}

/* --- starts and kills --- */

bool watchdog_allows_start(struct slot *slot)
{
	const struct watchdog *watchdog = slot->rt->parts.watchdog;
	int64_t now_ms = runtimed_now(slot->rt);

	if (!watchdog_covers(slot))
		return true;
	slot->fence.is_start_due = true;
	watchdog_renew(slot, now_ms);
	return watchdog->is_running ||
	       (watchdog->is_refused && now_ms - watchdog->failed_ms < REPEAT_MS);
}

void watchdog_set_starting(struct slot *slot, bool is_starting)
{
	struct jaco_err err = JACO_ERR_INIT;
	char path[JACO_PATH_MAX];

	if (!watchdog_covers(slot))
		return;
	if (!is_starting) {
		(void)watchdog_remove_file(slot, PERMIT_STARTING);
		return;
	}
	slot->fence.was_killed = false;
	(void)watchdog_remove_file(slot, PERMIT_KILLED);
	watchdog_format_path(slot, PERMIT_STARTING, path);
	if (jaco_fs_replace_cache(path, "", 0, 0600, &err) < 0)
		watchdog_note_failure(slot->rt, &err);
}

void watchdog_notice_kill(struct slot *slot)
{
	if (!slot->has_container || slot->c.state != ENGINE_EXITED ||
	    (!slot->fence.ms && slot->intent == PLAN_RUN) ||
	    !watchdog_remove_file(slot, PERMIT_KILLED))
		return;
	slot->fence.was_killed = true;
	jaco_log_warning("container was killed by the watchdog", KV_STR(replica, slot->id),
			 KV_STR(container, slot->c.id));
}

static int64_t watchdog_visit(struct slot *slot, int64_t now_ms)
{
	watchdog_check(slot, now_ms);
	return INT64_MAX;
}

const struct part watchdog_part = {.size = sizeof(struct watchdog), .visit = watchdog_visit};
