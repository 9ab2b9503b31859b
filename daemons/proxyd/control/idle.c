/* SPDX-License-Identifier: Apache-2.0
 *
 * idle.c - see idle.h. */
#include "daemons/proxyd/control/idle.h"

#include <string.h>
#include <unistd.h>

#include "daemons/proxyd/replica/queue.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/txn.h"

#define QUIET_MS  60000 /* shorter pauses between requests are not published */
#define WRITE_MS  5000
#define QUIET_MAX 1024 /* limit of obs_ingress.quiet */

struct idle_row {
	char deployment[JACO_DEPLOYMENT_MAX + 1], service[JACO_NAME_MAX + 1];
	int64_t used_ms; /* wall clock: the last request, or when this row was created */
	bool is_wanted, is_seen;
};

static void idle_on_wanted(struct jaco_io *io, JACO_UNUSED unsigned events, void *ctx)
{
	struct idle *idle = ctx;
	uint64_t count;

	(void)!read(io->fd, &count, sizeof(count)); /* only a wake-up */
	jaco_view_schedule_pass(&idle->daemon->view);
}

void idle_open(struct idle *idle, struct jaco_daemon *daemon, struct proxy *proxy)
{
	*idle = (struct idle){.daemon = daemon, .proxy = proxy};
	jaco_io_start(&daemon->loop, &idle->io, queues_fd(proxy->queues), JACO_IO_READ,
		      idle_on_wanted, idle);
}

void idle_close(struct idle *idle)
{
	if (!idle->daemon)
		return;
	jaco_client_cancel(idle->txn);
	jaco_io_stop(&idle->io);
	jaco_free(idle->rows);
	*idle = (struct idle){.daemon = NULL};
}

/* --- requests --- */

/* @name is "deployment/service". */
static struct idle_row *idle_find_row(const struct idle *idle, const char *name)
{
	const char *slash = strchr(name, '/');
	size_t n = (size_t)(slash - name);

	for (size_t i = 0; i < idle->n; i++)
		if (strncmp(idle->rows[i].deployment, name, n) == 0 &&
		    !idle->rows[i].deployment[n] && strcmp(idle->rows[i].service, slash + 1) == 0)
			return &idle->rows[i];
	return NULL;
}

static struct idle_row *idle_get_row(struct idle *idle, const char *name)
{
	const char *slash = strchr(name, '/');
	size_t n = (size_t)(slash - name);
	struct idle_row *row = idle_find_row(idle, name);

	if (row)
		return row;
	row = JACO_APPEND(idle->rows, idle->n, idle->cap);
	*row = (struct idle_row){.used_ms = jaco_time_wall_ms()};
	memcpy(row->deployment, name, n);
	(void)jaco_str_copy(row->service, sizeof(row->service), slash + 1);
	return row;
}

/* Downloads, WebSockets and database connections may last longer than any idle time. */
static bool idle_has_connections(const struct idle *idle, const struct idle_row *row,
				 const struct tables *tables)
{
	const struct backends_service *service =
		backends_get(tables->backends, row->deployment, row->service);

	for (size_t i = 0; i < service->n_serving; i++) {
		const struct backend *r = &service->serving[i];

		if (proxy_in_flight(idle->proxy, &r->ip, r->host_service, PROXY_WAKING) > 0)
			return true;
	}
	return false;
}

static bool idle_is_quiet(const struct idle_row *row)
{
	return jaco_time_wall_ms() - row->used_ms >= QUIET_MS;
}

