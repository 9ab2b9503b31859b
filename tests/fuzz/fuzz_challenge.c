/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_challenge.c - any text as the WWW-Authenticate header of a registry. */
#include <stdint.h>
#include <string.h>

#include "daemons/imaged/registry/challenge.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *header = jaco_alloc(size + 1);
	struct challenge challenge;

	memcpy(header, data, size);
	if (challenge_read(header, &challenge) && !challenge.is_basic)
		JACO_ASSERT(challenge.realm[0] && !strpbrk(challenge.realm, " \t\r\n") &&
			    !strpbrk(challenge.service, "\t\r\n"));
	jaco_free(header);
	return 0;
}
