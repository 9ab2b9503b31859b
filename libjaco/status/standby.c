/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/standby.h"

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/status/report.h"
#include "libjaco/wire/records.h"
#include "libjaco/wire/standby.h"

static struct wire_obs_standby standby_report_of(const struct jaco_view *view,
						 const struct wire_standby *record,
						 const char *host)
{
	const struct wire_obs_standby *report = jaco_standby_find_report(
		record, jaco_view_getf(view, "/obs/node/%s/standbys", host));

	return report ? *report : (struct wire_obs_standby){.has = 0};
}

static bool standby_is_away(const struct jaco_view *view, const char *host)
{
	return !jaco_keys_find_node(view, host) || jaco_conditions_item_is_lost(view, host);
}

static bool standby_lacks_original(const struct jaco_view *view, const struct wire_standby *record)
{
	const struct jaco_view_entry *entry;
	char prefix[JACO_KEY_MAX];

	(void)jaco_str_format(prefix, sizeof(prefix), "/obs/replica/%s-%s-", record->deployment,
			      record->service);
	JACO_VIEW_FOREACH(view, prefix, entry)
		if (jaco_standby_is_missed_by(record, entry->msg))
			return true;
	return false;
}

struct jaco_standby_seen jaco_standby_see(const struct jaco_view *view,
					  const struct wire_standby *record)
{
	return (struct jaco_standby_seen){
		.record = record,
		.primary = standby_report_of(view, record, record->from_node),
		.copy = standby_report_of(view, record, record->node),
		.is_primary_away = standby_is_away(view, record->from_node),
		.is_copy_away = standby_is_away(view, record->node),
		.is_original_missing = standby_lacks_original(view, record)};
}

struct jaco_standby_seen jaco_standby_find(const struct jaco_view *view,
					   const struct wire_deployment *deployment,
					   const char *service)
{
	const struct wire_service *user = jaco_records_service(deployment, service);
	const struct jaco_view_entry *entry;
	char prefix[JACO_KEY_MAX];

	if (!user || !user->standby_of)
		return (struct jaco_standby_seen){.record = NULL};
	(void)jaco_str_format(prefix, sizeof(prefix), "/standby/%s/", deployment->name);
	JACO_VIEW_FOREACH(view, prefix, entry)
		if (jaco_standby_is_of(entry->msg, deployment, user->standby_of))
			return jaco_standby_see(view, entry->msg);
	return (struct jaco_standby_seen){.record = NULL};
}

const struct wire_operation *
jaco_standby_find_promotion(const struct jaco_view *view, const char *deployment,
			    const char *service)
{
	const struct jaco_view_entry *entry;
	char prefix[JACO_KEY_MAX];

	(void)jaco_str_format(prefix, sizeof(prefix), "/operation/%s/", deployment);
	JACO_VIEW_FOREACH(view, prefix, entry) {
		const struct wire_operation *one = entry->msg;

		if (one->source == JACO_SOURCE_STANDBY && one->phase == JACO_PHASE_WATCH &&
		    wire_strs_has(&one->services, service) && !standby_is_away(view, one->node))
			return one;
	}
	return NULL;
}

bool jaco_standby_is_last(const struct jaco_standby_seen *seen)
{
	return seen->record && seen->record->complete &&
	       (seen->is_primary_away || seen->is_original_missing || seen->copy.foreign);
}

const char *jaco_standby_loss(const struct jaco_standby_seen *seen, struct jaco_arena *arena)
{
	char age[16];

	if (seen->record->synchronous && !seen->copy.foreign)
		return "nothing";
	if (!seen->copy.copied)
		return "the last changes";
	jaco_report_age(age, seen->copy.copied);
	return jaco_arena_printf(arena, "the changes of the last %s", age);
}

static const char *standby_state(const struct jaco_standby_seen *seen)
{
	const struct wire_standby *record = seen->record;

	if (record->operation)
		return "promoting";
	if (seen->is_copy_away)
		return "unreachable";
	if (!record->complete)
		return "copying";
	if (seen->copy.foreign || seen->is_original_missing)
		return "detached";
	if (record->synchronous)
		return "synchronous";
	return seen->copy.streaming || jaco_time_wall_ms() <
					       (int64_t)seen->copy.copied + JACO_STANDBY_LATE_MS
		       ? "current"
		       : "behind";
}

static struct wire_standby_row standby_row(const struct jaco_view *view,
					   const struct wire_deployment *deployment,
					   const struct wire_service *service)
{
	struct jaco_standby_seen seen = jaco_standby_find(view, deployment, service->name);
	struct wire_standby_row row = {.deployment = deployment->name,
				       .service = service->name,
				       .kind = service->standby->kind,
				       .state = "missing"};

	if (!seen.record) {
		if (jaco_standby_find_promotion(view, deployment->name, service->name))
			row.state = "promoting";
		return row;
	}
	row.state = standby_state(&seen);
	row.primary = seen.record->from_node;
	row.node = seen.record->node;
	row.copied = seen.record->synchronous && !seen.copy.foreign ? 0 : seen.copy.copied;
	row.lag_bytes = seen.primary.lag_bytes;
	row.problem = seen.copy.problem ? seen.copy.problem : seen.primary.problem;
	return row;
}

struct wire_standby_row *jaco_standby_rows(const struct jaco_view *view, const char *deployment,
					   struct jaco_arena *arena, size_t *out_n)
{
	const char *prefix = jaco_keys_deployment(arena, deployment ? deployment : "");
	const struct jaco_view_entry *entry;
	struct wire_standby_row *rows = NULL;

	*out_n = 0;
	JACO_VIEW_FOREACH(view, prefix, entry) {
		const struct wire_deployment *record = entry->msg;

		if (record->deleting || (deployment && !jaco_str_eq(record->name, deployment)))
			continue;
		for (size_t i = 0; i < record->services.n; i++) {
			if (!record->services.v[i].standby)
				continue;
			rows = jaco_arena_append(arena, rows, *out_n, sizeof(*rows));
			rows[(*out_n)++] = standby_row(view, record, &record->services.v[i]);
		}
	}
	return rows;
}
