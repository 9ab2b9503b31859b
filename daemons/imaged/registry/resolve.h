/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve.h - serves image.resolve, through which runtimed queries registries without their
 * credentials. */
#pragma once

struct imaged;
struct jaco_err;

void resolve_stop_all(struct imaged *im, const struct jaco_err *why);
