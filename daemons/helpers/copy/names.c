/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/names.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "daemons/helpers/copy/attrs.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

int names_read(struct names *names, int fd, struct jaco_err *err)
{
	DIR *dir = opendir(attrs_path_of(fd).text);
	const struct dirent *entry;
	size_t cap = 0;
	int rc;

	if (!dir)
		return errno == ENOENT ? 0 : jaco_err_errno(err, "cannot open the directory");
	for (errno = 0; (entry = readdir(dir)); errno = 0) {
		if (jaco_str_eq(entry->d_name, ".") || jaco_str_eq(entry->d_name, ".."))
			continue;
		*JACO_APPEND(names->items, names->n, cap) = jaco_strdup(entry->d_name);
	}
	rc = errno && errno != ENOENT ? jaco_err_errno(err, "cannot read the directory") : 0;
	(void)closedir(dir);
	if (names->n)
		jaco_sort_by_text(names->items, names->n, sizeof(char *), 0);
	return rc;
}

void names_cleanup(struct names *names)
{
	for (size_t i = 0; i < names->n; i++)
		jaco_free(names->items[i]);
	jaco_free(names->items);
}

void names_fd_cleanup(const int *fd)
{
	if (*fd >= 0)
		(void)close(*fd);
}
