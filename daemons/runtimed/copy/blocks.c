/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/copy/blocks.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/mem.h"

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
	const struct blocks_key *key;
	blocks_emit_fn *emit;
	void *ctx;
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
	return hole.b > 0 && old && old->start < end ? scan->emit(scan->ctx, &hole, err) : 0;
}

/* Returns 0 if the file ends before @end. */
static int blocks_pass_data(struct blocks_scan *scan, int fd, uint64_t end, struct jaco_err *err)
{
	uint64_t words[BLOCKS_BYTES / sizeof(uint64_t)];

	while (scan->done < end) {
		const struct block *old = blocks_find_old(scan);
		size_t room = JACO_MIN(end - scan->done, BLOCKS_BYTES - scan->done % BLOCKS_BYTES);
		ssize_t n = pread(fd, words, room, (off_t)scan->done);
		struct record data = {
			.type = RECORD_DATA, .a = scan->done, .data = words, .n = (size_t)n};
		struct block block = {.start = scan->done, .end = scan->done + data.n};

		if (n <= 0)
			return n < 0 ? jaco_err_errno(err, "cannot read it") : 0;
		block.hash = blocks_hash(scan->key, words, data.n);
		if ((!old || memcmp(old, &block, sizeof(block)) != 0) &&
		    scan->emit(scan->ctx, &data, err) < 0)
			return -(int)err->code;
		scan->new.items =
			jaco_grow(scan->new.items, &scan->new.cap, scan->new.n + 1, sizeof(block));
		scan->new.items[scan->new.n++] = block;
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

int blocks_update(struct blocks *blocks, const struct blocks_key *key, int fd, uint64_t size,
		  blocks_emit_fn *emit, void *ctx, struct jaco_err *err)
{
	struct blocks_scan scan = {.old = blocks, .key = key, .emit = emit, .ctx = ctx};
	int rc = blocks_scan_file(&scan, fd, size, err);

	blocks_fini(blocks);
	*blocks = scan.new;
	if (blocks->n) { /* most files have one block */
		blocks->items = jaco_realloc(blocks->items, blocks->n * sizeof(*blocks->items));
		blocks->cap = blocks->n;
	}
	return rc;
}

void blocks_fini(struct blocks *blocks)
{
	jaco_free(blocks->items);
	*blocks = (struct blocks){.n = 0};
}
