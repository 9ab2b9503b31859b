/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/admission/feature_gate.h"

#include "daemons/raftd/data/volume.h"
#include "libjaco/base/fault.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/rules/gate.h"

static bool gate_uses_port_range(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_published; i++)
		if (manifest->published[i].port.more > 0)
			return true;
	return false;
}

static bool gate_uses_no_restart(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		if (manifest->services[i].probe.is_left_running)
			return true;
	return false;
}

static bool gate_uses_hold(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_routes; i++)
		if (manifest->routes[i].hold_ms.is_set)
			return true;
	return false;
}

static bool gate_uses_directories(const struct jaco_manifest *manifest)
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

static bool gate_uses_files(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_paths; i++)
		if (manifest->paths[i].type == JACO_PATH_FILE)
			return true;
	return false;
}

static bool gate_replaces_undeclared(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_volumes; i++)
		if (manifest->volumes[i].is_undeclared && manifest->volumes[i].is_kept)
			return true;
	return false;
}

static bool gate_uses_shares(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		if (manifest->services[i].standby_of && manifest->services[i].replicas > 1)
			return true;
	return false;
}

bool feature_gate_uses_own_login(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_backup *backup = manifest->services[i].backup;

		if (backup && backup->recipe &&
		    jaco_recipe_uses_own_login(jaco_recipe_find_type(backup->recipe),
					       jaco_manifest_service(manifest, backup->service)))
			return true;
	}
	return false;
}

/* The features that are not tied to a key (jaco_key_row.since) or to a request. */
static const struct {
	enum jaco_feature feature;
	bool (*is_used)(const struct jaco_manifest *manifest);
} uses[] = {
	{JACO_FEATURE_PORT_RANGES, gate_uses_port_range},
	{JACO_FEATURE_NAMED_VOLUMES, volume_is_replaced},
	{JACO_FEATURE_NO_RESTART, gate_uses_no_restart},
	{JACO_FEATURE_HOLD, gate_uses_hold},
	{JACO_FEATURE_DIRECTORIES, gate_uses_directories},
	{JACO_FEATURE_PATHS, gate_uses_files},
	{JACO_FEATURE_UNDECLARED, gate_replaces_undeclared},
	{JACO_FEATURE_LIVE_BACKUPS, feature_gate_uses_own_login},
	{JACO_FEATURE_SHARES, gate_uses_shares},
};

static const char *const descriptions[JACO_FEATURE_END] = {
#define FEATURE(name, what) [JACO_FEATURE_##name] = (what),
#define ALSO(name, feature, what)
#include "libjaco/model/features.def"
};

uint32_t feature_gate_level(void)
{
	return (uint32_t)CHAOS_NUMBER(abilities, JACO_FEATURE_END - 1);
}

/* Fail unless every member supports @feature.  @what names the feature in the error. */
int feature_gate_require_for(const struct api_facts *facts, enum jaco_feature feature,
			     const char *what, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf names = JACO_BUF_BOUND(512);
	size_t n = 0;

	JACO_VIEW_FOREACH_RECORD(facts->view, "/node/", wire_node, node)
		if (!jaco_feature_is_supported(feature, node->knows))
			jaco_buf_printf(&names, "%s%s", n++ ? ", " : "", node->host);
	if (n == 0)
		return 0;
	return jaco_err_set(err, JACO_UNAVAILABLE,
			    "%s: the version of JACO on %s does not support this. Upgrade %s "
			    "first, or remove %s",
			    what, jaco_buf_str(&names), n == 1 ? "this node" : "these nodes",
			    n == 1 ? "it" : "them");
}

int feature_gate_check(const struct api_facts *facts, const struct jaco_manifest *manifest,
		       const struct jaco_manifest *old, struct jaco_err *err)
{
	if (manifest->since > (old ? old->since : 0) &&
	    feature_gate_require_for(facts, manifest->since, manifest->newest, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(uses); i++)
		if (uses[i].is_used(manifest) && !(old && uses[i].is_used(old)) &&
		    feature_gate_require(facts, uses[i].feature, err) < 0)
			return jaco_err_pass(err);
	return 0;
}

int feature_gate_require(const struct api_facts *facts, enum jaco_feature feature,
			 struct jaco_err *err)
{
	return feature_gate_require_for(facts, feature, descriptions[feature], err);
}

bool feature_gate_is_open(const struct api_facts *facts, enum jaco_feature feature)
{
	return !jaco_gate_find_old_node(facts->view, feature);
}
