/* SPDX-License-Identifier: Apache-2.0
 *
 * certificate.h - gives containers the certificates of their deployment's domains.
 *
 * A deployment lists the domains in its record, which reserves them: no other deployment may route
 * them or mount their certificates.  The leader copies a digest of each stored certificate into
 * that list, since runtimed cannot read /cert/.  In the same transaction it restarts the services
 * that have no reload_signal. */
#pragma once

#include "daemons/raftd/raftd.h"
#include "daemons/raftd/store/draft.h"
#include "libjaco/model/manifest/manifest.h"

#define CERTIFICATE_KEYS "jaco certificates" /* label for jaco_seal_derive() */

/* Written with each new domain, so that two applies cannot reserve the same one. */
#define CERTIFICATE_MARKER "/publishing/certificates"

/* Check that the certificates and routes of @manifest take no domain from another deployment.
 *
 * A confined token cannot add a domain.  Its stored certificate may be left from a deleted
 * deployment, or be an imported one whose key is also valid for other names.
 *
 * @old  the current record; it is empty if there is none
 *
 * Errors, also added to @findings: ROUTE_CONFLICT; PERMISSION_DENIED. */
int certificate_admit(struct raftd *raftd, const struct jaco_call *call,
		      const struct jaco_manifest *manifest, const struct wire_deployment *old,
		      struct jaco_findings *findings, struct jaco_err *err);

/* Add to @txn what reserves the domains of @now, and carry over the digests of @old. */
void certificate_put(struct draft *txn, struct wire_deployment *now,
		     const struct wire_deployment *old);

/* Add the certificates of @service to @out.  A preview gets new ones that nobody trusts.
 * Errors: UNAVAILABLE - there is none yet; PERMISSION_DENIED - the deployment has given it up. */
int certificate_list(struct raftd *raftd, struct jaco_call *call,
		     const struct jaco_manifest *manifest, const struct jaco_service *service,
		     struct wire_secrets *out, struct jaco_err *err);

void certificate_init(struct raftd *raftd);

/* Call when a certificate, the reserved domains or the leader have changed. */
void certificate_review(struct raftd *raftd);
