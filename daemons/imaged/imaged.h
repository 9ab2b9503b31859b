/* SPDX-License-Identifier: Apache-2.0
 *
 * imaged.h - opens and closes the parts of the daemon, and declares what main.c needs. */
#pragma once

#include "daemons/imaged/state.h"

#define IMAGED_INIT ((struct imaged){.daemon = NULL})

extern const struct jaco_service_row imaged_methods[];
extern const char *const imaged_topics[];

void imaged_open(struct imaged *im, struct jaco_daemon *daemon);
void imaged_cleanup(struct imaged *im);

void imaged_on_view(struct jaco_view *view, void *ctx);
enum jaco_view_need imaged_trim(const struct jaco_desc *desc, void *msg, const char *host);
