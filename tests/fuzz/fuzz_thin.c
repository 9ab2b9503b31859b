/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_thin.c - the archive of an image: what comes out is no longer than what went in. */
#include <stdlib.h>

#include "libjaco/model/image_filter.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void count(void *ctx, const void *data, size_t n)
{
	(void)data;
	*(size_t *)ctx += n;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static const char *const layers[] = {
		"sha256:856bedd79a2057b59267fb4c5f78d81e05470e4643af91ee0faa1c9da7cdd0ba"};
	struct jaco_image_filter thin;
	size_t out = 0;

	jaco_image_filter_begin(&thin, layers, 1, n & 1, count, &out);
	for (size_t at = 0; at < n; at += 100)
		jaco_image_filter_feed(&thin, data + at, n - at < 100 ? n - at : 100);
	if (out > n)
		abort();
	return 0;
}
