/* SPDX-License-Identifier: Apache-2.0
 *
 * ending.h - classifies the exit of a container: what caused it, and what happens next.
 *
 * Pure.  The first matching row decides:
 *
 *   ENDING_REQUESTED   runtimed stopped it, or it is no longer desired: no action
 *   ENDING_DONE    status 0, and the service needs no restart after that: completed
 *   ENDING_FAILED  a one-shot container failed on its own while runtimed was not watching
 *   ENDING_EXTERNAL  stopped by a user or by an engine or host shutdown, or the exit was not
 *                  observed: restarted after a moment, without using the restart budget
 *   ENDING_FAILED  exited on its own: uses the restart budget, and its last output is kept */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/model/manifest/service.h"

enum ending { ENDING_REQUESTED, ENDING_DONE, ENDING_EXTERNAL, ENDING_FAILED };

struct ending_run {
	const struct jaco_service *service; /* NULL: unknown, so never completed */
	bool is_unwanted;                   /* no longer assigned to this node */
	bool is_stopped;                    /* by runtimed */
	bool is_watched;                    /* the exit was observed live, not discovered later */
	bool is_remembered;                 /* a previous runtimed saw it exit on its own */
	bool is_cut;                        /* a previous runtimed interrupted it */
	bool is_since_boot;                 /* it exited after the last boot */
	bool hides_kills;                   /* the engine does not report kills (Podman) */
	bool has_listened;                  /* on a port that its image exposes */
	bool is_out_of_memory;
	int exit_code;
	int64_t killed_ms; /* last external signal that may terminate it; 0: none */
	int64_t ended_ms;  /* same clock as @killed_ms */
};

/* The stop grace period of @service, or the engine's default. */
int64_t ending_grace_ms(const struct jaco_service *service);

/* True if the container is known to have exited on its own. */
bool ending_is_own(const struct ending_run *run);

/* True if the container was stopped while it was still needed.  Status 0 then does not mean
 * completion, and the container is restarted when possible. */
bool ending_is_cut_short(const struct ending_run *run);

/* True if exit status 0 completes the service, so that it is not restarted. */
bool ending_is_final(const struct jaco_service *service, bool is_own, bool hides_kills,
		     bool has_listened);

enum ending ending_of(const struct ending_run *run);
