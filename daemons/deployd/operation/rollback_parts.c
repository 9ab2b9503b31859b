/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/operation/rollback_parts.h"

#include <inttypes.h>

#include "daemons/deployd/admission/data/update.h"
#include "daemons/deployd/deploy/redeploy.h"
#include "libjaco/api/secret.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/rules/migrated.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/pins.h"

#define PARTS_MAX 64 /* rollback_plan.parts */

/* What has happened to the data since the end of the target revision. */
struct history {
	const struct api_facts *facts;
	const struct wire_deployment *now;
	const struct jaco_manifest *manifest; /* of @now */
	uint64_t target;
	const struct jaco_manifest *then; /* of that */
	struct wire_strs parts;
	bool has_release; /* one has run on the data in use */
	const struct wire_revision
		*left; /* the rollback with data that left the target's; or NULL */
};

static const struct wire_revision *history_find(const struct history *history, uint64_t number)
{
	return deploy_find_revision(history->facts, history->now->name, number);
}

static void history_add(struct history *history, const struct wire_strs *parts)
{
	for (size_t i = 0; i < parts->n; i++)
		if (update_find_backup(history->manifest, parts->v[i]))
			wire_strs_add(&history->parts, parts->v[i], history->facts->arena);
}

/* A part can still fail after the revision, if its node is lost just then. */
static bool history_is_complete(const struct history *history, const struct wire_revision *rollback)
{
	const char *all = jaco_keys_operation(history->facts->arena, "");

	JACO_VIEW_FOREACH_RECORD(history->facts->view, all, wire_operation, one)
		if (one->group == rollback->group && !one->switched)
			return false;
	return true;
}

/* Such a release, as after a failed rollback, converts nothing that the target had not. */
static bool history_has_same_images(const struct history *history, const struct wire_revision *one)
{
	const struct jaco_manifest *manifest = secret_read_revision(
		history->facts->seal_key, one, history->facts->arena, &JACO_ERR_INIT);

	for (size_t i = 0; manifest && i < manifest->n_services; i++) {
		const struct jaco_service *now = &manifest->services[i];
		const struct jaco_service *then = jaco_manifest_service(history->then, now->name);

		if (then && !now->job && !jaco_str_eq(then->image, now->image))
			return false;
	}
	return manifest && jaco_pins_have_same_updates(one, history_find(history, history->target));
}

/* Follow the data back.  A rollback with data continues that of an earlier revision, so the
 * releases between these two have not touched it. */
static void history_read_revisions(struct history *history)
{
	for (uint64_t n = history->now->revision; n > history->target; n--) {
		const struct wire_revision *one = history_find(history, n);

		if (!one || one->release)
			continue;
		if (one->data_of >= history->target && history_is_complete(history, one)) {
			n = one->data_of + 1;
			continue;
		}
		history->has_release = true;
		if (one->data_of || (one->converts.n > 0 && !history_has_same_images(history, one)))
			history_add(history, &one->converts);
		if (one->data_of && one->data_of < history->target) {
			history->left = one;
			return;
		}
	}
}

/* A release can migrate without a new image.  Files count only if a node has seen them change. */
static void history_read_migrations(struct history *history)
{
	for (size_t i = 0; i < history->manifest->n_services; i++) {
		const struct jaco_service *service = &history->manifest->services[i];
		struct jaco_migrated found = jaco_migrated_read(history->facts->view, history->now,
								service->name, history->target);

		if (found.is_found && !service->job)
			update_add_parts(history->manifest, service, found.change != NULL,
					 &history->parts, history->facts->arena);
	}
}

/* Forget the rollback that left the target's data, if a release had converted that by then. */
static void history_check_left(struct history *history)
{
	const struct wire_revision *left = history->left;

	for (uint64_t n = history->target + 1; left && n < left->number; n++) {
		const struct wire_revision *one = history_find(history, n);

		if (one && one->converts.n > 0) {
			history_add(history, &one->converts);
			history->left = NULL;
		}
	}
}

/* 0: it is no longer known. */
static uint64_t history_find_time(const struct history *history)
{
	const struct wire_revision *next =
		history->left ? history->left : history_find(history, history->target + 1);

	if (next)
		return next->time;
	return history->target == history->now->previous ? history->now->previous_ended : 0;
}

