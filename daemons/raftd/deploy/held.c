/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/deploy/held.h"

#include "daemons/raftd/store/read.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/holder.h"

/* The engine name or the path that @mount reads; NULL if it is neither. */
static const char *held_mount_data(const struct jaco_mount *mount)
{
	return mount->type == JACO_MOUNT_BIND ? mount->source : mount->engine_name;
}

static bool held_is_mounted(const struct jaco_manifest *manifest, const char *data)
{
	for (size_t i = 0; manifest && i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++)
			if (jaco_str_eq(held_mount_data(&manifest->services[i].mounts[k]), data))
				return true;
	return false;
}

static int held_refuse(const char *service, const char *data, struct jaco_holder holder,
		       struct jaco_err *err)
{
	jaco_err_set(err, JACO_CONFLICT, "service %s cannot mount %.200s: %s %s/%s", service, data,
		     holder.kind == JACO_HOLDER_STANDBY ? "it is the standby of"
							: "a restore or move is filling it for",
		     holder.deployment, holder.part);
	jaco_err_detail(err, "hint",
			"give the service a volume of its own. To copy data into it, see "
			"jaco-backup(1)");
	return jaco_err_pass(err);
}

/* A deployment keeps the data that it has switched to, even while the holder's record remains. */
static int held_check_record(const struct jaco_desc *desc, const void *record,
			     const struct jaco_manifest *manifest, const struct jaco_manifest *old,
			     struct jaco_err *err)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const char *data = held_mount_data(&manifest->services[i].mounts[k]);
			struct jaco_holder holder;

			if (!data)
				continue;
			holder = jaco_holder_of(desc, record, data);
			if (holder.kind != JACO_HOLDER_NONE &&
			    !(jaco_str_eq(holder.deployment, manifest->deployment) &&
			      held_is_mounted(old, data)))
				return held_refuse(manifest->services[i].name, data, holder, err);
		}
	return 0;
}

static int held_check_records(struct raftd *raftd, struct jaco_arena *arena, const char *prefix,
			      const struct jaco_desc *desc, const struct jaco_manifest *manifest,
			      const struct jaco_manifest *old, struct jaco_err *err)
{
	void *record = jaco_arena_alloc(arena, desc->size);
	char key[JACO_KEY_MAX + 1] = "";
	int rc;

	while ((rc = store_next(&raftd->node.store, prefix, key, desc, arena, record, NULL, err)) >
	       0)
		if (held_check_record(desc, record, manifest, old, err) < 0)
			return jaco_err_pass(err);
	return rc;
}

int held_check(struct raftd *raftd, struct jaco_arena *arena, const struct jaco_manifest *manifest,
	       const struct jaco_manifest *old, struct jaco_err *err)
{
	if (held_check_records(raftd, arena, "/standby/", &wire_standby_desc, manifest, old, err) <
	    0)
		return jaco_err_pass(err);
	return held_check_records(raftd, arena, "/operation/", &wire_operation_desc, manifest, old,
				  err);
}
