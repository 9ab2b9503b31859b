/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_snapshots.c - any bytes as restic's list of snapshots.  The answers go to a shell, and what
 * is removed must leave the end of the log restorable. */
#include <stdint.h>
#include <string.h>

#include "daemons/runtimed/backup/answer.h"
#include "daemons/runtimed/backup/expired.h"
#include "daemons/runtimed/backup/wal.h"
#include "libjaco/base/assert.h"

#define NOW_MS INT64_C(1800000000000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_check_removal(const struct snapshots *all, struct jaco_arena *arena)
{
	struct wal wal = wal_read(all, arena);
	struct wal_list old = wal_list_old(&wal, NOW_MS, arena);
	struct wal_plan plan;

	if (wal.n == 0 || !wal_plan(&wal, WAL_END, 0, arena, &plan) ||
	    plan.last != &wal.groups[wal.n - 1])
		return;
	for (size_t i = 0; i < old.n; i++) {
		JACO_ASSERT(old.v[i] != plan.last->base);
		for (size_t k = 0; k < plan.groups.n; k++)
			JACO_ASSERT(old.v[i] != plan.groups.v[k]);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const questions[] = {"find shop/db latest", "old shop/db",
						"log-last shop/db", "log-plan shop/db 0 0",
						"log-old shop/db 60"};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct snapshots all;

	(void)expired_read(jaco_arena_strndup(&arena, (const char *)data, size), &arena);
	(void)answer_question("rejected", (const char *)data, size, NOW_MS, &out, &JACO_ERR_INIT);
	if (snapshots_read((const char *)data, size, "shop/db", &arena, &all, &err) < 0)
		return 0;
	fuzz_check_removal(&all, &arena);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(questions); i++)
		JACO_ASSERT(answer_question(questions[i], (const char *)data, size, NOW_MS, &out,
					    &err) >= 0);
	JACO_ASSERT(strspn(jaco_buf_str(&out), "0123456789abcdefilmpsu- \n") == out.n);
	return 0;
}
