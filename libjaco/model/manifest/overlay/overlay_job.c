/* SPDX-License-Identifier: Apache-2.0
 *
 * overlay_job.c - reads jobs: of jaco.yaml. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/zone.h"
#include "libjaco/model/cron.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/manifest/overlay/overlay.h"
#include "libjaco/model/name.h"

#define RETRIES_MAX 10
#define TIMEOUT_MIN 1000

static void job_fill_name(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_job *job = out;
	struct jaco_err err;

	if (!jaco_read_text(read, node, &job->name) || !job->name)
		return;
	job->pos = node->pos;
	if (jaco_name_check_service(job->name, &err) < 0)
		jaco_read_error(read, node->pos, NULL, "%s", err.text);
}

static void job_fill_service(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_job *job = out;

	if (jaco_read_text(read, node, &job->service))
		job->service_pos = node->pos;
}

void jaco_overlay_fill_schedule(struct jaco_read *read, const struct jaco_yaml_node *node,
				void *out)
{
	struct overlay_job *job = out;
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_cron cron;

	if (!jaco_read_text(read, node, &job->job.schedule) || !job->job.schedule)
		return;
	if (jaco_cron_parse(job->job.schedule, &cron, &err) < 0)
		jaco_read_error(read, node->pos,
				"write \"30 3 * * *\" for half past three every night, or @daily",
				"%s", err.text);
}

static void job_fill_schedule(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	if (node->kind != JACO_YAML_SCALAR || !jaco_str_eq(node->text, JACO_CRON_OLDER_DATA)) {
		jaco_overlay_fill_schedule(read, node, out);
		return;
	}
	((struct overlay_job *)out)->job.schedule = JACO_CRON_OLDER_DATA;
}

/* A string runs in a shell, as in crontab(5).  A list is executed directly. */
static void job_fill_command(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_argv *argv = &((struct overlay_job *)out)->command;
	const char *line = NULL;

	if (node->kind == JACO_YAML_SCALAR && jaco_read_text(read, node, &line) && line && *line) {
		argv->is_set = true;
		argv->items = jaco_arena_alloc_n(read->arena, 4, sizeof(*argv->items));
		argv->items[argv->n++] = "/bin/sh";
		argv->items[argv->n++] = "-c";
		argv->items[argv->n++] = line;
		return;
	}
	if (node->kind == JACO_YAML_SCALAR || !jaco_read_argv(read, node, argv) || argv->n == 0)
		jaco_read_error(read, node->pos, "write a command line, or leave the key out",
				"the command is empty");
}

/* A server checks the zone only once, at apply time, in jaco_manifest_admit(). */
void jaco_overlay_fill_timezone(struct jaco_read *read, const struct jaco_yaml_node *node,
				void *out)
{
	struct overlay_job *job = out;

	if (!jaco_read_text(read, node, &job->job.timezone) || !job->job.timezone)
		return;
	job->job.timezone_pos = node->pos;
	if (strlen(job->job.timezone) > JACO_ZONE_MAX ||
	    (read->is_client && jaco_zone_check(job->job.timezone) == JACO_ZONE_UNKNOWN))
		jaco_read_error(read, node->pos, "write one such as Europe/Berlin",
				"\"%.60s\" is not a time zone", job->job.timezone);
}

static void job_fill_overlap(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	int word = jaco_overlay_choose(read, node, &jaco_overlap_enum, "use skip, wait or replace");

	if (word >= 0)
		((struct overlay_job *)out)->job.overlap = (enum jaco_overlap)word;
}

static void job_fill_missed(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	static const char *const words[] = {"run", "skip"};
	static const struct jaco_enum set = {.words = words, .n = JACO_ARRAY_SIZE(words)};

	((struct overlay_job *)out)->job.skips_missed =
		jaco_overlay_choose(read, node, &set, "use run or skip") == 1;
}

static void job_fill_timeout(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	int64_t *ms = &((struct overlay_job *)out)->job.timeout_ms;

	if (jaco_read_duration(read, node, ms) && *ms < TIMEOUT_MIN)
		jaco_read_error(read, node->pos, "leave it out for no limit",
				"the time limit must be at least 1s");
}

void jaco_overlay_fill_retries(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	int64_t n;

	if (jaco_read_i64(read, node, 0, RETRIES_MAX, &n))
		((struct overlay_job *)out)->job.retries = (uint32_t)n;
}

static const struct jaco_key_row jaco_overlay_job_rows[] = {
	{"command", JACO_HONOURED, job_fill_command},
	{"missed", JACO_HONOURED, job_fill_missed},
	{"name", JACO_HONOURED, job_fill_name},
	{"overlap", JACO_HONOURED, job_fill_overlap},
	{"retries", JACO_HONOURED, jaco_overlay_fill_retries},
	{"schedule", JACO_HONOURED, job_fill_schedule},
	{"service", JACO_HONOURED, job_fill_service},
	{"timeout", JACO_HONOURED, job_fill_timeout},
	{"timezone", JACO_HONOURED, jaco_overlay_fill_timezone},
	{"user", JACO_HONOURED, jaco_fill_text, offsetof(struct overlay_job, user)},
	{NULL},
};

/* Its service is down until it succeeds, and a database may still be recovering. */
static void job_check_older_data(struct jaco_read *read, const struct jaco_yaml_node *item,
				 struct overlay_job *job)
{
	if (!job->service || !job->command.is_set)
		jaco_read_error(read, item->pos, "add service: and command:",
				"a job with " JACO_CRON_OLDER_DATA
				" needs a service and a command");
	if (!jaco_yaml_get(item, "retries"))
		job->job.retries = RETRIES_MAX;
}

static void job_read_entry(struct jaco_read *read, const struct jaco_yaml_node *item,
			   struct overlay *overlay)
{
	struct overlay_job *job = &overlay->jobs[overlay->n_jobs];

	*job = (struct overlay_job){.pos = item->pos, .job = {.timezone = "UTC"}};
	jaco_read_rows(read, item, jaco_overlay_job_rows, job, "a job");
	if (!job->name)
		jaco_read_error(read, item->pos, "add name:", "a job needs a name");
	if (!job->job.schedule)
		jaco_read_error(read, item->pos, "add schedule: \"@daily\"",
				"a job needs a schedule");
	if (jaco_str_eq(job->job.schedule, JACO_CRON_OLDER_DATA))
		job_check_older_data(read, item, job);
	job->job.pos = job->pos;
	overlay->n_jobs += job->name && job->job.schedule;
}

void jaco_overlay_fill_jobs(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay *overlay = out;

	if (jaco_read_is_unset(node) || !jaco_overlay_is_list(read, node) ||
	    !jaco_compose_check_services(read, node))
		return;
	overlay->jobs = jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*overlay->jobs));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);)
		if (jaco_read_is_map(read, entry->value))
			job_read_entry(read, entry->value, out);
}
