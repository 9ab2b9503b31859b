/* SPDX-License-Identifier: Apache-2.0
 *
 * edits.h - stores what containers have written to the text files that an apply has sent, and finds
 * a release that would replace such a file.  runtimed's prepare/edits.h has the design. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* With @name "", the prefix of all records of @deployment. */
const char *edits_key(const char *deployment, const char *name, struct jaco_arena *arena);

/* Errors: INTERNAL. */
int edits_open(const uint8_t *seal_key, const struct wire_edit *record, struct jaco_arena *arena,
	       struct wire_edit_content *out, struct jaco_err *err);

/* Errors: CONFLICT - another version was stored meanwhile; DEPLOYMENT_NOT_FOUND;
 * LIMIT_EXCEEDED; UNAVAILABLE. */
int edits_put(struct draft *txn, const struct api_facts *facts, const struct wire_edit_content *req,
	      struct jaco_err *err);

/* Errors: CONFLICT, see guard.h. */
int edits_check(struct apply *apply, struct jaco_err *err);
