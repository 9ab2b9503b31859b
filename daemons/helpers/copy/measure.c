/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/measure.h"

#include <fcntl.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "daemons/helpers/copy/attrs.h"
#include "daemons/helpers/copy/tree.h"

#define SQLITE_MAGIC "SQLite format 3"
#define LARGE_BYTES  1000000000U
#define TABLE_BYTES  (1U << 30) /* the files of PostgreSQL, which replicates, are no larger */
#define BUSY_S       600

/* A large file that never changes, such as a video, costs a freeze nothing. */
static bool measure_is_busy(int path_fd, const struct stat *st, uint64_t bytes)
{
	jaco_auto(names_fd) int fd =
		open(attrs_path_of(path_fd).text, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	char magic[sizeof(SQLITE_MAGIC)];
	struct timespec now;

	if (fd < 0 || read(fd, magic, sizeof(magic)) != sizeof(magic) || blocks_is_log(fd))
		return false;
	return memcmp(magic, SQLITE_MAGIC, sizeof(magic)) == 0 ||
	       (bytes > TABLE_BYTES && clock_gettime(CLOCK_REALTIME, &now) == 0 &&
		st->st_mtim.tv_sec > now.tv_sec - BUSY_S);
}

static void measure_add(struct measure *sum, int dir, unsigned depth)
{
	jaco_auto(names) struct names names = {.n = 0};

	(void)names_read(&names, dir, NULL);
	for (size_t i = 0; i < names.n && depth < TREE_DEPTH_MAX; i++) {
		jaco_auto(names_fd) int fd =
			openat(dir, names.items[i], O_PATH | O_NOFOLLOW | O_CLOEXEC);
		struct stat st;
		uint64_t bytes;

		if (fd < 0 || fstat(fd, &st) < 0)
			continue;
		if (S_ISDIR(st.st_mode))
			measure_add(sum, fd, depth + 1);
		if (!S_ISREG(st.st_mode) || st.st_nlink == 0)
			continue;
		bytes = (uint64_t)JACO_MIN(st.st_size, st.st_blocks * 512);
		sum->bytes += bytes / st.st_nlink;
		if (bytes >= LARGE_BYTES && bytes > sum->busy_bytes &&
		    measure_is_busy(fd, &st, bytes))
			sum->busy_bytes = bytes;
	}
}

struct measure measure_directory(int dir)
{
	struct measure sum = {.bytes = 0};

	measure_add(&sum, dir, 0);
	return sum;
}
