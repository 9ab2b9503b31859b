/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/files/receiver.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/record.h"
#include "daemons/helpers/files/relay.h"
#include "daemons/helpers/files/tail.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"

#define USER       "jaco_standby"
#define LOCK       RECORD_OWN "lock"
#define SERVER_ID  0x6a61636f /* and the next one */
#define READ_BYTES (256U << 10)
#define TICK_MS    300
#define RETRY_MS   100   /* while commits may be waiting, */
#define HURRY_MS   15000 /* which is for that long after a failure */
#define SILENT_MS  3000  /* the server sends a sign each second */
#define SETTINGS                                                                                   \
	"SET @master_binlog_checksum = @@global.binlog_checksum, "                                 \
	"@source_binlog_checksum = @@global.binlog_checksum, @mariadb_slave_capability = 4, "      \
	"@master_heartbeat_period = 1000000000, @source_heartbeat_period = 1000000000, "           \
	"@rpl_semi_sync_slave = 1, @rpl_semi_sync_replica = 1"

struct connection {
	int fd;
	struct protocol_reader reader;
	struct jaco_buf output;
};

struct receiver {
	struct sockaddr_in primary;
	char password[128];
	char line[256]; /* of stdin */
	size_t n_line;
	bool is_orphan; /* stdin has ended */

	struct tail tail;
	struct connection dump, status;
	int64_t heard_ms, streamed_ms;
	bool is_streaming;
	unsigned counter;
	char said[JACO_ERR_TEXT_MAX + 16];
};

static int64_t receiver_now_ms(void)
{
	struct timespec now = {.tv_sec = 0};

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* --- a connection --- */

static int connection_send(struct connection *connection, struct jaco_err *err)
{
	struct jaco_buf *output = &connection->output;
	ssize_t n = output->n ? send(connection->fd, output->data, output->n, MSG_NOSIGNAL) : 0;

	if (n != (ssize_t)output->n)
		return jaco_err_errno(err, "cannot write to the primary");
	jaco_buf_reset(output);
	return 0;
}

static int connection_fill(struct connection *connection, struct jaco_err *err)
{
	struct jaco_buf *input = &connection->reader.input;
	ssize_t n = read(connection->fd, jaco_buf_reserve(input, READ_BYTES), READ_BYTES);

	if (n == 0 || (n < 0 && errno == EAGAIN))
		return jaco_err_set(err, JACO_UNAVAILABLE, "the primary %s",
				    n ? "is not responding" : "has closed the connection");
	if (n < 0)
		return jaco_err_errno(err, "cannot read from the primary");
	input->n += (size_t)n;
	return 0;
}

/* Send the output, and wait for a message. */
static int connection_ask(struct connection *connection, struct protocol_message *out,
			  struct jaco_err *err)
{
	int rc = connection_send(connection, err);

	while (rc == 0 && (rc = protocol_read(&connection->reader, out, err)) == 0)
		rc = connection_fill(connection, err);
	return rc;
}

static int connection_open(struct connection *connection, const struct receiver *receiver,
			   struct jaco_err *err)
{
	const struct timeval limit = {.tv_sec = SILENT_MS / 1000};
	int fd = connection->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), rc = 0;
	struct protocol_message message;

	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) < 0 ||
	    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) < 0 ||
	    connect(fd, (const struct sockaddr *)&receiver->primary, sizeof(receiver->primary)) <
		    0) {
		errno = errno == EINPROGRESS ? ETIMEDOUT : errno;
		return jaco_err_errno(err, "cannot connect to the primary");
	}
	while (rc == 0 && (rc = connection_ask(connection, &message, err)) > 0)
		rc = protocol_log_in(&message, USER, receiver->password, &connection->output, err);
	return rc < 0 ? jaco_err_wrap(err, "cannot log in") : 0;
}

static void connection_close(struct connection *connection)
{
	names_fd_cleanup(&connection->fd);
	connection->fd = -1;
	protocol_fini(&connection->reader);
	jaco_buf_fini(&connection->output);
}

/* --- runtimed --- */

static void receiver_say(struct receiver *receiver, const char *word, const char *text)
{
	char line[sizeof(receiver->said)];

	(void)jaco_str_format(line, sizeof(line), "%s%.*s\n", word, (int)strcspn(text, "\n"), text);
	if (!jaco_str_eq(line, receiver->said) && write(STDOUT_FILENO, line, strlen(line)) > 0)
		(void)jaco_str_copy(receiver->said, sizeof(receiver->said), line);
}

/* Returns true if the primary has another address. */
static bool receiver_take_line(struct receiver *receiver, char *line)
{
	const char *address = strsep(&line, " "), *port = strsep(&line, " ");
	struct sockaddr_in primary = {.sin_family = AF_INET}, old = receiver->primary;
	uint64_t number;

	if (line && inet_pton(AF_INET, address, &primary.sin_addr) == 1 &&
	    jaco_str_to_u64(port, UINT16_MAX, &number) &&
	    jaco_str_copy(receiver->password, sizeof(receiver->password), line))
		primary.sin_port = htons((uint16_t)number);
	receiver->primary = primary;
	return primary.sin_port != old.sin_port || primary.sin_addr.s_addr != old.sin_addr.s_addr;
}

