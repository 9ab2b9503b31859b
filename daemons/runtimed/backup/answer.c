/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/answer.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/runtimed/backup/wal.h"
#include "libjaco/base/str.h"

#define NUMBERS_MAX 2
#define HOUR_MS        INT64_C(3600000)
#define HOURLY_KEPT_MS (48 * HOUR_MS)
#define UPDATE_KEPT_MS (7 * 24 * HOUR_MS)

struct asked {
	struct jaco_arena *arena;
	struct snapshots all;
	struct wal wal;
	const char *word; /* the rest of the question */
	uint64_t numbers[NUMBERS_MAX];
	int64_t now_ms;
};

static void answer_find(const struct asked *asked, struct jaco_buf *out)
{
	const struct snapshot *found = snapshots_find(&asked->all, asked->word);

	if (found)
		jaco_buf_printf(out, "%.8s %" PRIu64 " %s\n", found->id, found->bytes,
				found->is_files ? "files" : "dump");
}

static void answer_time(const struct asked *asked, struct jaco_buf *out)
{
	const struct snapshot *found = snapshots_find(&asked->all, asked->word);

	if (found)
		jaco_buf_printf(out, "%" PRId64 "\n", found->time_ms);
}

static void answer_old(const struct asked *asked, struct jaco_buf *out)
{
	jaco_buf_printf(out, "%u %d\n", snapshots_find_shrink(&asked->all),
			snapshots_is_prune_due(&asked->all, asked->now_ms));
}

/* Ages count from the latest backup, which therefore stays whatever the clock says. */
static void answer_hourly_old(const struct asked *asked, struct jaco_buf *out)
{
	const struct snapshot *latest = snapshots_find(&asked->all, "latest");
	const char *mark = NULL;

	for (size_t i = 0; latest && i < asked->all.n; i++) {
		const struct snapshot *one = &asked->all.v[i];
		int64_t age_ms = JACO_MIN(latest->time_ms, asked->now_ms) - one->time_ms;

		if (one->is_hourly && age_ms > (one->is_update ? UPDATE_KEPT_MS : HOURLY_KEPT_MS))
			jaco_buf_printf(out, "%s\n", one->id);
		if (one->kind == SNAPSHOT_PRUNED && mark)
			jaco_buf_printf(out, "%s\n", mark);
		mark = one->kind == SNAPSHOT_PRUNED ? one->id : mark;
	}
}

static void answer_log_last(const struct asked *asked, struct jaco_buf *out)
{
	const struct wal_group *last = asked->wal.n ? &asked->wal.groups[asked->wal.n - 1] : NULL;

	if (last)
		jaco_buf_printf(out, "%d %" PRIu64 " %s\n", last->base != NULL,
				last->base ? last->base->bytes : 0, last->position->text);
}

static void answer_log_spans(const struct asked *asked, struct jaco_buf *out)
{
	const char *comma = "";
	struct wal_span span;

	jaco_buf_add_char(out, '[');
	for (size_t at = 0; wal_next_span(&asked->wal, &at, &span); comma = ",")
		jaco_buf_printf(out, "%s{\"since\":%" PRIu64 ",\"until\":%" PRIu64 "}", comma,
				span.since, span.until);
	jaco_buf_add_str(out, "]\n");
}

static void answer_add_ids(const struct wal_list *list, struct jaco_buf *out)
{
	for (size_t i = 0; i < list->n; i++)
		jaco_buf_printf(out, "%s%c", list->v[i]->id, i + 1 < list->n ? ' ' : '\n');
}

static void answer_log_plan(const struct asked *asked, struct jaco_buf *out)
{
	struct wal_plan plan;

	if (!wal_plan(&asked->wal, asked->numbers[0], asked->numbers[1], asked->arena, &plan))
		return;
	jaco_buf_printf(out, "%" PRIu64 " %" PRIu64 " %s %" PRIu64 " %" PRIu64 " ", plan.at,
			plan.last->position->timeline, plan.last->base->id, plan.last->base->bytes,
			plan.bytes);
	answer_add_ids(&plan.groups, out);
}

/* What a replay of the binary log needs besides that plan. */
static void answer_log_range(const struct asked *asked, struct jaco_buf *out)
{
	struct wal_plan plan;

	if (wal_plan(&asked->wal, asked->numbers[0], asked->numbers[1], asked->arena, &plan))
		jaco_buf_printf(out, "%" PRIu64 " %" PRIu64 " %" PRIu64 "\n",
				plan.last->position->base_from, plan.last->position->lsn,
				plan.last->position->until);
}

static void answer_log_old(const struct asked *asked, struct jaco_buf *out)
{
	uint64_t now_s = (uint64_t)asked->now_ms / 1000;
	struct wal_list old = wal_list_old(
		&asked->wal, (now_s - JACO_MIN(asked->numbers[0], now_s)) * 1000, asked->arena);

	answer_add_ids(&old, out);
}

static const struct {
	const char *name;
	size_t n_numbers;
	void (*answer)(const struct asked *asked, struct jaco_buf *out);
} questions[] = {
	{"find", 0, answer_find},
	{"old", 0, answer_old},
	{"log-last", 0, answer_log_last},
	{"log-spans", 0, answer_log_spans},
	{"log-plan", 2, answer_log_plan},
	{"log-old", 1, answer_log_old},
	{"log-range", 2, answer_log_range},
	{"time", 0, answer_time},
	{"hourly-old", 0, answer_hourly_old},
};

static bool answer_read_numbers(char **rest, size_t n, struct asked *asked)
{
	for (size_t i = 0; i < n; i++)
		if (!*rest || !jaco_str_to_u64(strsep(rest, " "), UINT64_MAX, &asked->numbers[i]))
			return false;
	return true;
}

int answer_question(const char *question, const char *json, size_t n, int64_t now_ms,
		    struct jaco_buf *out, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct asked asked = {.arena = &arena, .now_ms = now_ms};
	char *rest = jaco_arena_strdup(&arena, question);
	const char *name = strsep(&rest, " "), *part = strsep(&rest, " ");

	if (jaco_str_eq(question, "rejected"))
		return snapshots_print_rejected(json, n, out, err);
	for (size_t i = 0; part && i < JACO_ARRAY_SIZE(questions); i++) {
		if (!jaco_str_eq(name, questions[i].name) ||
		    !answer_read_numbers(&rest, questions[i].n_numbers, &asked))
			continue;
		if (snapshots_read(json, n, part, &arena, &asked.all, err) < 0)
			return jaco_err_pass(err);
		asked.word = rest ? rest : "";
		asked.wal = wal_read(&asked.all, &arena);
		questions[i].answer(&asked, out);
		return 0;
	}
	return jaco_err_set(err, JACO_VALIDATION_FAILED, "runtimed has no answer to \"%.100s\"",
			    question);
}
