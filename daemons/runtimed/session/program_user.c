/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/session/program_user.h"

#include <string.h>
#include <sys/stat.h>

#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/owners.h"
#include "libjaco/io/fs.h"

#define PROCESSES_MAX 64
#define CHILDREN_MAX  65536 /* bytes of their list */

/* Append the children of @pid to the @n entries of @pids, and return the new number.  Commands of
 * `jaco exec` and health checks are not among them. */
static size_t program_user_add_children(int pid, int pids[static PROCESSES_MAX], size_t n)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	char path[64], *rest = NULL;
	uint64_t child;

	(void)jaco_str_format(path, sizeof(path), "/proc/%d/task/%d/children", pid, pid);
	if (jaco_fs_read(path, CHILDREN_MAX, &text, &JACO_ERR_INIT) < 0 || text.n == 0)
		return n;
	for (const char *word = strtok_r(text.data, " ", &rest); word && n < PROCESSES_MAX;
	     word = strtok_r(NULL, " ", &rest))
		if (jaco_str_to_u64(word, INT32_MAX, &child))
			pids[n++] = (int)child;
	return n;
}

/* The directory of a process belongs to its effective user and group, see proc(5). */
bool program_user_find(const struct slot *slot, uint32_t *out_uid, uint32_t *out_gid)
{
	const struct engine_info *engine = engine_info(slot->rt->engine);
	int pids[PROCESSES_MAX] = {slot->c.pid};
	size_t n = slot->c.pid > 0;

	for (size_t i = 0; i < n; i++) {
		char path[32];
		struct stat st;

		(void)jaco_str_format(path, sizeof(path), "/proc/%d", pids[i]);
		if (stat(path, &st) < 0)
			continue;
		*out_uid = (uint32_t)owners_container_id(st.st_uid, engine->first_uid);
		*out_gid = (uint32_t)owners_container_id(st.st_gid, engine->first_gid);
		if (*out_uid != 0)
			return true;
		n = program_user_add_children(pids[i], pids, n);
	}
	return false;
}