static bool receiver_read_input(struct receiver *receiver)
{
	char text[sizeof(receiver->line)];
	ssize_t n = read(STDIN_FILENO, text, sizeof(text));
	bool has_moved = false;

	receiver->is_orphan = n <= 0;
	for (ssize_t i = 0; i < n; i++) {
		if (text[i] == '\n') {
			receiver->line[receiver->n_line] = '\0';
			receiver->n_line = 0;
			has_moved |= receiver_take_line(receiver, receiver->line);
		} else if (receiver->n_line + 1 < sizeof(receiver->line)) {
			receiver->line[receiver->n_line++] = text[i];
		}
	}
	return has_moved;
}

/* --- the stream --- */

/* Rule 1: only what is flushed is acknowledged.  tail_open() sees to that for the request. */
static int receiver_acknowledge(struct receiver *receiver, struct jaco_err *err)
{
	struct tail *tail = &receiver->tail;
	char file[TAIL_NAME_BYTES];

	if (tail_write(tail, true, err) < 0)
		return jaco_err_pass(err);
	JACO_ASSERT(tail->flushed == ((uint64_t)tail->number << RELAY_OFFSET_BITS | tail->offset));
	tail_name_file(tail, file);
	protocol_write_ack(&receiver->dump.output, file, tail->offset);
	return connection_send(&receiver->dump, err);
}

/* All commits that have arrived share one flush. */
static int receiver_take_events(struct receiver *receiver, struct jaco_err *err)
{
	struct protocol_message message;
	struct protocol_event event;
	bool wants_ack = false;
	int rc;

	if (connection_fill(&receiver->dump, err) < 0)
		return jaco_err_pass(err);
	receiver->heard_ms = receiver_now_ms();
	while ((rc = protocol_read(&receiver->dump.reader, &message, err)) > 0) {
		if (protocol_read_event(&message, &event, err) < 0)
			return jaco_err_pass(err);
		if (event.kind == PROTOCOL_FILE && wants_ack) {
			if (receiver_acknowledge(receiver, err) < 0)
				return jaco_err_pass(err);
			wants_ack = false;
		}
		if (tail_add(&receiver->tail, &event, err) < 0)
			return jaco_err_pass(err);
		wants_ack |= event.wants_ack && event.kind == PROTOCOL_EVENT;
		receiver->is_streaming |=
			event.kind == PROTOCOL_EVENT || event.kind == PROTOCOL_SIGN;
	}
	if (rc < 0)
		return rc;
	return wants_ack ? receiver_acknowledge(receiver, err)
			 : tail_write(&receiver->tail, false, err);
}

static int receiver_take_replies(struct receiver *receiver, struct jaco_err *err)
{
	struct protocol_message message;
	int rc = connection_fill(&receiver->status, err);

	while (rc == 0 && (rc = protocol_read(&receiver->status.reader, &message, err)) > 0 &&
	       (rc = protocol_check(&message, err)) == 0)
		;
	return rc;
}

static int receiver_tick(struct receiver *receiver, struct jaco_err *err)
{
	struct tail *tail = &receiver->tail;
	char host[61];

	if (receiver_now_ms() - receiver->heard_ms > SILENT_MS)
		return jaco_err_set(err, JACO_UNAVAILABLE, "the primary is not responding");
	if (!receiver->is_streaming || tail->fd < 0)
		return 0;
	if (tail_write(tail, true, err) < 0)
		return jaco_err_pass(err);
	tail_trim(tail);
	receiver->streamed_ms = receiver_now_ms();
	receiver_say(receiver, "streaming", "");
	(void)jaco_str_format(host, sizeof(host), "jaco-%s-%" PRIu64 "-%u", tail->copy.token,
			      tail->flushed, ++receiver->counter);
	protocol_write_register(&receiver->status.output, SERVER_ID + 1, host);
	return connection_send(&receiver->status, err);
}

static int receiver_connect(struct receiver *receiver, struct jaco_err *err)
{
	struct connection *dump = &receiver->dump;
	struct protocol_message reply;
	char file[TAIL_NAME_BYTES];

	if (!receiver->primary.sin_port)
		return jaco_err_set(err, JACO_UNAVAILABLE, "the primary is not running");
	if (tail_check_copy(receiver->tail.standby, err) < 0 ||
	    connection_open(dump, receiver, err) < 0)
		return jaco_err_pass(err);
	protocol_write_query(&dump->output, SETTINGS);
	if (connection_ask(dump, &reply, err) < 0 || protocol_check(&reply, err) < 0 ||
	    tail_open(&receiver->tail, err) < 0)
		return jaco_err_pass(err);
	tail_name_file(&receiver->tail, file);
	protocol_write_dump(&dump->output, SERVER_ID, file, (uint32_t)receiver->tail.offset);
	if (connection_send(dump, err) < 0 || connection_open(&receiver->status, receiver, err) < 0)
		return jaco_err_pass(err);
	protocol_write_query(&receiver->status.output,
			     "SET wait_timeout = 10"); /* for a power cut */
	receiver->heard_ms = receiver_now_ms();
	return connection_send(&receiver->status, err);
}

