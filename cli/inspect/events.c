/* SPDX-License-Identifier: Apache-2.0
 *
 * events.c - jaco events: every change of the state, from the watch or from jaco-hookd's record.
 *
 * A table gets one sentence where the meaning of a record changes; JSON and YAML get each change
 * of each record, whole.  A terminal gets only summaries and faults. */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/terminal/out.h"
#include "cli/command/when.h"
#include "libjaco/base/str.h"
#include "libjaco/status/report/report_event.h"
#include "libjaco/status/report/shown.h"
#include "libjaco/status/report/summary.h"
#include "libjaco/base/time.h"
#include "libjaco/wire/print.h"

struct events {
	struct cli *cli;
	struct jaco_shown *shown; /* by key */
	struct jaco_shown *owners;
	bool is_synced;      /* what was there when we came has been told us */
	const char *only;    /* a deployment, or NULL */
	struct jaco_summary summary;
	bool has_summaries, has_details;
};

/* Changes of a node concern every deployment.  The text decides only for an event without @owner,
 * such as a fault of the cluster or an event that an older version recorded. */
static bool is_about(const char *deployment, const char *owner, const char *object,
		     const char *what)
{
	const char *const texts[] = {object, what};
	/* the deployments shop and shop-db have replicas shop-web-0 and shop-db-web-0 */
	const char *ends = jaco_str_starts(object, "replica ") ? "/-" : "/";
	size_t n = deployment ? strlen(deployment) : 0;
	const char *name = strchr(object, ' ');

	if (!deployment || jaco_str_starts(object, "node "))
		return true;
	if (owner && *owner)
		return jaco_str_eq(owner, deployment);
	if (name && jaco_str_starts(object, "deployment ") && strchr(++name, ' '))
		return strncmp(name, deployment, n) == 0 && name[n] == ' '; /* "shop fault" */
	for (size_t i = 0; i < JACO_ARRAY_SIZE(texts); i++)
		for (const char *at = texts[i]; (at = strstr(at, deployment)); at++)
			if ((at == texts[i] || at[-1] == ' ') && strchr(ends, at[n]))
				return true;
	return false;
}

static void print_event(uint64_t ms, const char *object, const char *what)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	char when[WHEN_BYTES];

	when_render(when, ms);
	printf("%s  %-28s  %s\n", when, out_printable(&arena, object), out_printable(&arena, what));
}

static void events_print(const struct cli *cli, const struct wire_past_event *event)
{
	if (cli->format == CLI_TABLE)
		print_event(event->time, event->object, event->what);
	else
		out_json(cli, out_to_json(&wire_past_event_desc, event), true);
}

static void events_on_summary(void *ctx, const struct wire_past_event *summary)
{
	const struct events *events = ctx;
	struct wire_past_event event = *summary;

	event.time = (uint64_t)jaco_time_wall_ms();
	if (is_about(events->only, event.deployment, event.object, event.what))
		events_print(events->cli, &event);
	fflush(stdout);
}

/* A record that is gone takes no memory. */
static bool is_news(struct events *events, const char *key, const char *what, bool is_gone)
{
	if (!jaco_shown_is_news(&events->shown, key, what))
		return false;
	if (is_gone)
		jaco_shown_drop(&events->shown, key);
	return true;
}

static void print_record(const struct cli *cli, const struct wire_entry *entry,
			 const struct jaco_desc *desc, const void *msg)
{
	out_json(cli,
		 json_pack("{s:s, s:I, s:o}", "key", entry->key, "revision",
			   (json_int_t)entry->revision, "value",
			   msg ? jaco_json_from_msg(desc, msg) : json_null()),
		 true);
}

/* Not @is_change: of a snapshot.  The first one is the past; a later one, after we fell behind, is
 * told as far as it is news, and not at all where each change counts. */
