/* SPDX-License-Identifier: Apache-2.0
 *
 * put.h - receives images that users upload. */
#pragma once

struct jaco_err;
struct imaged;

void image_put_stop_all(struct imaged *im, const struct jaco_err *why);
