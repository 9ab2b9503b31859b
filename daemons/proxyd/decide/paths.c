/* SPDX-License-Identifier: Apache-2.0
 *
 * paths.c - see paths.h. */
#include "daemons/proxyd/decide/paths.h"

#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/hash.h"

#define METHOD_MAX    10
#define SEGMENTS      3
#define WORD_MAX      16
#define WAYS          4 /* slots that one path may take */
#define WEIGHT_PROVEN 3
#define WEIGHT_MAX    16
#define SLOW_FACTOR   5
#define SLOW_MS       1000
#define POLL_MS       15000
#define FAILING_MS    300000

static_assert(METHOD_MAX + 1 + SEGMENTS * (1 + WORD_MAX) + 3 <= PATHS_NAME_BYTES, "a name fits");

static bool paths_is_word(const char *text, size_t n)
{
	if (n == 2 && text[0] == 'v' && text[1] >= '0' && text[1] <= '9')
		return true;
	if (n > WORD_MAX)
		return false;
	for (size_t i = 0; i < n; i++)
		if ((text[i] < 'a' || text[i] > 'z') && text[i] != '-' && text[i] != '_' &&
		    text[i] != '.')
			return false;
	return true;
}

void paths_read(const char *line, size_t n, bool is_asset, struct paths_pattern *out)
{
	size_t at = 0, length = 0;

	for (; at < n && line[at] != ' '; at++)
		if (length < METHOD_MAX && line[at] >= 'A' && line[at] <= 'Z')
			out->name[length++] = line[at];
	out->name[length++] = ' ';
	out->is_literal = true;
	at++;
	for (int depth = 0; depth <= SEGMENTS && at < n && line[at] == '/'; depth++) {
		size_t begin = ++at;
		bool is_file;

		while (at < n && line[at] != '/' && line[at] != '?' && line[at] != ' ')
			at++;
		is_file = is_asset && (at == n || line[at] != '/');
		out->name[length++] = '/';
		if (depth < SEGMENTS && !is_file && paths_is_word(line + begin, at - begin)) {
			memcpy(out->name + length, line + begin, at - begin);
			length += at - begin;
		} else {
			out->name[length++] = '*';
			out->is_literal = false;
		}
	}
	out->name[length] = '\0';
	out->id = (uint32_t)jaco_hash(JACO_HASH_START + is_asset, out->name, length);
}

/* The slot of @id, or else the least used one that it may take. */
static struct paths_known *paths_get_slot(struct paths *paths, uint32_t id, int64_t now_ms)
{
	struct paths_known *least = NULL;

	for (uint32_t i = 0; i < WAYS; i++) {
		struct paths_known *known = &paths->known[(id + i) % PATHS_KNOWN];

		if (now_ms / 1000 - known->served_s > PATHS_MEMORY_S)
			known->weight = 0;
		if (known->weight && known->id == id)
			return known;
		if (!least || known->weight < least->weight)
			least = known;
	}
	return least;
}

struct paths_known *paths_find(struct paths *paths, uint32_t id, int64_t now_ms)
{
	struct paths_known *known = paths_get_slot(paths, id, now_ms);

	return known->id == id && known->weight >= WEIGHT_PROVEN ? known : NULL;
}

bool paths_is_slow(const struct paths_known *known, int64_t ms)
{
	return ms >= SLOW_MS && ms >= (int64_t)known->usual_ms * SLOW_FACTOR;
}

bool paths_is_empty_poll(const struct paths_known *known, int64_t ms)
{
	return known->may_wait && ms >= POLL_MS;
}

void paths_note_served(struct paths *paths, uint32_t id, struct sample_request request, int64_t ms,
		       int64_t now_ms)
{
	struct paths_known *known = paths_get_slot(paths, id, now_ms);
	int64_t excess_ms;

	paths->n_served++;
	for (int i = 0; i < PATHS_FAILING; i++)
		if (paths->failing[i].pattern.id == id)
			paths->failing[i].count = 0;
	if (known->id != id && known->weight && --known->weight)
		return;
	if (!known->weight)
		*known = (struct paths_known){.id = id, .client = request.client};
	known->has_waited |= ms >= POLL_MS;
	known->may_wait |= known->has_waited && ms < SLOW_MS;
	if (known->weight >= WEIGHT_PROVEN && paths_is_slow(known, ms))
		return;
	/* It rises quickly and falls slowly, so a path whose times vary is never slow. */
	excess_ms = ms - known->usual_ms;
	known->usual_ms += (uint32_t)(excess_ms > 0 ? (excess_ms + 1) / 2 : excess_ms / 16);
	known->served_s = (uint32_t)(now_ms / 1000);
	known->page = request.page;
	known->is_shared |= known->client != request.client;
	if (known->poll)
		known->poll--;
	if (known->weight < WEIGHT_MAX)
		known->weight++;
}

/* A word that only one client uses may be its secret. */
static void paths_keep_first_segment(char name[static PATHS_NAME_BYTES])
{
	char *first = strchr(name, '/');
	char *second = first ? strchr(first + 1, '/') : NULL;

	if (!second || !second[1])
		return;
	memset(second + 1, 0, strlen(second + 1));
	second[1] = '*';
}

/* The slot of @id, or else the one with the fewest failures. */
static struct paths_failing *paths_get_failing(struct paths *paths, uint32_t id)
{
	struct paths_failing *least = paths->failing;

	for (int i = 0; i < PATHS_FAILING; i++) {
		if (paths->failing[i].count && paths->failing[i].pattern.id == id)
			return &paths->failing[i];
		if (paths->failing[i].count < least->count)
			least = &paths->failing[i];
	}
	return least;
}

bool paths_note_failed(struct paths *paths, const struct paths_pattern *pattern, uint8_t client,
		       unsigned status, int64_t now_ms)
{
	const struct paths_known *known = paths_find(paths, pattern->id, now_ms);
	struct paths_failing *failing = paths_get_failing(paths, pattern->id);

	if (!known)
		return false;
	if (!failing->count || failing->pattern.id != pattern->id) {
		*failing = (struct paths_failing){.pattern = *pattern, .first_ms = now_ms};
		if (!known->is_shared)
			paths_keep_first_segment(failing->pattern.name);
	} else if (failing->n_served == paths->n_served) {
		return true; /* an outage of the whole route says nothing about this path */
	}
	failing->count++;
	failing->status = status;
	failing->n_served = paths->n_served;
	failing->clients |= UINT64_C(1) << client;
	failing->last_ms = now_ms;
	return true;
}

uint64_t paths_expire(struct paths *paths, int64_t now_ms)
{
	uint64_t bits = 0;

	for (int i = 0; i < PATHS_FAILING; i++) {
		struct paths_failing *failing = &paths->failing[i];

		if (failing->count && now_ms - failing->last_ms > FAILING_MS)
			failing->count = 0;
		if (failing->count)
			bits |= UINT64_C(1) << failing->pattern.id % 64;
	}
	return bits;
}
