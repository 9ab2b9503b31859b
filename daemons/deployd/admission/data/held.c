/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/held.h"

#include "libjaco/base/str.h"
#include "libjaco/daemon/holder.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/wire/wire.h"

static int held_refuse(const char *service, const char *data, struct jaco_holder holder,
		       struct jaco_err *err)
{
	jaco_err_set(err, JACO_CONFLICT, "service %s cannot mount %.200s: %s %s/%s", service, data,
		     holder.kind == JACO_HOLDER_STANDBY ? "it is the standby of"
							: "a restore or move is filling it for",
		     holder.deployment, holder.part);
	jaco_err_detail(err, "hint",
			"give the service a volume of its own. To copy data into it, see "
			"jaco-data(7)");
	return jaco_err_pass(err);
}

/* Its node would remove the new data as well, until both nodes have confirmed the removal. */
static int held_refuse_retired(const struct jaco_view *view, const struct wire_standby *standby,
			       struct jaco_err *err)
{
	const char *node = jaco_liveness_is_lost(view, standby->from_node) ? standby->from_node
									   : standby->node;

	jaco_err_set(err, JACO_CONFLICT, "%s has yet to remove the former standby of %s/%s", node,
		     standby->deployment, standby->service);
	if (jaco_liveness_is_lost(view, node))
		jaco_err_detail(err, "hint",
				"bring that server back. If it is gone for good, run: jaco node "
				"remove %s --force",
				node);
	else
		jaco_err_detail(err, "hint", "try again in a moment");
	return jaco_err_pass(err);
}

/* A deployment keeps the data that it has switched to, even while the holder's record remains. */
static int held_check_record(const struct jaco_view *view, const struct jaco_view_entry *entry,
			     const struct jaco_manifest *manifest, const struct jaco_manifest *old,
			     struct jaco_err *err)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const char *data = jaco_pieces_place(&manifest->services[i].mounts[k]);
			struct jaco_holder holder;

			if (!data)
				continue;
			holder = jaco_holder_of(entry->desc, entry->msg, data);
			if (holder.kind == JACO_HOLDER_NONE)
				continue;
			if (!jaco_str_eq(holder.deployment, manifest->deployment))
				return held_refuse(manifest->services[i].name, data, holder, err);
			if (jaco_pieces_access_by_any(old, data))
				continue;
			return holder.kind == JACO_HOLDER_STANDBY && !old
				       ? held_refuse_retired(view, entry->msg, err)
				       : held_refuse(manifest->services[i].name, data, holder, err);
		}
	return 0;
}

int held_check(const struct jaco_view *view, const struct jaco_manifest *manifest,
	       const struct jaco_manifest *old, struct jaco_err *err)
{
	static const char *const holders[] = {"/standby/", "/operation/"};
	const struct jaco_view_entry *entry;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(holders); i++)
		JACO_VIEW_FOREACH(view, holders[i], entry)
			if (held_check_record(view, entry, manifest, old, err) < 0)
				return jaco_err_pass(err);
	return 0;
}
