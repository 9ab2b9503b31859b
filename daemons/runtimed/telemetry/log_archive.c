/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/telemetry/log_archive.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"

#define FILE_BYTES_MAX  (1u << 20)
#define FILE_LINES_MAX  10000
#define TOTAL_BYTES_MAX (64u << 20)
#define FILES_MAX       1000
#define SAVE_MS         5000 /* a removal waits for the log at most so long */

struct saved_log {
	const char *name, *path;
	uint64_t removed_ms;
	const char *deployment, *service, *replica;
};

static const char *log_archive_dir(const struct runtimed *rt, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "%s/logs", rt->daemon->state_dir);
}

static bool log_archive_parse_name(struct saved_log *log, struct jaco_arena *arena)
{
	char *rest = NULL;
	const char *time = strtok_r(jaco_arena_strdup(arena, log->name), " ", &rest);

	log->deployment = strtok_r(NULL, " ", &rest);
	log->service = strtok_r(NULL, " ", &rest);
	log->replica = strtok_r(NULL, " ", &rest);
	return log->replica && jaco_str_to_u64(time, INT64_MAX, &log->removed_ms);
}

/* Oldest first. */
static struct saved_log *log_archive_list(const struct runtimed *rt, struct jaco_arena *arena,
					  size_t *out_n)
{
	const char *path = log_archive_dir(rt, arena);
	struct saved_log *logs = NULL;
	DIR *dir = opendir(path);
	const struct dirent *entry;

	*out_n = 0;
	while (dir && (entry = readdir(dir))) {
		struct saved_log log = {.name = jaco_arena_strdup(arena, entry->d_name)};

		if (!log_archive_parse_name(&log, arena))
			continue;
		log.path = jaco_arena_printf(arena, "%s/%s", path, log.name);
		logs = jaco_arena_append(arena, logs, *out_n, sizeof(log));
		logs[(*out_n)++] = log;
	}
	if (dir)
		closedir(dir);
	jaco_sort_by_text(logs, *out_n, sizeof(*logs), offsetof(struct saved_log, name));
	return logs;
}

/* A later deployment of the same name may belong to somebody else. */
static bool log_archive_has_owner(const struct runtimed *rt, const char *name, uint64_t removed_ms)
{
	const struct wire_deployment *deployment = jaco_keys_find_deployment(rt->view, name);

	return deployment && !deployment->deleting && deployment->created <= removed_ms;
}

static void log_archive_trim(const struct runtimed *rt)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	size_t n, n_kept = 0, bytes = 0;
	const struct saved_log *logs = log_archive_list(rt, &arena, &n);

	while (n-- > 0) {
		struct stat st;

		if (log_archive_has_owner(rt, logs[n].deployment, logs[n].removed_ms) &&
		    stat(logs[n].path, &st) == 0 && ++n_kept <= FILES_MAX &&
		    (bytes += (size_t)st.st_size) <= TOTAL_BYTES_MAX)
			continue;
		(void)unlink(logs[n].path); /* the next trim tries again */
	}
}

/* --- saving --- */

static void log_archive_on_line(void *ctx, bool is_stderr, const char *text, size_t n)
{
	struct jaco_buf *lines = &((struct slot *)ctx)->last_log;

	jaco_buf_add_char(lines, is_stderr ? 'e' : 'o');
	jaco_buf_add(lines, text, n);
	jaco_buf_add_char(lines, '\n');
	if (lines->n > FILE_BYTES_MAX) {
		const char *end = memchr(lines->data + FILE_BYTES_MAX / 4, '\n',
					 lines->n - FILE_BYTES_MAX / 4);

		jaco_buf_consume(lines, (size_t)(end + 1 - lines->data));
	}
}

