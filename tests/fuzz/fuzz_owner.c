/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_owner.c - any text as /etc/passwd or /etc/group of a container. */
#include "cli/container/owner.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = jaco_strndup((const char *)data, size);
	struct owner owner;

	if (owner_find(text, "app", &owner.uid, &owner.gid))
		JACO_ASSERT(owner.uid <= INT32_MAX && owner.gid <= INT32_MAX);
	(void)owner_find(text, "app", &owner.gid, NULL);
	jaco_free(text);
	return 0;
}
