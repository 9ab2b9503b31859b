/* SPDX-License-Identifier: Apache-2.0
 *
 * sharing.h - decides which networks of an apply are members of shared networks.
 *
 * The files only ask for a membership.  The decision is stored in the deployment's record and is
 * never derived from stored files again, so neither an upgrade nor a network that is created later
 * connects a deployment to another one. */
#pragma once

#include "libjaco/api/deployment.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/rpc.h"

struct sharing {
	const struct api_facts *facts;
	const struct jaco_call *call;
	const struct wire_apply *req;
	const struct jaco_manifest *manifest;
	const struct jaco_manifest *old_manifest; /* NULL: none */
	const struct wire_deployment *old;        /* NULL: none, or it is being deleted */
	const struct wire_revision *restored;     /* a rollback also joins what this one had */
	bool may_join; /* a user sent the files; otherwise memberships are only kept */
	struct jaco_findings *findings;

	struct wire_strs created; /* those of req->networks that do not exist yet */
	bool is_changed;          /* result: the memberships differ from those of @old */
};

/* Set is_shared in the networks of both manifests, and warn about those that stay private.
 * Errors: PERMISSION_DENIED - the token lacks the right for a network. */
int sharing_decide(struct sharing *sharing, struct jaco_err *err);

/* Complete the networks of @deployment, the new record, and add the decision's conditions to
 * @txn. */
void sharing_put(const struct sharing *sharing, struct wire_deployment *deployment,
		 struct draft *txn);

/* The names of the shared networks that @manifest is a member of. */
struct wire_strs sharing_names(const struct jaco_manifest *manifest, struct jaco_arena *arena);

/* Only fill in the memberships of @deployment, as sharing_put() does. */
void sharing_complete(const struct sharing *sharing, struct wire_deployment *deployment);
