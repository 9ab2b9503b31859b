/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/browse.h"

#include <limits.h>
#include <unistd.h>

#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/log.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/proc.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/recipe/recipe.h"

#define PROGRAM     "jaco-files"
#define PROGRAM_MAX (64u << 20)
#define PUT         "browse-put"
#define READ        "browse-read"

static bool browse_is_plain(const char *path)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *whole = jaco_arena_printf(&arena, "/%s", path);

	return jaco_str_eq(path, ".") ||
	       (*path && !strchr(path, '\n') &&
		jaco_str_eq(whole, jaco_compose_clean_path(&arena, whole)));
}

/* The database server that writes the files of @backup; or NULL. */
static const char *browse_find_server(struct runtimed *rt, const char *deployment,
				      const struct jaco_backup *backup)
{
	const struct spec *spec =
		spec_get(&rt->specs, rt->view, deployment,
			 jaco_keys_find_deployment(rt->view, deployment)->revision);

	for (size_t i = 0; spec && spec->manifest && i < spec->manifest->n_services; i++) {
		const struct jaco_service *service = &spec->manifest->services[i];
		const struct jaco_recipe *recipe = service->job ? NULL : jaco_recipe_find(service);

		for (size_t k = 0; recipe && !recipe->is_sqlite && k < service->n_mounts; k++)
			if (jaco_mounts_role(service, &service->mounts[k]) == JACO_MOUNTS_DATA &&
			    !jaco_mounts_is_outside_dump(service, &service->mounts[k]) &&
			    jaco_str_eq(service->mounts[k].source,
					backup->path ? backup->path : backup->part))
				return service->name;
	}
	return NULL;
}

int browse_check(struct runtimed *rt, const struct wire_backup_open *req, struct jaco_err *err)
{
	const struct jaco_backup *backup;
	const char *server;

	if ((req->files || req->put) && (!req->path || !req->snapshot))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "name a path and a snapshot");
	if (!req->path)
		return 0;
	if (req->volume || req->create || req->confirm || req->images || req->spans ||
	    req->restores || (req->files && req->put))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "path: the request asks for two things");
	if (!browse_is_plain(req->path))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "path: it must be relative, without . and ..");
	backup = once_find_backup(rt, req->deployment, req->part);
	if (req->put && (!backup || backup->kind != JACO_BACKUP_VOLUME))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s/%s is not backed up as files",
				    req->deployment, req->part);
	server = req->put ? browse_find_server(rt, req->deployment, backup) : NULL;
	if (server)
		return jaco_err_set(
			err, JACO_CONFLICT,
			"single files would damage the database of %s/%s. Download them "
			"with --output FILE, or restore all of it without --path",
			req->deployment, server);
	return 0;
}

struct jaco_strings browse_make_command(const struct wire_backup_open *req,
					struct jaco_arena *arena)
{
	struct jaco_strings command = {.n = 0};

	jaco_strings_add(arena, &command,
			 req->put        ? PUT
			 : req->files    ? "browse-list"
			 : req->snapshot ? READ
					 : "browse-versions");
	jaco_strings_add(arena, &command,
			 jaco_arena_printf(arena, "%s/%s", req->deployment, req->part));
	jaco_strings_add(arena, &command, req->path);
	if (req->snapshot)
		jaco_strings_add(arena, &command, req->snapshot);
	if (req->put)
		jaco_strings_add(arena, &command, req->replace ? "replace" : "put");
	return command;
}

/* The program is installed beside runtimed. */
void browse_install_program(const struct jaco_service *job, const char *dir)
{
	jaco_auto(jaco_buf) struct jaco_buf program = JACO_BUF_INIT;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *action = job->command.n > 0 ? job->command.items[0] : "";
	bool is_scanner = job->backup->is_binary_log &&
			  (jaco_str_eq(action, "log-stage") || jaco_str_eq(action, "log-fetch"));
	char to[PATH_MAX];
	struct jaco_err err = JACO_ERR_INIT;

	if (job->backup->is_drill
		    ? job->backup->kind == JACO_BACKUP_STATE
		    : !is_scanner && !jaco_str_eq(action, PUT) && !jaco_str_eq(action, READ))
		return;
	(void)jaco_str_format(to, sizeof(to), "%s/" PROGRAM, dir);
	if (jaco_fs_read(jaco_proc_find_sibling(PROGRAM, &arena), PROGRAM_MAX, &program, &err) <
		    0 ||
	    jaco_fs_replace_cache(to, program.data, program.n, 0644, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_INFO, "cannot give a backup job " PROGRAM, &err,
				 KV_STR(service, job->name));
}
