/* SPDX-License-Identifier: Apache-2.0
 *
 * report.c - builds replica rows and computes the progress of services from them. */
#include "libjaco/status/report/report.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/imageref.h"
#include "libjaco/rules/data.h"
#include "libjaco/rules/provenance.h"
#include "libjaco/status/legacy.h"
#include "libjaco/wire/records.h"

#define SKEW_S 60 /* tolerated clock skew between nodes */

static void report_format_span(char out[static 16], const char *in, int64_t s)
{
	if (s < 120)
		(void)jaco_str_format(out, 16, "%s%llds", in, (long long)s);
	else if (s < 7200)
		(void)jaco_str_format(out, 16, "%s%lldm", in, (long long)s / 60);
	else if (s < 172800)
		(void)jaco_str_format(out, 16, "%s%lldh", in, (long long)s / 3600);
	else
		(void)jaco_str_format(out, 16, "%s%lldd", in, (long long)s / 86400);
}

void jaco_report_age(char out[static 16], uint64_t wall_ms)
{
	int64_t s = (jaco_time_wall_ms() - (int64_t)wall_ms) / 1000;

	if (wall_ms == 0)
		(void)jaco_str_copy(out, 16, "-");
	else
		report_format_span(out, s < -SKEW_S ? "in " : "",
				   s < -SKEW_S ? -s : JACO_MAX(s, 0));
}

void jaco_report_until(char out[static 16], uint64_t wall_ms)
{
	int64_t ms = (int64_t)wall_ms - jaco_time_wall_ms();

	if (wall_ms == 0 || ms <= 0)
		(void)jaco_str_copy(out, 16, wall_ms ? "now" : "-");
	else
		report_format_span(out, "in ", (ms + 999) / 1000);
}

const char *const jaco_report_prefixes[] = {
	"/expected/",  "/cluster/",     "/deployment/", "/replica/", "/rollout/", "/route/",
	"/tcproute/",  "/obs/replica/", "/obs/node/",   "/node/",    "/subnet/",  "/cron/",
	"/operation/", "/standby/",     "/counter/",    NULL};

/* The scheduler's verdict, or an unreachable node, overrides the node's last report. */
static void report_override_state(const struct jaco_view *view, const struct wire_replica *replica,
				  struct wire_replica_row *row, struct jaco_arena *arena)
{
	const struct wire_obs_liveness *node =
		jaco_view_getf(view, "/obs/node/%s/liveness", row->node);

	if (replica->done) {
		row->state = JACO_REPLICA_COMPLETED;
		return;
	}
	if (replica->code) {
		row->state = JACO_REPLICA_PENDING;
		row->code = replica->code;
		row->message = replica->message;
		row->since = replica->since;
	} else if (node && node->state == JACO_LIVENESS_UNREACHABLE) {
		row->state = JACO_REPLICA_DEGRADED;
		row->code = "node_unreachable";
		row->message = jaco_arena_printf(arena, "%s is unreachable", row->node);
		row->since = node->since;
	} else {
		return;
	}
	row->healthy = false;
	row->fault = NULL;
}

/* Build the row of a replica that has no node. */
static struct wire_replica_row report_unplaced_row(const struct wire_replica *replica)
{
	return (struct wire_replica_row){
		.id = replica->id,
		.deployment = replica->deployment,
		.service = replica->service,
		.state = JACO_REPLICA_PENDING,
		.node = "-",
		.since = replica->since,
		.code = replica->code,
		.message = replica->message,
	};
}

/* Give every waiting replica a reason, even if its node reports no problem. */
static void report_set_wait_reason(struct wire_replica_row *row, bool is_seen,
				   struct jaco_arena *arena)
{
	if (row->message || row->waits_for || row->code)
		return;
	if (row->state == JACO_REPLICA_STARTING)
		row->waits_for = "its first successful healthcheck";
	else if (row->state == JACO_REPLICA_PENDING)
		row->waits_for = is_seen ? "its container to be created"
					 : jaco_arena_printf(arena, "%s to start it", row->node);
}

/* The deployment has only the commit of its current release. */
static const char *report_find_commit(const struct jaco_view *view,
				      const struct wire_replica *replica, const char *image,
				      struct jaco_arena *arena)
{
	const struct wire_deployment *record;
	const struct wire_service *service;

	if (!image || !jaco_str_starts(image, JACO_BUILT))
		return NULL;
	record = jaco_keys_find_deployment(view, replica->deployment);
	service = jaco_records_service(record, replica->service);
	return service && jaco_str_eq(service->image, image)
		       ? jaco_provenance_name_commit(record->provenance, arena)
		       : NULL;
}

