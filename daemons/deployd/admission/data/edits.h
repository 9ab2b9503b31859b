/* SPDX-License-Identifier: Apache-2.0
 *
 * edits.h - stores what containers have written to the text files that an apply has sent, and finds
 * a release that would replace such a file.  runtimed's prepare/edits.h has the design. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Errors: CONFLICT - another version was stored meanwhile; DEPLOYMENT_NOT_FOUND;
 * LIMIT_EXCEEDED; UNAVAILABLE. */
int edits_put(struct draft *txn, const struct api_facts *facts, const struct wire_edit_content *req,
	      struct jaco_err *err);

/* Errors: CONFLICT, see guard.h. */
int edits_check(struct apply *apply, struct jaco_err *err);
