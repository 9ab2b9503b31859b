/* SPDX-License-Identifier: Apache-2.0
 *
 * standby_kind.h - the properties of standbys.  Ask for these, and not for a kind.
 *
 * The argument is a struct wire_standby, wire_standby_policy or jaco_standby. */
#pragma once

#include "libjaco/model/enums.h"

/* Passes copy its files, also while the service is stopped.  Otherwise a second server replicates
 * the first: it needs that to run, on the same architecture, and its files differ. */
#define JACO_STANDBY_COPIES_FILES(standby) ((standby)->kind == JACO_STANDBY_COPY)

/* Commits wait for it, unless its nodes report a reason against that. */
#define JACO_STANDBY_WAITS(standby) (!JACO_STANDBY_COPIES_FILES(standby) || (standby)->tail)
