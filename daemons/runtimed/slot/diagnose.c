/* SPDX-License-Identifier: Apache-2.0
 *
 * diagnose.c - see diagnose.h. */
#include "daemons/runtimed/slot/diagnose.h"

#include <fcntl.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "daemons/runtimed/decide/procfs.h"
#include "daemons/runtimed/slot/quote.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"
#include "libjaco/status/conditions/requests.h"

#define REPEAT_MS  10000
#define START_MS   5000 /* most containers are healthy by then */
#define LOG_LINES  300 /* a stack trace may follow the error */
#define LOG_S      120
#define FILE_BYTES (256u * 1024) /* listening sockets come first */
#define FULL_BYTES (1u << 20)

struct diagnose {
	struct wire_diagnosis found;
	struct procfs_listeners listeners;
	const char *addresses[PROCFS_LISTENERS_MAX];
	char full[JACO_PATH_MAX + 1], read_only[JACO_PATH_MAX + 1];
	char errors[LAST_OUTPUT_BYTES];
	struct last_output output; /* being read */
	struct engine_call *logs;
	int64_t next_ms;
	uint64_t unread; /* at the last look */
};

/* Returns the beginning of /proc/PID/@name, or NULL. */
static char *diagnose_read(const struct slot *slot, const char *name)
{
	jaco_auto(jaco_fd) int fd = -1;
	char path[64], *text;
	size_t n = 0;
	ssize_t got;

	(void)jaco_str_format(path, sizeof(path), "/proc/%d/%s", slot->c.pid, name);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return NULL;
	text = jaco_alloc(FILE_BYTES + 1);
	while (n < FILE_BYTES && (got = read(fd, text + n, FILE_BYTES - n)) > 0)
		n += (size_t)got;
	return text;
}

bool diagnose_has_process(const struct slot *slot)
{
	jaco_auto(jaco_ptr) char *groups = diagnose_read(slot, "cgroup");

	return groups && strstr(groups, slot->c.id);
}

/* False if the list is incomplete. */
static bool diagnose_read_listeners(const struct slot *slot, struct procfs_listeners *out)
{
	jaco_auto(jaco_ptr) char *ipv4 = diagnose_read(slot, "net/tcp");
	jaco_auto(jaco_ptr) char *ipv6 = diagnose_read(slot, "net/tcp6");

	*out = (struct procfs_listeners){.n = 0};
	procfs_add_listeners(out, ipv4 ? ipv4 : "");
	procfs_add_listeners(out, ipv6 ? ipv6 : "");
	return ipv4 && !out->has_more;
}

bool diagnose_list_listeners(const struct slot *slot, struct procfs_listeners *out)
{
	return diagnose_has_process(slot) && diagnose_read_listeners(slot, out);
}

char *diagnose_read_sockets(const struct slot *slot, bool is_udp)
{
	jaco_auto(jaco_ptr) char *ipv4 = diagnose_read(slot, is_udp ? "net/udp" : "net/tcp");
	jaco_auto(jaco_ptr) char *ipv6 = diagnose_read(slot, is_udp ? "net/udp6" : "net/tcp6");
	size_t size;
	char *both;

	if (!ipv4 || !diagnose_has_process(slot))
		return NULL;
	size = strlen(ipv4) + (ipv6 ? strlen(ipv6) : 0) + 2;
	if (is_udp && size > FILE_BYTES)
		return NULL;
	both = jaco_alloc(size);
	(void)jaco_str_format(both, size, "%s\n%s", ipv4, ipv6 ? ipv6 : "");
	return both;
}

bool diagnose_is_listening(const struct slot *slot, unsigned port)
{
	struct procfs_listeners listeners;
	char ignored[128];

	return diagnose_list_listeners(slot, &listeners) && listeners.n > 0 &&
	       !procfs_explain_port(&listeners, port, ignored, sizeof(ignored));
}

enum jaco_faults_id diagnose_port(const struct slot *slot, unsigned port, char *out, size_t size)
{
	struct procfs_listeners listeners;

	return diagnose_list_listeners(slot, &listeners)
		       ? procfs_explain_port(&listeners, port, out, size)
		       : JACO_FAULTS_NONE;
}

static void diagnose_sockets(const struct slot *slot, struct diagnose *d)
{
	jaco_auto(jaco_ptr) char *sockets = diagnose_read_sockets(slot, false);
	uint64_t before = d->unread;

	d->unread = sockets ? procfs_count_unread(sockets) : 0;
	d->found.is_deaf = before && d->unread >= before;
	d->found.has_listeners = diagnose_read_listeners(slot, &d->listeners);
	for (size_t i = 0; i < d->listeners.n; i++)
		d->addresses[i] = d->listeners.v[i];
	d->found.listeners = (struct wire_strs){d->addresses, d->listeners.n};
}

static bool diagnose_is_full(const char *path)
{
	struct statvfs fs;

	return statvfs(path, &fs) == 0 &&
	       ((fs.f_blocks && (uint64_t)fs.f_bavail * fs.f_frsize < FULL_BYTES) ||
		(fs.f_files && !fs.f_favail));
}

