/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_permit.c - any bytes as a permit of the watchdog, followed by raftd's record of its replica.
 * An accepted permit names one container, and never becomes fresher without a confirmation. */
#include <string.h>

#include "daemons/helpers/copy/process.h"
#include "daemons/helpers/watchdog/permit.h"
#include "libjaco/base/assert.h"

#define NOW_MS 1000000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct permit permit;
	size_t n = JACO_MIN(size, sizeof(permit));
	struct wire_entry entry = {.value = {.data = data + n, .n = size - n}};
	struct wire_got got = {.entry = &entry};

	memcpy(&permit, data, n);
	if (!permit_is_valid(&permit, (ssize_t)n))
		return 0;
	JACO_ASSERT(strlen(permit.container) == PROCESS_ID_BYTES && !strchr(permit.container, ' '));
	JACO_ASSERT(strlen(permit.key) < sizeof(permit.key));
	if (permit.confirmed_ms <= NOW_MS)
		JACO_ASSERT(permit_judge(&permit, NOW_MS) <= permit_judge(&permit, NOW_MS + 1000));
	JACO_ASSERT(permit_judge(&permit, NOW_MS) == PERMIT_EXPIRED ||
		    permit.confirmed_ms > NOW_MS - (int64_t)permit.fence_ms);
	(void)permit_is_confirmed(&got, permit.generation, permit.host);
	return 0;
}
