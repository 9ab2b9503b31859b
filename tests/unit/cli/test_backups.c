/* SPDX-License-Identifier: Apache-2.0
 *
 * When a backup counts as missing: its runs in, the alarm out. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/manifest/service.h"
#include "tests/unit/cli/conditions.h"
#include "tests/unit/cli/world.h"

#define MINUTE 60000
#define HOUR   (60 * MINUTE)

static const struct row {
	const char *what;
	struct wire_job_run runs[3]; /* .started: ago */
	uint64_t succeeded, retry;   /* ago; in */
	const char *alarm;           /* NULL: none */
} rows[] = {
	{"it has not run yet", {{0}}, 0, 0, NULL},
	{"it is retried",
	 {{.state = JACO_RUN_FAILED, .started = MINUTE, .message = "no"}},
	 24 * HOUR,
	 MINUTE,
	 NULL},
	{"the last retry fails",
	 {{.state = JACO_RUN_FAILED, .started = MINUTE, .message = "first"},
	  {.state = JACO_RUN_FAILED, .started = MINUTE, .retry = 1, .message = "no\nmore"}},
	 24 * HOUR,
	 0,
	 "no"},
	{"it failed yesterday, and runs",
	 {{.state = JACO_RUN_FAILED, .started = 20 * HOUR, .message = "no"},
	  {.state = JACO_RUN_RUNNING, .started = MINUTE}},
	 0,
	 0,
	 "no"},
	{"it was retried with success",
	 {{.state = JACO_RUN_FAILED, .started = HOUR, .message = "no"},
	  {.state = JACO_RUN_SUCCEEDED, .started = HOUR - MINUTE, .retry = 1}},
	 HOUR - 2 * MINUTE,
	 0,
	 NULL},
	{"it is retried all day",
	 {{.state = JACO_RUN_FAILED, .started = 25 * HOUR, .message = "too long"},
	  {.state = JACO_RUN_RUNNING, .started = MINUTE, .retry = 1}},
	 48 * HOUR,
	 0,
	 "too long"},
	{"no node starts it",
	 {{.state = JACO_RUN_RUNNING, .started = 2 * HOUR}},
	 24 * HOUR,
	 0,
	 "no node has started it"},
	{"no node has started it yet",
	 {{.state = JACO_RUN_RUNNING, .started = HOUR / 2}},
	 24 * HOUR,
	 0,
	 NULL},
	{"an earlier run hangs",
	 {{.state = JACO_RUN_RUNNING, .started = HOUR / 2},
	  {.state = JACO_RUN_SKIPPED, .started = 2 * HOUR}},
	 24 * HOUR,
	 0,
	 "an earlier run has not finished"},
	{"it fails after a success while the clock was ahead",
	 {{.state = JACO_RUN_SUCCEEDED, .started = (uint64_t)(-24 * HOUR)},
	  {.state = JACO_RUN_FAILED, .started = MINUTE, .message = "no"}},
	 (uint64_t)(-24 * HOUR),
	 0,
	 "no"},
	{"the earlier run has succeeded since",
	 {{.state = JACO_RUN_SUCCEEDED, .started = 3 * HOUR},
	  {.state = JACO_RUN_SKIPPED, .started = 2 * HOUR}},
	 HOUR,
	 0,
	 NULL},
};

static void check(const struct row *row)
{
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	struct wire_job times = {.schedule = "@daily", .timezone = "UTC", .backup = true};
	struct wire_service job = {.name = "backup-db", .spec_hash = "h", .job = &times};
	struct wire_deployment shop = {.name = "shop", .revision = 1, .services = {&job, 1}};
	struct wire_job_run runs[JACO_ARRAY_SIZE(row->runs)];
	struct wire_cron cron = {.deployment = "shop",
				 .job = "backup-db",
				 .clock = "@daily UTC",
				 .runs = {runs, 0},
				 .succeeded = row->succeeded ? now - row->succeeded : 0,
				 .retry = row->retry ? now + row->retry : 0};
	struct jaco_conditions list;
	struct world world;

	for (; cron.runs.n < JACO_ARRAY_SIZE(runs) && row->runs[cron.runs.n].started;
	     cron.runs.n++) {
		struct wire_job_run *run = &runs[cron.runs.n];

		*run = row->runs[cron.runs.n];
		run->started = now - run->started;
		run->ended = run->state == JACO_RUN_RUNNING     ? 0
			     : run->state == JACO_RUN_SUCCEEDED ? cron.succeeded
								: run->started;
	}
	begin(&world);
	put(&world, "/deployment/shop", &wire_deployment_desc, &shop);
	put(&world, "/cron/shop/backup-db", &wire_cron_desc, &cron);
	list = jaco_conditions_list(&world.view, NULL, NULL, &world.arena);
	if (!row->alarm != (list.n == 0))
		fail_msg("%s: %zu conditions", row->what, list.n);
	for (size_t i = 0; i < list.n; i++) /* of the deployment, and its own */
		if (list.v[i].id == JACO_CONDITIONS_BACKUP_MISSING &&
		    (!jaco_str_eq(list.v[i].cause, row->alarm) ||
		     !jaco_str_eq(commands_of(&list.v[i], &world.arena),
				  "jaco backup run shop/db")))
			fail_msg("%s: %s", row->what,
				 jaco_conditions_item_text(&list.v[i], &world.arena));
	end(&world);
}

JT_CASE(a_backup_that_shrank_is_an_alarm_also_while_the_next_one_runs)
{
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	struct wire_job times = {.schedule = "@daily", .timezone = "UTC", .backup = true};
	struct wire_service job = {.name = "backup-db", .spec_hash = "h", .job = &times};
	struct wire_deployment shop = {.name = "shop", .revision = 1, .services = {&job, 1}};
	struct wire_job_run runs[] = {{.state = JACO_RUN_SUCCEEDED,
				       .started = now - HOUR,
				       .ended = now - HOUR,
				       .message = "exited with status 80: the data shrank by 98%"},
				      {.state = JACO_RUN_RUNNING, .started = now - MINUTE}};
	struct wire_cron cron = {.deployment = "shop",
				 .job = "backup-db",
				 .clock = "@daily UTC",
				 .runs = {runs, 2},
				 .succeeded = now - HOUR};
	struct jaco_conditions list;
	struct world world;

	JACO_SET(&runs[0], job_run, exit_code, JACO_BACKUP_SHRANK);
	begin(&world);
	put(&world, "/deployment/shop", &wire_deployment_desc, &shop);
	put(&world, "/cron/shop/backup-db", &wire_cron_desc, &cron);
	list = jaco_conditions_list(&world.view, NULL, NULL, &world.arena);
	JT_EQ(list.n, 2); /* also of the deployment */
	JT_STR(list.v[1].code, "backup_shrank");
	JT_STR(list.v[1].name, "shop/db");
	JT_TRUE(strstr(list.v[1].cause, "the data shrank by 98%") &&
		!strstr(list.v[1].cause, "80"));
	end(&world);
}

JT_CASE(a_missing_backup_is_an_alarm)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		check(&rows[i]);
}

JT_MAIN(JT_RUN(a_missing_backup_is_an_alarm),
	JT_RUN(a_backup_that_shrank_is_an_alarm_also_while_the_next_one_runs))
