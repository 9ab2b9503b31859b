/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_data.c - detects data that is missing, or whose node is unreachable. */
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/expected.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"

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

/* @one: the part that backs @copy up; NULL: it has no backup. */
static const char *data_explain_loss(const struct jaco_conditions *list,
				     const struct jaco_copies *copies, const struct wire_copy *copy,
				     const struct jaco_expected *one)
{
	uint64_t saved = one ? jaco_expected_saved(one) : 0;

	return jaco_arena_printf(list->arena, "%s was on %s%s, and %s",
				 one                                      ? "it"
				 : jaco_copies_is_anonymous(copies, copy) ? "its anonymous volume"
				 : *copy->place == '/'                    ? copy->place
									  : "it",
				 copy->node && !jaco_copies_home(copies, copy) &&
						 jaco_copies_member(copies, copy->node)
					 ? "an earlier server named "
					 : "",
				 copy->node ? copy->node : "an earlier server",
				 saved ? data_describe_backup(list, saved)
				 : one ? "the storage may have a backup"
				       : "it has no backup");
}

static const char *data_advise(const struct jaco_copies *copies, const struct wire_copy *copy,
			       enum jaco_copy_state state, bool has_backup)
{
	const struct wire_piece *piece = jaco_records_piece(copies->deployment, copy->place);

	if (state == JACO_COPY_BARRED)
		return piece && piece->name
			       ? "allow {node} in the service's placement, or run `jaco stop "
				 "{name} --wait`, `jaco volume move {name}/{volume} HOST` and "
				 "`jaco start {name} --wait`"
			       : "allow {node} in the service's placement";
	if (has_backup)
		return "run `jaco backup restore --missing {name}`";
	if (*copy->place == '/')
		return "put the files back on a member named {node}, or mount their disk";
	return piece ? "if that server still has its disk, join it again; to bring in a copy, run "
		       "`jaco volume import {name}/{volume} --node HOST`"
		     : "if that server still has its disk, join it again";
}

static void data_add_missing(struct jaco_conditions *list, const struct jaco_copies *copies,
			     const struct wire_copy *copy, enum jaco_copy_state state)
{
	const char *name = copies->deployment->name, *part = jaco_copies_name(copies, copy);
	const struct wire_piece *piece = jaco_records_piece(copies->deployment, copy->place);
	struct jaco_expected one;
	bool has_backup = jaco_copies_find_backup(copies, copy->place) &&
			  jaco_expected_find(list->view, name, part, &one) && one.record;
	const char *node = copy->node ? copy->node : "an earlier server";
	const char *cause =
		state == JACO_COPY_BARRED
			? jaco_arena_printf(list->arena,
					    "it is on %s, where its service may not run", node)
			: data_explain_loss(list, copies, copy, has_backup ? &one : NULL);

	data_add(list, JACO_CONDITIONS_DATA_MISSING, NULL, name, part, cause)->remedy =
		jaco_conditions_item_remedy(
			list,
			jaco_arena_printf(list->arena,
					  "%s; to start without the data, run `jaco start "
					  "{name}/{part} --empty`",
					  data_advise(copies, copy, state, has_backup)),
			JACO_VALUES("name", name, "part", part, "node", node, "volume",
				    piece && piece->name ? piece->name : part));
}

/* Is there a reason to list @copy, given the names in @listed? */
static bool data_is_news(const struct jaco_conditions *list, const struct jaco_copies *copies,
			 const struct wire_copy *copy, const struct wire_strs *listed)
{
	for (size_t i = 0; i < copy->users.n; i++) {
		const struct wire_service *user =
			jaco_records_service(copies->deployment, copy->users.v[i]);

		if (user && jaco_standby_has_last_copy(list->view, copies->deployment, user))
			return false;
	}
	return !wire_strs_has(listed, jaco_copies_name(copies, copy));
}

