/* SPDX-License-Identifier: Apache-2.0
 *
 * files.h - writes the files that are bind-mounted into a container: configs, secrets, and the
 * resolv.conf of containers in JACO networks (create/resolv.h).
 *
 * Most configs are copied into the new container as an archive (create/tar.h).  That cannot work
 * with a read-only root or a target inside a mount (tar_reaches()).  Such configs, and all secrets,
 * are written below <run_dir>/runtimed/files, a tmpfs, with the requested owner and mode, and are
 * mounted read-only.  They are restored before every start, because a reboot empties the directory
 * but keeps the container. */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

#include "libjaco/base/err.h"

struct jaco_file;
struct slot;

#define FILES_DIR_BYTES  512
#define FILES_PATH_BYTES (FILES_DIR_BYTES + 288) /* plus a file name */

/* The path of the directory for one replica generation; it is created on demand. */
void files_dir(const struct slot *slot, char out[static FILES_DIR_BYTES]);
/* The path of the file @name in it. */
void files_path(const struct slot *slot, const char *name, char out[static FILES_PATH_BYTES]);

/* The resolv.conf for @slot's container: its own, or that of the container whose network it shares.
 * False: use the engine's. */
bool files_resolv(const struct slot *slot, char out_path[static FILES_PATH_BYTES]);

/* Write the bind-mounted files of @slot's service, except sealed secrets.
 * Errors: INTERNAL with sys_errno. */
int files_write(const struct slot *slot, struct jaco_err *err);

/* Write @file of @slot to @path, as a new inode.  Errors: INTERNAL with sys_errno. */
int files_put(const struct slot *slot, const struct jaco_file *file, const char *path,
	      struct jaco_err *err);

/* Make the service's user the owner of @path, if user: is a number. */
int files_give(const struct slot *slot, const char *path, struct jaco_err *err);

/* Overwrite @path in place, since a container has it mounted.  Errors: the same. */
int files_overwrite(const char *path, const void *data, size_t n, mode_t mode, uid_t uid, gid_t gid,
		    struct jaco_err *err);

/* A domain whose certificate @slot mounts and the cluster does not have; NULL: none.  @slot must
 * have a service.  Below, certificates count as secrets. */
const char *files_missing_certificate(const struct slot *slot);

/* True if secrets must be fetched from raftd: for a new container, or for an existing one after a
 * reboot has emptied the directory. */
bool files_need_secrets(const struct slot *slot, bool is_new);

/* True if the service has a reload_signal and its container has outdated secrets. */
bool files_have_new_secrets(struct slot *slot);

/* Tell slot/quote.h the secrets that an earlier runtimed has written for @slot. */
void files_recall_secrets(struct slot *slot);

/* Record that the container has the current secrets.  Errors: INTERNAL with sys_errno. */
int files_save_digest(const struct slot *slot, struct jaco_err *err);

/* Fetch and write all secrets, then call @then.  The call is slot->rpc.  During PLAN_RELOAD, the
 * mounted files are updated in place. */
void files_fetch_secrets(struct slot *slot,
			 void (*then)(struct slot *slot, const struct jaco_err *err));

/* Remove the slot's files; called when its container is removed. */
void files_remove(const struct slot *slot);
