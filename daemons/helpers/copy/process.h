/* SPDX-License-Identifier: Apache-2.0
 *
 * process.h - finds the processes of a container in the node's /proc. */
#pragma once

#include <dirent.h>
#include <stdbool.h>
#include <sys/types.h>

#define PROCESS_PIDS_MAX   (1U << 22) /* the kernel's limit */
#define PROCESS_ID_BYTES   64         /* of a container's id */
#define PROCESS_TEXT_BYTES 8192

/* Read /proc/@pid/@name; "" if the process or thread has ended. */
void process_read(pid_t pid, const char *name, char out[static PROCESS_TEXT_BYTES]);

/* The next id in /proc, or in a directory of threads; 0 after the last one. */
pid_t process_next(DIR *dir);

/* True if @pid belongs to one of the containers in @ids, which are separated by spaces. */
bool process_is_in(pid_t pid, const char *ids);