void jaco_conditions_missing_add(struct jaco_conditions *list, const char *deployment,
				 const char *service)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(list->view, deployment);
	struct jaco_copies copies = {.n = 0};
	struct wire_strs listed = {.n = 0};

	if (record && !record->deleting)
		copies = jaco_copies_read(list->view, record, list->arena);
	listed.v = jaco_arena_alloc_n(list->arena, copies.n + 1, sizeof(*listed.v));
	for (size_t i = 0; i < 2 * copies.n; i++) { /* first those that a backup can bring back */
		const struct wire_copy *copy = &copies.v[i < copies.n ? i : i - copies.n];
		bool has_backup = jaco_copies_find_backup(&copies, copy->place);
		enum jaco_copy_state state =
			copy->users.n > 0 && has_backup == (i < copies.n) &&
					(!service || jaco_copies_has_name(&copies, copy, service))
				? jaco_copies_check(&copies, copy)
				: JACO_COPY_PRESENT;

		if ((state != JACO_COPY_MISSING && state != JACO_COPY_BARRED) ||
		    !data_is_news(list, &copies, copy, &listed))
			continue;
		listed.v[listed.n++] = jaco_copies_name(&copies, copy);
		data_add_missing(list, &copies, copy, state);
	}
}

/* The unreachable member that has the only replica of @service and its data, or NULL. */
static const char *data_find_lost_home(const struct jaco_conditions *list,
				       const struct wire_deployment *record,
				       const struct wire_service *service)
{
	const char *prefix =
		jaco_arena_printf(list->arena, "/replica/%s/%s/", record->name, service->name);
	struct jaco_copies copies;
	const char *host = NULL;

	if (service->job || service->placement == JACO_PLACE_GLOBAL)
		return NULL;
	JACO_VIEW_FOREACH_RECORD(list->view, prefix, wire_replica, replica) {
		host = replica->generations.n ? replica->generations.v[0].host : NULL;
		if (!host || !jaco_liveness_is_lost(list->view, host))
			return NULL;
	}
	if (!host || !jaco_keys_find_node(list->view, host))
		return NULL;
	copies = jaco_copies_read(list->view, record, list->arena);
	return (service->stateful && !service->reschedule) ||
			       jaco_copies_is_bound(&copies, service->name)
		       ? host
		       : NULL;
}

/* Is @service covered by a part that has a backup?  That part is reported instead. */
static bool data_has_backup(const struct jaco_conditions *list,
			    const struct wire_deployment *record,
			    const struct wire_service *service)
{
	struct jaco_expected one;

	for (size_t at = 0; jaco_expected_next(list->view, record, &at, &one);)
		if (jaco_expected_is_used_by(&one, service) && jaco_expected_saved(&one))
			return true;
	return false;
}

/* The node that @one waits for, or NULL.  Until it has a record, its services tell. */
static const char *data_find_away(const struct jaco_conditions *list,
				  const struct jaco_expected *one)
{
	const struct wire_deployment *record = one->deployment;
	const char *node;

	if (jaco_expected_find_on_standby(one))
		return NULL;
	if (jaco_expected_check(one, &node) == JACO_COPY_AWAY)
		return node;
	node = NULL;
	for (size_t i = 0; !node && i < record->services.n; i++)
		if (jaco_expected_is_used_by(one, &record->services.v[i]))
			node = data_find_lost_home(list, record, &record->services.v[i]);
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
		const char *node = data_find_lost_home(list, record, service);

		if (node && !data_has_backup(list, record, service) &&
		    !jaco_standby_has_last_copy(list->view, record, service))
			data_add(list, JACO_CONDITIONS_DATA_AWAY, node, record->name, service->name,
				 "it has no backup")
				->remedy = jaco_conditions_item_remedy(
				list,
				"wait for {node}; if it is gone for good, run `jaco node remove "
				"{node} --force`, and bring in a copy with `jaco volume import "
				"{name}/VOLUME --node HOST`, or start without the data: `jaco "
				"start "
				"{name}/{service} --empty`",
				JACO_VALUES("node", node, "name", record->name, "service",
					    service->name));
	}
}
