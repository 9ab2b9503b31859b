/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/restore_aside.h"

#include "cli/backup/clone.h"
#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "cli/volume/operation.h"
#include "libjaco/base/str.h"

/* restore_check_volumes() for the same part of the deployment @name. */
static int restore_check_target(struct cli *cli, const struct restore *restore, const char *name,
				struct jaco_err *err)
{
	struct backup_part part = {.deployment = name, .name = restore->part->name};
	struct restore target = {.part = &part, .backup = restore->backup};
	struct wire_deployment record;

	if (!revision_current(cli, name, true, &record))
		return 0; /* deployd reports that */
	if (revision_read(cli, name, record.revision, NULL, &target.manifest, err) < 0)
		return jaco_err_pass(err);
	if (restore->backup->kind == JACO_BACKUP_DUMP) {
		target.service = jaco_manifest_service(target.manifest, restore->backup->service);
		if (!target.service)
			return jaco_err_set(err, JACO_UNKNOWN_SERVICE, "%s has no service %s", name,
					    restore->backup->service);
	}
	return restore_check_volumes(cli, &target, err);
}

/* The deployment @name exists: an earlier copy, or one such as staging that has the same parts. */
static int restore_confirm_refresh(struct cli *cli, const struct restore *restores, size_t n,
				   const char *name, struct jaco_err *err)
{
	const struct backup_part *part = restores->part;
	const char *targets = "";
	int rc;

	if (jaco_str_eq(name, part->deployment) || cli_opt(cli, "node"))
		return jaco_err_set(err, JACO_CONFLICT,
				    "deployment %s already exists. Choose another name, or leave "
				    "out %s",
				    name, cli_opt(cli, "node") ? "--node" : "--as");
	for (size_t i = 0; i < n; i++) {
		if (restore_check_target(cli, &restores[i], name, err) < 0)
			return jaco_err_pass(err);
		targets = jaco_arena_printf(&cli->arena, "%s%s%s/%s", targets, i ? ", " : "", name,
					    restores[i].part->name);
	}
	rc = restore_confirm(cli,
			     jaco_arena_printf(&cli->arena,
					       "Deployment %s exists. The backup of %s%s%s "
					       "replaces the data of %s, which is kept aside. "
					       "Continue?",
					       name, part->deployment, n > 1 ? "" : "/",
					       n > 1 ? "" : part->name, targets),
			     err);
	return JACO_MIN(rc, 0);
}

/* Returns 1 if a command that was killed has submitted all of @restores. */
static int restore_is_running(struct cli *cli, const struct restore *restores, size_t n,
			      const char *name, struct jaco_err *err)
{
	for (size_t i = 0; i < n; i++) {
		const struct backup_part *part = restores[i].part;
		struct wire_operation running;
		int rc = operation_find_pending(cli, JACO_OPERATION_RESTORE, name, part->name,
						&running, err);

		if (rc <= 0 || !jaco_str_eq(running.backup_of, part->deployment))
			return JACO_MIN(rc, 0);
	}
	return 1;
}

static int restore_create_clone(struct cli *cli, const struct restore *restores, size_t n,
				const char *name, struct jaco_err *err)
{
	struct clone_part *parts = jaco_arena_alloc_n(&cli->arena, n, sizeof(*parts));
	struct clone clone = {.name = name,
			      .revision = &restores->revision,
			      .manifest = restores->manifest,
			      .parts = parts,
			      .n_parts = n};

	if (n == 1 && !restores->service)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "no service uses %s/%s",
				    restores->part->deployment, restores->part->name);
	for (size_t i = 0; i < n; i++) {
		const struct restore *one = &restores[i];

		parts[i] = (struct clone_part){
			.service = one->service ? one->service->name : NULL,
			.volume = one->backup->kind == JACO_BACKUP_VOLUME ? one->part->name : NULL,
			.path = one->backup->path,
			.target = one->target};
	}
	if (clone_check(cli, name, err) < 0 || clone_create(cli, &clone, err) < 0)
		return jaco_err_pass(err);
	if (n > 1)
		out_say(cli,
			"%s is a copy of %s without routes, ports, jobs and backups. Its services "
			"reach only each other",
			name, restores->part->deployment);
	return 1;
}

int restore_aside_prepare(struct cli *cli, struct restore *restores, size_t n, const char *name,
			  struct jaco_err *err)
{
	int rc = restore_is_running(cli, restores, n, name, err);
	bool is_fresh;

	if (rc < 0)
		return rc;
	if (rc == 0 && revision_find(cli, name, true, NULL, NULL) != 0)
		return restore_confirm_refresh(cli, restores, n, name, err);
	is_fresh = rc == 0 || clone_is_unused(cli, name);
	for (struct restore *one = restores; one < restores + n; one++) {
		one->is_fresh = is_fresh;
		if (one->backup->path && !one->target) /* it mounts a parent, or a subdirectory */
			one->target = jaco_arena_printf(&cli->arena, "/backup/%s", one->part->name);
	}
	return rc ? 0 : restore_create_clone(cli, restores, n, name, err);
}
