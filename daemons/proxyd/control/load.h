/* SPDX-License-Identifier: Apache-2.0
 *
 * load.h - reports the requests of each route to hookd, which keeps their history, and the
 * ranked paths to `jaco top`. */
#pragma once

#include "libjaco/wire/rpc.h"

/* Their self is a struct live. */
extern const struct jaco_service_row load_methods[];
