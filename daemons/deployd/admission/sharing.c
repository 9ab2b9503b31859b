/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/sharing.h"

#include <string.h>

#include "libjaco/api/network_members.h"
#include "libjaco/api/scope.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/neighbours.h"
#include "libjaco/wire/records.h"

/* Every change of a membership moves this key, so two deployments cannot declare a name at once. */
#define MARKER "/serial/networks"

/* One network of the files that has a name:, and what the cluster knows about that name. */
struct candidate {
	const struct sharing *sharing;
	struct jaco_network *network;
	const char *name, *path;
	const struct wire_network *before; /* its present membership, or NULL */
	struct network_members others;
	struct jaco_arena *arena;
};

#define SHARING_WARN(c, remedy, ...)                                                               \
	jaco_findings_warn((c)->sharing->findings, (c)->network->pos, (c)->path, remedy,           \
			   __VA_ARGS__)

/* For a name: without external:, where --strict must keep accepting the files. */
static void sharing_warn_unused_name(const struct candidate *c, const char *why, const char *remedy)
{
	struct jaco_finding finding = {
		.severity = JACO_SEVERITY_WARNING,
		.pos = c->network->pos,
		.path = c->path,
		.message = jaco_arena_printf(c->arena,
					     "network \"%s\" stays private to this deployment: %s",
					     c->name, why),
		.remedy = remedy,
		.detail_key = JACO_DETAIL_IDLE,
		.detail_value = "name"};

	jaco_findings_add(c->sharing->findings, &finding);
}

/* A membership keeps what it joined as, unless the files are applied under their own name. */
static bool sharing_is_copy(const struct sharing *sharing, const struct wire_network *before)
{
	const struct wire_apply *req = sharing->req;

	if (JACO_HAS(req, apply, renamed) && !req->renamed)
		return false;
	return before ? before->copy : req->renamed || (sharing->old && sharing->old->renamed);
}

struct wire_strs sharing_names(const struct jaco_manifest *manifest, struct jaco_arena *arena)
{
	struct wire_strs names = {
		.v = jaco_arena_alloc_n(arena, manifest->n_networks + 1, sizeof(*names.v))};

	for (size_t i = 0; i < manifest->n_networks; i++)
		if (manifest->networks[i].is_shared)
			names.v[names.n++] = manifest->networks[i].public_name;
	return names;
}

/* --- one network --- */

/* Most networks with a name: are not meant to be shared, so only external ones get a warning. */
static bool sharing_is_possible(const struct candidate *c)
{
	const struct sharing *sharing = c->sharing;
	struct wire_strs taken = sharing_names(sharing->manifest, c->arena);
	struct jaco_err why = JACO_ERR_INIT;

	if (sharing->manifest->preview_of)
		(void)jaco_err_set(&why, JACO_CONFLICT, "previews never join shared networks");
	else if (wire_strs_has(&taken, c->name))
		(void)jaco_err_set(&why, JACO_CONFLICT, "another network has the same name");
	else if (jaco_name_check_shared_network(c->name, &why) == 0)
		return true;
	if (c->network->is_external)
		SHARING_WARN(c, NULL, "network \"%.63s\" stays private to this deployment: %s",
			     c->name, why.text);
	return false;
}

/* Copies of one file, such as staging and production, all declare its names.  Only the first one
 * gets a name, or else the original; the others would have to ask for it with external:. */
static bool sharing_is_available(const struct candidate *c)
{
	if (!c->network->is_external && c->others.declarer &&
	    (!c->others.is_declarer_copy || sharing_is_copy(c->sharing, c->before))) {
		sharing_warn_unused_name(
			c, jaco_arena_printf(c->arena, "%s declares it", c->others.declarer),
			"to join it, add external: true");
		return false;
	}
	if (c->network->is_external && !c->before && !network_members_exist(&c->others)) {
		SHARING_WARN(c,
			     jaco_arena_printf(c->arena,
					       "to share it, run jaco net create %s and apply "
					       "again",
					       c->name),
			     "network \"%s\" does not exist, so it stays private to this "
			     "deployment",
			     c->name);
		return false;
	}
	return true;
}

static bool sharing_may_join(const struct candidate *c)
{
	const struct wire_revision *restored = c->sharing->restored;

	return c->before || c->sharing->may_join ||
	       (restored && wire_strs_has(&restored->networks, c->name));
}

/* Returns 1 if the caller may make it a member, 0 if it stays private.  A token without the right
 * keeps a network that leads to nobody: else one apply by an administrator would lock it out. */