static struct wire_replica_row report_replica_row(const struct jaco_view *view,
						  const struct wire_replica *replica,
						  const struct wire_replica_gen *gen,
						  struct jaco_arena *arena)
{
	const struct wire_obs_gen *seen = jaco_view_seen(view, replica->id, gen);
	struct wire_replica_row row = {
		.id = replica->id,
		.deployment = replica->deployment,
		.service = replica->service,
		.state = JACO_REPLICA_PENDING,
		.node = gen->host,
		.generation = gen->generation,
		.revision = gen->revision,
		.image = gen->image,
		.commit = report_find_commit(view, replica, gen->image, arena),
		.spec_hash = gen->spec_hash,
		.epoch = gen->epoch,
		.since = gen->placed,
	};

	if (!seen) {
		report_override_state(view, replica, &row, arena);
		report_set_wait_reason(&row, false, arena);
		return row;
	}
	row.state = seen->state;
	row.healthy = seen->healthy;
	/* use the container's start time, which does not depend on when it was first observed */
	row.since =
		seen->state == JACO_REPLICA_RUNNING && seen->started ? seen->started : seen->since;
	JACO_SET(&row, replica_row, restarts, seen->restarts);
	row.failures = seen->failures;
	row.container = seen->container_id;
	row.code = seen->code;
	row.message = seen->message;
	row.fault = seen->fault ? seen->fault : jaco_legacy_replica(seen->message, arena);
	if (!row.message && row.state == JACO_REPLICA_PULLING)
		row.message = gen->image;
	row.waits_for = seen->waits_for;
	row.addresses.v = seen->addresses.v;
	row.addresses.n = seen->addresses.n;
	if (seen->addresses.n) {
		row.address = seen->addresses.v[0].address;
		row.address6 = seen->addresses.v[0].address6;
	}
	report_override_state(view, replica, &row, arena);
	report_set_wait_reason(&row, true, arena);
	return row;
}

static void report_key_prefix(char out[static JACO_KEY_MAX], const char *space,
			      const char *deployment, const char *service)
{
	if (!deployment)
		(void)jaco_str_format(out, JACO_KEY_MAX, "%s", space);
	else if (!service)
		(void)jaco_str_format(out, JACO_KEY_MAX, "%s%s/", space, deployment);
	else
		(void)jaco_str_format(out, JACO_KEY_MAX, "%s%s/%s/", space, deployment, service);
}

/* Is this a finished job run, kept only for its log? */
static bool report_is_past_run(const struct wire_replica *replica)
{
	return replica->done && jaco_str_eq(replica->phase, "leaving");
}

struct wire_replica_row *jaco_report_replicas(const struct jaco_view *view, const char *deployment,
					      const char *service, struct jaco_arena *arena,
					      size_t *out_n)
{
	struct wire_replica_row *rows = NULL;
	char prefix[JACO_KEY_MAX];

	*out_n = 0;
	report_key_prefix(prefix, "/replica/", deployment, service);
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica) {
		if (report_is_past_run(replica))
			continue;
		for (size_t g = 0; g < replica->generations.n; g++)
			*JACO_ARENA_APPEND(arena, rows, *out_n) = report_replica_row(
				view, replica, &replica->generations.v[g], arena);
		if (replica->generations.n == 0)
			*JACO_ARENA_APPEND(arena, rows, *out_n) = report_unplaced_row(replica);
	}
	return rows;
}

int jaco_report_find(const struct jaco_view *view, const char *deployment, const char *service,
		     struct jaco_err *err)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, deployment);

	if (!record)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    deployment);
	if (service && !jaco_records_service(record, service))
		return jaco_err_set(err, JACO_UNKNOWN_SERVICE, "deployment %s has no service %s",
				    deployment, service);
	return 0;
}

bool jaco_report_is_ready(const struct wire_replica_row *row)
{
	return row->state == JACO_REPLICA_COMPLETED ||
	       (row->state == JACO_REPLICA_RUNNING && row->healthy);
}

/* True if the container exists or is being created without errors, so it can count as surplus. */
static bool report_is_live(const struct wire_replica_row *row)
{
	if (row->state == JACO_REPLICA_PENDING || row->state == JACO_REPLICA_PULLING)
		return row->code == NULL;
	if (row->state == JACO_REPLICA_DEGRADED) /* an unreachable node cannot stop it */
		return !jaco_str_eq(row->code, "node_unreachable");
	return row->state != JACO_REPLICA_FAILED && row->state != JACO_REPLICA_STOPPED;
}

