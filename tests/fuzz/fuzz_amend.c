/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_amend.c - the first line is a setting, and the rest is the file that gets it. */
#include <string.h>

#include "cli/dashboard/amend.h"
#include "libjaco/base/arena.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	char *addition = jaco_arena_strndup(&arena, (const char *)data, size);
	char *end = strchr(addition, '\n');
	struct jaco_err err = JACO_ERR_INIT;

	if (end) {
		*end = '\0';
		(void)amend_document(end + 1, addition, &out, &err);
	}
	return 0;
}
