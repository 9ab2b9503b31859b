/* SPDX-License-Identifier: Apache-2.0
 *
 * logs.c - jaco logs: lines of replicas, as "[<replica>@<node>] text". */
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/terminal/out.h"
#include "cli/command/when.h"
#include "libjaco/status/report.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define QUIET_MS   150 /* until what has come is in order: the nodes send side by side */
#define HELD_MAX   (32u << 20)
#define HELD_LINES 100000

struct held {
	struct wire_log_line line; /* texts from the heap of its own, at text */
	size_t order;
};

/* Each replica's lines come in order, those of several as they arrive: they wait for each other for
 * a moment. */
struct logs {
	struct cli *cli;
	bool has_filter, shows_time, is_single;
	bool is_followed;
	regex_t filter;
	struct jaco_timer timer;
	struct held *held;
	size_t n, cap, bytes;
	size_t width; /* of the longest name so far, on a terminal */
};

/* On a terminal, each replica has its color, and the texts begin in one column. */
static void print_name(struct logs *logs, const struct wire_log_line *line)
{
	size_t width = strlen(line->replica) + strlen(line->host);
	unsigned color = 0;

	if (logs->cli->is_tty)
		logs->width = JACO_MAX(logs->width, width);
	for (const char *at = line->replica; *at; at++)
		color = color * 31 + (unsigned char)*at;
	if (logs->cli->has_color) /* green to cyan */
		printf("\033[%um", 32 + color % 5);
	printf("[%s@%s]%s%*s", line->replica, line->host, logs->cli->has_color ? "\033[0m" : "",
	       (int)(JACO_MAX(logs->width, width) - width) + 1, "");
}

static void print_line(struct logs *logs, const struct wire_log_line *line)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_log_line shown = *line;
	const char *text;

	if (!logs->shows_time)
		shown.time = NULL;
	if (logs->cli->format == CLI_JSON || logs->cli->format == CLI_YAML) {
		out_json(logs->cli, out_to_json(&wire_log_line_desc, &shown), true);
		return;
	}
	/* A file or a pipe gets the bytes as they are; a terminal nothing that could command it. */
	text = isatty(STDOUT_FILENO) ? text_log_line(&arena, line->text, logs->cli->has_color)
				     : line->text;
	print_name(logs, line);
	printf("%s%s%s\n", shown.time ? shown.time : "", shown.time ? " " : "", text);
}

/* RFC 3339 in UTC; engines write fractions of different lengths. */
static int compare_times(const char *a, const char *b)
{
	int by_second = strncmp(a, b, strlen("2026-11-21T23:40:31"));

	if (by_second != 0)
		return by_second;
	a += strnlen(a, strlen("2026-11-21T23:40:31."));
	b += strnlen(b, strlen("2026-11-21T23:40:31."));
	while (jaco_ascii_is_digit(*a) || jaco_ascii_is_digit(*b)) {
		char left = jaco_ascii_is_digit(*a) ? *a++ : '0';
		char right = jaco_ascii_is_digit(*b) ? *b++ : '0';

		if (left != right)
			return left < right ? -1 : 1;
	}
	return 0;
}

static int compare_held(const void *a, const void *b)
{
	const struct held *left = a;
	const struct held *right = b;
	int by_time = compare_times(left->line.time, right->line.time);

	if (by_time != 0)
		return by_time;
	return left->order < right->order ? -1 : 1;
}

/* Print the first @n in order of time, and keep the others. */
static void release(struct logs *logs, size_t n)
{
	if (logs->n > 1)
		qsort(logs->held, logs->n, sizeof(*logs->held), compare_held);
	for (size_t i = 0; i < n; i++) {
		print_line(logs, &logs->held[i].line);
		logs->bytes -= strlen(logs->held[i].line.text);
		jaco_free((char *)logs->held[i].line.text);
	}
	logs->n -= n;
	if (logs->n)
		memmove(logs->held, logs->held + n, logs->n * sizeof(*logs->held));
	for (size_t i = 0; i < logs->n; i++)
		logs->held[i].order = i;
	fflush(stdout);
}

static void on_quiet(struct jaco_timer *timer, void *ctx)
{
	struct logs *logs = ctx;

	release(logs, logs->n);
}

/* One block holds the texts of a line. */
static struct wire_log_line keep(const struct wire_log_line *line)
{
	size_t n_text = strlen(line->text) + 1, n_time = strlen(line->time) + 1;
	size_t n_replica = strlen(line->replica) + 1, n_host = strlen(line->host) + 1;
	char *block = jaco_alloc(n_text + n_time + n_replica + n_host);
	struct wire_log_line kept = *line;

	kept.text = memcpy(block, line->text, n_text);
	kept.time = memcpy(block + n_text, line->time, n_time);
	kept.replica = memcpy(block + n_text + n_time, line->replica, n_replica);
	kept.host = memcpy(block + n_text + n_time + n_replica, line->host, n_host);
	return kept;
}

