/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/report/summary.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/rules/operation.h"
#include "libjaco/status/report/report_event.h"
#include "libjaco/wire/records.h"

#define WHAT_BYTES 500

/* The kinds of past_event. */
#define RELEASE "release"
#define CHANGE  "change"
#define PLANNED "planned" /* work that may interrupt a service */
#define JOB     "job"
#define FAILURE "failure"

struct summary_record {
	char *key;
	size_t n;
	char packed[];
};

struct summary_change {
	const struct jaco_summary *summary;
	struct jaco_arena *arena;
	const void *before, *after; /* either may be NULL */
	struct wire_past_event event;
	jaco_summary_fn *on_event;
	void *ctx;
};

/* NULL if there is none, or it cannot be read. */
static const void *summary_find(const struct jaco_summary *summary, const char *key,
				struct jaco_arena *arena)
{
	const struct summary_record *record = jaco_strmap_find(&summary->records, key);
	const struct jaco_desc *desc = jaco_keyspace_find(key)->desc;
	void *msg = jaco_arena_alloc(arena, desc->size);

	if (!record || jaco_unpack(desc, jaco_arena_memdup(arena, record->packed, record->n),
				   record->n, arena, msg, NULL) < 0)
		return NULL;
	return msg;
}

/* @service: NULL for the whole deployment. */
static void summary_about(struct summary_change *change, const char *deployment,
			  const char *service)
{
	change->event.deployment = deployment;
	change->event.object =
		service ? jaco_arena_printf(change->arena, "%s/%s", deployment, service)
			: deployment;
}

/* Only the first line is reported. */
JACO_PRINTF(3, 4)
static void summary_say(const struct summary_change *change, const char *kind, const char *fmt, ...)
{
	struct wire_past_event event = change->event;
	char what[WHAT_BYTES];
	va_list args;

	va_start(args, fmt);
	(void)vsnprintf(what, sizeof(what), fmt, args);
	va_end(args);
	what[strcspn(what, "\n")] = '\0';
	jaco_str_make_utf8(what);
	event.kind = kind;
	event.what = what;
	change->on_event(change->ctx, &event);
}

/* @text after @lead, or "" if there is none. */
static const char *summary_clause(const struct summary_change *change, const char *lead,
				  const char *text)
{
	return text && *text ? jaco_arena_printf(change->arena, "%s%s", lead, text) : "";
}

/* Is this a service of the user that runs all the time? */
static bool summary_is_continuous(const struct summary_change *change, const char *deployment,
				  const char *name)
{
	const struct wire_deployment *record = summary_find(
		change->summary, jaco_keys_deployment(change->arena, deployment), change->arena);
	const struct wire_service *service = record ? jaco_records_service(record, name) : NULL;

	return service && !service->job;
}

/* --- deployments --- */

static const char *summary_compare_service(const struct wire_service *old,
					   const struct wire_service *now, struct jaco_arena *arena)
{
	if (now->job && (jaco_str_starts(now->name, JACO_DRILL_JOB) || (now->job->backup && old)))
		return NULL; /* they follow the services */
	if (!old)
		return "added";
	if (now->image && !now->built && !jaco_str_eq(old->image, now->image))
		return jaco_arena_printf(arena, "now runs %s", now->image);
	if (now->standby && !old->standby)
		return "gets a standby";
	return jaco_str_eq(old->spec_hash, now->spec_hash) ? NULL : "changed";
}

static void summary_release(struct summary_change *change)
{
	const struct wire_deployment *old = change->before, *now = change->after;
	jaco_auto(jaco_buf) struct jaco_buf list = JACO_BUF_INIT;
	const char *note = "";

	for (size_t i = 0; old && i < now->services.n; i++) {
		const struct wire_service *service = &now->services.v[i];
		const char *what = summary_compare_service(jaco_records_service(old, service->name),
							   service, change->arena);

		if (what)
			jaco_buf_printf(&list, "%s %s %s", list.n ? "," : ":", service->name, what);
	}
	for (size_t i = 0; old && i < old->services.n; i++)
		if (!jaco_records_service(now, old->services.v[i].name))
			jaco_buf_printf(&list, "%s %s removed", list.n ? "," : ":",
					old->services.v[i].name);
	if (now->undoes)
		note = jaco_arena_printf(change->arena, ", which undoes revision %llu",
					 (unsigned long long)now->undoes);
	else if (now->message)
		note = jaco_arena_printf(change->arena, " (%.*s)", (int)strcspn(now->message, "\n"),
					 now->message);
	summary_say(change, RELEASE, "released revision %llu%s%s",
		    (unsigned long long)now->revision, note, jaco_buf_str(&list));
}

