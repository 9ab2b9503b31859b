/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/history/load_file.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"

#define PAGE_BYTES   4096
#define BLOCK_PAGES  2560
#define BLOCK_SERIES 128
#define DAY_S        86400
#define KEPT_DAYS    8
#define SUM_MAX      1e18F /* converts to any 64-bit integer */

struct load_point {
	uint32_t tag;
	float sums[LOAD_SUMS];
};

/* Pages 0 to 3 of a block have the names. */
static const struct load_ring {
	uint64_t period_s, first_page, n_rows;
} rings[] = {{60, 4, 1500}, {600, 1504, 1056}};

static_assert(BLOCK_SERIES * sizeof(struct load_point) == PAGE_BYTES, "a row is a page");
static_assert(BLOCK_SERIES * sizeof(struct load_name) / PAGE_BYTES < 4, "the names fit");

static off_t load_file_page(size_t position, uint64_t page)
{
	return (off_t)((position / BLOCK_SERIES * BLOCK_PAGES + page) * PAGE_BYTES);
}

static off_t load_file_row(size_t position, const struct load_ring *ring, uint64_t period)
{
	return load_file_page(position, ring->first_page + period % ring->n_rows);
}

static uint32_t load_file_tag(const char *name, uint64_t period)
{
	return (uint32_t)(jaco_hash_text(JACO_HASH_START, name) + period);
}

/* The file is sparse, and ends after the last row that was written. */
static void load_file_get(int fd, void *out, size_t n, off_t offset)
{
	memset(out, 0, n);
	if (pread(fd, out, n, offset) < 0)
		memset(out, 0, n);
}

static int load_file_put(int fd, const void *data, size_t n, off_t offset, struct jaco_err *err)
{
	errno = ENOSPC; /* the reason for a short write */
	return pwrite(fd, data, n, offset) == (ssize_t)n ? 0 : jaco_err_errno(err, "write");
}

/* --- names --- */

struct load_name *load_file_names(int fd, struct jaco_arena *arena, size_t *out_n)
{
	struct load_name *names = jaco_arena_alloc_n(arena, LOAD_FILE_SERIES_MAX, sizeof(*names));

	*out_n = 0;
	for (size_t i = 0; i < LOAD_FILE_SERIES_MAX && i == *out_n; i += BLOCK_SERIES) {
		load_file_get(fd, &names[i], BLOCK_SERIES * sizeof(*names), load_file_page(i, 0));
		for (size_t k = i; k < i + BLOCK_SERIES; k++) {
			names[k].text[sizeof(names[k].text) - 1] = '\0';
			if (names[k].text[0])
				*out_n = k + 1;
		}
	}
	return names;
}

struct load_index {
	int fd;
	uint32_t today;
	struct load_name *names;
	size_t n;
	struct jaco_strmap by_text;
};

/* A day in the future was written by a wrong clock, and counts as the oldest. */
static uint32_t load_file_idle_days(const struct load_index *index, const struct load_name *name)
{
	return name->text[0] ? index->today - name->day : UINT32_MAX;
}

/* The place for a new series; NULL: there is none. */
static struct load_name *load_file_find_place(struct load_index *index)
{
	struct load_name *oldest = NULL;
	uint32_t most = 0;

	for (size_t i = 0; i < index->n && most <= KEPT_DAYS; i++) {
		if (load_file_idle_days(index, &index->names[i]) <= most)
			continue;
		oldest = &index->names[i];
		most = load_file_idle_days(index, oldest);
	}
	if (most <= KEPT_DAYS && index->n < LOAD_FILE_SERIES_MAX)
		return &index->names[index->n++];
	return oldest;
}

static int load_file_touch(const struct load_index *index, struct load_name *name,
			   struct jaco_err *err)
{
	size_t position = (size_t)(name - index->names);

	name->day = index->today;
	return load_file_put(index->fd, name, sizeof(*name),
			     load_file_page(position, 0) +
				     (off_t)(position % BLOCK_SERIES * sizeof(*name)),
			     err);
}

/* Existing series come first, so that no new one replaces them. */
static int load_file_index(struct load_index *index, const struct load_entry *entries, size_t n,
			   struct jaco_err *err)
{
	struct load_name *name;

