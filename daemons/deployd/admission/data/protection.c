/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/protection.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/advice.h"
#include "libjaco/model/manifest/load/load.h"
#include "libjaco/model/recipe/initial.h"
#include "libjaco/model/standby_kind.h"
#include "libjaco/rules/loss.h"
#include "libjaco/status/report/protection.h"

static void protection_add(struct apply *apply, const struct jaco_service *service,
			   const char *message, const char *remedy)
{
	struct jaco_arena *arena = apply->arena;

	jaco_findings_warn(&apply->findings, service->pos,
			   jaco_arena_printf(arena, "services.%s.standby", service->name), remedy,
			   "%s", message);
}

/* The command line prints only the findings with this detail after a rollback. */
static void protection_check_rollback(struct apply *apply, const struct jaco_service *service)
{
	const struct jaco_service *before =
		jaco_manifest_service(apply->old_manifest, service->name);

	if (!before || !before->standby || service->standby_of)
		return;
	jaco_findings_add(&apply->findings,
			  &(struct jaco_finding){
				  .severity = JACO_SEVERITY_WARNING,
				  .pos = service->pos,
				  .path = "services",
				  .message = "that revision has no standby, so the rollback "
					     "deletes the second copy of the data",
				  .remedy = "to make a new one, apply files with standby: true",
				  .detail_key = JACO_DETAIL_DATABASE,
				  .detail_value = service->name});
}

static bool protection_decodes_wal(const struct jaco_service *service)
{
	for (size_t i = 0; i < service->command.n; i++)
		if (strstr(service->command.items[i], "wal_level=logical"))
			return !JACO_STANDBY_COPIES_FILES(service->standby);
	return false;
}

static size_t protection_count_others(const struct apply *apply)
{
	size_t n = 0;

	JACO_VIEW_FOREACH_RECORD(apply->facts->view, "/deployment/", wire_deployment, other) {
		if (other->deleting || jaco_str_eq(other->name, apply->manifest->deployment))
			continue;
		for (size_t i = 0; i < other->services.n; i++)
			n += other->services.v[i].standby != NULL;
	}
	return n;
}

static void protection_check_standby(struct apply *apply, const struct jaco_service *service,
				     size_t n_earlier)
{
	size_t n_members = jaco_view_count(apply->facts->view, "/node/");
	size_t room = n_members * JACO_LOSS_STANDBYS_MAX / 2;

	if (jaco_loss_can_fence(n_members))
		protection_add(apply, service,
			       "on two servers, the loss of the other one can stop this service, "
			       "since it runs only with a majority",
			       "add a third server with `jaco server add root@HOST`");
	if (n_members > 1 && protection_count_others(apply) + n_earlier >= room)
		protection_add(apply, service,
			       jaco_arena_printf(apply->arena,
						 "it may get no standby: %zu fit on %zu servers",
						 room, n_members),
			       "add a server, or remove other standbys");
	if (protection_decodes_wal(service))
		protection_add(apply, service,
			       "a takeover drops the logical replication slots of this database",
			       "create them again afterwards, and resynchronize their consumers");
}

/* A user who adds backup: to change a schedule does not mean to lose the rest. */
int protection_check_default(struct apply *apply, struct jaco_err *err)
{
	const struct jaco_yaml_node *backup = jaco_yaml_get(apply->files.jaco_tree, "backup");

	if (!apply->cause->is_by_user || !backup || backup->kind != JACO_YAML_MAP ||
	    jaco_yaml_get(apply->files.jaco_tree, "protect") ||
	    !jaco_load_has_default(apply->old_files.jaco_tree, apply->old_files.compose_tree))
		return 0;
	jaco_findings_error(&apply->findings, JACO_VALIDATION_FAILED, backup->pos, "backup",
			    "add protect: true to keep it, or protect: false to end it",
			    "this key would end the protection that the deployment has by default");
	return jaco_findings_to_err(&apply->findings, err);
}

void protection_warn(struct apply *apply)
{
	size_t n = 0;

	for (size_t i = 0; i < apply->manifest->n_services; i++) {
		const struct jaco_service *service = &apply->manifest->services[i];

		if (apply->cause->restored && apply->old_manifest)
			protection_check_rollback(apply, service);
		if (service->standby)
			protection_check_standby(apply, service, n++);
	}
}

/* The rows are copied, since the answer outlives the facts. */
void protection_describe(const struct apply *apply, struct wire_applied *plan)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	const struct jaco_view *view = apply->facts->view;
	struct wire_deployment record = *apply->after;
	struct jaco_protection rows = {
		.manifest = apply->manifest,
		.now_ms = (int64_t)apply->facts->now_ms,
		.is_plan = true,
		.has_storage = jaco_keys_find_deployment(view, JACO_BACKUP_DEPLOYMENT) != NULL};
	struct wire_protection_row row;

	if (!apply->manifest->is_protected)
		return;
	record.created = apply->old.created;
	rows.copies = jaco_copies_read(view, &record, apply->arena);
	jaco_protection_list(&rows);
	for (size_t i = 0; i < rows.n && i < JACO_PIECES_MAX; i++)
		if (jaco_pack(&packed, &wire_protection_row_desc, &rows.v[i], NULL) >= 0 &&
		    packed.n <= PROTECTION_BYTES &&
		    jaco_copy_msg(&wire_protection_row_desc, &rows.v[i], apply->arena, &row,
				  NULL) >= 0)
			*JACO_ARENA_APPEND(apply->arena, plan->protection.v, plan->protection.n) =
				row;
}
