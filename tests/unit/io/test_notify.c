/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/io/notify.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "tests/lib/test.h"

static int manager = -1;

static void open_manager(void)
{
	struct sockaddr_un un = {.sun_family = AF_UNIX};
	socklen_t n = sizeof(sa_family_t);
	char name[sizeof(un.sun_path) + 1] = "@";

	manager = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	JT_EQ(bind(manager, (struct sockaddr *)&un, n), 0); /* the kernel chooses a name */
	n = sizeof(un);
	JT_EQ(getsockname(manager, (struct sockaddr *)&un, &n), 0);
	memcpy(name + 1, un.sun_path + 1, n - sizeof(sa_family_t) - 1);
	JT_EQ(setenv("NOTIFY_SOCKET", name, 1), 0);
}

static const char *heard(void)
{
	static char text[2048];
	ssize_t n = recv(manager, text, sizeof(text) - 1, 0);

	text[n > 0 ? n : 0] = '\0';
	return text;
}

JT_CASE(status_text_cannot_inject_assignments)
{
	char much[3000];

	open_manager();
	jaco_notify("READY=1");
	JT_STR(heard(), "READY=1");
	jaco_notify_status("x\nWATCHDOG=trigger\r\x01z");
	JT_STR(heard(), "STATUS=x WATCHDOG=trigger  z");
	memset(much, 'a', sizeof(much) - 1);
	much[sizeof(much) - 1] = '\0';
	jaco_notify_status(much);
	JT_EQ(strlen(heard()), 1023);
	close(manager);
}

JT_MAIN(JT_RUN(status_text_cannot_inject_assignments))
