/* SPDX-License-Identifier: Apache-2.0
 *
 * marks.c - a mark is the stamp of the original, the time of the mark, and a hash of the size and
 * the mtime.  It cannot have the file's own ctime, since writing it changes that. */
#include "daemons/helpers/copy/marks.h"

#include <fcntl.h>
#include <string.h>
#include <sys/xattr.h>
#include <time.h>

#include "daemons/helpers/copy/attrs.h"
#include "daemons/helpers/copy/names.h"
#include "libjaco/base/le.h"
#include "libjaco/base/strmap.h"

#define WORDS      3
#define WORD_BYTES 8UL
#define WRITE_NS   100000000U /* a later ctime is that of another change */

static const uint64_t seed[2] = {0, 0};

static uint64_t marks_count_ns(const struct timespec *time)
{
	return (uint64_t)time->tv_sec * 1000000000U + (uint64_t)time->tv_nsec;
}

static uint64_t marks_make_outline(const struct stat *st)
{
	const uint64_t numbers[] = {(uint64_t)st->st_size, marks_count_ns(&st->st_mtim),
				    st->st_mode, st->st_ino};

	return jaco_siphash(seed, numbers, sizeof(numbers));
}

uint64_t marks_make_stamp(const struct stat *st)
{
	const uint64_t numbers[] = {marks_make_outline(st), marks_count_ns(&st->st_ctim)};

	return jaco_siphash(seed, numbers, sizeof(numbers)) | 1;
}

static void marks_store(int fd, const uint64_t words[static WORDS])
{
	uint8_t value[WORDS * WORD_BYTES];

	for (size_t i = 0; i < WORDS; i++)
		jaco_le_put(value + i * WORD_BYTES, words[i], WORD_BYTES);
	(void)setxattr(attrs_path_of(fd).text, ATTRS_MARK, value, sizeof(value), 0);
}

static bool marks_load(int fd, uint64_t words[static WORDS])
{
	uint8_t value[WORDS * WORD_BYTES];

	if (getxattr(attrs_path_of(fd).text, ATTRS_MARK, value, sizeof(value)) != sizeof(value))
		return false;
	for (size_t i = 0; i < WORDS; i++)
		words[i] = jaco_le_get(value + i * WORD_BYTES, WORD_BYTES);
	return true;
}

/* Files get their times from the coarse clock. */
void marks_write(int fd, uint64_t stamp)
{
	struct timespec now;
	struct stat st;

	if (fstat(fd, &st) == 0 && clock_gettime(CLOCK_REALTIME_COARSE, &now) == 0)
		marks_store(fd, (uint64_t[]){stamp, marks_count_ns(&now), marks_make_outline(&st)});
}

uint64_t marks_read(int fd, const struct stat *st)
{
	uint64_t words[WORDS];

	return marks_load(fd, words) && marks_count_ns(&st->st_ctim) - words[1] < WRITE_NS &&
			       words[2] == marks_make_outline(st)
		       ? words[0]
		       : 0;
}

void marks_write_boots(int fd, uint64_t sender, uint64_t receiver)
{
	marks_store(fd, (uint64_t[]){sender | MARKS_RECEIVED, receiver | MARKS_RECEIVED, 0});
}

static bool marks_has_boot(int base, size_t index, uint64_t token)
{
	jaco_auto(names_fd) int fd = openat(base, "0", O_PATH | O_DIRECTORY | O_CLOEXEC);
	uint64_t words[WORDS];

	return fd >= 0 && marks_load(fd, words) && words[index] == (token | MARKS_RECEIVED);
}

uint64_t marks_make_token(int base, const char *boot)
{
	uint64_t token = (jaco_siphash(seed, boot, strlen(boot)) | 2) & ~MARKS_RECEIVED;

	return marks_has_boot(base, 1, token) ? token | MARKS_RECEIVED : token;
}

bool marks_are_trusted(int base, uint64_t token)
{
	return (token & MARKS_RECEIVED) || (token && marks_has_boot(base, 0, token));
}