static void take_change(struct events *events, const struct wire_entry *entry, bool is_change)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct jaco_keyspace *space = jaco_keyspace_find(entry->key);
	const struct cli *cli = events->cli;
	struct jaco_report_event event;
	bool has_sentence, is_wanted;
	const char *owner;
	void *msg = NULL;

	if (events->has_summaries)
		jaco_summary_take(&events->summary, entry,
				  events->is_synced ? events_on_summary : NULL, events);
	if (!space || !events->has_details)
		return;
	if (entry->value.data) {
		msg = jaco_arena_alloc(&arena, space->desc->size);
		if (jaco_unpack(space->desc, entry->value.data, entry->value.n, &arena, msg,
				NULL) < 0)
			return; /* of a newer JACO */
	}
	has_sentence = jaco_report_event(entry->key, space->desc, msg, &arena, &event);
	owner = jaco_report_event_owner(&events->owners, entry->key, space->desc, msg, &arena);
	is_wanted = !events->only ||
		    (has_sentence && is_about(events->only, owner, event.object, event.what));
	if (cli->format == CLI_JSON || cli->format == CLI_YAML) {
		if (is_change && is_wanted)
			print_record(cli, entry, space->desc, msg);
		return;
	}
	if (!has_sentence || !is_news(events, entry->key, event.what, !msg) ||
	    !events->is_synced || !is_wanted)
		return;
	print_event((uint64_t)jaco_time_wall_ms(), event.object, event.what);
	fflush(stdout);
}

static void on_watch_event(void *ctx, const void *msg)
{
	const struct wire_watch_event *event = msg;
	struct events *events = ctx;

	for (size_t i = 0; i < event->entries.n; i++)
		take_change(events, &event->entries.v[i], event->kind == JACO_WATCH_CHANGE);
	events->is_synced |= event->kind == JACO_WATCH_SYNCED;
}

static int follow(struct events *events, struct jaco_err *err)
{
	const struct wire_watch req = {
		.prefixes = events->has_summaries ? jaco_summary_prefixes
						  : jaco_report_event_prefixes};
	int rc = cli_stream(events->cli, &wire_raftd_kv_watch, &req, on_watch_event, events, err);

	jaco_summary_fini(&events->summary);
	jaco_shown_fini(&events->shown);
	jaco_shown_fini(&events->owners);
	return rc;
}

/* What the node that answers has recorded, page by page. */
static int print_past(struct events *events, struct wire_past_query req, struct jaco_err *err)
{
	struct cli *cli = events->cli;
	struct wire_past_events got = {.more = true};
	size_t n_hidden = 0;

	while (got.more) {
		if (cli_call(cli, &wire_hookd_events_list, &req, &got, err) < 0)
			return -(int)err->code;
		for (size_t i = 0; i < got.events.n; i++) {
			const struct wire_past_event *event = &got.events.v[i];

			req.skip = event->time == req.since ? req.skip + 1 : 1;
			req.since = event->time;
			if (!is_about(events->only, event->deployment, event->object, event->what))
				continue;
			if (events->has_details || !req.summaries || event->kind ||
			    jaco_str_ends(event->object, " fault"))
				events_print(cli, event);
			else
				n_hidden++;
		}
	}
	if (n_hidden && cli->is_tty)
		out_say(cli, "%zu change%s of state not shown; to see all, add --details", n_hidden,
			OUT_S(n_hidden));
	return 0;
}

int events_run(struct cli *cli, struct jaco_err *err)
{
	struct events events = {.cli = cli, .only = cli_arg(cli, 0)};
	struct wire_past_query req = {.skip = 0};

	events.has_summaries = cli_opt(cli, "summary") || (cli->is_tty && cli->format == CLI_TABLE);
	events.has_details = cli_opt(cli, "details") || !events.has_summaries;
	req.summaries = events.has_summaries;
	if (when_option(cli, "since", &req.since, err) < 0 ||
	    when_option(cli, "until", &req.until, err) < 0)
		return -(int)err->code;
	if ((req.since || req.until) &&
	    (print_past(&events, req, err) < 0 || req.until || !cli_opt(cli, "follow")))
		return -(int)err->code;
	return follow(&events, err);
}
