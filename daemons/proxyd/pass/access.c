/* SPDX-License-Identifier: Apache-2.0
 *
 * access.c - see access.h.  Workers fill one buffer while the thread writes the other. */
#include "daemons/proxyd/pass/access.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"

#define QUEUE_BYTES (4u * 1024 * 1024)
#define GATHER_US   200000 /* delay that batches lines into one write */
#define TEXT_MAX    1024   /* longer fields are truncated */

struct access_log {
	pthread_t thread;
	pthread_mutex_t lock; /* guards more, filling, n_lost and is_closing */
	pthread_cond_t more;
	struct jaco_buf filling;
	uint64_t n_lost;
	bool is_closing;
	struct jaco_buf writing; /* this and the file belong to the writer thread */
	char path[512];
	int fd; /* -1: currently not writable */
	struct stat file;
	uint64_t size;
	unsigned one_in;
	_Atomic unsigned n; /* request counter for one_in */
	_Atomic int error;
};

/* --- the file --- */

static int access_open_file(struct access_log *log)
{
	jaco_fd_close(&log->fd);
	log->fd = jaco_fs_open_log(log->path, 0640);
	if (log->fd < 0 || fstat(log->fd, &log->file) < 0)
		return -1;
	log->size = (uint64_t)log->file.st_size;
	return 0;
}

/* Rotate a full file, and reopen if the file was renamed, replaced or deleted. */
static void access_rotate(struct access_log *log)
{
	char old[sizeof(log->path) + 2];
	struct stat now;

	if (log->fd >= 0 && log->size >= ACCESS_FILE_BYTES) {
		(void)jaco_str_format(old, sizeof(old), "%s.1", log->path);
		(void)rename(log->path, old);
	}
	if (log->fd < 0 || stat(log->path, &now) < 0 || now.st_ino != log->file.st_ino ||
	    now.st_dev != log->file.st_dev)
		(void)access_open_file(log);
}

static size_t access_count_lines(const char *text, size_t n)
{
	size_t lines = 0;

	for (size_t i = 0; i < n; i++)
		lines += text[i] == '\n';
	return lines;
}

/* Returns the number of lines that could not be written.  A partly written line is removed. */
static size_t access_flush(struct access_log *log)
{
	bool was_writable = log->fd >= 0;
	size_t done = 0, half = 0, lost = 0;
	struct stat now;

	access_rotate(log);
	while (log->fd >= 0 && done < log->writing.n) {
		ssize_t n = write(log->fd, log->writing.data + done, log->writing.n - done);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			break;
		done += (size_t)n;
	}
	log->size += done;
	if (done < log->writing.n) {
		lost = access_count_lines(log->writing.data + done, log->writing.n - done);
		atomic_store(&log->error, errno ? errno : EIO);
		if (was_writable)
			jaco_log_warning("the access log cannot be written",
					 KV_STR(path, log->path), KV_STR(reason, strerror(errno)));
		while (done - half > 0 && log->writing.data[done - half - 1] != '\n')
			half++;
		if (half && fstat(log->fd, &now) == 0 && (uint64_t)now.st_size == log->size)
			(void)!ftruncate(log->fd, (off_t)(log->size - half));
		jaco_fd_close(&log->fd);
	} else if (done) {
		atomic_store(&log->error, 0);
	}
	jaco_buf_reset(&log->writing);
	return lost;
}

static void *access_run(void *arg)
{
	struct access_log *log = arg;
	bool is_closing = false;

	while (!is_closing) {
		struct jaco_buf taken;
		uint64_t n_lost;
		size_t n_left;

		(void)pthread_mutex_lock(&log->lock);
		while (log->filling.n == 0 && !log->is_closing)
			(void)pthread_cond_wait(&log->more, &log->lock);
		is_closing = log->is_closing;
		(void)pthread_mutex_unlock(&log->lock);
		if (!is_closing)
			(void)usleep(GATHER_US);
		(void)pthread_mutex_lock(&log->lock);
		taken = log->filling;
		log->filling = log->writing;
		log->writing = taken;
		n_lost = log->n_lost;
		log->n_lost = 0;
		(void)pthread_mutex_unlock(&log->lock);
		if (n_lost)
			jaco_buf_printf(&log->writing, "{\"lost\":%llu}\n",
					(unsigned long long)n_lost);
		n_left = access_flush(log);
		if (n_left == 0)
			continue;
		(void)pthread_mutex_lock(&log->lock);
		log->n_lost += n_left + n_lost - (n_lost > 0); /* the "lost" line was dropped too */
		(void)pthread_mutex_unlock(&log->lock);
	}
	return NULL;
}

static int access_start_thread(struct access_log *log)
{
	sigset_t all, old;
	int rc;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &old);
	rc = pthread_create(&log->thread, NULL, access_run, log);
	(void)pthread_sigmask(SIG_SETMASK, &old, NULL);
	return rc;
}

