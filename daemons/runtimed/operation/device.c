/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/operation/device.h"

#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/volume/transfer.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/rules/operation.h"

/* raftd has taken the device from a report, which may be old or of another node. */
static void device_on_volume(void *ctx, const char *name, const char *project, const char *key,
			     bool is_stack, const char *device)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct device_check *check = ctx;
	const struct wire_operation *record = check->fill->record;
	const struct wire_operation_volume *one =
		JACO_FIND(record->volumes.v, record->volumes.n, .bound, name);

	if (one && (!device || !jaco_str_eq(jaco_compose_clean_path(&arena, device), one->from)))
		jaco_err_set(&check->refusal, JACO_CONFLICT,
			     "volume %.100s on %s does not have the device %.200s. Try again with "
			     "--node %s",
			     name, record->node, one->from, record->node);
}

static void device_on_user(void *ctx, const char *volume, const char *container)
{
	struct device_check *check = ctx;

	jaco_err_set(&check->refusal, JACO_CONFLICT,
		     "%.100s was not started by JACO and uses %.200s. Stop it on %s first",
		     container, volume, check->fill->record->node);
}

/* The next volume with a device; NULL: all are checked. */
static const char *device_find_next(struct device_check *check)
{
	const struct wire_operation *record = check->fill->record;

	while (check->n_checked < record->volumes.n && !record->volumes.v[check->n_checked].bound)
		check->n_checked++;
	return check->n_checked < record->volumes.n ? record->volumes.v[check->n_checked].bound
						    : NULL;
}

static void device_check_users(void *ctx, const struct jaco_err *err)
{
	struct device_check *check = ctx;
	const struct runtimed *rt = check->fill->rt;
	const char *volume = device_find_next(check);

	check->call = NULL;
	check->n_checked++;
	if (!err && check->refusal.code != JACO_OK)
		err = &check->refusal;
	if (err || !volume)
		check->done(check->ctx, err);
	else
		check->call = engine_volume_users(rt->engine, rt->cluster_id, volume,
						  device_on_user, device_check_users, check);
}

void device_check(struct device_check *check)
{
	if (device_find_next(check))
		check->call = engine_compose_volumes(check->fill->rt->engine, device_on_volume,
						     device_check_users, check);
	else
		check->done(check->ctx, NULL);
}

bool device_has_helpers(const struct fill *fill)
{
	for (size_t i = 0; i < fill->record->volumes.n; i++) {
		const char *volume = fill->record->volumes.v[i].bound;

		if (volume &&
		    (copier_has_volume(fill->rt, volume) || transfer_is_active(fill->rt, volume)))
			return true;
	}
	return false;
}

bool device_is_exchanged(const struct runtimed *rt, const struct wire_operation_volume *volumes,
			 size_t n)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *prefix = jaco_keys_operation(&arena, "");

	JACO_VIEW_FOREACH_RECORD(rt->view, prefix, wire_operation, one)
		for (size_t i = 0; i < n && jaco_operation_holds(one, rt->daemon->host); i++)
			if (JACO_FIND(one->volumes.v, one->volumes.n, .bound, volumes[i].from))
				return true;
	return false;
}
