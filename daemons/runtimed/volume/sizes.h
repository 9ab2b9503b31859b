/* SPDX-License-Identifier: Apache-2.0
 *
 * sizes.h - answers volume.sizes.  A copier measures the volumes and directories of the requested
 * deployments, since the engine can only measure all.  Equal requests share one measurement. */
#pragma once

struct copier;
struct copier_ops;
struct jaco_err;
struct runtimed;

/* End all measurements, and fail their calls. */
void sizes_end(struct runtimed *rt, const struct jaco_err *why);

/* Its one line begins with the bytes of the volume @name, or is empty.  NULL: it cannot start. */
struct copier *sizes_measure_volume(struct runtimed *rt, const char *name,
				    const struct copier_ops *ops, void *ctx);
