/* SPDX-License-Identifier: Apache-2.0
 *
 * send.h - walks over volumes in passes, and writes records for what changed since the last pass.
 *
 * The files are hostile and may change during a pass.  Each name is opened relative to its
 * directory, and no symbolic link is followed.  A pass during which nothing changes makes the copy
 * equal to the original. */
#pragma once

#include "daemons/runtimed/copy/record.h"

struct sender;

/* @base: a directory with one subdirectory per volume.  @out gets the records.  Both descriptors
 * are borrowed. */
struct sender *send_new(int base, int out);
void send_free(struct sender *sender);

/* Tell the receiver how much data to expect. */
int send_total(struct sender *sender, struct jaco_err *err);

int send_pass(struct sender *sender, struct jaco_err *err);

/* Make the receiver flush the copy to its disk and report @end. */
int send_end(struct sender *sender, enum record_end end, struct jaco_err *err);