static void log_archive_on_end(void *ctx, const struct jaco_err *why)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct slot *slot = ctx;
	const char *dir = log_archive_dir(slot->rt, &arena);
	const char *path = jaco_arena_printf(&arena, "%s/%015lld %s %s %s", dir,
					     (long long)jaco_time_wall_ms(), slot->deployment,
					     slot->service_name, slot->id);

	slot->call = NULL;
	if (slot->last_log.n > 0 &&
	    (jaco_fs_mkdirs(dir, 0700, &err) < 0 ||
	     jaco_fs_replace_cache(path, slot->last_log.data, slot->last_log.n, 0600, &err) < 0))
		JACO_LOG_FAILURE(JACO_LOG_INFO, "cannot keep the log", &err,
				 KV_STR(replica, slot->id));
	jaco_buf_fini(&slot->last_log);
	slot->last_log = JACO_BUF_INIT;
	log_archive_trim(slot->rt);
	slot->after_log(slot);
}

void log_archive_save(struct slot *slot, void (*then)(struct slot *slot))
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);
	struct engine_logs_options options = {.tail = FILE_LINES_MAX,
					      .is_raw = slot->service && slot->service->tty,
					      .timeout_ms = SAVE_MS};

	slot->after_log = then;
	jaco_buf_reset(&slot->last_log);
	if (slot->is_once || slot->c.state == ENGINE_CREATED || !deployment ||
	    deployment->deleting || slot->revision < deployment->born)
		log_archive_on_end(slot, NULL);
	else
		slot->call = engine_logs(slot->rt->engine, slot->c.id, &options,
					 log_archive_on_line, log_archive_on_end, slot);
}

/* --- reading --- */

/* The ids of replicas of different deployments can be equal, so its record must name this one. */
static bool log_archive_is_of_replica(const struct runtimed *rt, const struct saved_log *log,
				      const char *id, struct jaco_arena *arena)
{
	const char *prefix =
		jaco_arena_printf(arena, "/replica/%s/%s/", log->deployment, log->service);
	const struct jaco_view_entry *entry;

	if (!jaco_str_eq(log->replica, id))
		return false;
	JACO_VIEW_FOREACH(rt->view, prefix, entry)
		if (jaco_str_eq(((const struct wire_replica *)entry->msg)->id, id))
			return true;
	return false;
}

static bool log_archive_matches(const struct runtimed *rt, const struct saved_log *log,
				const struct wire_logs_query *query, struct jaco_arena *arena)
{
	if (log->removed_ms < query->since ||
	    !log_archive_has_owner(rt, log->deployment, log->removed_ms))
		return false;
	if (query->replica)
		return log_archive_is_of_replica(rt, log, query->replica, arena);
	return jaco_str_eq(log->deployment, query->deployment) &&
	       (!query->service || jaco_str_eq(log->service, query->service));
}

static bool log_archive_is_since(const char *line, uint64_t since_ms)
{
	char time[48];
	int64_t ms;

	return !jaco_str_format(time, sizeof(time), "%.*s", (int)demux_time_prefix(line), line) ||
	       !jaco_rfc3339_parse(time, &ms) || ms >= (int64_t)since_ms;
}

bool log_archive_read_next(struct runtimed *rt, const struct wire_logs_query *query,
			   struct log_archive_cursor *cursor, demux_line_fn *on_line, void *ctx)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf lines = JACO_BUF_INIT;
	size_t n, i = 0;
	const struct saved_log *logs = log_archive_list(rt, &arena, &n);

	while (i < n && (strcmp(logs[i].name, cursor->name) <= 0 ||
			 !log_archive_matches(rt, &logs[i], query, &arena)))
		i++;
	if (i == n || !jaco_str_copy(cursor->name, sizeof(cursor->name), logs[i].name))
		return false;
	(void)jaco_str_copy(cursor->replica, sizeof(cursor->replica), logs[i].replica);
	if (jaco_fs_read(logs[i].path, FILE_BYTES_MAX, &lines, NULL) < 0 || lines.n == 0)
		return true;
	for (char *at = lines.data, *end;
	     (end = memchr(at, '\n', lines.n - (size_t)(at - lines.data))); at = end + 1) {
		*end = '\0';
		if (end > at && log_archive_is_since(at + 1, query->since))
			on_line(ctx, *at == 'e', at + 1, (size_t)(end - at - 1));
	}
	return true;
}
