/* SPDX-License-Identifier: Apache-2.0
 *
 * sizes.h - answers volume.sizes.  A copier measures the volumes and directories of the requested
 * deployments, since the engine can only measure all.  Equal requests share one measurement.
 *
 * It also measures all data in the background, rarely, and the node publishes those sizes. */
#pragma once

struct copier;
struct copier_ops;
struct jaco_arena;
struct runtimed;
struct wire_obs_volumes;

/* Begin a measurement in the background if one is due.  Call it after each listing of volumes. */
void sizes_check(struct runtimed *rt);

/* Add the last sizes to @record.  Their texts are valid until the next event. */
void sizes_fill(struct runtimed *rt, struct wire_obs_volumes *record, struct jaco_arena *arena);

/* Its one line begins with the bytes of the volume @name, or is empty.  NULL: it cannot start. */
struct copier *sizes_measure_volume(struct runtimed *rt, const char *name,
				    const struct copier_ops *ops, void *ctx);
