/* SPDX-License-Identifier: Apache-2.0
 *
 * backup.h - writes the files for the container of a backup job: its script, the storage keys, and
 * a pipe for data that is not in a volume (backup/feed.c).
 *
 * They are on tmpfs, in the slot's directory (files.h), which is mounted at JACO_BACKUP_DIR. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

#define BACKUP_DUMP   "dump"   /* the pipe */
#define BACKUP_STOP   "stop"   /* pipe for a volume: the writers are stopped while it is open */
#define BACKUP_COPY   "copy"   /* pipe for a volume: it ends once staging.h has made a copy */
#define BACKUP_END    "end"    /* file created at the end; empty, or contains the error */
#define BACKUP_IMAGES "images" /* a pipe with the list of images that no registry has */
#define BACKUP_REPLAY "replay" /* pipe of a drill for a base backup and its log */
#define BACKUP_CUT    "cut"    /* file that exists if runtimed was restarted during the run */
#define BACKUP_FULL   "full"   /* file that exists if a drill was ended for lack of disk space */
#define BACKUP_NO_DUMP "no-dump" /* file with the reason why the files must be saved */
#define BACKUP_ASK     "ask"     /* see questions.c */
#define BACKUP_ANSWER "answer"
#define BACKUP_GRANT  "grant" /* see grant.h */

#define BACKUP_PIPE_BYTES 16

/* The name of the pipe; NULL: none is needed. */
const char *backup_pipe(const struct jaco_backup *backup);

/* True if the job also saves images: those of its deployment, or with the state those of all. */
bool backup_has_images(const struct jaco_backup *backup);

/* True if the job is a drill that also replays the log. */
bool backup_has_replay(const struct jaco_backup *backup);

/* The path or the engine's name of what the backup @job of a volume saves. */
const char *backup_get_data(const struct jaco_service *job);

/* Create a named pipe in the slot directory @dir.  Errors: INTERNAL with sys_errno. */
int backup_make_pipe(const char *dir, const char *name, struct jaco_err *err);

/* Fetch the keys and write the files of @slot's service, then call @then.  The call is slot->rpc.
 * Errors: PATH_NOT_FOUND - the cluster has no storage for backups. */
void backup_prepare(struct slot *slot, void (*then)(struct slot *slot, const struct jaco_err *err));

/* A copy of the service that also mounts these files, the node's cache, and the repository if it is
 * a directory. */
const struct jaco_service *backup_mounted(const struct slot *slot, struct jaco_arena *arena);

/* The scripts, embedded by the build. */
extern const struct backup_file {
	const char *name, *text; /* NULL at the end */
} backup_files[];