/* The replica cannot run without user action. */
static bool report_is_stuck(const struct wire_replica_row *row)
{
	return row->state == JACO_REPLICA_FAILED ||
	       (row->state == JACO_REPLICA_PENDING && jaco_str_eq(row->code, "image_not_found"));
}

/* Is @entry from a reachable node?  A lost node's last report stays in the view. */
static bool report_is_current(const struct jaco_view *view, const struct jaco_view_entry *entry)
{
	const char *host = entry->key + strlen("/obs/node/");
	const struct wire_obs_liveness *live =
		jaco_view_getf(view, "/obs/node/%.*s/liveness", (int)strcspn(host, "/"), host);

	return !live || live->state != JACO_LIVENESS_UNREACHABLE;
}

uint64_t jaco_report_asleep(const struct jaco_view *view, const char *deployment,
			    const char *service)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/obs/node/", entry) {
		const struct wire_obs_ingress *ingress = entry->msg;

		if (entry->desc != &wire_obs_ingress_desc)
			continue;
		for (size_t i = 0; i < ingress->quiet.n; i++)
			if (ingress->quiet.v[i].asleep &&
			    jaco_str_eq(ingress->quiet.v[i].deployment, deployment) &&
			    jaco_str_eq(ingress->quiet.v[i].service, service) &&
			    report_is_current(view, entry))
				return ingress->quiet.v[i].since;
	}
	return 0;
}

struct jaco_report_progress jaco_report_service(const struct jaco_view *view,
						const char *deployment,
						const struct wire_service *service,
						struct jaco_arena *arena)
{
	struct jaco_report_progress progress = {.wanted = service->replicas};
	const struct wire_deployment *record = jaco_keys_find_deployment(view, deployment);
	size_t n;
	struct wire_replica_row *rows =
		jaco_report_replicas(view, deployment, service->name, arena, &n);
	size_t live = 0;

	if (service->job) /* jobs do not count toward readiness */
		return (struct jaco_report_progress){.wanted = 0};
	if ((record && record->stopped) || jaco_report_asleep(view, deployment, service->name))
		progress.wanted = 0;
	else if (service->placement == JACO_PLACE_GLOBAL)
		progress.wanted = n ? n : 1;
	for (size_t i = 0; i < n; i++) {
		bool is_replaced =
			jaco_data_epoch(rows[i].epoch, rows[i].revision) < service->epoch;

		/* Failures of the previous revision do not count for this one.  An unplaced replica
		 * will get this revision. */
		if (rows[i].spec_hash &&
		    (!jaco_str_eq(rows[i].spec_hash, service->spec_hash) ||
		     (record && rows[i].revision < record->born) || is_replaced)) {
			progress.replaced += is_replaced;
			progress.old++;
			progress.old_ready += jaco_report_is_ready(&rows[i]);
			continue;
		}
		live += report_is_live(&rows[i]);
		progress.failed += report_is_stuck(&rows[i]);
		if (jaco_report_is_ready(&rows[i]))
			progress.ready++;
		else if (!progress.worst || !report_is_stuck(progress.worst))
			progress.worst = &rows[i];
	}
	if (live > progress.wanted)
		progress.old += live - progress.wanted;
	return progress;
}

const char *jaco_report_state(const struct wire_replica_row *row, struct jaco_arena *arena)
{
	const char *word = jaco_enum_word(&jaco_replica_state_enum, (int)row->state);
	bool is_starting = row->state == JACO_REPLICA_RUNNING && !row->healthy;

	if (row->message)
		return jaco_arena_printf(arena, "%s%s: %s", word,
					 is_starting ? ", not healthy yet" : "", row->message);
	if (row->waits_for)
		return jaco_arena_printf(arena, "%s: waits for %s", word, row->waits_for);
	return jaco_arena_printf(arena, "%s%s", word, is_starting ? ", not healthy yet" : "");
}

int64_t jaco_report_deadline_ms(const struct wire_service *service,
				enum jaco_deadline_symptom symptom)
{
	struct jaco_deadline_timeout timeout;

	timeout.ms = jaco_records_timeout_ms(service, &timeout.is_written);
	return jaco_deadline_ms(symptom, timeout);
}

const char *jaco_report_override(const char *deployment, const struct wire_service *service,
				 uint32_t manifest, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena,
				 "%s/%s keeps the %u replicas set with jaco scale, not the %u of "
				 "the manifest; to change that, run `jaco scale %s/%s --reset`",
				 deployment, service->name, service->replicas, manifest, deployment,
				 service->name);
}
