/* SPDX-License-Identifier: Apache-2.0
 *
 * volume.h - records which engine volume holds a deployment's data when it is not the one that the
 * compose file implies, because existing data was adopted or has replaced the original.
 *
 * The record /volume/<deployment>/<volume> outlives revisions, rollbacks and the deployment itself.
 * Each revision copies the records that apply to it into revision.volumes, so the volumes of a
 * container never change.  Members with an older version do not know that field: while there are
 * any, the same list is appended to the stored compose document. */
#pragma once

#include "daemons/raftd/request/api_facts.h"
#include "daemons/raftd/store/draft.h"
#include "libjaco/model/manifest/load/appended.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/rpc.h"

#define VOLUME_LIST_KEY "x-jaco-volumes"

/* Returns @compose without the part that the cluster appended. */
struct wire_bin volume_strip(struct wire_bin compose);

/* Returns @compose without the list of volumes that the cluster appended. */
struct wire_bin volume_strip_list(struct wire_bin compose, struct jaco_arena *arena);

/* Returns @compose, followed by the comment and key @mark and by @list, unless that is empty. */
struct wire_bin volume_append(struct wire_bin compose, const char *mark,
			      const struct wire_dict *list, struct jaco_arena *arena);

/* Append @revision->volumes to its compose document, where older versions read them. */
void volume_append_list(struct wire_revision *revision, struct jaco_arena *arena);

/* Do both revisions have the same files and images, whatever their volumes? */
bool volume_is_same_release(const struct wire_revision *a, const struct wire_revision *b,
			   struct jaco_arena *arena);

/* Check that @volumes maps volumes of @manifest to valid names.  Errors: VALIDATION_FAILED. */
int volume_check_names(const struct jaco_manifest *manifest, const struct wire_dict *volumes,
		       struct jaco_err *err);

/* List in @out, which is empty, where the imported anonymous volumes are mounted: those of @req,
 * then those of the records.  Errors: VALIDATION_FAILED. */
int volume_list_anonymous(const struct api_facts *facts, const struct jaco_manifest *manifest,
			  const struct wire_apply *req, struct wire_dict *out,
			  struct jaco_err *err);

/* Errors: PERMISSION_DENIED - a scoped token names another deployment's data; VALIDATION_FAILED. */
int volume_check_request(const struct jaco_call *call, const struct jaco_manifest *manifest,
			 const struct wire_apply *req, struct jaco_err *err);

/* List in @out the engine names that replace those of @manifest, from @req->volumes or the records.
 *
 * @old  the current manifest; NULL: none, or this is a rollback.  A default name that is written as
 *       name: since then is a request to switch back, and is added to @req->volumes. */
void volume_choose(const struct api_facts *facts, const struct jaco_manifest *manifest,
		   const struct jaco_manifest *old, struct wire_apply *req, struct wire_dict *out);

/* Does the last report of @host list that volume? */
bool volume_is_on_node(const struct api_facts *facts, const char *host, const char *engine_name);

/* Does a record replace a volume that has an explicit name: in the compose file? */
bool volume_is_replaced(const struct jaco_manifest *manifest);

struct volume_change {
	const struct jaco_manifest *old, *manifest; /* @old: so far, or NULL */
	struct wire_dict volumes;                   /* name in the compose file -> in the engine */
	struct wire_dict adopted;     /* those that were anonymous, each with <service>:<path> */
	struct wire_strs directories; /* paths that were moved */
	const char *node;             /* that has them all; NULL: they stay where they are */
	bool leaves_rest;             /* see expected.h */
	bool keeps_old;               /* a rollback returns to the volumes so far */
};

/* Record that the revision @now switches to other data.  Its services no longer wait for what was
 * missing.  Errors: NODE_NOT_FOUND. */
int volume_put(struct draft *txn, const struct api_facts *facts, const struct wire_deployment *now,
	       const struct volume_change *change, struct jaco_err *err);

/* The directories @paths were restored on @node, so earlier moves of them no longer count. */
void volume_rehome(struct draft *txn, const struct api_facts *facts, const char *deployment,
		   const struct wire_strs *paths, const char *node);

/* For a new deployment, which may count its revisions from 1 again: clear the revisions in the
 * records that an earlier one left.  Call this before volume_put(). */
void volume_inherit(struct draft *txn, const struct api_facts *facts, const char *deployment);
