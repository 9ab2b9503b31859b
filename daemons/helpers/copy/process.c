/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/process.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "daemons/helpers/copy/names.h"
#include "libjaco/base/str.h"

void process_read(pid_t pid, const char *name, char out[static PROCESS_TEXT_BYTES])
{
	jaco_auto(names_fd) int fd = -1;
	char path[64];
	ssize_t n;

	(void)jaco_str_format(path, sizeof(path), "/proc/%d/%s", pid, name);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	n = fd < 0 ? 0 : read(fd, out, PROCESS_TEXT_BYTES - 1);
	out[n < 0 ? 0 : n] = '\0';
}

pid_t process_next(DIR *dir)
{
	const struct dirent *entry;
	uint64_t pid;

	while ((entry = readdir(dir)))
		if (jaco_str_to_u64(entry->d_name, PROCESS_PIDS_MAX - 1, &pid))
			return (pid_t)pid;
	return 0;
}

/* Other cgroups have the id in their names too, such as that of Podman's monitor. */
static bool process_names_container(const char *cgroups, const char *id)
{
	static const char *const forms[] = {"/", "/docker-", "/libpod-"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(forms); i++) {
		char name[PROCESS_ID_BYTES + 16];
		const char *found;

		(void)jaco_str_format(name, sizeof(name), "%s%.*s", forms[i], PROCESS_ID_BYTES, id);
		found = strstr(cgroups, name);
		if (found && (strchr("/\n", found[strlen(name)]) ||
			      jaco_str_starts(found + strlen(name), ".scope")))
			return true;
	}
	return false;
}

bool process_is_in(pid_t pid, const char *ids)
{
	char cgroups[PROCESS_TEXT_BYTES];

	process_read(pid, "cgroup", cgroups);
	for (size_t at = 0, n = strlen(ids); at < n; at += PROCESS_ID_BYTES + 1)
		if (process_names_container(cgroups, ids + at))
			return true;
	return false;
}
