/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/blocks.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "libjaco/base/le.h"
#include "libjaco/base/mem.h"

#define HASH_BYTES   16
#define THREADS_MAX  16
#define BATCH_BLOCKS 64 /* that a thread compares at a time */
#define LOG_BLOCKS   16 /* a shorter log is read whole */
#define MAGIC_BYTES  4
#define CACHED_MAX   (UINT64_C(64) << 30) /* a sparse file may have any size */

/* Data without a hole that does not cross a multiple of BLOCKS_BYTES. */
struct block {
	uint64_t start, end;
	unsigned __int128 hash;
};

struct blocks_scan {
	const struct blocks *old;
	size_t at; /* the first old block that may end after @done */
	struct blocks new;
	uint64_t done; /* the file has been compared up to this offset */
	const struct blocks_reader *reader;
	int fd;
	bool *is_same;         /* for each old block: the file still has it; NULL: not compared */
	atomic_size_t n_taken; /* old blocks that threads have begun to compare */
};

/* NH, the hash of UMAC (Black, Halevi, Krawczyk, Krovetz and Rogaway, 1999), with 64-bit words. Two
 * different blocks of one length collide with a probability of 2^-64.  It runs at the speed of
 * memory, which matters because a service is stopped while its changed files are hashed. */
static unsigned __int128 blocks_hash(const struct blocks_key *key, uint64_t *words, size_t n)
{
	size_t padded = (n + 15) / 16 * 16;
	unsigned __int128 sum = 0;

	memset((char *)words + n, 0, padded - n);
	for (size_t i = 0; i < padded / sizeof(*words); i += 2)
		sum += (unsigned __int128)(words[i] + key->words[i]) *
		       (words[i + 1] + key->words[i + 1]);
	return sum;
}

bool blocks_is_same(const struct blocks *blocks, size_t index, const struct blocks_key *key, int fd)
{
	uint64_t words[BLOCKS_BYTES / sizeof(uint64_t)];
	const struct block *block = &blocks->items[index];
	size_t n = block->end - block->start;

	return pread(fd, words, n, (off_t)block->start) == (ssize_t)n &&
	       blocks_hash(key, words, n) == block->hash;
}

/* --- logs --- */

/* The binary and relay logs of MySQL and MariaDB, and MySQL's encrypted ones.  Replicas read them
 * while they grow, so only their header is ever rewritten. */
static const char *const log_magics[] = {"\376bin", "\375bin"};

bool blocks_is_log(int fd)
{
	char magic[MAGIC_BYTES];

	if (pread(fd, magic, sizeof(magic), 0) != sizeof(magic))
		return false;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(log_magics); i++)
		if (memcmp(magic, log_magics[i], sizeof(magic)) == 0)
			return true;
	return false;
}

bool blocks_is_continued_log(const struct blocks *blocks, const struct blocks_key *key, int fd)
{
	return blocks->n >= LOG_BLOCKS && blocks_is_log(fd) &&
	       blocks_is_same(blocks, blocks->n - 2, key, fd) &&
	       blocks_is_same(blocks, blocks->n - 1, key, fd);
}

bool blocks_is_skipped(const struct blocks *blocks, size_t index)
{
	return index > 0 && index + 1 < blocks->n;
}

static void blocks_skip_middle(struct blocks_scan *scan)
{
	scan->is_same = jaco_alloc_n(scan->old->n, sizeof(*scan->is_same));
	for (size_t i = 0; i < scan->old->n; i++)
		scan->is_same[i] = blocks_is_skipped(scan->old, i);
}

/* --- the page cache --- */