static int sharing_check_right(const struct candidate *c, struct jaco_err *err)
{
	const struct jaco_call *call = c->sharing->call;

	if (scope_has_network(call, c->name))
		return 1;
	if (!network_members_exist(&c->others))
		return c->before != NULL;
	if (c->before || c->network->is_external)
		return scope_refuse_network(call, c->name, err);
	sharing_warn_unused_name(
		c, "this token may not use it",
		jaco_arena_printf(c->arena, "use a token issued with --network %s", c->name));
	return 0;
}

/* An engine network gets IPv6 only when it is created.  It then takes the default route of its
 * containers, which must not lead into an internal network. */
static void sharing_inherit_ipv6(const struct candidate *c)
{
	const struct wire_network *old = jaco_records_network(c->sharing->old, c->network->name);

	if (c->network->is_external && !c->network->is_internal && c->others.has_ipv6 &&
	    (!old || old->ipv6))
		c->network->has_ipv6 = true;
}

/* Where a member behaves differently than its author may expect. */
static void sharing_warn_services(const struct candidate *c)
{
	const struct jaco_manifest *manifest = c->sharing->manifest;

	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];

		if (service->job || !JACO_FIND(service->attachments, service->n_attachments,
					       .network, c->network->name))
			continue;
		if (c->others.is_internal && !c->network->is_internal &&
		    service->n_attachments == 1)
			SHARING_WARN(c, "to prevent that, add internal: true here",
				     "network \"%s\" is internal in %s, but %s can connect to the "
				     "outside",
				     c->name, c->others.declarer, service->name);
		if (service->sleep_ms && !service->sleeps_with_dependents &&
		    network_members_exist(&c->others))
			SHARING_WARN(c, "if they need it, remove idle",
				     "other members of network \"%s\" neither start %s nor keep it "
				     "running",
				     c->name, service->name);
	}
}

/* Is the request to create @name valid?  Only a token for all deployments may create networks. */
static bool sharing_is_requested(const struct sharing *sharing, const char *name)
{
	return !sharing->call->scope && wire_strs_has(&sharing->req->networks, name);
}

/* docker compose calls a network without name: "<project>_<key>", and other projects join that. */
static bool sharing_is_compose_name(const char *name, const struct sharing *sharing,
				    const struct jaco_network *network)
{
	struct jaco_arena *arena = sharing->facts->arena;
	bool is_default = jaco_str_eq(network->name, JACO_DEFAULT_NETWORK);
	const char *end = jaco_arena_printf(arena, "_%s", is_default ? "default" : network->name);
	char deployment[JACO_DEPLOYMENT_MAX + 1];

	if (!jaco_str_ends(name, end))
		return false;
	jaco_name_derive_deployment(jaco_arena_strndup(arena, name, strlen(name) - strlen(end)),
				    deployment);
	return jaco_str_eq(deployment, sharing->manifest->deployment);
}

/* Such a name counts only after an administrator's import: else any deployment could declare it,
 * and draw another one's private network into its own. */
static void sharing_find_compose_name(const struct sharing *sharing, struct jaco_network *network)
{
	const struct wire_strs *asked = &sharing->req->networks;

	for (size_t i = 0; i < asked->n; i++)
		if (sharing_is_requested(sharing, asked->v[i]) &&
		    sharing_is_compose_name(asked->v[i], sharing, network))
			network->public_name = asked->v[i];
	JACO_VIEW_FOREACH_RECORD(sharing->facts->view, "/network/", wire_shared_network, record)
		if (record->imported && sharing_is_compose_name(record->name, sharing, network))
			network->public_name = record->name;
}

static int sharing_decide_one(struct sharing *sharing, struct jaco_network *network,
			      struct jaco_err *err)
{
	struct jaco_arena *arena = sharing->facts->arena;
	bool is_default = jaco_str_eq(network->name, JACO_DEFAULT_NETWORK);
	struct candidate c = {
		.sharing = sharing,
		.network = network,
		.name = network->public_name,
		.path = jaco_arena_printf(arena, "networks.%s",
					  is_default ? "default" : network->name),
		.before = jaco_neighbours_find_membership(sharing->old, network->public_name),
		.arena = arena};
	bool is_created;
	int rc;

