/* SPDX-License-Identifier: Apache-2.0
 *
 * export.h - serves this node's images to other nodes. */
#pragma once

struct jaco_err;
struct imaged;

void image_export_stop_all(struct imaged *im, const struct jaco_err *why);