/* Only host directories can be measured here; image/disk.c watches the engine's own disk. */
static void diagnose_mounts(const struct slot *slot, struct diagnose *d)
{
	jaco_auto(jaco_ptr) char *mountinfo = diagnose_read(slot, "mountinfo");

	for (size_t i = 0; mountinfo && i < slot->service->n_mounts; i++) {
		const struct jaco_mount *mount = &slot->service->mounts[i];
		struct procfs_mount seen;

		if (mount->read_only ||
		    (mount->type != JACO_MOUNT_BIND && mount->type != JACO_MOUNT_VOLUME) ||
		    !procfs_find_mount(mountinfo, mount->target, &seen))
			continue;
		if (seen.is_read_only &&
		    jaco_str_copy(d->read_only, sizeof(d->read_only), mount->target))
			d->found.read_only = d->read_only;
		if (mount->type == JACO_MOUNT_BIND && seen.is_local &&
		    diagnose_is_full(mount->source) &&
		    jaco_str_copy(d->full, sizeof(d->full), mount->target))
			d->found.full = d->full;
	}
}

/* The stream says nothing: many programs write every line to stderr. */
static void diagnose_on_line(void *ctx, bool is_stderr, const char *text, size_t n)
{
	struct slot *slot = ctx;
	size_t prefix = demux_time_prefix(text);

	prefix = JACO_MIN(prefix + (prefix > 0), n);
	quote_take(slot->rt, slot->deployment, &slot->diagnose->output, false, text + prefix,
		   n - prefix);
}

/* The reason of a container that has crashed quotes its last lines already. */
static bool diagnose_is_unhealthy(const struct slot *slot)
{
	return slot->has_health_begun && slot->r.health.verdict != HEALTH_GOOD &&
	       slot->r.health.output[0] && slot->r.restart.count == 0;
}

static void diagnose_on_log_end(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;
	struct diagnose *d = slot->diagnose;

	d->logs = NULL;
	if (!d->output.words[0] && diagnose_is_unhealthy(slot))
		return; /* the cause may have been logged only once, at the start */
	(void)jaco_str_copy(d->errors, sizeof(d->errors), d->output.words);
	for (char *at = d->errors; (at = strchr(at, '`'));) /* alarms use it for commands to run */
		*at = '\'';
	d->found.errors = d->errors[0] ? d->errors : NULL;
	slot_poke(slot);
}

/* @has_failed_requests: those of its deployment, maybe at another service that uses it. */
static void diagnose_run(struct slot *slot, struct diagnose *d, bool has_failed_requests)
{
	struct engine_logs_options options = {.since_s = jaco_time_wall_ms() / 1000 - LOG_S,
					      .tail = LOG_LINES,
					      .is_raw = slot->service->tty};
	bool is_suspect =
		diagnose_is_unhealthy(slot) ||
		jaco_requests_suspect(slot->rt->view, slot->deployment, slot->service_name);

	d->found = (struct wire_diagnosis){.errors = d->found.errors};
	if (has_failed_requests && diagnose_has_process(slot)) {
		diagnose_sockets(slot, d);
		diagnose_mounts(slot, d);
	}
	if (d->logs || !slot->rt->is_engine_up || !is_suspect)
		return;
	d->output = (struct last_output){.only_errors = true};
	d->logs = engine_logs(slot->rt->engine, slot->c.id, &options, diagnose_on_line,
			      diagnose_on_log_end, slot);
}

static int64_t diagnose_check(struct slot *slot, int64_t now_ms)
{
	bool is_up = slot->service && !slot->is_once && slot->has_container &&
		     engine_container_is_up(&slot->c);
	bool has_failed_requests =
		is_up && jaco_requests_suspect(slot->rt->view, slot->deployment, NULL);
	int64_t due_ms = is_up && diagnose_is_unhealthy(slot) ? slot->r.health.started_ms + START_MS
							      : INT64_MAX;

	if (!is_up || (!has_failed_requests && now_ms < due_ms)) {
		diagnose_end(slot);
		return due_ms;
	}
	if (!slot->diagnose)
		slot->diagnose = jaco_alloc(sizeof(*slot->diagnose));
	if (now_ms >= slot->diagnose->next_ms) {
		slot->diagnose->next_ms = now_ms + REPEAT_MS;
		diagnose_run(slot, slot->diagnose, has_failed_requests);
	}
	return slot->diagnose->next_ms;
}

struct wire_diagnosis *diagnose_findings(const struct slot *slot)
{
	return slot->diagnose ? &slot->diagnose->found : NULL;
}

void diagnose_end(struct slot *slot)
{
	if (slot->diagnose)
		engine_cancel(slot->diagnose->logs);
	jaco_free(slot->diagnose);
	slot->diagnose = NULL;
}

const struct part diagnose_part = {.visit = diagnose_check};
