/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/deploy/feature_gate.h"

#include <stdlib.h>

#include "daemons/raftd/deploy/volume.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

static bool ability_uses_port_range(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_published; i++)
		if (manifest->published[i].port.more > 0)
			return true;
	return false;
}

static bool ability_uses_no_restart(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		if (manifest->services[i].probe.is_left_running)
			return true;
	return false;
}

static bool ability_uses_hold(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_routes; i++)
		if (manifest->routes[i].hold_ms.is_set)
			return true;
	return false;
}

static bool ability_uses_directories(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_directories; i++)
		if (manifest->directories[i].seed)
			return true;
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		const struct jaco_backup *backup = service->backup;

		if (backup && backup->path && (backup->is_relative || backup->is_still))
			return true;
		for (size_t k = 0; k < service->n_mounts; k++)
			if (service->mounts[k].is_sent)
				return true;
	}
	return false;
}

/* For abilities that are checked per request or through jaco_key_row.since. */
static bool ability_checked_elsewhere(const struct jaco_manifest *manifest)
{
	return false;
}

/* Append only: never remove or reorder entries.  A new manifest key stores the resulting number of
 * entries in jaco_key_row.since. */
static const struct {
	bool (*is_needed)(const struct jaco_manifest *manifest);
	const char *what;
} abilities[] = {
	{ability_uses_port_range, "more than 256 published ports of a service"},
	{volume_is_replaced, "restoring or moving a volume with a fixed name in the compose file"},
	{ability_uses_no_restart, "health with restart: false"},
	{ability_uses_hold, "the route setting timeouts.hold"},
	{ability_checked_elsewhere, ABILITY_STOP},
	{ability_checked_elsewhere, "backups of databases and volumes"},
	{ability_checked_elsewhere, ABILITY_SECRETS},
	{ability_checked_elsewhere, ABILITY_SECRET_SET},
	{ability_checked_elsewhere, ABILITY_LOGIN_COMMAND},
	{ability_checked_elsewhere, ABILITY_PREVIEW},
	{ability_checked_elsewhere, "automatic image updates (follow_tag)"},
	{ability_checked_elsewhere, "builds for several platforms (build.platforms)"},
	{ability_checked_elsewhere, "routes for customer domains (ask)"},
	{ability_checked_elsewhere, "stopping idle services (idle)"},
	{ability_checked_elsewhere, ABILITY_VOLUMES},
	{ability_checked_elsewhere, "database backups without a dump command"},
	{ability_checked_elsewhere, ABILITY_OPERATIONS},
	{ability_checked_elsewhere, ABILITY_RERUN},
	{ability_checked_elsewhere, "redirecting the old addresses of replaced containers"},
	{ability_checked_elsewhere, "jobs that run as another user (user)"},
	{ability_checked_elsewhere, ABILITY_NETWORKS},
	{ability_checked_elsewhere, "TLS certificates for containers (certificates)"},
	{ability_checked_elsewhere, ABILITY_ANONYMOUS},
	{ability_checked_elsewhere, "routes with external authentication (forward_auth)"},
	{ability_uses_directories, ABILITY_DIRECTORIES},
	{ability_checked_elsewhere, ABILITY_MANY_SERVICES},
	{ability_checked_elsewhere, ABILITY_SHARED_ENV},
	{ability_checked_elsewhere, "standby copies of data (standby)"},
	{ability_checked_elsewhere, ABILITY_MANY_REPLICAS},
	{ability_checked_elsewhere, ABILITY_DASHBOARD},
	{ability_checked_elsewhere, ABILITY_CERT_REMOVE},
};

uint32_t ability_count(void)
{
	return (uint32_t)CHAOS_NUMBER(abilities, JACO_ARRAY_SIZE(abilities));
}

void ability_limit_for_trial(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_node self;

	raftd->is_on_trial = getenv("JACO_UPGRADE_TRIAL") &&
			     store_get(&raftd->node.store, jaco_keys_node(&arena, raftd->node.host),
				       &wire_node_desc, &arena, &self, NULL, &ignored) > 0;
	if (raftd->is_on_trial)
		raftd->node.knows = JACO_MIN(raftd->node.knows, self.knows);
}

/* Prefer the peer's hello: a downgrade to a version without abilities leaves its record stale. */
static bool ability_is_on_node(struct raftd *raftd, const struct wire_node *node, size_t ability)
{
	const struct link_peer *peer = link_find(&raftd->link, node->host);

	if (jaco_str_eq(node->host, raftd->node.host)) /* its record may predate its upgrade */
		return !raftd->is_on_trial || raftd->node.knows > ability;
	return (peer && peer->knows >= 0 ? peer->knows : node->knows) > (int64_t)ability;
}

/* Write the members that lack @ability to @names ("n2, n3") and return their number. */
static int ability_list_lacking(struct raftd *raftd, struct jaco_arena *arena, size_t ability,
				struct jaco_buf *names, struct jaco_err *err)
{
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_node node;
	int rc, n = 0;

	while ((rc = store_next(&raftd->node.store, "/node/", key, &wire_node_desc, arena, &node,
				NULL, err)) > 0)
		if (!ability_is_on_node(raftd, &node, ability))
			jaco_buf_printf(names, "%s%s", n++ ? ", " : "", node.host);
	return rc < 0 ? rc : n;
}

/* Fail unless every member supports @ability.  @what names the feature in the error. */
static int ability_require(struct raftd *raftd, struct jaco_arena *arena, size_t ability,
			   const char *what, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf names = JACO_BUF_BOUND(512);
	int n = ability_list_lacking(raftd, arena, ability, &names, err);

	if (n <= 0)
		return n;
	return jaco_err_set(err, JACO_UNAVAILABLE,
			    "%s: the version of JACO on %s does not support this. Upgrade %s "
			    "first, or remove %s",
			    what, jaco_buf_str(&names), n == 1 ? "this node" : "these nodes",
			    n == 1 ? "it" : "them");
}

int ability_check(struct raftd *raftd, struct jaco_arena *arena,
		  const struct jaco_manifest *manifest, const struct jaco_manifest *old,
		  struct jaco_err *err)
{
	if (manifest->since > (old ? old->since : 0) &&
	    ability_require(raftd, arena, manifest->since - 1, manifest->newest, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(abilities); i++)
		if (abilities[i].is_needed(manifest) && !(old && abilities[i].is_needed(old)) &&
		    ability_require(raftd, arena, i, abilities[i].what, err) < 0)
			return -(int)err->code;
	return 0;
}

static size_t ability_find(const char *what)
{
	size_t i = 0;

	while (i + 1 < JACO_ARRAY_SIZE(abilities) && !jaco_str_eq(abilities[i].what, what))
		i++;
	return i;
}

bool ability_is_supported(const char *what, uint64_t knows)
{
	return knows > ability_find(what);
}

int ability_check_request(struct raftd *raftd, struct jaco_arena *arena, const char *what,
			  struct jaco_err *err)
{
	return ability_require(raftd, arena, ability_find(what), what, err);
}

int ability_is_common(struct raftd *raftd, struct jaco_arena *arena, const char *what,
		      struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf ignored = JACO_BUF_BOUND(512);
	int n = ability_list_lacking(raftd, arena, ability_find(what), &ignored, err);

	return n < 0 ? n : n == 0;
}
