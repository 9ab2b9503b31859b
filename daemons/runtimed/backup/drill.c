/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/drill.h"

#include <string.h>

#include "daemons/runtimed/backup/backup.h"
#include "daemons/runtimed/backup/load.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/prepare/files.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"

struct drill {
	struct runtimed *rt;
	struct load *load;
	struct jaco_timer room;
	char dir[FILES_DIR_BYTES];
	const char *found; /* the file from which the job prints what the check found */
	drill_done_fn *done;
	void *ctx;
};

void drill_end(struct drill *drill)
{
	if (!drill)
		return;
	load_end(drill->load);
	jaco_timer_fini(&drill->room);
	jaco_free(drill);
}

/* Leave @text in the file @name for the job, unless that is NULL. */
static void drill_finish(struct drill *drill, const char *problem, const char *name,
			 const char *text)
{
	struct jaco_err err = JACO_ERR_INIT;
	char path[FILES_PATH_BYTES];

	(void)jaco_str_format(path, sizeof(path), "%s/%s", drill->dir, name ? name : "");
	if (name && jaco_fs_replace(path, text, strlen(text), 0644, &err) < 0)
		problem = err.text;
	drill->done(drill->ctx, problem);
	drill_end(drill);
}

static void drill_on_loaded(void *ctx, const char *problem, const char *found)
{
	struct drill *drill = ctx;

	drill_finish(drill, problem, *problem ? NULL : drill->found, found);
}

static void drill_on_room(struct jaco_timer *timer, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct drill *drill = ctx;

	if (disk_check_copy(drill->rt, NULL, 0, &err) < 0)
		drill_finish(drill, err.text, BACKUP_FULL, "");
	else
		jaco_timer_arm(timer, DISK_COPY_MS);
}

void drill_check(struct drill *drill)
{
	if (drill)
		load_check(drill->load);
}

struct drill *drill_begin(const struct slot *job, int take_fd, bool is_replay, drill_done_fn *done,
			  void *ctx)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct jaco_backup *backup = job->service->backup;
	const struct slot *of =
		once_find_service(job->rt, job->deployment, backup->service, &arena);
	struct drill *drill;

	if (!of) {
		jaco_fd_close(&take_fd);
		return NULL;
	}
	drill = jaco_alloc(sizeof(*drill));
	*drill = (struct drill){
		.rt = job->rt, .found = is_replay ? "replayed" : "found", .done = done, .ctx = ctx};
	files_dir(job, drill->dir);
	jaco_timer_init(job->rt->loop, &drill->room, drill_on_room, drill);
	jaco_timer_arm(&drill->room, DISK_COPY_MS);
	drill->load =
		load_begin(&(struct load_spec){.of = of,
					       .commands = backup,
					       .replay = is_replay ? backup->log_script : NULL},
			   take_fd, drill_on_loaded, drill);
	return drill;
}