	if (!sharing_may_join(&c) || !sharing_is_possible(&c))
		return 0;
	c.others =
		network_members_read(sharing->facts->view, c.name, sharing->manifest->deployment);
	is_created = !c.others.created && sharing_is_requested(sharing, c.name);
	c.others.created |= is_created;
	rc = sharing_is_available(&c) ? sharing_check_right(&c, err) : 0;
	if (rc <= 0)
		return rc;
	if (is_created)
		wire_strs_add(&sharing->created, c.name, arena);
	network->is_shared = true;
	sharing_inherit_ipv6(&c);
	sharing_warn_services(&c);
	return 0;
}

/* --- the deployment --- */

/* The plan compares manifests, and the stored files do not say what was decided for them. */
static void sharing_mark_old(const struct sharing *sharing)
{
	const struct jaco_manifest *old = sharing->old_manifest;

	for (size_t i = 0; old && i < old->n_networks; i++) {
		const struct wire_network *record =
			jaco_records_network(sharing->old, old->networks[i].name);

		if (!record || !record->shared)
			continue;
		old->networks[i].is_shared = true;
		old->networks[i].public_name = record->shared;
		old->networks[i].has_ipv6 = record->ipv6;
	}
}

static bool sharing_differs(const struct wire_deployment *old, const struct jaco_network *network)
{
	const struct wire_network *record = jaco_records_network(old, network->name);

	if (!record || !record->shared)
		return network->is_shared;
	return !network->is_shared || !jaco_str_eq(record->shared, network->public_name) ||
	       record->external != network->is_external || record->ipv6 != network->has_ipv6;
}

int sharing_decide(struct sharing *sharing, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = sharing->manifest;

	sharing_mark_old(sharing);
	for (size_t i = 0; i < manifest->n_networks; i++) {
		struct jaco_network *network = &manifest->networks[i];

		if (!network->public_name)
			sharing_find_compose_name(sharing, network);
		if (network->public_name && sharing_decide_one(sharing, network, err) < 0)
			return jaco_err_pass(err);
		sharing->is_changed |= sharing_differs(sharing->old, network);
	}
	return 0;
}

static bool sharing_has_subnet(const struct api_facts *facts, const char *deployment,
			       const char *network)
{
	const char *prefix = jaco_arena_printf(facts->arena, "/subnet/%s/%s/", deployment, network);

	return jaco_view_count(facts->view, prefix) > 0;
}

/* The containers of a network that the files no longer have serve requests until the rollout has
 * replaced them, and need their neighbours for that.  No new container enters such a network. */
static void sharing_keep_former(const struct sharing *sharing, struct wire_deployment *deployment)
{
	const struct wire_deployment *old = sharing->old;
	size_t n = old->networks.n + old->former_networks.n, kept = 0;
	struct wire_network *former =
		jaco_arena_alloc_n(sharing->facts->arena, n + 1, sizeof(*former));

	for (size_t i = 0; i < n && kept < JACO_NETWORKS_PER_DEPLOYMENT; i++) {
		const struct wire_network *network =
			i < old->networks.n ? &old->networks.v[i]
					    : &old->former_networks.v[i - old->networks.n];

		if (network->shared && !jaco_records_network(deployment, network->name) &&
		    sharing_has_subnet(sharing->facts, old->name, network->name))
			former[kept++] = *network;
	}
	deployment->former_networks.v = former;
	deployment->former_networks.n = kept;
}

void sharing_complete(const struct sharing *sharing, struct wire_deployment *deployment)
{
	for (size_t i = 0; i < deployment->networks.n; i++) {
		struct wire_network *network = &deployment->networks.v[i];
		const struct wire_network *before;

		if (!network->shared)
			continue;
		before = jaco_neighbours_find_membership(sharing->old, network->shared);
		network->joined = before ? before->joined : sharing->facts->now_ms;
		network->copy = sharing_is_copy(sharing, before);
	}
}

void sharing_put(const struct sharing *sharing, struct wire_deployment *deployment,
		 struct draft *txn)
{
	const struct wire_counter marker = {.next = 0};

	sharing_complete(sharing, deployment);
	for (size_t i = 0; i < sharing->created.n; i++)
		draft_replace(txn, jaco_keys_network(txn->arena, sharing->created.v[i]), 0,
			      &wire_shared_network_desc,
			      &(struct wire_shared_network){.name = sharing->created.v[i],
							    .imported = true,
							    .created = sharing->facts->now_ms});
	if (sharing->old)
		sharing_keep_former(sharing, deployment);
	if (sharing->is_changed)
		draft_replace(txn, MARKER, api_facts_get_version(sharing->facts, MARKER),
			      &wire_counter_desc, &marker);
}