	for (size_t i = 0; i < index->n; i++)
		jaco_strmap_put(&index->by_text, index->names[i].text, &index->names[i]);
	for (size_t i = 0; i < n; i++) {
		name = jaco_strmap_find(&index->by_text, entries[i].name);
		if (name && name->day != index->today && load_file_touch(index, name, err) < 0)
			return jaco_err_pass(err);
	}
	for (size_t i = 0; i < n; i++) {
		if (jaco_strmap_find(&index->by_text, entries[i].name))
			continue;
		name = load_file_find_place(index);
		if (!name)
			break;
		(void)jaco_strmap_remove(&index->by_text, name->text);
		(void)jaco_str_copy(name->text, sizeof(name->text), entries[i].name);
		jaco_strmap_put(&index->by_text, name->text, name);
		if (load_file_touch(index, name, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

/* --- writing --- */

static void load_file_merge(struct load_point *point, uint32_t tag, const struct load_sums *sums)
{
	if (point->tag != tag)
		*point = (struct load_point){.tag = tag};
	for (int i = 0; i < LOAD_SUMS; i++)
		point->sums[i] = (float)(point->sums[i] + sums->v[i]);
}

/* @sums: by position; NULL for a series without a sample. */
static int load_file_add_row(const struct load_index *index, size_t first,
			     const struct load_ring *ring, uint64_t time_s,
			     struct load_sums *const *sums, struct jaco_err *err)
{
	uint64_t period = time_s / ring->period_s;
	off_t offset = load_file_row(first, ring, period);
	struct load_point row[BLOCK_SERIES];
	bool is_changed = false;

	load_file_get(index->fd, row, sizeof(row), offset);
	for (size_t i = first; i < first + BLOCK_SERIES; i++) {
		if (!sums[i])
			continue;
		load_file_merge(&row[i - first], load_file_tag(index->names[i].text, period),
				sums[i]);
		is_changed = true;
	}
	return is_changed ? load_file_put(index->fd, row, sizeof(row), offset, err) : 0;
}

static struct load_sums **load_file_sum_by_position(const struct load_index *index,
						    const struct load_entry *entries, size_t n,
						    struct jaco_arena *arena)
{
	struct load_sums **sums =
		jaco_arena_alloc_n(arena, LOAD_FILE_SERIES_MAX, sizeof(struct load_sums *));

	for (size_t i = 0; i < n; i++) {
		const struct load_name *name = jaco_strmap_find(&index->by_text, entries[i].name);
		struct load_sums **sum;

		if (!name)
			continue;
		sum = &sums[name - index->names];
		if (!*sum)
			*sum = jaco_arena_alloc(arena, sizeof(**sum));
		for (int k = 0; k < LOAD_SUMS; k++)
			(*sum)->v[k] += entries[i].sums.v[k];
	}
	return sums;
}

int load_file_add(int fd, uint64_t time_s, const struct load_entry *entries, size_t n,
		  struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct load_index index = {.fd = fd, .today = (uint32_t)(time_s / DAY_S)};
	struct load_sums **sums;
	int rc;

	index.names = load_file_names(fd, &arena, &index.n);
	rc = load_file_index(&index, entries, n, err);
	sums = load_file_sum_by_position(&index, entries, n, &arena);
	jaco_strmap_fini(&index.by_text);
	for (size_t first = 0; first < index.n; first += BLOCK_SERIES)
		for (size_t i = 0; rc >= 0 && i < JACO_ARRAY_SIZE(rings); i++)
			rc = load_file_add_row(&index, first, &rings[i], time_s, sums, err);
	return rc;
}

/* --- reading --- */

static uint64_t load_file_oldest_s(const struct load_ring *ring, uint64_t now_s)
{
	uint64_t kept_s = (ring->n_rows - 1) * ring->period_s;

	return now_s > kept_s ? now_s - kept_s : 0;
}

struct load_span load_file_span(uint64_t since_s, uint64_t until_s, uint64_t step_s, uint64_t now_s)
{
	struct load_span span = {.ring = since_s < load_file_oldest_s(&rings[0], now_s) ||
					 (step_s && step_s % rings[1].period_s == 0)};
	const struct load_ring *ring = &rings[span.ring];

	step_s = JACO_MIN(JACO_MAX(step_s, (uint64_t)1), ring->n_rows * ring->period_s);
	span.step_s = (step_s + ring->period_s - 1) / ring->period_s * ring->period_s;
	since_s = JACO_MAX(since_s, load_file_oldest_s(ring, now_s));
	until_s = JACO_MIN(until_s, now_s + 1);
	span.start_s = since_s - since_s % span.step_s;
	if (until_s > since_s)
		span.n = (size_t)((until_s - span.start_s + span.step_s - 1) / span.step_s);
	return span;
}

void load_file_read(int fd, size_t position, const char *name, const struct load_span *span,
		    struct load_sums *out)
{
	const struct load_ring *ring = &rings[span->ring];
	uint64_t per_step = span->step_s / ring->period_s;
	struct load_point point;

	memset(out, 0, span->n * sizeof(*out));
	for (uint64_t i = 0; i < span->n * per_step; i++) {
		uint64_t period = span->start_s / ring->period_s + i;

		load_file_get(fd, &point, sizeof(point),
			      load_file_row(position, ring, period) +
				      (off_t)(position % BLOCK_SERIES * sizeof(point)));
		if (point.tag != load_file_tag(name, period))
			continue;
		for (int k = 0; k < LOAD_SUMS; k++)
			if (point.sums[k] > 0 && point.sums[k] < SUM_MAX) /* else it is damaged */
				out[i / per_step].v[k] += point.sums[k];
	}
}
