/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/deploy/held.h"

#include "daemons/raftd/store/read.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/holder.h"
#include "libjaco/model/manifest/pieces.h"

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
			const char *data = jaco_pieces_place(&manifest->services[i].mounts[k]);
			struct jaco_holder holder;

			if (!data)
				continue;
			holder = jaco_holder_of(desc, record, data);
			if (holder.kind != JACO_HOLDER_NONE &&
			    !(jaco_str_eq(holder.deployment, manifest->deployment) &&
			      jaco_pieces_access_by_any(old, data)))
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