static void summary_services(struct summary_change *change)
{
	const struct wire_deployment *old = change->before, *now = change->after;

	for (size_t i = 0; i < now->services.n; i++) {
		const struct wire_service *is = &now->services.v[i];
		const struct wire_service *was = jaco_records_service(old, is->name);

		if (!was || is->job)
			continue;
		summary_about(change, now->name, is->name);
		if (is->replicas != was->replicas)
			summary_say(change, PLANNED, "scaled from %u to %u", was->replicas,
				    is->replicas);
		if (is->restart_nonce > was->restart_nonce && now->revision == old->revision)
			summary_say(change, PLANNED, "restarted on request");
	}
}

/* A switch of volumes makes a revision too, but without an apply.  Its operation is reported. */
static void summary_deployment(struct summary_change *change)
{
	const struct wire_deployment *old = change->before, *now = change->after;

	if (old && old->deleting)
		change->before = old = NULL;
	if (!now || now->deleting) {
		if (!old)
			return;
		summary_about(change, old->name, NULL);
		summary_say(change, PLANNED, "deleted");
		return;
	}
	summary_about(change, now->name, NULL);
	if (!old || now->updated != old->updated)
		change->event.began = now->updated;
	if (!old || (now->revision != old->revision && now->asked != old->asked))
		summary_release(change);
	if (old && now->stopped != old->stopped)
		summary_say(change, PLANNED, "%s", now->stopped ? "stopped" : "started");
	else if (old)
		summary_services(change);
}

static bool summary_rollout_has_failed(const struct wire_rollout *rollout)
{
	return rollout && rollout->state != JACO_ROLLOUT_IN_PROGRESS &&
	       rollout->state != JACO_ROLLOUT_COMPLETED;
}

static void summary_rollout(struct summary_change *change)
{
	const struct wire_rollout *old = change->before, *now = change->after;

	if (!summary_rollout_has_failed(now) ||
	    (summary_rollout_has_failed(old) && old->to_revision == now->to_revision))
		return;
	summary_about(change, now->deployment, now->service);
	summary_say(change, FAILURE, "the release of revision %llu %s%s",
		    (unsigned long long)now->to_revision,
		    now->state == JACO_ROLLOUT_PAUSED ? "is paused" : "failed",
		    summary_clause(change, ": ", now->reason));
}

/* --- replicas --- */

static void summary_replica(struct summary_change *change)
{
	const struct wire_replica *old = change->before, *now = change->after;
	const struct wire_replica_gen *was, *is;

	if (!old || !now || !old->generations.n || !now->generations.n)
		return;
	was = &old->generations.v[old->generations.n - 1];
	is = &now->generations.v[now->generations.n - 1];
	if (jaco_str_eq(was->host, is->host) || !jaco_str_eq(was->spec_hash, is->spec_hash) ||
	    !summary_is_continuous(change, now->deployment, now->service))
		return;
	summary_about(change, now->deployment, now->service);
	summary_say(change, CHANGE, "%s moves from %s to %s", now->id, was->host, is->host);
}

/* A container that waits for its restart has the reason as its message. */
static bool summary_has_ended(const struct wire_obs_gen *gen)
{
	return gen->message && JACO_HAS(gen, obs_gen, exit_code) &&
	       !jaco_str_eq(gen->code, JACO_REPLICA_DATA_IN_USE) &&
	       (gen->state == JACO_REPLICA_DEGRADED || gen->state == JACO_REPLICA_FAILED);
}