static bool history_has_kept(const struct history *history, const char *part)
{
	const struct wire_operation *last = jaco_operation_find_undoable(
		history->facts->view, history->now, part, NULL, history->facts->arena);

	return history->left && last && last->group == history->left->group && last->from_node;
}

/* The load of a dump replaces the files of its database, so they are no part of their own. */
static bool history_is_loaded(const struct history *history, const struct jaco_backup *files)
{
	for (size_t i = 0; files->kind == JACO_BACKUP_VOLUME && i < history->parts.n; i++) {
		const struct jaco_backup *dump =
			update_find_backup(history->manifest, history->parts.v[i]);
		const struct jaco_service *service =
			dump->kind == JACO_BACKUP_DUMP
				? jaco_manifest_service(history->manifest, dump->service)
				: NULL;

		for (size_t k = 0; service && k < service->n_mounts; k++)
			if (jaco_mounts_role(service, &service->mounts[k]) == JACO_MOUNTS_DATA &&
			    jaco_str_eq(service->mounts[k].source,
					files->path ? files->path : files->part))
				return true;
	}
	return false;
}

static int history_refuse_nothing(const struct history *history, struct jaco_err *err)
{
	const char *name = history->now->name;

	jaco_err_set(err, JACO_VALIDATION_FAILED,
		     "no release of %s after revision %" PRIu64
		     " has converted data that has backups",
		     name, history->target);
	jaco_err_detail(err, "hint",
			"roll back without --with-data, or add --to N for an earlier revision of "
			"jaco history %s",
			name);
	return jaco_err_pass(err);
}

/* The switches follow the rollback, so its files must have the same parts. */
static int history_list_parts(const struct history *history, struct wire_rollback_plan *out,
			      struct jaco_err *err)
{
	for (size_t i = 0; i < history->parts.n; i++) {
		const char *name = history->parts.v[i];
		const struct jaco_backup *backup = update_find_backup(history->manifest, name);

		if (!update_find_backup(history->then, name) || history_is_loaded(history, backup))
			continue;
		if (out->parts.n == PARTS_MAX)
			return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
					    "at most %d parts can return together", PARTS_MAX);
		*JACO_ARENA_APPEND(history->facts->arena, out->parts.v, out->parts.n) =
			(struct wire_rollback_part){.name = name,
						    .kept = history_has_kept(history, name)};
	}
	return out->parts.n > 0 ? 0 : history_refuse_nothing(history, err);
}

/* After a rollback, the data follows the code instead of both going further back.  But one that has
 * brought an update back is that update again. */
static uint64_t rollback_parts_find_restored(const struct api_facts *facts,
					     const struct wire_deployment *now)
{
	const struct wire_revision *release =
		deploy_find_revision(facts, now->name, now->release ? now->release : now->revision);

	if (release && release->data_of)
		return release->data_of;
	return release && release->converts.n > 0 ? 0 : now->restores;
}

int rollback_parts_plan(const struct api_facts *facts, const struct wire_deployment *now,
			uint64_t to, struct wire_revision *out_target,
			struct wire_rollback_plan *out, struct jaco_err *err)
{
	struct wire_rollback req = {.deployment = now->name,
				    .to = to ? to : rollback_parts_find_restored(facts, now)};
	struct history history = {facts, now, deploy_read_manifest(facts, now, err)};
	struct wire_rolled_back choice = {.has = 0};

	if (!history.manifest ||
	    redeploy_read_rollback_target(facts, &req, out_target, &choice, err) < 0)
		return jaco_err_pass(err);
	*out = (struct wire_rollback_plan){.revision = choice.revision, .current = now->revision};
	history.target = out_target->number;
	history.then = secret_read_revision(facts->seal_key, out_target, facts->arena, err);
	if (!history.then)
		return jaco_err_pass(err);
	history_read_revisions(&history);
	if (!history.has_release)
		return 0;
	history_check_left(&history);
	if (!history.left)
		history_read_migrations(&history);
	out->time = history_find_time(&history);
	if (!out->time)
		return deploy_refuse_revision(now->name, history.target + 1, err);
	return history_list_parts(&history, out, err);
}
