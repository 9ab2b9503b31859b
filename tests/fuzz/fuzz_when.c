/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_when.c - any text as the value of --at or --since. */
#include <stdint.h>
#include <string.h>

#include "cli/command/when.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = jaco_alloc(size + 1);
	struct when when;

	memcpy(text, data, size);
	if (when_parse(text, INT64_C(1800000000000), &when))
		JACO_ASSERT(when.ms > 0 && when.end_ms >= when.ms);
	jaco_free(text);
	return 0;
}
