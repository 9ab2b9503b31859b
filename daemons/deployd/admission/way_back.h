/* SPDX-License-Identifier: Apache-2.0
 *
 * way_back.h - records what advice on a rollback must know, since its readers have no revisions. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* The record for a rollback to @revision, once @apply is committed.  NULL: it is not kept. */
struct wire_way_back *way_back_make(const struct apply *apply, uint64_t revision);