static void summary_container(struct summary_change *change)
{
	const struct wire_obs_replica *old = change->before, *now = change->after;

	for (size_t i = 0; old && now && i < now->generations.n; i++) {
		const struct wire_obs_gen *is = &now->generations.v[i], *was = NULL;

		for (size_t k = 0; k < old->generations.n; k++)
			if (old->generations.v[k].generation == is->generation)
				was = &old->generations.v[k];
		if (!was || (summary_has_ended(is)
				     ? summary_has_ended(was) && is->failures <= was->failures
				     : summary_has_ended(was) || is->restarts <= was->restarts))
			continue;
		if (!summary_is_continuous(change, now->deployment, now->service))
			return;
		summary_about(change, now->deployment, now->service);
		if (summary_has_ended(is))
			summary_say(change, FAILURE, "%s on %s: %s", now->id, now->host,
				    is->message);
		else /* its end was not published, or it was unhealthy */
			summary_say(change, FAILURE, "%s restarted on %s%s", now->id, now->host,
				    summary_clause(change, ": ", was->message));
	}
}

/* --- jobs and data --- */

static void summary_run(struct summary_change *change, const char *job,
			const struct wire_job_run *run)
{
	const char *node = summary_clause(change, " on ", run->host);
	uint64_t seconds = (JACO_MAX(run->ended, run->started) - run->started) / 1000;
	char took[JACO_DURATION_TEXT_BYTES];

	jaco_duration_render(took, (int64_t)JACO_MAX(seconds, (uint64_t)1) * 1000);
	change->event.began = run->started;
	if (run->state != JACO_RUN_SUCCEEDED)
		summary_say(change, run->state == JACO_RUN_FAILED ? FAILURE : CHANGE, "%s%s%s",
			    jaco_enum_word(&jaco_run_state_enum, (int)run->state), node,
			    summary_clause(change, ": ", run->message));
	else if (jaco_str_starts(job, JACO_BACKUP_JOB))
		summary_say(change, JOB, "backed up in %s", took);
	else if (jaco_str_starts(job, JACO_DRILL_JOB))
		summary_say(change, JOB, "tested the backup in %s", took);
	else
		summary_say(change, JOB, "ran%s in %s", node, took);
}

static void summary_cron(struct summary_change *change)
{
	const struct wire_cron *old = change->before, *now = change->after;

	for (size_t i = 0; now && i < now->runs.n; i++) {
		const struct wire_job_run *run = &now->runs.v[i];
		bool is_known = run->state == JACO_RUN_RUNNING;

		for (size_t k = 0; old && k < old->runs.n; k++)
			is_known |= old->runs.v[k].started == run->started &&
				    old->runs.v[k].state == run->state;
		if (is_known)
			continue;
		summary_about(change, now->deployment, now->job);
		summary_run(change, now->job, run);
	}
}

static void summary_operation(struct summary_change *change)
{
	const struct wire_operation *old = change->before, *now = change->after;
	const char *from, *node;

	if (!now || (old && old->id == now->id && old->phase == now->phase))
		return;
	from = summary_clause(change, " from ", now->from_node);
	node = now->node ? now->node : "another node";
	summary_about(change, now->deployment, now->part);
	change->event.began = now->started;
	if (now->phase == JACO_PHASE_FAILED)
		summary_say(change, FAILURE, "the %s failed%s",
			    jaco_enum_word(&jaco_operation_kind_enum, (int)now->kind),
			    summary_clause(change, ": ", now->message));
	if (now->phase != JACO_PHASE_DONE)
		return;
	if (now->database)
		summary_say(change, PLANNED, "database %s %s", now->database,
			    jaco_operation_type(now)->done);
	else if (now->kind == JACO_OPERATION_PROMOTE)
		summary_say(change, now->abandons ? FAILURE : PLANNED,
			    "the standby on %s took over%s%s", node, from,
			    now->abandons && !now->lossless ? ", without the last changes" : "");
	else if (now->kind == JACO_OPERATION_MOVE)
		summary_say(change, PLANNED, "moved%s to %s", from, node);
	else if (now->kind == JACO_OPERATION_RESTORE)
		summary_say(change, PLANNED, "restored from a backup on %s", node);
	else if (now->kind == JACO_OPERATION_UPGRADE)
		summary_say(change, PLANNED, "upgraded to a new major version");
	else
		summary_say(change, PLANNED, "%s on %s", jaco_operation_type(now)->done, node);
}

