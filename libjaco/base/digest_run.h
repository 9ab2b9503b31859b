/* SPDX-License-Identifier: Apache-2.0
 *
 * digest_run.h - incremental SHA-256 (FIPS 180-4) for streams such as images and backups.
 *
 * Uses OpenSSL for its hardware acceleration.  For short inputs, use digest.h. */
#pragma once

#include <stddef.h>

#include "libjaco/base/digest.h"

struct jaco_sha256_run;
struct jaco_sha256_run *jaco_sha256_begin(void);
void jaco_sha256_add(struct jaco_sha256_run *run, const void *data, size_t n);
void jaco_sha256_so_far(const struct jaco_sha256_run *run,
			char out_text[static JACO_SHA256_TEXT_BYTES]);
void jaco_sha256_end(struct jaco_sha256_run *take_run,
		     char out_text[static JACO_SHA256_TEXT_BYTES]);
/* End *@run, which may be NULL, without a result, and set it to NULL. */
void jaco_sha256_discard(struct jaco_sha256_run **run);
