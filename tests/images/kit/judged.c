/* SPDX-License-Identifier: Apache-2.0
 *
 * judged - the program of the services in tests/generated.  It holds a connection to /run/judge
 * while it runs, and waits until the judge has looked at its container.  Then it does what ROLE
 * says: "task" succeeds, "crash" fails, and "server" serves HTTP. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "kit.h"

#define TASK_S 2

int applet_judged(int argc, char **argv)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "/run/judge"};
	const char *role = kit_env("ROLE", "server");
	int judge = socket(AF_UNIX, SOCK_STREAM, 0);
	char go;

	unlink("/tmp/up");
	if (connect(judge, (struct sockaddr *)&address, sizeof(address)) < 0 ||
	    read(judge, &go, 1) != 1)
		kit_die("the judge does not answer");
	if (strcmp(role, "server") == 0) {
		sleep((unsigned)kit_env_long("START_DELAY_MS", 0) / 1000);
		unsetenv("START_DELAY_MS"); /* the health check must wait too */
		close(creat("/tmp/up", 0644));
		return applet_http(argc, argv);
	}
	sleep(TASK_S);
	if (strcmp(role, "task") != 0)
		return 1;
	return kit_write(judge, "done", 4) ? 0 : 1;
}