static void summary_standby(struct summary_change *change)
{
	const struct wire_standby *old = change->before, *now = change->after;

	if (!now || !now->complete || (old && old->id == now->id && old->complete))
		return;
	summary_about(change, now->deployment, now->service);
	summary_say(change, CHANGE, "has a standby on %s", now->node);
}

/* --- nodes --- */

static void summary_node(struct summary_change *change)
{
	const struct wire_node *old = change->before, *now = change->after;

	if (!old && !now)
		return;
	change->event.object = jaco_arena_printf(change->arena, "node %s", (now ? now : old)->host);
	if (!old || !now) {
		summary_say(change, CHANGE, "%s the cluster", now ? "joined" : "left");
		return;
	}
	if (old->version && now->version && !jaco_str_eq(old->version, now->version))
		summary_say(change, PLANNED, "now runs JACO %s", now->version);
	if (now->absent != old->absent) {
		change->event.began = old->absent ? old->drain_started : 0;
		summary_say(change, PLANNED, "%s",
			    now->absent ? "goes down as planned"
					: "is back after planned downtime");
	} else if (!now->lost != !old->lost && !now->absent) {
		summary_say(change, now->lost ? FAILURE : CHANGE, "%s",
			    now->lost ? "is not responding, and was declared lost" : "is back");
	} else if (now->intent != old->intent && !now->absent) {
		summary_say(change, PLANNED, "%s",
			    now->intent == JACO_NODE_INTENT_ACTIVE     ? "uncordoned"
			    : now->intent == JACO_NODE_INTENT_CORDONED ? "cordoned"
								       : "is being drained");
	}
}

/* --- records --- */

static const struct {
	const struct jaco_desc *desc;
	void (*compare)(struct summary_change *change);
} summary_kinds[] = {
	{&wire_deployment_desc, summary_deployment},
	{&wire_rollout_desc, summary_rollout},
	{&wire_replica_desc, summary_replica},
	{&wire_obs_replica_desc, summary_container},
	{&wire_cron_desc, summary_cron},
	{&wire_operation_desc, summary_operation},
	{&wire_standby_desc, summary_standby},
	{&wire_node_desc, summary_node},
};

static const char *summary_prefixes[] = {JACO_REPORT_EVENT_PREFIXES, "/cron/", "/operation/",
					 "/standby/"};

const struct wire_strs jaco_summary_prefixes = {summary_prefixes,
						JACO_ARRAY_SIZE(summary_prefixes)};

static void summary_record_free(struct summary_record *take_record)
{
	if (take_record)
		jaco_free(take_record->key);
	jaco_free(take_record);
}

static void summary_store(struct jaco_summary *summary, const struct wire_entry *entry)
{
	struct summary_record *record;

	summary_record_free(jaco_strmap_remove(&summary->records, entry->key));
	if (!entry->value.data)
		return;
	record = jaco_alloc(sizeof(*record) + entry->value.n);
	record->key = jaco_strdup(entry->key);
	record->n = entry->value.n;
	memcpy(record->packed, entry->value.data, record->n);
	jaco_strmap_put(&summary->records, record->key, record);
}

void jaco_summary_take(struct jaco_summary *summary, const struct wire_entry *entry,
		       jaco_summary_fn *on_event, void *ctx)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct jaco_keyspace *space = jaco_keyspace_find(entry->key);
	struct summary_change change = {
		.summary = summary, .arena = &arena, .on_event = on_event, .ctx = ctx};

	for (size_t i = 0; space && i < JACO_ARRAY_SIZE(summary_kinds); i++) {
		if (summary_kinds[i].desc != space->desc)
			continue;
		change.before = summary_find(summary, entry->key, &arena);
		summary_store(summary, entry);
		if (!on_event)
			return;
		change.after = summary_find(summary, entry->key, &arena);
		if (change.after || !entry->value.data) /* otherwise a newer JACO wrote it */
			summary_kinds[i].compare(&change);
	}
}

void jaco_summary_fini(struct jaco_summary *summary)
{
	for (size_t i = 0; i < summary->records.n_slots; i++)
		if (summary->records.slots[i].key)
			summary_record_free(summary->records.slots[i].value);
	jaco_strmap_fini(&summary->records);
}
