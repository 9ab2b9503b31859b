/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/watchdog/enforce.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/process.h"
#include "daemons/helpers/watchdog/permit.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/wire/frame.h"

#define PAUSE_MIN_MS 20
#define PAUSE_MAX_MS 1000
#define LINGER_MS    10000 /* for the first permit: it is started beside the container's creation */

/* The reads for all overdue permits, on a connection that never blocks. */
struct enforce_query {
	int fd;
	int64_t sent_ms, timeout_ms;
	struct jaco_buf out, in;
};

/* One look at all permits. */
struct enforce_pass {
	struct jaco_arena arena;
	struct jaco_strmap replies; /* struct wire_got, by key */
	int64_t sent_ms;            /* of @replies */
	struct jaco_strmap stopped; /* the marks of the containers that must stay stopped */
	struct jaco_buf requests;   /* for the next query */
	uint32_t n_permits, shortest_ms;
	bool is_urgent; /* the engine may start a container whose permit has expired */
};

static void enforce_query_cleanup(struct enforce_query *query)
{
	names_fd_cleanup(&query->fd);
	jaco_buf_fini(&query->out);
	jaco_buf_fini(&query->in);
}

static void enforce_pass_cleanup(struct enforce_pass *pass)
{
	jaco_strmap_fini(&pass->replies);
	jaco_strmap_fini(&pass->stopped);
	jaco_arena_fini(&pass->arena);
	jaco_buf_fini(&pass->requests);
}

static int64_t enforce_now_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* --- raftd; any error just means no confirmation --- */

static void enforce_send(struct enforce_query *query)
{
	ssize_t n = query->out.n ? send(query->fd, query->out.data, query->out.n, MSG_NOSIGNAL) : 0;

	if (n > 0)
		jaco_buf_consume(&query->out, (size_t)n);
}

static void enforce_begin_query(struct enforce_query *query, const char *run_dir,
				struct enforce_pass *pass)
{
	struct sockaddr_un to = {.sun_family = AF_UNIX};

	enforce_query_cleanup(query);
	*query = (struct enforce_query){
		.fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0),
		.sent_ms = enforce_now_ms(),
		.timeout_ms = pass->shortest_ms / 8,
		.in = JACO_BUF_BOUND(JACO_MESSAGE_MAX)};
	(void)jaco_str_format(to.sun_path, sizeof(to.sun_path), "%s/raftd/runtimed.sock", run_dir);
	if (query->fd >= 0 && connect(query->fd, (struct sockaddr *)&to, sizeof(to)) == 0)
		jaco_buf_add(&query->out, pass->requests.data, pass->requests.n);
}

static void enforce_receive(struct enforce_query *query, struct enforce_pass *pass)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct jaco_frame frame;
	char chunk[4096];
	ssize_t n;

	while (query->fd >= 0 && !query->in.overflow &&
	       (n = read(query->fd, chunk, sizeof(chunk))) > 0) {
		jaco_buf_add(&query->in, chunk, (size_t)n);
		while (jaco_frame_read(query->in.data, query->in.n, &frame, &ignored) > 0) {
			struct wire_got *got = jaco_arena_alloc(&pass->arena, sizeof(*got));

			if (frame.body_bytes &&
			    jaco_unpack(&wire_got_desc, frame.body, frame.body_bytes, &pass->arena,
					got, &ignored) >= 0 &&
			    got->entry)
				jaco_strmap_put(&pass->replies, got->entry->key, got);
			jaco_buf_consume(&query->in, frame.bytes);
		}
	}
}

static void enforce_add_request(struct enforce_pass *pass, const struct permit *permit)
{
	struct wire_get req = {.key = permit->key, .linearizable = true};
	struct jaco_err ignored = JACO_ERR_INIT;

	jaco_frame_request(&pass->requests, pass->n_permits, wire_raftd_kv_get.name);
	(void)jaco_pack(&pass->requests, &wire_get_desc, &req, &ignored);
}

/* --- permits --- */

/* False if no process was left.  One may fork meanwhile, so only the next call can tell.  The file
 * @mark in @dir, if any, comes first, since runtimed looks for it when the container has exited. */
static bool enforce_signal(const char *container, int signal_number, int dir, const char *mark)
{
	DIR *processes = opendir("/proc");
	bool has_found = false;

	if (!processes)
		return true;
	for (pid_t pid; (pid = process_next(processes));) {
		if (process_is_in(pid, container)) {
			if (mark)
				(void)mknodat(dir, mark, S_IFREG | 0600, 0);
			(void)kill(pid, signal_number);
			has_found = true;
		}
	}
	(void)closedir(processes);
	return has_found;
}

/* Docker ends a pause to deliver the stop signal, when it is stopped itself.  With SIGSTOP pending,
 * the program then runs no further.  False: the container is not paused. */
