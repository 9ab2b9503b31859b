/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_segment.c - any bytes as a packet that fwd-nft captures from a container. */
#include "daemons/fwd-nft/kernel/segment.h"
#include "libjaco/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct segment segment;

	if (segment_parse(&segment, data, size) && data[0] >> 4 == 4)
		JACO_ASSERT(jaco_netmatch_ip_is_v4(&segment.flow.source) &&
			    jaco_netmatch_ip_is_v4(&segment.flow.target));
	return 0;
}
