/* SPDX-License-Identifier: Apache-2.0
 *
 * clock-shift.c - LD_PRELOAD: shifts the wall clock of a process and its children.
 *
 *   SHIFT   a file that holds the offset in seconds, as a native long
 *
 * The file is mapped: overwrite it in place, without truncating it, to step the clock of running
 * processes.  If it cannot be read, the clock is right.  Monotonic clocks are never shifted. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define EXPORTED __attribute__((visibility("default")))

static const volatile long *shift_seconds;
static int (*shift_real_clock)(clockid_t, struct timespec *);

/* Runs before a daemon starts threads or enters its sandbox. */
__attribute__((constructor)) static void shift_init(void)
{
	const char *path = getenv("SHIFT");
	int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	if (fd >= 0) {
		void *mapped = mmap(NULL, sizeof(long), PROT_READ, MAP_SHARED, fd, 0);

		if (mapped != MAP_FAILED)
			shift_seconds = mapped;
		close(fd);
	}
	*(void **)&shift_real_clock = dlsym(RTLD_NEXT, "clock_gettime");
}

EXPORTED int clock_gettime(clockid_t clock, struct timespec *out)
{
	int rc;

	if (!shift_real_clock) /* another library's constructor ran first */
		shift_init();
	rc = shift_real_clock(clock, out);
	if (rc == 0 && shift_seconds && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
		out->tv_sec += *shift_seconds;
	return rc;
}

EXPORTED int gettimeofday(struct timeval *restrict out, void *restrict zone)
{
	struct timespec now;

	(void)zone;
	clock_gettime(CLOCK_REALTIME, &now);
	*out = (struct timeval){.tv_sec = now.tv_sec, .tv_usec = now.tv_nsec / 1000};
	return 0;
}

EXPORTED time_t time(time_t *out)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	if (out)
		*out = now.tv_sec;
	return now.tv_sec;
}
