/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_listing.c - any text as two schemas of a database, whose lines alternate. */
#include <string.h>

#include "daemons/runtimed/change/listing.h"
#include "libjaco/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct listing listings[2] = {{.n = 0}, {.n = 0}};
	struct listing_change change;

	for (size_t at = 0, i = 0; at < size; i++) {
		const uint8_t *end = memchr(data + at, '\n', size - at);
		size_t n = end ? (size_t)(end - data) - at : size - at;

		listing_add(&listings[i % 2], (const char *)data + at, n);
		at += n + 1;
	}
	listing_compare(&listings[0], &listings[1], &change);
	JACO_ASSERT(listing_hash(&listings[0]) != 0 && !strpbrk(change.text, "`\n\033"));
	listing_fini(&listings[0]);
	listing_fini(&listings[1]);
	return 0;
}
