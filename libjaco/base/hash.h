/* SPDX-License-Identifier: Apache-2.0
 *
 * hash.h - the 64-bit FNV-1a hash.  Clients can choose keys that collide: an unbounded table of
 * such keys needs strmap.h.
 *
 * Pure.  Nodes of different versions compare these hashes, so the algorithm must not change. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define JACO_HASH_START UINT64_C(0xcbf29ce484222325)
#define JACO_HASH_PRIME UINT64_C(0x100000001b3)

/* @hash: JACO_HASH_START, or the hash of the preceding data. */
static inline uint64_t jaco_hash(uint64_t hash, const void *data, size_t n)
{
	const uint8_t *at = data;

	while (n--)
		/* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult) */
		hash = (hash ^ *at++) * JACO_HASH_PRIME;
	return hash;
}

static inline uint64_t jaco_hash_text(uint64_t hash, const char *text)
{
	for (; *text; text++)
		hash = (hash ^ (uint8_t)*text) * JACO_HASH_PRIME;
	return hash;
}
