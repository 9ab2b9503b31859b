/* SPDX-License-Identifier: Apache-2.0
 *
 * provenance.h - says which code a revision runs, and who released it. */
#pragma once

#include "libjaco/wire/wire.h"

/* What deployd records for the caller @identity, who may have sent the @claim.  The commit is that
 * of @code.  Both may be NULL, and are not trusted. */
struct wire_provenance *jaco_provenance_make(const char *identity,
					     const struct wire_provenance *claim,
					     const struct wire_provenance *code,
					     struct jaco_arena *arena);

/* "ann", or "debian (local:root)": a login never hides the identity. */
const char *jaco_provenance_name_person(const struct wire_provenance *provenance,
					struct jaco_arena *arena);

/* "1a2b3c4" or "1a2b3c4-dirty"; NULL: it has no commit, or is NULL. */
const char *jaco_provenance_name_commit(const struct wire_provenance *provenance,
					struct jaco_arena *arena);

/* "1a2b3c4 \"Fix the cart\", by ann", or "by ann"; NULL for NULL. */
const char *jaco_provenance_describe(const struct wire_provenance *provenance,
				     struct jaco_arena *arena);

/* The @message of a revision, unless it only repeats the commit, as that of a push does. */
const char *jaco_provenance_find_note(const struct wire_provenance *provenance,
				      const char *message);
