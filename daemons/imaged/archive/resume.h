/* SPDX-License-Identifier: Apache-2.0
 *
 * resume.h - resumes the transfer of an image archive by skipping the bytes that the reader has.
 *
 * Engines of the same kind produce identical archives for an image (jaco_image_filter removes what
 * varies). So an interrupted reader can resume from the same node or from another one.  The digest
 * of its bytes shows whether the archive is the same. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/digest_run.h"

struct resume {
	uint64_t left;                       /* bytes still to skip */
	char digest[JACO_SHA256_TEXT_BYTES]; /* of the reader's bytes */
	struct jaco_sha256_run *run;         /* NULL: not skipping */
};

/* The reader has the first @bytes, which hash to @digest.  @bytes may be 0. */
void resume_begin(struct resume *resume, uint64_t bytes, const char *digest);

/* Advance @data past the bytes that the reader has.  False: they are from a different archive, and
 * none of @data may be sent. */
bool resume_skip(struct resume *resume, const void **data, size_t *n);

/* Safe to call twice, or without resume_begin(). */
void resume_end(struct resume *resume);
