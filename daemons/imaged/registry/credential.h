/* SPDX-License-Identifier: Apache-2.0
 *
 * credential.h - which registry credential a pull uses.
 *
 * Pure. */
#pragma once

#include "libjaco/base/buf.h"
#include "libjaco/wire/wire.h"

/* The credential whose key is the longest path-aligned prefix of the image's repository; a host
 * with exactly one credential uses it for all its paths.  NULL: none.  Borrowed. */
const struct wire_registry_secret *credential_choose(const struct wire_registry_secrets *secrets,
						     const char *image);

/* Append the value of X-Registry-Auth (Docker Engine API, "Authentication").  Secret: wipe it. */
void credential_header(const struct wire_registry_secret *secret, struct jaco_buf *out);

/* Changes with the user or the password.  0 for NULL. */
uint64_t credential_hash(const struct wire_registry_secret *secret);
