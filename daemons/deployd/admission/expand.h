/* SPDX-License-Identifier: Apache-2.0
 *
 * expand.h - derives the keys that protect: true stands for in this cluster.  Pure. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/documents.h"

/* Is protect the default of the cluster? */
bool expand_protects_all(const struct api_facts *facts);

/* Add the keys for what @files name themselves, unless they have them.  @deployed may be NULL.
 *
 * The keys of the cluster's default are only in @files->derived, so each revision decides anew.
 * @stored is the revision in force, or empty.  Only a user's files end the protection of a default
 * that was turned off. */
void expand_files(const struct api_facts *facts, const struct jaco_manifest *deployed,
		  const struct documents *stored, bool is_by_user, struct documents *files);

/* The keys that count in @files, for applied.derived. */
struct wire_bin expand_render(const struct documents *files);

/* Set @files->derived.  @manifest is that of @files so far, and @deployed may be NULL. */
void expand_derive(const struct api_facts *facts, const struct jaco_manifest *manifest,
		   const struct jaco_manifest *deployed, struct documents *files);

/* The value of deployment.expanded for protection that is derived now. */
bool expand_is_complete(const struct api_facts *facts);