static void idle_update_rows(struct idle *idle, const struct tables *tables)
{
	int64_t now_ms = jaco_time_now_ms();
	bool is_due = now_ms - idle->checked_ms >= IDLE_CHECK_MS;
	struct queue *at = NULL;
	struct queue_use use;
	size_t kept = 0;

	for (size_t i = 0; i < idle->n; i++)
		idle->rows[i].is_seen = false;
	while (queues_next_use(idle->proxy->queues, &at, &use)) {
		struct idle_row *row = idle_get_row(idle, use.service);

		row->is_seen = true;
		row->is_wanted |= use.is_wanted;
		/* a time in the future: the clock was set back */
		if (use.is_used || use.is_wanted || row->used_ms > jaco_time_wall_ms())
			row->used_ms = jaco_time_wall_ms();
		if (idle_is_quiet(row))
			queue_alert(at);
	}
	for (size_t i = 0; i < idle->n; i++) {
		struct idle_row *row = &idle->rows[i];

		if (is_due && (idle->is_finishing || idle_has_connections(idle, row, tables)))
			row->used_ms = jaco_time_wall_ms();
		if (row->is_seen)
			idle->rows[kept++] = *row;
	}
	idle->n = kept;
	if (is_due)
		idle->checked_ms = now_ms;
}

/* --- waking --- */

static void idle_on_woken(void *ctx, const void *out, const struct jaco_err *err)
{
	struct idle *idle = ctx;

	idle->txn = NULL;
	if (out) /* another service may be waiting */
		jaco_view_schedule_pass(&idle->daemon->view);
	else /* the next check retries */
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot start idle service", err);
}

/* The service's /sleep/ record if it is asleep; NULL if it is running. */
static const struct jaco_view_entry *idle_find_sleep(const struct idle *idle,
						     const struct idle_row *row)
{
	char key[JACO_KEY_MAX + 1];
	const struct jaco_view_entry *entry;

	(void)jaco_str_format(key, sizeof(key), "/sleep/%s/%s", row->deployment, row->service);
	entry = jaco_view_entry(&idle->daemon->view, key);
	return entry && ((const struct wire_sleep *)entry->msg)->since ? entry : NULL;
}

static void idle_wake(struct idle *idle, struct idle_row *row, struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry = idle_find_sleep(idle, row);
	struct wire_sleep awake = {.has = 0};
	struct wire_txn txn = {.has = 0};

	if (!entry) {
		row->is_wanted = false;
		return;
	}
	awake.last = ((const struct wire_sleep *)entry->msg)->last;
	(void)jaco_txn_put(&txn, arena, entry->key, entry->revision, &wire_sleep_desc, &awake,
			   NULL);
	jaco_log_info("idle service started by a request", KV_STR(deployment, &row->deployment[0]),
		      KV_STR(service, &row->service[0]));
	idle->txn = jaco_client_call(&idle->daemon->raftd, &wire_raftd_kv_txn, &txn, WRITE_MS,
				     idle_on_woken, idle);
}

/* `jaco status` reads from the ingress who sleeps.  Add the services that have no route or port. */
static size_t idle_add_unrouted(const struct idle *idle, struct jaco_arena *arena,
				struct wire_quiet *all, size_t n)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(&idle->daemon->view, "/sleep/", entry) {
		const char *name = entry->key + strlen("/sleep/"), *slash = strchr(name, '/');
		uint64_t since = ((const struct wire_sleep *)entry->msg)->since;

		if (since && slash && n < QUIET_MAX && !idle_find_row(idle, name))
			all[n++] = (struct wire_quiet){.deployment = jaco_arena_strndup(
							       arena, name, (size_t)(slash - name)),
						       .service = slash + 1,
						       .since = since,
						       .asleep = true};
	}
	return n;
}

size_t idle_follow(struct idle *idle, const struct tables *tables, struct jaco_arena *arena,
		   struct wire_quiet **out)
{
	size_t n = 0;

	idle_update_rows(idle, tables);
	idle->is_waking = false;
	*out = jaco_arena_alloc_n(arena, QUIET_MAX, sizeof(**out));
	for (size_t i = 0; i < idle->n; i++) {
		struct idle_row *row = &idle->rows[i];

		if (row->is_wanted && !idle->txn)
			idle_wake(idle, row, arena);
		idle->is_waking |= row->is_wanted;
		if (idle_is_quiet(row) && n < QUIET_MAX)
			(*out)[n++] =
				(struct wire_quiet){.deployment = row->deployment,
						    .service = row->service,
						    .since = (uint64_t)row->used_ms,
						    .asleep = idle_find_sleep(idle, row) != NULL};
	}
	return idle_add_unrouted(idle, arena, *out, n);
}
