/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/reconcile/expected.h"

#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>

#include "daemons/runtimed/reconcile/outcome.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/expected.h"
#include "libjaco/wire/records.h"

#define RETRY_MS 5000 /* somebody may copy the data back by hand */

/* The entry for the mount at @index, and its part; NULL if that data is not expected. */
static const struct wire_expected_data *expected_of_mount(const struct slot *slot, size_t index,
							  struct jaco_expected *out)
{
	const struct jaco_view *view = slot->rt->view;
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(view, slot->deployment);
	const struct jaco_mount *mount = &slot->service->mounts[index];
	const char *name = mount->type == JACO_MOUNT_BIND ? mount->source : mount->engine_name;
	const struct wire_expected_data *entry = NULL;

	for (size_t at = 0; name && !entry && jaco_expected_next(view, deployment, &at, out);)
		entry = jaco_expected_entry(out, name);
	return entry;
}

/* A saved view may be older than the first backup, or than a restore of the cluster's state. */
static bool expected_is_unknown(const struct slot *slot)
{
	const struct jaco_view *view = slot->rt->view;
	struct jaco_expected one;
	size_t at = 0;

	return !view->is_current && slot->service->is_stateful &&
	       jaco_expected_next(view, jaco_keys_find_deployment(view, slot->deployment), &at,
				  &one);
}

/* Has the service switched away from the volume that @slot waits for?  That is no longer expected,
 * but the slot must wait until it is replaced, or it would run on an empty volume meanwhile. */
static bool expected_is_superseded(const struct slot *slot)
{
	const char *name = slot->expected.missing;
	const struct wire_service *service = jaco_records_service(
		jaco_keys_find_deployment(slot->rt->view, slot->deployment), slot->service_name);

	return name[0] && name[0] != '/' && service && !wire_strs_has(&service->volumes, name);
}

/* One-off containers are exempt: a restore fills the data in one. */
void expected_add_facts(struct slot *slot, struct plan_facts *facts)
{
	struct slot_expected *state = &slot->expected;
	struct jaco_expected one;
	bool is_any = false;

	if (slot->has_container || slot->is_once || slot->intent != PLAN_RUN) {
		*state = (struct slot_expected){.is_found = false};
		return;
	}
	for (size_t i = 0; !state->is_found && !is_any && i < slot->service->n_mounts; i++)
		is_any = expected_of_mount(slot, i, &one) != NULL;
	facts->needs_data = is_any || expected_is_unknown(slot) || expected_is_superseded(slot);
	facts->missing_data = state->missing[0] ? state->missing : NULL;
	facts->data_retry_ms = state->retry_ms;
}

/* This daemon has its own /tmp and /dev, and may not enter every directory. */
bool expected_is_absent(const char *path)
{
	struct stat st;

	return !jaco_str_starts(path, "/tmp/") && !jaco_str_starts(path, "/var/tmp/") &&
	       !jaco_str_starts(path, "/dev/") && stat(path, &st) < 0 && errno == ENOENT;
}

static struct jaco_expected_found expected_probe_directory(const char *path)
{
	struct jaco_expected_found found = {JACO_FOUND_EMPTY};
	const struct dirent *file;
	struct stat st;
	DIR *dir;

	if (stat(path, &st) < 0) {
		found.what = expected_is_absent(path) ? JACO_FOUND_NOTHING : JACO_FOUND_UNKNOWN;
		return found;
	}
	dir = opendir(path);
	if (!dir) /* a file, or closed to others by its database */
		return (struct jaco_expected_found){JACO_FOUND_DATA};
	while (found.what == JACO_FOUND_EMPTY && (file = readdir(dir)))
		if (!jaco_str_eq(file->d_name, ".") && !jaco_str_eq(file->d_name, "..") &&
		    !jaco_str_eq(file->d_name, "lost+found"))
			found.what = JACO_FOUND_DATA;
	(void)closedir(dir);
	return found;
}

/* Judge the current mount, and pass on to the next.  False: the step has ended. */
static bool expected_judge(struct slot *slot, struct jaco_expected_found found)
{
	struct slot_expected *state = &slot->expected;
	struct jaco_expected one;
	const struct wire_expected_data *entry =
		slot->service && state->at < slot->service->n_mounts
			? expected_of_mount(slot, state->at, &one)
			: NULL;

	state->at++;
	if (!entry ||
	    jaco_expected_admits(&one, entry, slot->service_name, slot->rt->daemon->host, found))
		return true;
	(void)jaco_str_copy(state->missing, sizeof(state->missing), entry->name);
	state->retry_ms = runtimed_now(slot->rt) + RETRY_MS;
	outcome_good(slot);
	return false;
}

static void expected_on_volume(void *ctx, const char *name, const char *deployment,
			       int64_t created_ms, bool is_preview)
{
	((struct slot *)ctx)->expected.created_ms = created_ms;
}

static void expected_continue(struct slot *slot, engine_done_fn *on_inspected)
{
	struct slot_expected *state = &slot->expected;
	struct jaco_expected one;

	while (slot->service && state->at < slot->service->n_mounts) {
		const struct wire_expected_data *entry = expected_of_mount(slot, state->at, &one);

		if (!entry) {
			state->at++;
		} else if (entry->name[0] != '/') {
			state->created_ms = 0;
			slot->call = engine_volume_inspect(slot->rt->engine, slot->rt->cluster_id,
							   entry->name, expected_on_volume,
							   on_inspected, slot);
			return;
		} else if (!expected_judge(slot, expected_probe_directory(entry->name))) {
			return;
		}
	}
	if (expected_is_superseded(slot))
		state->retry_ms = runtimed_now(slot->rt) + RETRY_MS;
	else
		*state = (struct slot_expected){.is_found = slot->service != NULL};
	outcome_good(slot);
}

/* The engine is asked for each volume, since its last listing may be older than a removal. */
static void expected_on_inspected(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;
	struct jaco_expected_found found = {err ? JACO_FOUND_NOTHING : JACO_FOUND_DATA,
					    (uint64_t)slot->expected.created_ms};

	slot->call = NULL;
	if (err && err->code != JACO_PATH_NOT_FOUND)
		outcome_bad(slot, err);
	else if (expected_judge(slot, found))
		expected_continue(slot, expected_on_inspected);
}

void expected_find(struct slot *slot)
{
	slot->expected.at = 0;
	expected_continue(slot, expected_on_inspected);
}