static void on_line(void *ctx, const void *msg)
{
	struct logs *logs = ctx;
	const struct wire_log_line *line = msg;

	if (logs->has_filter && regexec(&logs->filter, line->text, 0, NULL, 0) != 0)
		return;
	if (logs->is_single || !line->time || !*line->time) { /* none: why a log ended */
		print_line(logs, line);
		fflush(stdout);
		return;
	}
	if (logs->n == logs->cap) {
		logs->cap = logs->cap ? logs->cap * 2 : 256;
		logs->held = jaco_realloc(logs->held, logs->cap * sizeof(*logs->held));
	}
	logs->held[logs->n] = (struct held){.line = keep(line), .order = logs->n};
	logs->n++;
	logs->bytes += strlen(line->text);
	if (logs->bytes > HELD_MAX || logs->n >= HELD_LINES)
		release(logs, logs->n / 2);
	if (logs->is_followed)
		jaco_timer_arm_if_idle(&logs->timer, QUIET_MS);
}

static bool is_past_run(const struct jaco_view *view, const char *id)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/replica/", entry)
		if (jaco_str_eq(((const struct wire_replica *)entry->msg)->id, id))
			return true;
	return false;
}

/* Whether there is such a thing; one word is a deployment or else a replica.  Of what was deleted
 * the last lines may be there still, while its replicas are. */
static int check_query(struct cli *cli, struct wire_logs_query *req, const char *ref,
		       struct jaco_err *err)
{
	struct wire_replica_row *rows;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	bool is_known;
	size_t n;

	if (deployment_view_open(cli, &view, req->deployment, NULL, NULL, err) < 0)
		return -(int)err->code;
	rows = jaco_report_replicas(&view, req->deployment, req->service, &cli->arena, &n);
	is_known = n > 0 || jaco_report_find(&view, req->deployment, req->service, err) == 0;
	if (!is_known && !req->service) {
		jaco_view_close(&view);
		if (cli_view_report(cli, &view, err) < 0)
			return jaco_err_pass(err);
		rows = jaco_report_replicas(&view, NULL, NULL, &cli->arena, &n);
		for (size_t i = 0; i < n && !is_known; i++)
			is_known = jaco_str_eq(rows[i].id, ref);
		is_known = is_known || is_past_run(&view, ref);
		if (is_known)
			*req = (struct wire_logs_query){.replica = ref};
		else
			jaco_err_set(err,
				     strchr(ref, '-') ? JACO_REPLICA_NOT_FOUND
						      : JACO_DEPLOYMENT_NOT_FOUND,
				     "there is no deployment or replica %s", ref);
	}
	if (is_known && n == 0 && req->service &&
	    jaco_report_asleep(&view, req->deployment, req->service))
		(void)fprintf(stderr, "%s/%s is stopped until the next request\n", req->deployment,
			      req->service);
	return is_known ? 0 : -(int)err->code;
}

static int take_query(struct cli *cli, struct wire_logs_query *req, struct jaco_err *err)
{
	const char *tail = cli_opt(cli, "tail");
	const char *ref = cli_arg(cli, 0);
	uint64_t n;

	if (cli_split_ref(cli, ref, &req->deployment, &req->service, err) < 0 ||
	    check_query(cli, req, ref, err) < 0 || when_option(cli, "since", &req->since, err) < 0)
		return -(int)err->code;
	if (tail && !jaco_str_to_u64(tail, 1000000, &n))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--tail %s is not a number of lines", tail);
	if (tail)
		JACO_SET(req, logs_query, tail, (uint32_t)n);
	req->follow = cli_opt(cli, "follow") != NULL;
	req->timestamps = true; /* they are in order by it */
	return 0;
}

int logs_stream(struct cli *cli, struct jaco_err *err)
{
	struct logs logs = {.cli = cli};
	struct wire_logs_query req = {0};
	const char *pattern = cli_opt(cli, "grep");
	int rc;

	if (take_query(cli, &req, err) < 0)
		return -(int)err->code;
	if (pattern && regcomp(&logs.filter, pattern, REG_EXTENDED | REG_NOSUB) != 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--grep %s is not a regular expression", pattern);
	logs.has_filter = pattern != NULL;
	logs.shows_time = cli_opt(cli, "timestamps") != NULL;
	logs.is_followed = req.follow;
	logs.is_single = req.replica != NULL;
	jaco_timer_init(&cli->loop, &logs.timer, on_quiet, &logs);
	rc = cli_stream(cli, &wire_runtimed_logs_stream, &req, on_line, &logs, err);
	jaco_timer_fini(&logs.timer);
	release(&logs, logs.n);
	jaco_free(logs.held);
	if (logs.has_filter)
		regfree(&logs.filter);
	return rc;
}
