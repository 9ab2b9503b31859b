/* SPDX-License-Identifier: Apache-2.0
 *
 * blocks.h - finds the parts of a file that changed since it was last read.
 *
 * The sender remembers a hash of each block that it sent, so the receiver need not read its copy,
 * and nothing flows back. */
#pragma once

#include <stdint.h>

#include "daemons/helpers/copy/record.h"

#define BLOCKS_BYTES (64U << 10)

/* Random, and known only to the nodes: whoever writes the files cannot make two blocks collide. */
struct blocks_key {
	uint64_t words[BLOCKS_BYTES / sizeof(uint64_t)];
};

/* The contents of a file as the receiver has them; zeroed: an empty file. */
struct blocks {
	struct block *items; /* sorted by offset; holes have none */
	uint32_t n, cap;
};

/* Gets a RECORD_DATA, a RECORD_HOLE or a RECORD_HASH without a path. */
typedef int blocks_emit_fn(void *ctx, const struct record *record, struct jaco_err *err);

struct blocks_reader {
	const struct blocks_key *key;
	bool is_describing; /* emit the hashes of blocks instead of their data */
	bool is_urgent;     /* the writers wait: compare a large file on several processors */
	blocks_emit_fn *emit;
	void *ctx;
};

/* Read the first @size bytes of @fd, emit what differs from @blocks, and update @blocks.  The file
 * may change meanwhile: @blocks always describes what was emitted.  @is_skimming: assume that the
 * blocks of blocks_is_skipped() have not changed. */
int blocks_update(struct blocks *blocks, const struct blocks_reader *reader, int fd, uint64_t size,
		  bool is_skimming, struct jaco_err *err);

/* Where the last block ends. */
uint64_t blocks_get_end(const struct blocks *blocks);

/* Load the pages of the blocks of @fd that the kernel's cache lacks.  False if that has failed. */
bool blocks_fill_cache(const struct blocks *blocks, int fd);

/* True if @fd has a format whose writer only appends. */
bool blocks_is_log(int fd);

/* True if @fd is a large log, and still ends as @blocks do.
 * Growth alone proves nothing: a database may grow for hours, and then change a page. */
bool blocks_is_continued_log(const struct blocks *blocks, const struct blocks_key *key, int fd);

/* True for the blocks between a log's header and its end. */
bool blocks_is_skipped(const struct blocks *blocks, size_t index);

/* True if @fd still has that block. */
bool blocks_is_same(const struct blocks *blocks, size_t index, const struct blocks_key *key,
		    int fd);

/* Append the block of a RECORD_HASH.  False if it is invalid, or not after the last one. */
bool blocks_load(struct blocks *blocks, const struct record *record);

void blocks_fini(struct blocks *blocks);
