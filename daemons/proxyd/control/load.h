/* SPDX-License-Identifier: Apache-2.0
 *
 * load.h - reports the requests of each route to hookd, which keeps their history, and the
 * ranked paths to `jaco top`. */
#pragma once

#include "libjaco/wire/rpc.h"

struct live;

/* In live.c, which has the listeners. */
int proxyd_on_ports_take(struct live *live, struct jaco_call *call,
			 const struct wire_ports_take *req, struct jaco_err *err);

/* Their self is a struct live. */
extern const struct jaco_service_row load_methods[];
