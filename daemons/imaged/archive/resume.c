/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/archive/resume.h"

#include "libjaco/base/str.h"

void resume_begin(struct resume *resume, uint64_t bytes, const char *digest)
{
	resume_end(resume);
	resume->left = bytes;
	(void)jaco_str_copy(resume->digest, sizeof(resume->digest), digest);
	if (bytes)
		resume->run = jaco_sha256_begin();
}

void resume_end(struct resume *resume)
{
	jaco_sha256_discard(&resume->run);
	resume->left = 0;
}

bool resume_skip(struct resume *resume, const void **data, size_t *n)
{
	size_t part = (size_t)JACO_MIN((uint64_t)*n, resume->left);
	char digest[JACO_SHA256_TEXT_BYTES];

	if (!resume->run)
		return true;
	jaco_sha256_add(resume->run, *data, part);
	*data = (const char *)*data + part;
	*n -= part;
	resume->left -= part;
	if (resume->left)
		return true;
	jaco_sha256_end(resume->run, digest);
	resume->run = NULL;
	return jaco_str_eq(digest, resume->digest);
}