/* Returns only with an error. */
static int receiver_stream(struct receiver *receiver, struct jaco_err *err)
{
	int rc = receiver_connect(receiver, err);

	for (int64_t tick_ms = receiver_now_ms() + TICK_MS; rc >= 0;) {
		struct pollfd fds[] = {{receiver->dump.fd, POLLIN},
				       {receiver->status.fd, POLLIN},
				       {receiver->is_orphan ? -1 : STDIN_FILENO, POLLIN}};

		(void)poll(fds, JACO_ARRAY_SIZE(fds),
			   (int)JACO_MAX(tick_ms - receiver_now_ms(), 0));
		if (fds[0].revents)
			rc = receiver_take_events(receiver, err);
		if (rc >= 0 && fds[1].revents)
			rc = receiver_take_replies(receiver, err);
		if (rc >= 0 && fds[2].revents && receiver_read_input(receiver))
			rc = jaco_err_set(err, JACO_UNAVAILABLE, "the primary has moved");
		if (rc >= 0 && receiver_now_ms() >= tick_ms) {
			rc = receiver_tick(receiver, err);
			tick_ms = receiver_now_ms() + TICK_MS;
		}
	}
	return rc;
}

/* --- one process at a time --- */

/* A receiver holds the lock for writing, and a seal for reading.  Only a receiver is killed.  The
 * descriptor stays open, also in the next program. */
static int receiver_replace(const char *directory, short type, struct jaco_err *err)
{
	struct flock lock = {.l_type = type}, holder = {.l_type = F_RDLCK};
	int fd = chdir(directory) == 0 ? open(LOCK, O_RDWR | O_CREAT | O_NOFOLLOW, 0600) : -1;

	if (fd < 0 || fcntl(fd, F_GETLK, &holder) < 0)
		return jaco_err_errno(err, "cannot open the copy");
	if (holder.l_type == F_WRLCK && holder.l_pid > 0)
		(void)kill(holder.l_pid, SIGKILL);
	return fcntl(fd, F_SETLKW, &lock) < 0 ? jaco_err_errno(err, "cannot lock the copy") : 0;
}

int receiver_run(const char *directory, const char *standby, struct jaco_err *err)
{
	struct receiver receiver = {.tail = TAIL_INIT(standby),
				    .dump.fd = -1,
				    .status.fd = -1,
				    .streamed_ms = receiver_now_ms()};

	(void)sigaction(SIGPIPE, &(struct sigaction){.sa_handler = SIG_IGN}, NULL);
	(void)fcntl(STDOUT_FILENO, F_SETFL, O_NONBLOCK); /* nobody may read it */
	(void)receiver_read_input(&receiver);
	if (receiver_replace(directory, F_WRLCK, err) < 0)
		return jaco_err_pass(err);
	for (;;) {
		struct jaco_err why = JACO_ERR_INIT;
		struct pollfd input;

		(void)receiver_stream(&receiver, &why);
		connection_close(&receiver.dump);
		connection_close(&receiver.status);
		tail_close(&receiver.tail);
		receiver.is_streaming = false;
		receiver_say(&receiver, "problem ", why.text);
		input = (struct pollfd){receiver.is_orphan ? -1 : STDIN_FILENO, POLLIN};
		/* a server that refuses connections may be starting, and logs nothing */
		if (poll(&input, 1,
			 why.sys_errno == ECONNREFUSED ||
					 receiver_now_ms() - receiver.streamed_ms < HURRY_MS
				 ? RETRY_MS
				 : 10 * RETRY_MS) > 0)
			(void)receiver_read_input(&receiver);
	}
}

/* A table such as FEDERATED would write to its other server a second time. */
static int receiver_forbid_network(struct jaco_err *err)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_UNIX, 1, 0),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAFNOSUPPORT),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
	struct sock_fprog program = {JACO_ARRAY_SIZE(code), code};

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ||
	    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) < 0)
		return jaco_err_errno(err, "cannot cut the replay off from the network");
	return 0;
}

/* Rule 7.  The lock of the directory is that of copy/journal.h. */
int receiver_seal(const char *directory, char **argv, struct jaco_err *err)
{
	if (receiver_replace(directory, F_RDLCK, err) < 0 || receiver_forbid_network(err) < 0)
		return jaco_err_pass(err);
	if (flock(open(".", O_RDONLY), LOCK_EX) < 0)
		return jaco_err_errno(err, "cannot lock the copy");
	(void)execv(argv[0], argv);
	return jaco_err_errno(err, "cannot run %s", argv[0]);
}
