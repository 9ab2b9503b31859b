/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_paths.c - any bytes as a request line: its pattern fits, and is safe to print. */
#include <string.h>

#include "daemons/proxyd/decide/paths.h"
#include "libjaco/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct paths_pattern pattern;

	paths_read((const char *)data, size, size % 2, &pattern);
	JACO_ASSERT(strlen(pattern.name) < sizeof(pattern.name));
	for (const char *at = pattern.name; *at; at++)
		JACO_ASSERT(*at >= ' ' && *at <= 'z' && *at != '?' && *at != '`');
	return 0;
}
