/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_data.c - detects data that is missing, or whose node is unreachable. */
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/expected.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/conditions.h"
#include "libjaco/status/report.h"
#include "libjaco/wire/records.h"

static bool data_is_used_by(const struct jaco_expected *one, const struct wire_service *service)
{
	for (size_t i = 0; i < one->job->job->data.n; i++)
		if (jaco_records_uses_data(one->job, service, one->job->job->data.v[i]))
			return true;
	return false;
}

static const char *data_describe_backup(const struct jaco_conditions *list, uint64_t saved)
{
	char age[16];

	jaco_report_age(age, saved);
	return jaco_arena_printf(list->arena, "its last backup is %s old", age);
}

static struct jaco_conditions_item *data_add(struct jaco_conditions *list,
					     enum jaco_conditions_id id, const char *host,
					     const char *deployment, const char *name,
					     const char *cause)
{
	struct jaco_conditions_item *item = jaco_conditions_item_add(
		list, id, host, jaco_arena_printf(list->arena, "%s/%s", deployment, name), cause,
		0);

	item->deployment = deployment;
	return item;
}

static void data_add_missing(struct jaco_conditions *list, const struct jaco_expected *one,
			     const char *node)
{
	const char *name = one->deployment->name;
	uint64_t saved = jaco_expected_saved(one);
	const char *cause = jaco_arena_printf(
		list->arena, "it was on %s, and %s", node ? node : "an earlier server",
		saved ? data_describe_backup(list, saved) : "the storage may have a backup");

	data_add(list, JACO_CONDITIONS_DATA_MISSING, NULL, name, one->part, cause)->remedy =
		jaco_conditions_item_remedy(
			list,
			"run `jaco backup restore --missing {name}`; to start without the data, "
			"run `jaco start {name}/{part} --empty`",
			JACO_VALUES("name", name, "part", one->part));
}

/* A standby is newer than any backup, so it is advised instead. */
static bool data_has_standby(const struct jaco_conditions *list,
			     const struct wire_deployment *record,
			     const struct wire_service *service)
{
	struct jaco_standby_seen seen = jaco_standby_find(list->view, record, service->name);

	return (jaco_standby_is_last(&seen) && !seen.takeover.refusal) ||
	       jaco_standby_find_promotion(list->view, record->name, service->name);
}

static bool data_is_on_standby(const struct jaco_conditions *list, const struct jaco_expected *one)
{
	const struct wire_deployment *record = one->deployment;

	for (size_t i = 0; i < record->services.n; i++)
		if (data_is_used_by(one, &record->services.v[i]) &&
		    data_has_standby(list, record, &record->services.v[i]))
			return true;
	return false;
}

void jaco_conditions_missing_add(struct jaco_conditions *list, const char *deployment,
				 const char *service)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(list->view, deployment);
	const struct wire_service *user = service ? jaco_records_service(record, service) : NULL;
	struct jaco_expected one;
	const char *node;

	for (size_t at = 0; jaco_expected_next(list->view, record, &at, &one);)
		if ((!service || (user && data_is_used_by(&one, user))) &&
		    jaco_expected_check(&one, &node) == JACO_EXPECTED_MISSING &&
		    !data_is_on_standby(list, &one))
			data_add_missing(list, &one, node);
}

/* The unreachable member that has the only replica of @service and its data, or NULL. */
static const char *data_find_lost_home(const struct jaco_conditions *list, const char *deployment,
				       const struct wire_service *service)
{
	const char *prefix =
		jaco_arena_printf(list->arena, "/replica/%s/%s/", deployment, service->name);
	const struct jaco_view_entry *entry;
	const char *host = NULL;

	if (!service->stateful || service->reschedule || service->job ||
	    service->placement == JACO_PLACE_GLOBAL)
		return NULL;
	JACO_VIEW_FOREACH(list->view, prefix, entry) {
		const struct wire_replica *replica = entry->msg;

		host = replica->generations.n ? replica->generations.v[0].host : NULL;
		if (!host || !jaco_liveness_is_lost(list->view, host))
			return NULL;
	}
	return host && jaco_keys_find_node(list->view, host) ? host : NULL;
}

/* Is @service covered by a part that has a backup?  That part is reported instead. */
static bool data_has_backup(const struct jaco_conditions *list,
			    const struct wire_deployment *record,
			    const struct wire_service *service)
{
	struct jaco_expected one;

	for (size_t at = 0; jaco_expected_next(list->view, record, &at, &one);)
		if (data_is_used_by(&one, service) && jaco_expected_saved(&one))
			return true;
	return false;
}

/* The node that @one waits for, or NULL.  Until it has a record, its services tell. */
static const char *data_find_away(const struct jaco_conditions *list,
				  const struct jaco_expected *one)
{
	const struct wire_deployment *record = one->deployment;
	const char *node;

	if (data_is_on_standby(list, one))
		return NULL;
	if (jaco_expected_check(one, &node) == JACO_EXPECTED_AWAY)
		return node;
	node = NULL;
	for (size_t i = 0; !node && i < record->services.n; i++)
		if (data_is_used_by(one, &record->services.v[i]))
			node = data_find_lost_home(list, record->name, &record->services.v[i]);
	return node;
}

void jaco_conditions_away_add(struct jaco_conditions *list, const struct wire_deployment *record)
{
	struct jaco_expected one;

	for (size_t at = 0; jaco_expected_next(list->view, record, &at, &one);) {
		uint64_t saved = jaco_expected_saved(&one);
		const char *node = saved ? data_find_away(list, &one) : NULL;

		if (node)
			data_add(list, JACO_CONDITIONS_DATA_AWAY, node, record->name, one.part,
				 data_describe_backup(list, saved))
				->remedy = jaco_conditions_item_remedy(
				list,
				"wait for {node} and lose nothing, or return to that backup: `jaco "
				"node remove {node} --force`, then `jaco backup restore --missing "
				"{name}`",
				JACO_VALUES("node", node, "name", record->name));
	}
	for (size_t i = 0; !record->deleting && i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];
		const char *node = data_find_lost_home(list, record->name, service);

		if (node && !data_has_backup(list, record, service) &&
		    !data_has_standby(list, record, service))
			data_add(list, JACO_CONDITIONS_DATA_ONLY_COPY, node, record->name,
				 service->name, NULL)
				->remedy = jaco_conditions_item_remedy(
				list,
				"wait for {node}; if it is gone for good, run `jaco node remove "
				"{node} --force`, and bring in a copy with `jaco volume import "
				"{name}/VOLUME --node HOST`",
				JACO_VALUES("node", node, "name", record->name));
	}
}
