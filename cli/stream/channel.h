/* SPDX-License-Identifier: Apache-2.0
 *
 * channel.h - a blocking stream to or from a container: each call runs the event loop until it
 * completes.  Only one call may run at a time; memory is bounded in both directions. */
#pragma once

#include "cli/command/cli.h"

struct channel {
	struct cli *cli;
	struct jaco_client *client; /* the command's connection, or &own */
	struct jaco_client own;     /* a separate connection */
	const char *node, *replica;
	char session[33];
	bool is_dir;      /* the path is a directory; valid once open */
	uint32_t uid,
		gid;      /* of the container's program, once a path is open for writing; 0: root */
	uint64_t n_moved; /* bytes sent or received */
	uint64_t n_reported; /* shown instead, if the peer only reports what it does; or 0 */
	uint64_t total;      /* expected bytes; 0: unknown */
	uint32_t status;     /* exit status of the command */
	bool is_interrupted; /* by a signal */

	uint64_t number; /* sequence number of the next chunk */
	unsigned n_in_flight;
	bool is_started, is_done, is_paused;
	struct jaco_buf in; /* received, not yet read */
	size_t n_read;
	struct jaco_signal ended[2];
	struct jaco_timer progress;
	struct jaco_time since;
	struct jaco_err err;
	char last_stderr[256]; /* the last line of stderr */
};

/* @open needs no session.  Call channel_close() even if this fails.
 * Errors: PATH_NOT_FOUND, and those of exec.open. */
int channel_open(struct channel *channel, struct cli *cli, const struct wire_exec_open *open,
		 struct jaco_err *err);

/* The same on a separate connection, so that the command can continue after an early close. */
int channel_open_separate(struct channel *channel, struct cli *cli,
			  const struct wire_exec_open *open, struct jaco_err *err);

/* Like channel_open(), for a volume. */
int channel_open_volume(struct channel *channel, struct cli *cli,
			const struct wire_volume_open *open, struct jaco_err *err);

/* Read or copy what a takeover has left behind, on a separate connection.  A copy is complete when
 * this returns. */
int channel_open_former(struct channel *channel, struct cli *cli,
			const struct wire_volume_former *open, struct jaco_err *err);

/* Read the backups of one part of a deployment, on a separate connection.
 * Errors: CONTAINER_EXITED - restic failed, with its reason. */
int channel_open_backup(struct channel *channel, struct cli *cli,
			const struct wire_backup_open *open, struct jaco_err *err);

/* Read up to @n bytes; returns 0 at EOF. */
int64_t channel_read_some(struct channel *channel, void *out, size_t n, struct jaco_err *err);

int channel_write(struct channel *channel, const void *data, size_t n, struct jaco_err *err);

/* Send EOF and wait until the peer confirms that it received everything. */
int channel_finish(struct channel *channel, struct jaco_err *err);

/* Show the progress on a terminal, also for a separate connection.  @total may be 0. */
void channel_show_progress(struct channel *channel, uint64_t total);

/* A prefix for the success message: "12.3 MB ", or "" for a very small transfer. */
const char *channel_amount(const struct channel *channel);

/* Unless the stream ended cleanly, this closes the connection too. */
void channel_close(struct channel *channel);

/* Run the request @open to its end, and append what it prints to @out unless that is NULL. */
int channel_run_backup(struct cli *cli, const struct wire_backup_open *open, struct jaco_buf *out,
		       struct jaco_err *err);
