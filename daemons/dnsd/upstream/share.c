/* SPDX-License-Identifier: Apache-2.0
 *
 * share.c - see share.h. */
#include "daemons/dnsd/upstream/share.h"

#include <netinet/in.h>

#include "libjaco/base/assert.h"

uint32_t share_source(const struct sockaddr *peer)
{
	const struct sockaddr_in6 *in6 = (const void *)peer;

	if (peer->sa_family == AF_INET)
		return ntohl(((const struct sockaddr_in *)(const void *)peer)->sin_addr.s_addr);
	/* Any address of both families is one socket. */
	if (peer->sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&in6->sin6_addr))
		return ntohl(in6->sin6_addr.s6_addr32[3]);
	return 0;
}

size_t share_held(const struct share *share, uint32_t source)
{
	return (size_t)share->n + share->by_source[source % SHARE_SLOTS];
}

bool share_admits(const struct share *share, uint32_t source, size_t n_free)
{
	return share_held(share, source) < n_free;
}

void share_take(struct share *share, uint32_t source)
{
	share->n++;
	share->by_source[source % SHARE_SLOTS]++;
}

void share_give(struct share *share, uint32_t source)
{
	JACO_ASSERT(share->by_source[source % SHARE_SLOTS] > 0);
	share->n--;
	share->by_source[source % SHARE_SLOTS]--;
}
