/* SPDX-License-Identifier: Apache-2.0
 *
 * rewind.h - records that a switch gives services older data, and serves loss.dismiss and
 * loss.report. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/draft.h"

/* Call this when the services get the data of @operation.  False: it loses no writes. */
bool rewind_mark(const struct api_facts *facts, struct wire_operation *operation);

/* At the switch of any operation: if it is the @undo of a restore, end the alarm about that. */
void rewind_settle_undone(struct draft *txn, const struct api_facts *facts,
			  struct wire_operation *undo);
