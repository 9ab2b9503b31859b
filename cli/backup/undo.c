/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/undo.h"

#include <stdio.h>

#include "cli/backup/restore_database.h"
#include "cli/command/deployment_view.h"
#include "cli/follow/revision.h"
#include "cli/follow/wait.h"
#include "cli/volume/operation.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/operation.h"

/* The backup of @part, or with NULL the only one; NULL if there is none. */
static const struct jaco_backup *undo_find_backup(const struct jaco_manifest *manifest,
						  const char *part)
{
	const struct jaco_backup *found = NULL;

	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *job = &manifest->services[i];

		if (!job->backup || !jaco_str_starts(job->name, JACO_BACKUP_JOB) ||
		    (part && !jaco_str_eq(job->backup->part, part)))
			continue;
		if (found)
			return NULL;
		found = job->backup;
	}
	return found;
}

/* Complete @req.  Returns 0 if it is not for kept data.  A log outlives the kept volume and the
 * cluster's record, but the storage has a record only of the deployment's own restores.  A binary
 * log is less exact than the kept volume. */
static int undo_find_part(struct cli *cli, struct wire_operation_submit *req, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct jaco_manifest *manifest;
	const struct jaco_backup *backup;
	const struct wire_operation *last;
	struct wire_deployment record;

	if (!revision_current(cli, req->deployment, true, &record))
		return 0;
	if (revision_read(cli, record.name, record.revision, NULL, &manifest, err) < 0 ||
	    deployment_view_open(cli, &view, record.name, err) < 0)
		return jaco_err_pass(err);
	backup = undo_find_backup(manifest, req->part);
	if (!backup)
		return req->part != NULL;
	req->part = backup->part;
	last = jaco_operation_find_undoable(&view, &record, req->part, NULL, &cli->arena);
	return !backup->log_ms ||
	       (last && (last->kind != JACO_OPERATION_RESTORE || last->backup_of ||
			 last->database || backup->is_binary_log));
}

/* Its owner may believe that the node can be switched off. */
static void undo_warn_cordoned(struct cli *cli, const char *host)
{
	static const char *const prefixes[] = {"/node/", NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_err ignored = JACO_ERR_INIT;
	const struct wire_node *node;

	if (cli_view(cli, &view, prefixes, &ignored) < 0)
		return;
	node = jaco_keys_find_node(&view, host);
	if (node && node->intent != JACO_NODE_INTENT_ACTIVE)
		fprintf(stderr,
			"warning: the data is back on %s, which is cordoned. Before you switch it "
			"off, run: jaco node drain %s\n",
			host, host);
}

int undo_run(struct cli *cli, const char *ref, int64_t ms, struct wire_operation *out,
	     struct jaco_err *err)
{
	struct wire_operation_submit req = {.kind = JACO_OPERATION_UNDO};
	struct wire_deployment record;
	int rc = cli_split_ref(cli, ref, &req.deployment, &req.part, err);

	if (rc >= 0)
		rc = undo_find_part(cli, &req, err);
	if (rc <= 0)
		return rc;
	rc = operation_submit(cli, &req, out, err);
	if (rc < 0)
		return rc == -JACO_PATH_NOT_FOUND ? operation_hint_return(err) : rc;
	if (cli_opt(cli, "detach")) {
		operation_say_detached(cli, out);
		return 1;
	}
	if (operation_finish(cli, out, err) < 0)
		return jaco_err_pass(err);
	if (out->database)
		restore_database_explain_copies(cli, out);
	if (revision_current(cli, req.deployment, true, &record) && !record.stopped &&
	    wait_converged(cli, req.deployment, NULL, ms, err) < 0)
		return jaco_err_pass(err);
	operation_await_guests(cli, out, ms);
	if (out->switched && !out->database)
		undo_warn_cordoned(cli, out->node);
	return 1;
}
