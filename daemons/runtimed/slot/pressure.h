/* SPDX-License-Identifier: Apache-2.0
 *
 * pressure.h - detects that the node is overloaded, in which case a health check timeout says
 * nothing about the container.
 *
 * Overloaded means that processes wait for CPU, memory or disk most of the time.  The time that
 * they wait during a check also extends its timeout.
 *
 * The figures come from the kernel (Documentation/accounting/psi.rst; "some avg10" is the share of
 * the last ten seconds in which any task stalled).  Without PSI, the load average is used.
 *
 * Busy is a weaker state, which only prevents restarts.  It includes the CPU time that a hypervisor
 * or a cgroup quota withholds from the whole node, since PSI shows little of that. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define PRESSURE_SOME_PERCENT 80 /* of ten seconds */
#define PRESSURE_BUSY_PERCENT 40 /* the same for a busy node */
#define PRESSURE_LOAD_MAX     4  /* load per CPU, on kernels without PSI */
#define PRESSURE_FILE_MAX     4096

/* True if the node is overloaded.  Reads /proc, so call it only after a failure. */
bool pressure_is_high(void);

struct pressure_look {
	int64_t ms; /* monotonic; 0: none */
	int64_t withheld_ms;
};

/* Take a new @look.  True if the node is busy, or has been since the previous one. */
bool pressure_is_busy(struct pressure_look *look, int64_t now_ms);

/* The longest time that a quota has throttled the CPU cgroup of a process, or one above it.
 * @groups: the text of /proc/PID/cgroup.  @root: where cgroups are mounted. */
int64_t pressure_read_throttled_ms(const char *root, const char *groups);

/* The steal time of all processors in the @text of /proc/stat, in ticks; 0: missing.  Pure. */
int64_t pressure_parse_steal(const char *text);

/* Total stall time for CPU, memory and disk, in milliseconds; 0 without PSI. */
int64_t pressure_waited_ms(void);

/* Total memory of the node, and used memory without caches, in bytes.  False: not known. */
bool pressure_memory(double *out_total, double *out_used);

/* The percentage for @span, such as " avg10=", in the @text of a file in /proc/pressure; negative:
 * it is missing.  Pure. */
int pressure_parse(const char *text, const char *span);

/* The total stall time in such a file, in milliseconds; 0: missing.  Pure. */
int64_t pressure_parse_total(const char *text);
