/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/manifest/compose/differences.h"

#include "libjaco/base/str.h"
#include "libjaco/model/recipe/recipe.h"

typedef bool difference_fn(const struct jaco_manifest *manifest, const struct jaco_service *s);

static bool difference_is_general(const struct jaco_manifest *manifest,
				  const struct jaco_service *s)
{
	return true;
}

static bool difference_has_anonymous(const struct jaco_manifest *manifest,
				     const struct jaco_service *s)
{
	for (size_t i = 0; i < s->n_mounts; i++)
		if (s->mounts[i].type == JACO_MOUNT_VOLUME && !s->mounts[i].source)
			return true;
	return false;
}

static bool difference_has_files(const struct jaco_manifest *manifest, const struct jaco_service *s)
{
	for (size_t i = 0; i < s->n_files; i++)
		if (!s->files[i].domain)
			return true;
	return false;
}

static bool difference_has_no_policy(const struct jaco_manifest *manifest,
				     const struct jaco_service *s)
{
	return !s->restart.is_set && !s->is_one_shot;
}

static bool difference_has_no_hostname(const struct jaco_manifest *manifest,
				       const struct jaco_service *s)
{
	return !s->hostname && !jaco_str_eq(s->uts, "host") &&
	       (s->network_mode == JACO_NETMODE_NETWORKS || s->network_mode == JACO_NETMODE_NONE);
}

static bool difference_has_internal(const struct jaco_manifest *manifest,
				    const struct jaco_service *s)
{
	for (size_t i = 0; i < s->n_attachments; i++) {
		const struct jaco_network *network =
			jaco_manifest_network(manifest, s->attachments[i].network);

		if (network && network->is_internal)
			return true;
	}
	return false;
}

static bool difference_has_links(const struct jaco_manifest *manifest, const struct jaco_service *s)
{
	return s->has_link_alias;
}

static bool difference_is_one_shot(const struct jaco_manifest *manifest,
				   const struct jaco_service *s)
{
	return s->is_one_shot;
}

static bool difference_has_networks(const struct jaco_manifest *manifest,
				    const struct jaco_service *s)
{
	return s->n_attachments > 0;
}

static bool difference_has_healthcheck(const struct jaco_manifest *manifest,
				       const struct jaco_service *s)
{
	return s->healthcheck.test.n > 0 && !s->probe.is_left_running &&
	       (s->probe.is_restarted || !jaco_recipe_may_be_database(s, false));
}

static const struct {
	const char *name;
	difference_fn *affects;
	const char *text;
} differences[] = {
	{"anonymous", difference_has_anonymous,
	 "anonymous volumes are used again after jaco delete without --volumes"},
	{"crashes", difference_has_no_policy,
	 "a container that fails is restarted, although it has no restart policy"},
	{"files", difference_has_files,
	 "configs, secrets and mounted files are copies, and changing one replaces the containers"},
	{"hostname", difference_has_no_hostname,
	 "the host name is the name of the replica, not the ID of the container"},
	{"internal", difference_has_internal,
	 "an internal network has a default route, and the firewall blocks it"},
	{"links", difference_has_links, "other services can resolve the alias of a link too"},
	{"one-shots", difference_is_one_shot,
	 "a completed service runs again only if it or a service that waits for it changes"},
	{"orphans", difference_is_general,
	 "a service that is removed from the file is removed from the cluster"},
	{"resolver", difference_has_networks,
	 "the name server is the gateway of the network, not 127.0.0.11"},
	{"restart", difference_is_general,
	 "jaco restart and jaco start create new containers, so only volumes keep data"},
	{"unhealthy", difference_has_healthcheck, "a container that stays unhealthy is restarted"},
};

void jaco_differences_add(const struct jaco_manifest *manifest, struct jaco_findings *notes)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(differences); i++)
		for (size_t k = 0; k < manifest->n_services; k++) {
			const struct jaco_service *s = &manifest->services[k];

			if (s->job || !differences[i].affects(manifest, s))
				continue;
			jaco_findings_add(
				notes, &(struct jaco_finding){
					       .severity = JACO_SEVERITY_NOTE,
					       .pos = s->pos,
					       .path = jaco_arena_printf(notes->arena,
									 "services.%s", s->name),
					       .message = jaco_arena_printf(notes->arena, "%s: %s",
									    differences[i].name,
									    differences[i].text),
					       .detail_key = "difference",
					       .detail_value = differences[i].name});
			break;
		}
}
