/* SPDX-License-Identifier: Apache-2.0
 *
 * A query from the internet: its reply is well-formed and bounded, and offers no recursion. */
#include <string.h>

#include "daemons/dnsd/public/reply.h"
#include "libjaco/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct reply_zone *get_zone(void)
{
	static struct reply_zone zone;

	if (zone.name_n)
		return &zone;
	reply_zone_init(&zone, "edge.example.com", 1);
	for (int i = 0; i < 30; i++) {
		reply_add_server(&zone, "n1-edge.example.com");
		reply_add_address(&zone, i % 2 ? "192.0.2.1" : "2001:db8::1");
		reply_add_challenge(&zone, i ? "b.edge.example.com" : "a.edge.example.com", "key");
	}
	return &zone;
}

static void try_mode(enum reply_mode mode, size_t max, const uint8_t *data, size_t size)
{
	uint8_t msg[REPLY_BYTES] = {0};
	size_t n;

	memcpy(msg, data, size);
	n = reply_build(get_zone(), mode, (uint32_t)size, msg, size);
	if (n == 0)
		return;
	JACO_ASSERT(n <= max && packet_is_sound(msg, n));
	JACO_ASSERT(!(data[2] & PACKET_QR) && (msg[2] & PACKET_QR) && !(msg[3] & PACKET_RA));
	JACO_ASSERT((msg[2] & PACKET_AA) || n <= size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (size == 0 || size > PACKET_UDP_LIMIT)
		return 0;
	try_mode(REPLY_TCP, PACKET_UDP_LIMIT, data, size);
	try_mode(REPLY_UDP, PACKET_UDP_PLAIN, data, size);
	try_mode(REPLY_LIMITED, size, data, size);
	return 0;
}
