/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/logging.h"

#include "libjaco/model/manifest/advice.h"
#include "libjaco/rules/gate.h"

#define FEATURE "point_in_time of MariaDB or MySQL"

/* Without a storage, protect would slow commits down for nothing. */
void logging_allow(struct apply *apply)
{
	struct documents *files = &apply->files;
	bool is_useful = apply->facts->has_storage ||
			 jaco_yaml_get(jaco_yaml_get(files->jaco_tree, "backup"), "point_in_time");
	bool may_begin = (apply->cause->is_by_user && is_useful) || files->has_binary_log;

	files->has_binary_log =
		apply->old_files.has_binary_log ||
		(may_begin && jaco_gate_require(apply->facts->view, FEATURE, NULL) == 0);
}

/* Other files are stored without the key. */
int logging_settle(struct apply *apply, struct jaco_err *err)
{
	bool is_used = false;

	for (size_t i = 0; i < apply->manifest->n_services; i++) {
		const struct jaco_backup *backup = apply->manifest->services[i].backup;

		is_used |= apply->manifest->services[i].has_binary_log;
		if (backup && backup->log_obstacle && !backup->is_log_optional &&
		    jaco_gate_require(apply->facts->view, FEATURE, err) < 0)
			return jaco_err_pass(err);
	}
	apply->files.has_binary_log = is_used;
	return 0;
}

void logging_warn(struct apply *apply)
{
	for (size_t i = 0; apply->old_manifest && i < apply->manifest->n_services; i++) {
		const struct jaco_service *now = &apply->manifest->services[i];
		const struct jaco_service *old =
			jaco_manifest_service(apply->old_manifest, now->name);

		if (now->has_binary_log && old && !old->has_binary_log)
			jaco_advice_add(
				&apply->findings, now->pos,
				jaco_arena_printf(apply->arena, "services.%s", now->name),
				"to keep only its dumps, write point_in_time: false under backup:",
				"it restarts once to save its log for point_in_time, if its "
				"version and options allow that. Commits of MariaDB then wait for "
				"a second write to disk");
	}
}
