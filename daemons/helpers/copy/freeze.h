/* SPDX-License-Identifier: Apache-2.0
 *
 * freeze.h - stops all threads of some containers, for less than a second.
 *
 * A child process attaches to them with ptrace(2).  The kernel resumes them when that process ends,
 * and a timer of the kernel kills it in time.  So no crash of any program can leave them stopped.
 * The freezer of cgroups has no such guarantee, and the engine cannot start a health check or a
 * command in a frozen cgroup. */
#pragma once

#include "libjaco/base/err.h"

#define FREEZE_MS 950

/* Serve the lines on @in until it ends.  A line with ids of containers, separated by spaces, stops
 * their threads.  The next line, which is empty, resumes them.  @report gets these lines:
 *
 *   frozen       all threads have stopped
 *   thawed       they were stopped until the empty line came
 *   expired      they were resumed earlier, after FREEZE_MS
 *   failed TEXT  they could not be stopped, and run again */
int freeze_serve(int in, int report, struct jaco_err *err);
