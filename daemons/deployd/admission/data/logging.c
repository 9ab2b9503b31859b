/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/logging.h"

#include "libjaco/model/manifest/advice.h"
#include "libjaco/rules/gate.h"

#define FEATURE "the binary log of MariaDB or MySQL"

void logging_allow(struct apply *apply)
{
	struct documents *files = &apply->files;
	bool may_begin = apply->cause->is_by_user || files->has_binary_log;

	apply->is_log_tried = !apply->old_files.has_binary_log && !files->has_binary_log;
	files->has_binary_log =
		apply->old_files.has_binary_log ||
		(may_begin && jaco_gate_require(apply->facts->view, FEATURE, NULL) == 0);
}

/* Without a storage or a standby, protect would slow commits down for nothing. */
bool logging_withdraw(struct apply *apply)
{
	bool is_used = false;

	if (!apply->is_log_tried || apply->facts->has_storage ||
	    jaco_yaml_get(jaco_yaml_get(apply->files.jaco_tree, "backup"), "point_in_time"))
		return false;
	for (size_t i = 0; i < apply->manifest->n_services; i++) {
		const struct jaco_service *service = &apply->manifest->services[i];

		if (service->standby && service->standby->tail)
			return false;
		is_used |= service->has_binary_log;
	}
	apply->files.has_binary_log = false;
	return is_used;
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

static bool logging_has_tail(const struct jaco_service *service)
{
	return service->standby && service->standby->tail;
}

static void logging_warn_service(struct apply *apply, const struct jaco_service *old,
				 const struct jaco_service *now)
{
	const char *path = jaco_arena_printf(apply->arena, "services.%s", now->name);

	if (logging_has_tail(now) && !logging_has_tail(old))
		jaco_advice_add(
			&apply->findings, now->pos, path,
			old->has_binary_log ? "to copy only its files, write standby: copy"
					    : "to keep it as it is, write standby: copy, and "
					      "point_in_time: false under backup:",
			jaco_arena_printf(apply->arena,
					  "%s commits then wait for its standby, and take 2 to 5 "
					  "times as long. A takeover loses none of them, if its "
					  "version and options allow that",
					  old->has_binary_log ? "its" : "it restarts once. Its"));
	else if (logging_has_tail(old) && now->standby && now->standby->obstacle)
		jaco_advice_add(&apply->findings, now->pos, path, NULL,
				jaco_arena_printf(apply->arena,
						  "its commits no longer wait for its standby, so "
						  "a takeover can lose rows: %s",
						  now->standby->obstacle));
	else if (now->has_binary_log && !old->has_binary_log)
		jaco_advice_add(&apply->findings, now->pos, path,
				"to keep only its dumps, write point_in_time: false under backup:",
				"it restarts once to save its log for point_in_time, if its "
				"version and options allow that. Commits of MariaDB then wait for "
				"a second write to disk");
}

void logging_warn(struct apply *apply)
{
	for (size_t i = 0; apply->old_manifest && i < apply->manifest->n_services; i++) {
		const struct jaco_service *now = &apply->manifest->services[i];
		const struct jaco_service *old =
			jaco_manifest_service(apply->old_manifest, now->name);

		if (old)
			logging_warn_service(apply, old, now);
	}
}
