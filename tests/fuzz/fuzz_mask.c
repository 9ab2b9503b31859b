/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_mask.c - any bytes as a secret, and as output of its container. */
#include <string.h>

#include "daemons/runtimed/decide/mask.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = jaco_strndup((const char *)data, size);
	struct mask mask = {.values.n = 0};
	size_t n = strlen(text);

	mask_add_secret(&mask, data, size / 2);
	mask_apply(&(const struct mask *){&mask}, 1, text);
	JACO_ASSERT(strlen(text) <= n);
	mask_fini(&mask);
	jaco_free(text);
	return 0;
}
