/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/drill.h"

#include <string.h>

#include "daemons/runtimed/backup/load.h"
#include "daemons/runtimed/prepare/files.h"
#include "daemons/runtimed/prepare/namespace.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

struct drill {
	struct load *load;
	char found[FILES_PATH_BYTES]; /* the file from which the job prints what the check found */
	drill_done_fn *done;
	void *ctx;
};

void drill_end(struct drill *drill)
{
	if (drill)
		load_end(drill->load);
	jaco_free(drill);
}

static void drill_on_loaded(void *ctx, const char *problem, const char *found)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct drill *drill = ctx;

	if (!*problem && jaco_fs_replace(drill->found, found, strlen(found), 0644, &err) < 0)
		problem = err.text;
	drill->done(drill->ctx, problem);
	drill_end(drill);
}

void drill_check(struct drill *drill)
{
	if (drill)
		load_check(drill->load);
}

struct drill *drill_begin(const struct slot *job, int take_fd, bool is_replay, drill_done_fn *done,
			  void *ctx)
{
	const struct jaco_backup *backup = job->service->backup;
	struct drill *drill = jaco_alloc(sizeof(*drill));
	char dir[FILES_DIR_BYTES];

	files_dir(job, dir);
	(void)jaco_str_format(drill->found, sizeof(drill->found), "%s/%s", dir,
			      is_replay ? "replayed" : "found");
	drill->done = done;
	drill->ctx = ctx;
	drill->load =
		load_begin(&(struct load_spec){.of = namespace_owner(job, backup->service),
					       .load = backup->load,
					       .check = backup->check,
					       .replay = is_replay ? backup->log_script : NULL},
			   take_fd, drill_on_loaded, drill);
	return drill;
}
