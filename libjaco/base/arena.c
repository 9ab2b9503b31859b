/* SPDX-License-Identifier: Apache-2.0
 *
 * arena.c - bump allocation in blocks; large requests get a block of their own. */
#include "libjaco/base/arena.h"

#include <stdalign.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

#define BLOCK_BYTES     4096
#define BLOCK_BYTES_MAX (256 * 1024)
#define POPULATE_BYTES  (64 * 1024)

struct jaco_arena_block {
	struct jaco_arena_block *next;
	size_t size; /* of data */
	size_t used;
	size_t texts; /* bytes at its end: they need no alignment */
	alignas(max_align_t) unsigned char data[];
};

/* A page that the kernel maps when it is first touched costs many times what it costs among others,
 * above all in a virtual machine.  A kernel that cannot (before 5.14) leaves it to the touch. */
static void populate(const struct jaco_arena_block *block)
{
	uintptr_t page = 4096, from = ((uintptr_t)block + page - 1) & ~(page - 1);
	uintptr_t end = ((uintptr_t)block->data + block->size) & ~(page - 1);

	(void)madvise((void *)from, end - from, MADV_POPULATE_WRITE);
}

/* Blocks grow with the arena: at most a quarter more than is used. */
static size_t next_size(const struct jaco_arena *arena)
{
	size_t size = BLOCK_BYTES;

	while (size < BLOCK_BYTES_MAX && size < arena->used_bytes / 8)
		size *= 2;
	return size;
}

static struct jaco_arena_block *new_block(size_t size)
{
	/* what is handed out is zeroed then; most of a block is never used */
	struct jaco_arena_block *block = jaco_alloc_dirty(sizeof(*block) + size);

	*block = (struct jaco_arena_block){.size = size};
	if (size >= POPULATE_BYTES)
		populate(block);
	return block;
}

struct jaco_arena jaco_arena_sized(size_t bytes)
{
	return (struct jaco_arena){.head = new_block(bytes)};
}

static struct jaco_arena_block *add_block(struct jaco_arena *arena, size_t need)
{
	size_t usual = next_size(arena);
	size_t size = need > usual / 4 ? need : usual;
	struct jaco_arena_block *block = new_block(size);

	/* A block made for one big object goes second, so that the current one keeps filling. */
	if (size != usual && arena->head) {
		block->next = arena->head->next;
		arena->head->next = block;
	} else {
		block->next = arena->head;
		arena->head = block;
	}
	return block;
}

static struct jaco_arena_block *arena_reserve(struct jaco_arena *arena, size_t need)
{
	struct jaco_arena_block *block = arena->head;

	if (!block || block->size - block->texts - block->used < need)
		block = add_block(arena, need);
	arena->used_bytes += need;
	return block;
}

/* Room whose bytes are whatever they were. */
static void *take(struct jaco_arena *arena, size_t bytes)
{
	size_t need = (bytes + alignof(max_align_t) - 1) & ~(alignof(max_align_t) - 1);
	struct jaco_arena_block *block;

	JACO_ASSERT(need >= bytes);
	block = arena_reserve(arena, need);
	block->used += need;
	return block->data + block->used - need;
}

static char *arena_add_text(struct jaco_arena *arena, const char *text, size_t n)
{
	struct jaco_arena_block *block = arena_reserve(arena, n + 1);
	char *copy;

	block->texts += n + 1;
	copy = (char *)block->data + block->size - block->texts;
	copy[n] = '\0';
	return memcpy(copy, text, n);
}

void *jaco_arena_alloc(struct jaco_arena *arena, size_t bytes)
{
	return memset(take(arena, bytes), 0, bytes);
}

void *jaco_arena_alloc_n(struct jaco_arena *arena, size_t n, size_t bytes)
{
	JACO_ASSERT(bytes == 0 || n <= SIZE_MAX / bytes);
	return jaco_arena_alloc(arena, n * bytes);
}

char *jaco_arena_strdup(struct jaco_arena *arena, const char *text)
{
	return arena_add_text(arena, text, strlen(text));
}

char *jaco_arena_strndup(struct jaco_arena *arena, const char *text, size_t n)
{
	return arena_add_text(arena, text, strnlen(text, n));
}

void *jaco_arena_memdup(struct jaco_arena *arena, const void *data, size_t bytes)
{
	void *copy = take(arena, bytes);

	if (bytes)
		memcpy(copy, data, bytes);
	return copy;
}

char *jaco_arena_printf(struct jaco_arena *arena, const char *fmt, ...)
{
	va_list ap;
	va_list again;
	char small[256]; /* most texts are: they are formatted once */
	char *text;
	int n;

	va_start(ap, fmt);
	va_copy(again, ap);
	n = vsnprintf(small, sizeof(small), fmt, ap);
	va_end(ap);
	JACO_ASSERT(n >= 0);
	if ((size_t)n < sizeof(small)) {
		text = jaco_arena_memdup(arena, small, (size_t)n + 1);
	} else {
		text = jaco_arena_alloc(arena, (size_t)n + 1);
		(void)vsnprintf(text, (size_t)n + 1, fmt, again);
	}
	va_end(again);
	return text;
}

void *jaco_arena_grow(struct jaco_arena *arena, void *old, size_t *cap, size_t need, size_t bytes)
{
	size_t want = *cap ? *cap : 4;
	void *grown;

	if (need <= *cap)
		return old;
	while (want < need)
		want *= 2;
	grown = jaco_arena_alloc_n(arena, want, bytes);
	if (*cap)
		memcpy(grown, old, *cap * bytes);
	*cap = want;
	return grown;
}

void *jaco_arena_append(struct jaco_arena *arena, void *items, size_t n, size_t bytes)
{
	void *grown;

	if (n > 0 && (n < 4 || (n & (n - 1)) != 0)) /* capacities are powers of two from 4 */
		return items;
	grown = jaco_arena_alloc_n(arena, n == 0 ? 4 : n * 2, bytes);
	if (n)
		memcpy(grown, items, n * bytes);
	return grown;
}

void jaco_arena_reset(struct jaco_arena *arena)
{
	struct jaco_arena_block *block = arena->head;
	struct jaco_arena_block *keep = NULL;

	while (block) {
		struct jaco_arena_block *next = block->next;

		if (!keep && block->size == BLOCK_BYTES)
			keep = block;
		else
			jaco_free(block);
		block = next;
	}
	if (keep) {
		keep->next = NULL;
		keep->used = keep->texts = 0;
	}
	arena->head = keep;
	arena->used_bytes = 0;
}

void jaco_arena_fini(struct jaco_arena *arena)
{
	struct jaco_arena_block *block = arena->head;

	while (block) {
		struct jaco_arena_block *next = block->next;

		jaco_free(block);
		block = next;
	}
	*arena = JACO_ARENA_INIT;
}
