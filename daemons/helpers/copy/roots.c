/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/roots.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/helpers/copy/names.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"

/* The device number may differ after a reboot.  The inode alone may be used again at once. */
int roots_identify(int base, char out[static RECORD_IDENTITY_BYTES], struct jaco_err *err)
{
	jaco_auto(names) struct names volumes = {.n = 0};
	uint64_t seed[2] = {0, 0};

	if (names_read(&volumes, base, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < volumes.n; i++) {
		uint64_t numbers[3] = {0};
		struct statx st;

		if (statx(base, volumes.items[i], 0, STATX_BASIC_STATS | STATX_BTIME, &st) < 0)
			return jaco_err_errno(err, "cannot open %s", volumes.items[i]);
		if (!S_ISDIR(st.stx_mode) || st.stx_nlink == 0)
			return jaco_err_set(err, JACO_PATH_NOT_FOUND,
					    "%s: it was deleted, or is not a directory",
					    volumes.items[i]);
		numbers[0] = st.stx_ino;
		if (st.stx_mask & STATX_BTIME) {
			numbers[1] = (uint64_t)st.stx_btime.tv_sec;
			numbers[2] = st.stx_btime.tv_nsec;
		}
		seed[0] = jaco_siphash(seed, numbers, sizeof(numbers));
	}
	(void)jaco_str_format(out, RECORD_IDENTITY_BYTES, "%016llx", (unsigned long long)seed[0]);
	return 0;
}

int roots_flush(int base, struct jaco_err *err)
{
	jaco_auto(names) struct names volumes = {.n = 0};

	if (names_read(&volumes, base, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < volumes.n; i++) {
		jaco_auto(names_fd) int fd =
			openat(base, volumes.items[i], O_RDONLY | O_DIRECTORY | O_CLOEXEC);

		if (fd < 0 || syncfs(fd) < 0)
			return jaco_err_errno(err, "cannot flush %s to disk", volumes.items[i]);
	}
	return 0;
}