bool blocks_fill_cache(const struct blocks *blocks, int fd)
{
	uint64_t page_bytes = (uint64_t)sysconf(_SC_PAGESIZE), size = blocks_get_end(blocks);
	jaco_auto(jaco_ptr) unsigned char *pages = NULL;
	void *map;
	bool is_cached;

	if (size == 0 || size > CACHED_MAX)
		return false;
	map = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 0);
	if (map == MAP_FAILED)
		return false;
	pages = jaco_alloc(size / page_bytes + 1);
	is_cached = mincore(map, size, pages) == 0;
	(void)munmap(map, size);
	for (const struct block *one = blocks->items; one < blocks->items + blocks->n; one++)
		for (uint64_t at = one->start; is_cached && at < one->end; at += page_bytes)
			is_cached = (pages[at / page_bytes] & 1) ||
				    pread(fd, &(char){0}, 1, (off_t)at) == 1;
	return is_cached;
}

uint64_t blocks_get_end(const struct blocks *blocks)
{
	return blocks->n ? blocks->items[blocks->n - 1].end : 0;
}

/* --- comparing in parallel --- */

static void *blocks_compare_some(void *ctx)
{
	struct blocks_scan *scan = ctx;
	size_t first;

	while ((first = atomic_fetch_add(&scan->n_taken, BATCH_BLOCKS)) < scan->old->n)
		for (size_t i = first; i < JACO_MIN(first + BATCH_BLOCKS, scan->old->n); i++)
			scan->is_same[i] =
				blocks_is_same(scan->old, i, scan->reader->key, scan->fd);
	return NULL;
}

/* Errors are left to the scan, which reads the blocks that differ again. */
static void blocks_compare_all(struct blocks_scan *scan)
{
	pthread_t threads[THREADS_MAX - 1];
	size_t n = 0, wanted = 1;
	cpu_set_t processors;

	if (sched_getaffinity(0, sizeof(processors), &processors) == 0)
		wanted = JACO_MIN((size_t)CPU_COUNT(&processors), (size_t)THREADS_MAX);
	scan->is_same = jaco_alloc_n(scan->old->n, sizeof(*scan->is_same));
	while (n + 1 < wanted && pthread_create(&threads[n], NULL, blocks_compare_some, scan) == 0)
		n++;
	(void)blocks_compare_some(scan);
	while (n > 0)
		(void)pthread_join(threads[--n], NULL);
}

/* --- the scan --- */

static void blocks_add(struct blocks *blocks, const struct block *block)
{
	if (blocks->n == blocks->cap) { /* most files have one block */
		blocks->cap = JACO_MAX(2 * blocks->n, 1U);
		blocks->items = jaco_realloc(blocks->items, blocks->cap * sizeof(*block));
	}
	blocks->items[blocks->n++] = *block;
}

/* The first old block that ends after the part that has been compared, or NULL. */
static const struct block *blocks_find_old(struct blocks_scan *scan)
{
	while (scan->at < scan->old->n && scan->old->items[scan->at].end <= scan->done)
		scan->at++;
	return scan->at < scan->old->n ? &scan->old->items[scan->at] : NULL;
}

static int blocks_pass_hole(struct blocks_scan *scan, uint64_t end, struct jaco_err *err)
{
	const struct block *old = blocks_find_old(scan);
	struct record hole = {.type = RECORD_HOLE, .a = scan->done, .b = end - scan->done};

	scan->done = end;
	return hole.b > 0 && old && old->start < end
		       ? scan->reader->emit(scan->reader->ctx, &hole, err)
		       : 0;
}

static int blocks_emit(const struct blocks_reader *reader, const struct block *block,
		       const void *data, struct jaco_err *err)
{
	struct record record = {.type = RECORD_DATA,
				.a = block->start,
				.data = data,
				.n = block->end - block->start};
	uint8_t hash[HASH_BYTES];

	if (reader->is_describing) {
		jaco_le_put(hash, (uint64_t)block->hash, 8);
		jaco_le_put(hash + 8, (uint64_t)(block->hash >> 64), 8);
		record = (struct record){.type = RECORD_HASH,
					 .a = block->start,
					 .b = block->end,
					 .data = hash,
					 .n = sizeof(hash)};
	}
	return reader->emit(reader->ctx, &record, err);
}

