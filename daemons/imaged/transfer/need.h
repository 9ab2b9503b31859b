/* SPDX-License-Identifier: Apache-2.0
 *
 * need.h - serves image.need, with which runtimed finds and obtains the images of its replicas.
 *
 * runtimed decides when a failed pull is repeated.  Until then its stream stays open, so that it
 * is notified of a new login or of free space. */
#pragma once

struct imaged;
struct jaco_err;

void need_stop_all(struct imaged *im, const struct jaco_err *why);
