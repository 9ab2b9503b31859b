/* SPDX-License-Identifier: Apache-2.0
 *
 * connection.h - connects to the engine when imaged.connect fires, and after each loss. */
#pragma once

struct imaged;

void connection_open(struct imaged *im);
void connection_close(struct imaged *im);

/* With `engine: auto`, change to the engine that runtimed reports.  Each daemon takes the first one
 * that responds, so they can differ on a node that has both. */
void connection_follow_runtimed(struct imaged *im);
