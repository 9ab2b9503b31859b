/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_restored.c - any text as restic's list of the records of restores. */
#include <stdint.h>

#include "cli/backup/restored.h"
#include "libjaco/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	json_auto_t *list = json_loadb((const char *)data, size, 0, NULL);
	struct restored last = restored_find_last(list, &arena);

	JACO_ASSERT(!last.when || last.id);
	return 0;
}
