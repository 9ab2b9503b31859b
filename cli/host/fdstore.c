/* SPDX-License-Identifier: Apache-2.0
 *
 * fdstore.c - see fdstore.h. */
#include "cli/host/fdstore.h"

#include <ctype.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/io/manager.h"
#include "libjaco/io/sock.h"

#define MESSAGES_AT_ONCE (2 * FDSTORE_MAX)
#define SERVERS_MS       10000 /* proxyd gives connections 5 s */

/* The value of "KEY=" at the start of a line; its length, or -1. */
static int field(const char *text, const char *key, const char **out_value)
{
	size_t n = strlen(key);

	for (const char *line = text; line; line = strchr(line, '\n')) {
		line += *line == '\n';
		if (strncmp(line, key, n) == 0) {
			*out_value = line + n;
			return (int)strcspn(*out_value, "\n");
		}
	}
	return -1;
}

static bool read_name(const char *text, char out[static FDSTORE_NAME_BYTES])
{
	const char *value;
	int n = field(text, "FDNAME=", &value);

	if (n <= 0 || n >= FDSTORE_NAME_BYTES)
		return false;
	for (int i = 0; i < n; i++)
		if (!isgraph((unsigned char)value[i]) || value[i] == ':')
			return false;
	memcpy(out, value, (size_t)n);
	out[n] = '\0';
	return true;
}

static void forget(struct fdstore *store, size_t owner, const char *name)
{
	for (size_t i = 0; i < store->n; i++) {
		struct fdstore_kept *kept = &store->kept[i];

		if (kept->owner != owner || !jaco_str_eq(kept->name, name))
			continue;
		jaco_fd_close(&kept->fd);
		*kept = store->kept[--store->n];
		return;
	}
}

static size_t count(const struct fdstore *store, size_t owner)
{
	size_t n = 0;

	for (size_t i = 0; i < store->n; i++)
		n += store->kept[i].owner == owner;
	return n;
}

/* Between a server and its successor. */
static bool is_connection(int fd)
{
	int type = 0;
	socklen_t n = sizeof(type);

	return getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &n) == 0 && type == SOCK_SEQPACKET;
}

/* A second one of a name takes the place of the first.  Ports leave room for connections. */
static void keep(struct fdstore *store, size_t owner, const char *name, int take_fd)
{
	struct fdstore_kept *kept;

	forget(store, owner, name);
	if (store->n == FDSTORE_MAX ||
	    (count(store, owner) >= FDSTORE_OWNER_MAX && !is_connection(take_fd))) {
		jaco_fd_close(&take_fd);
		return;
	}
	kept = &store->kept[store->n++];
	kept->owner = owner;
	kept->fd = take_fd;
	(void)jaco_str_copy(kept->name, sizeof(kept->name), name);
}

static void take(struct fdstore *store, struct jaco_notice *message)
{
	char name[FDSTORE_NAME_BYTES];
	const char *value;
	size_t owner = 0;

	while (owner < FDSTORE_OWNERS_MAX &&
	       (message->pid == 0 || store->pids[owner] != message->pid))
		owner++;
	if (owner < FDSTORE_OWNERS_MAX && read_name(message->text, name)) {
		if (field(message->text, "FDSTOREREMOVE=1", &value) == 0)
			forget(store, owner, name);
		/* dup2(2) onto 3, 4, ... at the next start must meet no standard descriptor */
		else if (field(message->text, "FDSTORE=1", &value) == 0 && message->n_fds == 1 &&
			 message->fds[0] > STDERR_FILENO)
			keep(store, owner, name, jaco_fd_take(&message->fds[0]));
	}
	jaco_notice_fini(message);
}

static void drain(struct fdstore *store)
{
	struct jaco_notice message;

	for (int i = 0; i < MESSAGES_AT_ONCE && jaco_manager_receive(store->sock, &message); i++)
		take(store, &message);
}

static void on_message(struct jaco_io *io, unsigned events, void *ctx)
{
	drain(ctx);
}

int fdstore_open(struct fdstore *store, struct jaco_loop *loop, struct jaco_err *err)
{
	char address[JACO_MANAGER_ADDRESS_BYTES];

	*store = (struct fdstore){.sock = jaco_manager_open(address, err)};
	if (store->sock < 0)
		return store->sock;
	(void)jaco_str_format(store->address, sizeof(store->address), "NOTIFY_SOCKET=%s", address);
	jaco_io_start(loop, &store->io, store->sock, JACO_IO_READ, on_message, store);
	return 0;
}

void fdstore_hang_up(struct fdstore *store)
{
	drain(store);
	for (size_t i = 0; i < store->n; i++)
		if (is_connection(store->kept[i].fd))
			(void)shutdown(store->kept[i].fd, SHUT_WR);
}

static void wait_for_servers(const struct fdstore *store)
{
	struct jaco_time until = jaco_time_add_ms(jaco_time_now(), SERVERS_MS);

	for (size_t i = 0; i < store->n; i++) {
		struct pollfd gone = {.fd = store->kept[i].fd}; /* POLLHUP comes unasked */
		int64_t left = jaco_time_diff_ms(until, jaco_time_now());

		if (is_connection(store->kept[i].fd))
			(void)poll(&gone, 1, (int)JACO_MAX(left, (int64_t)0));
	}
}

void fdstore_close(struct fdstore *store)
{
	fdstore_hang_up(store);
	wait_for_servers(store);
	jaco_io_stop(&store->io);
	jaco_fd_close(&store->sock);
	while (store->n > 0)
		jaco_fd_close(&store->kept[--store->n].fd);
}

void fdstore_set_owner(struct fdstore *store, size_t owner, pid_t pid)
{
	JACO_ASSERT(owner < FDSTORE_OWNERS_MAX);
	store->pids[owner] = pid; /* not drained before: on a busy machine it has spoken already */
}

static int by_fd(const void *a, const void *b)
{
	return ((const struct fdstore_kept *)a)->fd - ((const struct fdstore_kept *)b)->fd;
}

size_t fdstore_list(struct fdstore *store, size_t owner, int out_fds[static FDSTORE_MAX],
		    char out_names[static FDSTORE_NAMES_BYTES])
{
	size_t n = 0;
	char *end = out_names;

	drain(store);
	qsort(store->kept, store->n, sizeof(store->kept[0]), by_fd);
	*end = '\0';
	for (size_t i = 0; i < store->n; i++) {
		const struct fdstore_kept *kept = &store->kept[i];

		if (kept->owner != owner)
			continue;
		(void)jaco_str_format(end, FDSTORE_NAME_BYTES + 1, "%s%s", n > 0 ? ":" : "",
				      kept->name);
		end += strlen(end);
		out_fds[n++] = kept->fd;
	}
	return n;
}
