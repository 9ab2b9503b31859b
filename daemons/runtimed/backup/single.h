/* SPDX-License-Identifier: Apache-2.0
 *
 * single.h - the source (fill.h) of a single database.  It runs the steps of recipe/single.sh in
 * the container of the server.
 *
 * The dump is read twice.  Its statements run as the superuser, and only its end shows whether
 * another database has imitated this one (recipe/section.h). */
#pragma once

#include "daemons/runtimed/volume/fill.h"

extern const struct fill_source single_source;
