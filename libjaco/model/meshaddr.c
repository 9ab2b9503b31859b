/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/meshaddr.h"

#include "libjaco/base/assert.h"

#define USABLE 254 /* of 256: neither network nor broadcast address */

struct jaco_cidr jaco_meshaddr_block(struct jaco_cidr pool)
{
	JACO_ASSERT(pool.bits <= JACO_MESHADDR_BITS);
	return jaco_cidr_network((struct jaco_cidr){.addr = jaco_cidr_last(pool),
						    .bits = JACO_MESHADDR_BITS});
}

static uint32_t meshaddr_number(uint64_t raft_id)
{
	JACO_ASSERT(raft_id > 0);
	return 1 + (uint32_t)((raft_id - 1) % USABLE);
}

uint32_t jaco_meshaddr(struct jaco_cidr pool, uint64_t raft_id)
{
	return jaco_meshaddr_block(pool).addr + meshaddr_number(raft_id);
}

struct jaco_cidr jaco_meshaddr_substitutes(uint64_t raft_id)
{
	return (struct jaco_cidr){.addr = 240u << 24 | meshaddr_number(raft_id) << 16, .bits = 16};
}