/* Returns 0 if the file ends before @end. */
static int blocks_pass_data(struct blocks_scan *scan, int fd, uint64_t end, struct jaco_err *err)
{
	uint64_t words[BLOCKS_BYTES / sizeof(uint64_t)];

	while (scan->done < end) {
		const struct block *old = blocks_find_old(scan);
		size_t room = JACO_MIN(end - scan->done, BLOCKS_BYTES - scan->done % BLOCKS_BYTES);
		struct block block = {.start = scan->done, .end = scan->done + room};

		if (old && scan->is_same && scan->is_same[scan->at] && old->start == block.start &&
		    old->end == block.end) {
			block.hash = old->hash;
		} else {
			ssize_t n = pread(fd, words, room, (off_t)scan->done);

			if (n <= 0)
				return n < 0 ? jaco_err_errno(err, "cannot read it") : 0;
			block.end = block.start + (size_t)n;
			block.hash = blocks_hash(scan->reader->key, words, (size_t)n);
			if ((!old || memcmp(old, &block, sizeof(block)) != 0) &&
			    blocks_emit(scan->reader, &block, words, err) < 0)
				return -(int)err->code;
		}
		blocks_add(&scan->new, &block);
		scan->done = block.end;
	}
	return 1;
}

/* The offset of the next data or hole, at most @size. */
static int blocks_seek(int fd, uint64_t from, int whence, uint64_t size, uint64_t *out,
		       struct jaco_err *err)
{
	off_t found = lseek(fd, (off_t)from, whence);

	*out = found < 0 ? size : JACO_MIN((uint64_t)found, size);
	return found < 0 && errno != ENXIO ? jaco_err_errno(err, "cannot find its holes") : 0;
}

static int blocks_scan_file(struct blocks_scan *scan, int fd, uint64_t size, struct jaco_err *err)
{
	int rc = 1;

	while (rc > 0 && scan->done < size) {
		uint64_t start, end;

		if (blocks_seek(fd, scan->done, SEEK_DATA, size, &start, err) < 0 ||
		    blocks_pass_hole(scan, start, err) < 0 ||
		    blocks_seek(fd, start, SEEK_HOLE, size, &end, err) < 0)
			return -(int)err->code;
		rc = blocks_pass_data(scan, fd, end, err);
	}
	return rc < 0 ? rc : blocks_pass_hole(scan, size, err);
}

int blocks_update(struct blocks *blocks, const struct blocks_reader *reader, int fd, uint64_t size,
		  bool is_skimming, struct jaco_err *err)
{
	struct blocks_scan scan = {.old = blocks, .reader = reader, .fd = fd};
	int rc;

	if (is_skimming)
		blocks_skip_middle(&scan);
	else if (reader->is_urgent && blocks->n > 2UL * BATCH_BLOCKS)
		blocks_compare_all(&scan);
	rc = blocks_scan_file(&scan, fd, size, err);
	jaco_free(scan.is_same);
	blocks_fini(blocks);
	*blocks = scan.new;
	if (blocks->n < blocks->cap) {
		blocks->items = jaco_realloc(blocks->items, blocks->n * sizeof(*blocks->items));
		blocks->cap = blocks->n;
	}
	return rc;
}

bool blocks_load(struct blocks *blocks, const struct record *record)
{
	const uint8_t *hash = record->data;
	struct block block = {.start = record->a, .end = record->b};

	if (record->n != HASH_BYTES || block.start >= block.end || block.end > INT64_MAX ||
	    block.start / BLOCKS_BYTES != (block.end - 1) / BLOCKS_BYTES ||
	    (blocks->n > 0 && blocks->items[blocks->n - 1].end > block.start))
		return false;
	block.hash = (unsigned __int128)jaco_le_get(hash + 8, 8) << 64 | jaco_le_get(hash, 8);
	blocks_add(blocks, &block);
	return true;
}

void blocks_fini(struct blocks *blocks)
{
	jaco_free(blocks->items);
	*blocks = (struct blocks){.n = 0};
}