static bool enforce_pause(struct enforce_pass *pass, int dir, const char *name,
			  const char *container)
{
	const char *paused = jaco_arena_printf(&pass->arena, "%s" PERMIT_PAUSED, name);
	const char *stopped = jaco_arena_printf(&pass->arena, "%s" PERMIT_STOPPED, name);

	if (faccessat(dir, paused, F_OK, 0) < 0)
		return false;
	if (linkat(dir, name, dir, stopped, 0) < 0 && errno != EEXIST)
		return true; /* nothing would continue it */
	jaco_strmap_put(&pass->stopped, stopped, pass);
	return enforce_signal(container, SIGSTOP, dir, NULL);
}

static void enforce_continue(int dir, const char *stopped)
{
	jaco_auto(names_fd) int fd = openat(dir, stopped, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	struct permit permit = {};

	if (fd >= 0 && permit_is_valid(&permit, read(fd, &permit, sizeof(permit))))
		(void)enforce_signal(permit.container, SIGCONT, dir, NULL);
	(void)unlinkat(dir, stopped, 0);
}

/* An engine that hangs can complete a start at any later time, so that permit stays. */
static void enforce_expired(struct enforce_pass *pass, int dir, const char *name,
			    const char *container)
{
	const char *starting = jaco_arena_printf(&pass->arena, "%s" PERMIT_STARTING, name);
	const char *killed = jaco_arena_printf(&pass->arena, "%s" PERMIT_KILLED, name);
	bool is_starting = faccessat(dir, starting, F_OK, 0) == 0;

	pass->is_urgent |= is_starting;
	if (!enforce_signal(container, SIGKILL, dir, killed) && !is_starting)
		(void)unlinkat(dir, name, 0);
}

/* runtimed replaces the file, so a write to the open one cannot undo its renewal. */
static void enforce_one(struct enforce_pass *pass, int dir, const char *name)
{
	jaco_auto(names_fd) int fd = openat(dir, name, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	struct permit permit = {};

	if (fd < 0 || !permit_is_valid(&permit, read(fd, &permit, sizeof(permit))))
		return;
	pass->n_permits++;
	pass->shortest_ms = JACO_MIN(pass->shortest_ms, permit.fence_ms);
	if (permit.confirmed_ms < pass->sent_ms &&
	    permit_is_confirmed(jaco_strmap_find(&pass->replies, permit.key), permit.generation,
				permit.host)) {
		permit.confirmed_ms = pass->sent_ms;
		(void)!pwrite(fd, &permit.confirmed_ms, sizeof(permit.confirmed_ms), 0);
	}
	switch (permit_judge(&permit, enforce_now_ms())) {
	case PERMIT_FRESH:
		break;
	case PERMIT_OVERDUE:
		(void)enforce_pause(pass, dir, name, permit.container);
		enforce_add_request(pass, &permit);
		break;
	case PERMIT_EXPIRED:
		if (!enforce_pause(pass, dir, name, permit.container))
			enforce_expired(pass, dir, name, permit.container);
		break;
	}
}

static int enforce_all(struct enforce_pass *pass, const char *run_dir, struct jaco_err *err)
{
	jaco_auto(names) struct names names = {.n = 0};
	jaco_auto(names_fd) int dir = -1;
	char path[PATH_MAX];

	(void)jaco_str_format(path, sizeof(path), "%s/" PERMIT_DIR, run_dir);
	dir = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (dir < 0)
		return jaco_err_errno(err, "cannot open " PERMIT_DIR);
	if (names_read(&names, dir, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < names.n; i++)
		if (jaco_str_ends(names.items[i], PERMIT_SUFFIX))
			enforce_one(pass, dir, names.items[i]);
	for (size_t i = 0; i < names.n; i++)
		if (jaco_str_ends(names.items[i], PERMIT_STOPPED) &&
		    !jaco_strmap_find(&pass->stopped, names.items[i]))
			enforce_continue(dir, names.items[i]);
	return 0;
}

int enforce_permits(const char *run_dir, struct jaco_err *err)
{
	jaco_auto(enforce_query) struct enforce_query query = {.fd = -1};
	int64_t begun_ms = enforce_now_ms();

	for (;;) {
		jaco_auto(enforce_pass) struct enforce_pass pass = {.sent_ms = query.sent_ms,
								    .shortest_ms = UINT32_MAX};
		int pause_ms;

		enforce_receive(&query, &pass);
		if (enforce_all(&pass, run_dir, err) < 0)
			return jaco_err_pass(err);
		if (pass.n_permits == 0 && enforce_now_ms() - begun_ms >= LINGER_MS)
			return 0;
		if (pass.requests.n && enforce_now_ms() - query.sent_ms >= query.timeout_ms)
			enforce_begin_query(&query, run_dir, &pass);
		enforce_send(&query);
		pause_ms =
			pass.is_urgent ? 0 : JACO_MIN((int)(pass.shortest_ms / 32), PAUSE_MAX_MS);
		(void)poll(NULL, 0, JACO_MAX(pause_ms, PAUSE_MIN_MS));
	}
}
