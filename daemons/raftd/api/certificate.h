/* SPDX-License-Identifier: Apache-2.0
 *
 * certificate.h - gives containers the certificates of their deployment's domains.
 *
 * The leader copies a digest of each stored certificate into the deployment's record, since
 * runtimed cannot read /cert/.  In the same transaction it restarts the services that have no
 * reload_signal. */
#pragma once

#include "daemons/raftd/raftd.h"
#include "libjaco/model/manifest/manifest.h"

#define CERTIFICATE_KEYS "jaco certificates" /* label for jaco_seal_derive() */

/* Add the certificates of @service to @out.  A preview gets new ones that nobody trusts.
 * Errors: UNAVAILABLE - there is none yet; PERMISSION_DENIED - the deployment has given it up. */
int certificate_list(struct raftd *raftd, struct jaco_call *call,
		     const struct jaco_manifest *manifest, const struct jaco_service *service,
		     struct wire_secrets *out, struct jaco_err *err);

void certificate_init(struct raftd *raftd);

/* Call when a certificate, the reserved domains or the leader have changed. */
void certificate_review(struct raftd *raftd);
