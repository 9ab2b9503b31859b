/* SPDX-License-Identifier: Apache-2.0
 *
 * cover.h - extends the protection of a deployment to what only the cluster knows.  Pure.
 *
 * An anonymous volume is covered by giving it a name, as jaco import does.  It keeps its name in
 * the engine, so its container keeps running, and from then on it is a piece like any other.  Each
 * revision takes these names over from the one before, until a switch gives the volume a record
 * (data/volume.h). */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/documents.h"
#include "libjaco/api/draft.h"

/* Add to @files the volumes that @old has covered and @manifest mounts.  @old may be NULL. */
void cover_keep(const struct api_facts *facts, const struct jaco_manifest *old,
		const struct jaco_manifest *manifest, struct documents *files,
		struct wire_dict *out_engine_names);

/* Add an error for each covered volume that several replicas would share. */
void cover_check_replicas(const struct jaco_manifest *manifest, struct jaco_findings *findings);

/* --- cover_new.c --- */

/* Should @deployment get more protection, and is nothing else happening to it? */
bool cover_is_due(const struct api_facts *facts, const struct wire_deployment *deployment);

/* Give the deployment @name that protection.  If that changes its files, they make a revision that
 * continues the release, and replaces no container.  Errors: they do not load. */
int cover_put(struct draft *txn, const struct api_facts *facts, const char *name,
	      struct jaco_err *err);
