/* SPDX-License-Identifier: Apache-2.0
 *
 * trust.h - the key that a cluster's packages must be signed with.
 *
 * It is a file on each server, not a record in the store.  So it also protects a server whose
 * daemons are down or predate signatures, and only root can change it. */
#pragma once

#include "cli/fleet/fanout.h"
#include "cli/fleet/signature.h"

#define TRUST_KEY_PATH "/etc/jaco/release.pub"

struct trust {
	bool has_key;
	struct signature_key key;
	const char *oldest; /* the oldest version on a server that has the key, or NULL */
};

/* Find the key that any of @hosts has.  A host that does not respond has no result afterwards.
 * Errors: UPGRADE_VERIFICATION_FAILED - a key is unreadable, or the keys differ. */
int trust_gather(struct cli *cli, struct fanout_host *hosts, size_t n, struct trust *out_trust,
		 struct jaco_err *err);

/* Read the key of this machine.  Errors: UPGRADE_VERIFICATION_FAILED - it is unreadable. */
int trust_read_local(struct trust *out_trust, struct jaco_err *err);

/* Copy the key, if there is one, to @host. */
int trust_share(const struct trust *trust, const char *host, struct jaco_err *err);

/* Is there a signature in the directory of the package @path?  This does not verify it. */
bool trust_has_signature(const char *path);

/* With a key, check the package @path, whose content has the SHA-256 @digest, against the signed
 * SHA256SUMS in its directory.  Errors: UPGRADE_VERIFICATION_FAILED. */
int trust_verify(const struct trust *trust, const char *path, const char *digest,
		 struct jaco_err *err);