struct access_log *access_open(const char *path, unsigned one_in, struct jaco_err *err)
{
	struct access_log *log = jaco_alloc(sizeof(*log));
	int rc;

	log->fd = -1;
	log->one_in = one_in;
	(void)jaco_str_copy(log->path, sizeof(log->path), path);
	(void)pthread_mutex_init(&log->lock, NULL);
	(void)pthread_cond_init(&log->more, NULL);
	rc = access_open_file(log) < 0 ? errno : access_start_thread(log);
	if (rc == 0)
		return log;
	jaco_err_set(err, JACO_INTERNAL, "access log %s: %s", path, strerror(rc));
	jaco_fd_close(&log->fd);
	jaco_free(log);
	return NULL;
}

int access_error(const struct access_log *log)
{
	return log ? atomic_load(&log->error) : 0;
}

void access_close(struct access_log *log)
{
	if (!log)
		return;
	(void)pthread_mutex_lock(&log->lock);
	log->is_closing = true;
	(void)pthread_cond_signal(&log->more);
	(void)pthread_mutex_unlock(&log->lock);
	(void)pthread_join(log->thread, NULL);
	jaco_fd_close(&log->fd);
	jaco_buf_fini(&log->filling);
	jaco_buf_fini(&log->writing);
	(void)pthread_cond_destroy(&log->more);
	(void)pthread_mutex_destroy(&log->lock);
	jaco_free(log);
}

/* --- formatting --- */

static void access_add_text(struct jaco_buf *line, const char *key, const char *data, size_t n)
{
	char text[TEXT_MAX + 1];

	if (n == 0)
		return;
	n = JACO_MIN(n, (size_t)TEXT_MAX);
	memcpy(text, data, n);
	text[n] = '\0';
	jaco_str_make_utf8(text);
	jaco_buf_printf(line, ",\"%s\":", key);
	jaco_buf_add_json(line, text);
}

static void access_add_field(struct jaco_buf *line, const char *key, const struct http1_head *head,
			     const char *name)
{
	size_t n = strlen(name);

	for (unsigned i = 0; i < head->n_fields; i++) {
		const struct http1_field *field = &head->fields[i];

		if (field->name_n == n && strncasecmp(field->name, name, n) == 0) {
			access_add_text(line, key, field->value, field->value_n);
			return;
		}
	}
}

char *access_begin(struct access_log *log, const struct access_request *req)
{
	const struct http1_head *head = req->head;
	struct jaco_buf line = JACO_BUF_INIT;
	char ip[JACO_NETMATCH_TEXT_BYTES];

	if (!log || atomic_fetch_add_explicit(&log->n, 1, memory_order_relaxed) % log->one_in)
		return NULL;
	access_add_text(&line, "client", ip, jaco_netmatch_ip_render(ip, req->ip));
	access_add_text(&line, "method", head->method_text.p, head->method_text.n);
	access_add_text(&line, "host", head->authority.p, head->authority.n);
	access_add_text(&line, "path", head->path.p, head->path.n);
	access_add_text(&line, "query", head->query.p, head->query.n);
	jaco_buf_printf(&line, ",\"http\":\"%s\",\"tls\":%s",
			req->is_h2    ? "2"
			: head->minor ? "1.1"
				      : "1.0",
			req->is_tls ? "true" : "false");
	access_add_field(&line, "agent", head, "user-agent");
	access_add_field(&line, "referer", head, "referer");
	access_add_text(&line, "id", req->id, req->id_n);
	return jaco_buf_take(&line);
}

void access_end(struct access_log *log, char *take_entry, const struct access_end *end)
{
	jaco_auto(jaco_buf) struct jaco_buf line = JACO_BUF_INIT;
	char when[JACO_RFC3339_BYTES], replica[JACO_ADDR_TEXT_BYTES];

	if (!take_entry)
		return;
	jaco_rfc3339_render(when, jaco_time_wall_ms());
	jaco_buf_printf(&line, "{\"time\":\"%s\"%s,\"status\":%u,\"ms\":%.3f", when, take_entry,
			end->status, (double)end->ns / 1e6);
	if (end->is_passed)
		jaco_buf_printf(&line, ",\"in\":%llu,\"out\":%llu",
				(unsigned long long)end->bytes_in,
				(unsigned long long)end->bytes_out);
	if (end->replica) {
		jaco_addr_render(replica, end->replica);
		access_add_text(&line, "replica", replica, strlen(replica));
	}
	jaco_buf_add_str(&line, "}\n");
	jaco_free(take_entry);
	(void)pthread_mutex_lock(&log->lock);
	if (log->filling.n + line.n > QUEUE_BYTES) {
		log->n_lost++;
	} else {
		if (log->filling.n == 0)
			(void)pthread_cond_signal(&log->more);
		jaco_buf_add(&log->filling, line.data, line.n);
	}
	(void)pthread_mutex_unlock(&log->lock);
}
