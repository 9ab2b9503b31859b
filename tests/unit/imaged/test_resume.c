/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/archive/resume.h"

#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"
#include "tests/lib/test.h"

static const char archive[] = "the archive of an image, as one engine writes it and the next";

/* What a reader of @has bytes is sent of the archive, in pieces of @part; false: it has another. */
static bool give(const char *has, size_t part, struct jaco_buf *out)
{
	char digest[JACO_SHA256_TEXT_BYTES];
	struct resume rest = {.left = 0};
	bool is_same = true;

	jaco_sha256_text(has, strlen(has), digest);
	resume_begin(&rest, strlen(has), digest);
	for (size_t at = 0; at < strlen(archive) && is_same; at += part) {
		const void *data = archive + at;
		size_t n = JACO_MIN(part, strlen(archive) - at);

		is_same = resume_skip(&rest, &data, &n);
		if (is_same)
			jaco_buf_add(out, data, n);
	}
	is_same &= rest.left == 0;
	resume_end(&rest);
	return is_same;
}

JT_CASE(transfer_resumes_after_the_received_prefix)
{
	static const size_t parts[] = {1, 7, 24, 1000};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(parts); i++) {
		jaco_auto(jaco_buf) struct jaco_buf rest = JACO_BUF_INIT, all = JACO_BUF_INIT;

		JT_TRUE(give("the archive of an image,", parts[i], &rest));
		JT_STR(jaco_buf_str(&rest), " as one engine writes it and the next");
		JT_TRUE(give("", parts[i], &all));
		JT_STR(jaco_buf_str(&all), archive);
	}
}

JT_CASE(transfer_does_not_resume_from_a_different_archive)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	JT_TRUE(!give("the archive of an onion,", 7, &out));
	JT_TRUE(!give("the archive of an image, as one engine writes it and the next one too", 7,
		      &out));
	JT_EQ(out.n, 0);
}

JT_MAIN(JT_RUN(transfer_resumes_after_the_received_prefix),
	JT_RUN(transfer_does_not_resume_from_a_different_archive))
