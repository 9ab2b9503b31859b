/* SPDX-License-Identifier: Apache-2.0
 *
 * volume.h - binds the volumes and directories of an apply to their data (libjaco/rules/data.h).
 *
 * The records decide, whatever revision the files come from.  A request can name other data: to
 * adopt it, or to switch to it. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/appendix.h"
#include "libjaco/api/draft.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/rpc.h"

/* Do both revisions have the same files and images, whatever their volumes? */
bool volume_is_same_release(const struct wire_revision *a, const struct wire_revision *b,
			   struct jaco_arena *arena);

/* List in @out, which is empty, where the imported anonymous volumes are mounted: those of @req,
 * then those of the records.  Errors: VALIDATION_FAILED. */
int volume_list_anonymous(const struct api_facts *facts, const struct jaco_manifest *manifest,
			  const struct wire_apply *req, struct wire_dict *out,
			  struct jaco_err *err);

/* Errors: PERMISSION_DENIED - a scoped token names another deployment's data; VALIDATION_FAILED. */
int volume_check_request(const struct jaco_call *call, const struct jaco_manifest *manifest,
			 const struct wire_apply *req, struct jaco_err *err);

/* Add to @asked, which is like apply.volumes, what the files ask for with name:.  That is an
 * earlier copy of their own data, or the data of another deployment.  @old may be NULL. */
void volume_add_requests(const struct api_facts *facts, const struct jaco_manifest *manifest,
			 const struct jaco_manifest *old, bool is_rollback,
			 struct wire_dict *asked);

struct volume_choice {
	struct wire_dict bound;   /* for revision.volumes */
	struct wire_dict current; /* name in the compose file -> in the engine */
};

/* The engine names that replace those of @manifest, from @asked or the records. */
struct volume_choice volume_choose(const struct api_facts *facts,
				   const struct jaco_manifest *manifest,
				   const struct jaco_manifest *old, const struct wire_dict *asked);

/* Does the last report of @host list that volume? */
bool volume_is_on_node(const struct api_facts *facts, const char *host, const char *engine_name);

struct volume_change {
	const struct jaco_manifest *old, *manifest; /* @old: so far, or NULL */
	struct wire_dict volumes;                   /* name in the compose file -> in the engine */
	struct wire_dict adopted;     /* those that were anonymous, each with <service>:<path> */
	const char *node;             /* that has them all; NULL: they stay where they are */
	bool keeps_old;               /* a rollback returns to the volumes so far */
};

/* The copies of @old, which may be NULL, that @asked replaces, as for jaco_switch.places. */
struct wire_dict volume_list_switched(const struct jaco_manifest *old,
				      const struct jaco_manifest *manifest,
				      const struct wire_dict *asked, struct jaco_arena *arena);

/* Record the data of the new revision in @now, which the caller then writes.  Its services no
 * longer wait for what was missing.  Errors: those of switch_records(). */
int volume_put(struct draft *txn, const struct api_facts *facts, struct wire_deployment *now,
	       const struct volume_change *change, struct jaco_err *err);

/* Remember, for the next apply, which directories @deleted has adopted under another name.
 * @manifest may be NULL. */
void volume_keep_sources(struct draft *txn, const struct api_facts *facts,
			 struct wire_deployment *deleted, const struct jaco_manifest *manifest);
