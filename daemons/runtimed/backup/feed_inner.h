/* SPDX-License-Identifier: Apache-2.0
 *
 * feed_inner.h - one pipe to a backup job, shared by feed.c and feed_images.c. */
#pragma once

#include "daemons/runtimed/backup/backup.h"
#include "daemons/runtimed/prepare/files.h"
#include "libjaco/wire/state_file.h"

struct feed {
	struct jaco_life life;
	TAILQ_ENTRY(feed) entry;
	struct slot *slot; /* holds a reference */
	char dir[FILES_DIR_BYTES];
	char pipe[BACKUP_PIPE_BYTES], end[BACKUP_PIPE_BYTES + 4];
	void (*run)(struct feed *feed);
	int fd;       /* of the pipe; -1: not open yet, or everything is written */
	bool is_read; /* a drill reads from the pipe */
	struct jaco_timer poll, busy;
	struct jaco_io io;
	struct jaco_buf waiting; /* output buffer; the first @n_sent bytes are written */
	size_t n_sent;
	struct engine_attach *attach;
	uint64_t n_bytes;
	char words[LAST_OUTPUT_BYTES]; /* last stderr lines of the command */
	struct jaco_pending *rpc;
	struct jaco_arena arena;
	struct jaco_state_file state; /* the cluster state received from raftd */
	struct drill *drill;
	struct staging *staging;
	struct transfer *transfer; /* the volume, while its writers are stopped */
	struct feed_image *image;  /* in @arena: feed_images.c */
	bool has_client;
	struct jaco_client client; /* dedicated: it is paused while restic is slow */
};

/* @run is called once the job has opened @pipe. */
struct feed *feed_begin(struct slot *slot, const char *pipe, void (*run)(struct feed *feed));

/* NULL if @slot has no feed for @pipe. */
struct feed *feed_find(const struct slot *slot, const char *pipe);

/* Write @feed->waiting.  The data is complete after that, unless @attach or @rpc is set. */
void feed_flush(struct feed *feed);

/* Write the end file and close the pipe.  @problem is "" if the data is complete. */
void feed_close(struct feed *feed, const char *problem);
