/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_procfs.c - any text as the sockets, processes and mounts of a container. */
#include <stdint.h>
#include <string.h>

#include "daemons/runtimed/decide/procfs.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = jaco_alloc(size + 1);
	struct procfs_listeners listeners = {.n = 0};
	struct procfs_connection connection;
	struct procfs_process process;
	struct procfs_mount mount;

	memcpy(text, data, size);
	procfs_add_listeners(&listeners, text);
	for (size_t i = 0; i < listeners.n; i++)
		JACO_ASSERT(strchr(listeners.v[i], ':'));
	procfs_add_port(&(struct procfs_port){.is_open = false}, text, size % 2, 8080);
	for (const char *at = text; procfs_next_connection(&at, &connection);)
		JACO_ASSERT(connection.local_port <= UINT16_MAX);
	if (procfs_parse_process(text, &process))
		JACO_ASSERT(procfs_sum_ticks(&process, 1, process.pid) == process.ticks);
	(void)procfs_find_mount(text, "/data", &mount);
	jaco_free(text);
	return 0;
}
