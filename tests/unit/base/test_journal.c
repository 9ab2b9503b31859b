/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/base/journal.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "tests/lib/test.h"

#define LONG_BYTES (4u << 20) /* more than a datagram takes */
#define MANY       10000      /* more datagrams than a socket keeps */

/* journald's side: a socket at @un. */
static int listen_at(struct sockaddr_un *un)
{
	char dir[] = "/tmp/jaco-journal-XXXXXX";
	int fd = socket(AF_UNIX, SOCK_DGRAM, 0);

	JT_TRUE(mkdtemp(dir));
	*un = (struct sockaddr_un){.sun_family = AF_UNIX};
	(void)snprintf(un->sun_path, sizeof(un->sun_path), "%s/socket", dir);
	JT_EQ(bind(fd, (struct sockaddr *)un, sizeof(*un)), 0);
	return fd;
}

static void stop_listening(int fd, struct sockaddr_un *un)
{
	(void)close(fd);
	(void)unlink(un->sun_path);
	*strrchr(un->sun_path, '/') = '\0';
	(void)rmdir(un->sun_path);
}

JT_CASE(multiline_field_is_length_prefixed)
{
	static const char expected[] = "MESSAGE=up\nERROR\n\3\0\0\0\0\0\0\0a\nb\n";
	jaco_auto(jaco_buf) struct jaco_buf entry = JACO_BUF_INIT;

	jaco_journal_add(&entry, "MESSAGE", "up");
	jaco_journal_add(&entry, "ERROR", "a\nb");
	JT_EQ(entry.n, sizeof(expected) - 1);
	JT_EQ(memcmp(entry.data, expected, entry.n), 0);
}

JT_CASE(entry_is_sent_as_one_datagram)
{
	jaco_auto(jaco_buf) struct jaco_buf entry = JACO_BUF_INIT;
	struct sockaddr_un un;
	int journal = listen_at(&un), fd = jaco_journal_open();
	char got[64];

	jaco_journal_add(&entry, "MESSAGE", "up");
	JT_TRUE(jaco_journal_send(fd, un.sun_path, &entry));
	JT_EQ(recv(journal, got, sizeof(got), 0), entry.n);
	JT_EQ(memcmp(got, entry.data, entry.n), 0);
	stop_listening(journal, &un);
	JT_FALSE(jaco_journal_send(fd, un.sun_path, &entry));
	(void)close(fd);
}

/* A journal that hangs would hold up everybody who has something to say. */
JT_CASE(full_journal_socket_does_not_block)
{
	jaco_auto(jaco_buf) struct jaco_buf entry = JACO_BUF_INIT;
	struct sockaddr_un un;
	int journal = listen_at(&un), fd = jaco_journal_open();
	char got[64];
	int n = 0;

	jaco_journal_add(&entry, "MESSAGE", "up");
	for (int i = 0; i < MANY; i++)
		JT_TRUE(jaco_journal_send(fd, un.sun_path, &entry));
	while (recv(journal, got, sizeof(got), MSG_DONTWAIT) > 0)
		n++;
	JT_TRUE(n > 0 && n < MANY);
	JT_TRUE(jaco_journal_send(fd, un.sun_path, &entry));
	JT_EQ(recv(journal, got, sizeof(got), MSG_DONTWAIT), entry.n);
	(void)close(fd);
	stop_listening(journal, &un);
}

JT_CASE(oversized_entry_is_sent_as_a_sealed_memfd)
{
	jaco_auto(jaco_buf) struct jaco_buf entry = JACO_BUF_INIT;
	char *text = calloc(1, LONG_BYTES + 1), *got = calloc(1, LONG_BYTES + 64);
	struct sockaddr_un un;
	int journal = listen_at(&un), fd = jaco_journal_open(), file = -1;
	alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
	struct msghdr msg = {.msg_control = control, .msg_controllen = sizeof(control)};

	memset(text, 'x', LONG_BYTES);
	jaco_journal_add(&entry, "MESSAGE", text);
	JT_TRUE(jaco_journal_send(fd, un.sun_path, &entry));
	JT_EQ(recvmsg(journal, &msg, 0), 0);
	JT_TRUE(CMSG_FIRSTHDR(&msg) && CMSG_FIRSTHDR(&msg)->cmsg_type == SCM_RIGHTS);
	memcpy(&file, CMSG_DATA((struct cmsghdr *)(void *)control), sizeof(file));
	JT_EQ(fcntl(file, F_GET_SEALS), F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE);
	JT_EQ(pread(file, got, LONG_BYTES + 64, 0), entry.n);
	JT_EQ(memcmp(got, entry.data, entry.n), 0);
	(void)close(file);
	(void)close(fd);
	stop_listening(journal, &un);
	free(text);
	free(got);
}

JT_MAIN(JT_RUN(multiline_field_is_length_prefixed), JT_RUN(entry_is_sent_as_one_datagram),
	JT_RUN(full_journal_socket_does_not_block),
	JT_RUN(oversized_entry_is_sent_as_a_sealed_memfd))
