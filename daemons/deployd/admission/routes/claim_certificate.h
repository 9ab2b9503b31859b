/* SPDX-License-Identifier: Apache-2.0
 *
 * claim_certificate.h - reserves the domains whose certificates a deployment mounts.
 *
 * A deployment lists them in its record.  No other may route them or mount their certificates. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/draft.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/rpc.h"

/* Check that the certificates and routes of @manifest take no domain from another deployment.
 *
 * A confined token cannot add a domain.  Its stored certificate may be left from a deleted
 * deployment, or be an imported one whose key is also valid for other names.
 *
 * @old  the current record; it is empty if there is none
 *
 * Errors, also added to @findings: ROUTE_CONFLICT; PERMISSION_DENIED. */
int claim_certificate_check(const struct api_facts *facts, const struct jaco_call *call,
			    const struct jaco_manifest *manifest, const struct wire_deployment *old,
			    struct jaco_findings *findings, struct jaco_err *err);

/* Add to @txn what reserves the domains of @now, and carry over the digests of @old. */
void claim_certificate_put(struct draft *txn, const struct api_facts *facts,
			   struct wire_deployment *now, const struct wire_deployment *old);
