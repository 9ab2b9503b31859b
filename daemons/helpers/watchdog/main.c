/* SPDX-License-Identifier: Apache-2.0
 *
 * jaco-watchdog RUN_DIR - kills the containers whose permit has expired (enforce.h).
 *
 * runtimed starts it in a helper container, which has only the C library.  It prints one line and
 * exits when no permit is left. */
#include <stdio.h>

#include "daemons/helpers/watchdog/enforce.h"

int main(int argc, char **argv)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (argc != 2)
		jaco_err_set(&err, JACO_VALIDATION_FAILED, "usage: jaco-watchdog RUN_DIR");
	else if (enforce_permits(argv[1], &err) >= 0)
		return puts("idle") < 0;
	(void)fprintf(stderr, "%s\n", err.text);
	return jaco_code_exit(err.code);
}
