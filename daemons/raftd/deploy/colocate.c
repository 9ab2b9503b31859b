/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/deploy/colocate.h"

#include "daemons/raftd/data/directory.h"
#include "daemons/raftd/data/move.h"
#include "daemons/raftd/deploy/colocate_rule.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/mounts.h"
#include "libjaco/model/manifest/sources.h"
#include "libjaco/wire/records.h"

/* A service of the revision in force. */
struct colocate_user {
	const struct jaco_service *service;
	const struct wire_service *record;
	struct colocate_site site;
	bool is_idle;      /* stopped or completed, so its site may be older than a move */
	bool is_following; /* it has yet to reach its data_node, and has no data where it is */
};

struct colocate_facts {
	struct apply *apply;
	struct jaco_arena *arena;
	struct colocate all;
	struct colocate_user *users;
	size_t n_users;
	struct wire_kept_volume *kept;
	size_t n_kept;
	const char *hosts[JACO_NODES_MAX];
	struct wire_node nodes[JACO_NODES_MAX];
	struct wire_obs_volumes reports[JACO_NODES_MAX];
	size_t n_hosts;
};

/* --- what the cluster has --- */

/* What a removed node had is gone. */
static void colocate_add_node(const struct colocate_facts *facts, struct colocate_site *site,
			      const char *node)
{
	if (!node || !jaco_str_is_in(node, facts->hosts, facts->n_hosts))
		return;
	site->is_scattered |= site->node && !jaco_str_eq(site->node, node);
	site->node = site->node ? site->node : node;
}

static int colocate_read_nodes(struct colocate_facts *facts, struct jaco_err *err)
{
	struct node *self = &facts->apply->raftd->node;
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_node node;
	int rc = 0;

	while (facts->n_hosts < JACO_NODES_MAX &&
	       (rc = store_next(&self->store, jaco_keys_node(facts->arena, ""), key,
				&wire_node_desc, facts->arena, &node, NULL, err)) > 0) {
		if (!read_observed(&self->records, node.host, "volumes", &wire_obs_volumes_desc,
				   facts->arena, &facts->reports[facts->n_hosts]))
			facts->reports[facts->n_hosts] = (struct wire_obs_volumes){.named.n = 0};
		facts->nodes[facts->n_hosts] = node;
		facts->hosts[facts->n_hosts++] = node.host;
	}
	return rc;
}

static int colocate_read_kept(struct colocate_facts *facts, struct jaco_err *err)
{
	const char *prefix = jaco_keys_volume(
		facts->arena,
		jaco_arena_printf(facts->arena, "%s/", facts->apply->manifest->deployment));
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_kept_volume kept;
	int rc;

	while ((rc = store_next(&facts->apply->raftd->node.store, prefix, key,
				&wire_kept_volume_desc, facts->arena, &kept, NULL, err)) > 0) {
		facts->kept =
			jaco_arena_append(facts->arena, facts->kept, facts->n_kept, sizeof(kept));
		facts->kept[facts->n_kept++] = kept;
	}
	return rc;
}

static int colocate_read_user(struct colocate_facts *facts, struct colocate_user *user,
			      struct jaco_err *err)
{
	const struct apply *apply = facts->apply;
	const char *prefix = jaco_keys_replica(
		facts->arena,
		jaco_arena_printf(facts->arena, "%s/%s/", apply->old.name, user->record->name));
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_replica replica;
	const char *last = NULL;
	int rc;

	while ((rc = store_next(&apply->raftd->node.store, prefix, key, &wire_replica_desc,
				facts->arena, &replica, NULL, err)) > 0) {
		const struct wire_replica_gen *newest;

		if (replica.generations.n == 0)
			continue;
		newest = &replica.generations.v[replica.generations.n - 1];
		colocate_add_node(facts, &user->site, newest->host);
		user->is_idle = replica.done;
		user->is_following |= newest->revision < user->record->data_since;
	}
	if (rc < 0 || user->site.node)
		return rc;
	rc = directory_find_node(apply->raftd, facts->arena, apply->old.name, user->record->name,
				 &last, err);
	colocate_add_node(facts, &user->site, last);
	user->is_idle = true;
	user->is_following = user->record->data_node && !jaco_str_eq(last, user->record->data_node);
	return rc;
}

static int colocate_read_users(struct colocate_facts *facts, struct jaco_err *err)
{
	const struct jaco_manifest *old = facts->apply->old_manifest;

	facts->users = jaco_arena_alloc_n(facts->arena, old->n_services + 1, sizeof(*facts->users));
	for (size_t i = 0; i < old->n_services; i++) {
		struct colocate_user *user = &facts->users[facts->n_users];

		user->service = &old->services[i];
		user->record = deploy_service(&facts->apply->old, user->service->name);
		if (!user->record || user->record->job)
			continue;
		if (colocate_read_user(facts, user, err) < 0)
			return jaco_err_pass(err);
		facts->n_users++;
	}
	return 0;
}

/* --- where data is --- */

/* NULL unless @mount is a named volume or a directory that lies on one node. */
static const char *colocate_get_place(const struct jaco_manifest *manifest,
				      const struct jaco_mount *mount)
{
	const struct jaco_volume *volume = mount->type == JACO_MOUNT_VOLUME && mount->source
						   ? jaco_manifest_volume(manifest, mount->source)
						   : NULL;

	if (mount->directory)
		return mount->directory->path;
	return volume && !jaco_mounts_find_server(volume) ? mount->engine_name : NULL;
}

static const char *colocate_get_name(const struct jaco_mount *mount)
{
	return mount->directory ? mount->directory->name : mount->source;
}

/* A restore or a move keeps the name of the data, and --adopt keeps its place. */
static const struct jaco_mount *colocate_find_mount(const struct colocate_user *user,
						    const struct colocate_mount *data)
{
	for (size_t i = 0; i < user->service->n_mounts; i++) {
		const struct jaco_mount *mount = &user->service->mounts[i];
		const char *place =
			mount->type == JACO_MOUNT_BIND ? mount->source : mount->engine_name;

		if (jaco_str_eq(mount->directory ? mount->directory->path : place, data->place) ||
		    jaco_str_eq(colocate_get_name(mount), data->name))
			return mount;
	}
	return NULL;
}

static void colocate_ask_users(const struct colocate_facts *facts, struct colocate_mount *data,
			       bool is_idle)
{
	for (size_t i = 0; i < facts->n_users; i++) {
		const struct colocate_user *user = &facts->users[i];
		const struct jaco_mount *mount = colocate_find_mount(user, data);

		if (mount)
			data->movable = colocate_get_name(mount);
		if (!mount || user->is_following || user->is_idle != is_idle)
			continue;
		colocate_add_node(facts, &data->site, user->site.node);
		data->site.is_scattered |= user->site.is_scattered;
	}
}

/* The last record that names the node of @place; NULL if there is none. */
static const struct wire_kept_volume *colocate_find_kept(const struct colocate_facts *facts,
							 const char *place)
{
	const struct wire_kept_volume *last = NULL;

	for (size_t i = 0; i < facts->n_kept; i++)
		if (facts->kept[i].node && jaco_str_eq(facts->kept[i].engine_name, place) &&
		    (!last || facts->kept[i].revision > last->revision))
			last = &facts->kept[i];
	return last;
}

/* In the scheduler's order.  A record without a revision is not from a move. */
static void colocate_locate(const struct colocate_facts *facts, struct colocate_mount *data)
{
	const struct wire_kept_volume *kept = colocate_find_kept(facts, data->place);

	colocate_ask_users(facts, data, false);
	if (!data->site.node && kept && kept->revision)
		colocate_add_node(facts, &data->site, kept->node);
	if (!data->site.node)
		colocate_ask_users(facts, data, true);
	if (!data->site.node && kept)
		colocate_add_node(facts, &data->site, kept->node);
	if (data->site.node)
		return;
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (volume_is_reported(&facts->reports[i], data->place))
			colocate_add_node(facts, &data->site, facts->hosts[i]);
}

/* What ties the service to its node and cannot move; NULL if nothing does. */
static const char *colocate_find_tie(const struct colocate_facts *facts,
				     const struct jaco_service *service,
				     const struct colocate_user *user)
{
	const struct apply *apply = facts->apply;

	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];
		const char *target = mount->target;

		if (mount->type == JACO_MOUNT_BIND && !mount->directory && !mount->is_sent &&
		    !jaco_mounts_is_system(mount->source) &&
		    jaco_sources_get(apply->old_manifest, user->service, target).mount)
			return mount->source;
	}
	return volume_has_anonymous(apply->raftd, facts->arena, apply->old.name, service->name,
				    user->site.node)
		       ? jaco_arena_printf(facts->arena, "an anonymous volume of %s", service->name)
		       : NULL;
}

static void colocate_add_mount(struct colocate_facts *facts, struct colocate_mount mount)
{
	struct colocate *all = &facts->all;

	all->mounts = jaco_arena_append(facts->arena, all->mounts, all->n_mounts, sizeof(mount));
	all->mounts[all->n_mounts++] = mount;
}

static void colocate_add_service(struct colocate_facts *facts, size_t index)
{
	const struct jaco_manifest *manifest = facts->apply->manifest;
	const struct wire_service *record = &facts->apply->after->services.v[index];
	const struct jaco_service *service = jaco_manifest_service(manifest, record->name);
	const struct colocate_user *user = NULL;
	struct colocate_mount tie = {.service = index};
	size_t n_before = facts->all.n_mounts;

	if (!service || record->job || record->placement == JACO_PLACE_GLOBAL ||
	    (record->stateful && jaco_records_has_copies(record)))
		return;
	for (size_t i = 0; i < facts->n_users; i++)
		if (jaco_str_eq(facts->users[i].record->name, record->name))
			user = &facts->users[i];
	for (size_t i = 0; i < service->n_mounts; i++) {
		struct colocate_mount mount = {
			.service = index,
			.name = colocate_get_name(&service->mounts[i]),
			.place = colocate_get_place(manifest, &service->mounts[i])};

		if (!mount.place)
			continue;
		mount.is_new = !user || user->is_following || !colocate_find_mount(user, &mount);
		colocate_locate(facts, &mount);
		colocate_add_mount(facts, mount);
	}
	if (user)
		facts->all.services[index].site = tie.site = user->site;
	if (record->placement == JACO_PLACE_HOSTS && record->hosts.n == 1) {
		tie.name = record->name;
		facts->all.services[index].site = tie.site =
			(struct colocate_site){.node = record->hosts.v[0]};
	} else if (user && facts->all.n_mounts > n_before) {
		tie.name = colocate_find_tie(facts, service, user);
	}
	if (tie.name)
		colocate_add_mount(facts, tie);
}

/* --- the decision --- */

/* Would the scheduler send all replicas of @service to @host? */
static bool colocate_may_go(const struct colocate_facts *facts, const struct wire_service *service,
			    const char *host)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	const struct wire_node *node = facts->nodes;

	while (node < facts->nodes + facts->n_hosts && !jaco_str_eq(node->host, host))
		node++;
	return node < facts->nodes + facts->n_hosts && node->intent == JACO_NODE_INTENT_ACTIVE &&
	       move_check_node(service, node, &ignored) == 0 && !service->beside &&
	       !(service->network_mode && jaco_str_starts(service->network_mode, "service:")) &&
	       move_fits_one_node(service);
}

/* Ties the services that run, and cannot go where the rule sends them.  Were there any? */
static bool colocate_tie_unable(struct colocate_facts *facts)
{
	size_t n_before = facts->all.n_mounts;

	for (size_t i = 0; i < facts->all.n_services; i++) {
		const struct wire_service *record = &facts->apply->after->services.v[i];
		const struct colocate_service *service = &facts->all.services[i];

		if (service->goes_to && service->site.node &&
		    !colocate_may_go(facts, record, service->goes_to))
			colocate_add_mount(facts, (struct colocate_mount){.service = i,
									  .name = record->name,
									  .site = service->site});
	}
	return facts->all.n_mounts > n_before;
}

/* Would the cluster accept a move of @data to the node of @other? */
static bool colocate_can_move(const struct apply *apply, const struct colocate_mount *data,
			      const struct colocate_mount *other)
{
	struct wire_operation move = {.deployment = apply->old.name,
				      .part = data->movable,
				      .from_node = data->site.node,
				      .node = other->site.node};
	struct jaco_err ignored = JACO_ERR_INIT;
	struct move_plan plan;

	return data->movable && move_plan(apply->raftd, apply->call->arena, &move, &apply->old,
					  apply->old_manifest, &plan, &ignored) == 0;
}

/* Only new files are refused: a revision that the cluster makes must not wait for the user. */
static int colocate_report(struct apply *apply, const struct colocate_conflict *conflict,
			   struct jaco_err *err)
{
	const struct colocate_mount *sides[] = {conflict->away, conflict->home};
	const char *name = apply->after->services.v[conflict->service].name;
	const char *text = jaco_arena_printf(apply->call->arena, "%.120s is on %s and %.120s on %s",
					     sides[0]->name, sides[0]->site.node, sides[1]->name,
					     sides[1]->site.node);
	bool may_refuse = !apply->cause->undoes && !apply->cause->upgrade &&
			  !has_same_files(apply) && !apply->cause->sets_secret &&
			  !apply->cause->moved;

	for (size_t i = 0; may_refuse && i < 2; i++) {
		if (!colocate_can_move(apply, sides[i], sides[1 - i]))
			continue;
		jaco_err_set(err, JACO_CONFLICT, "%s needs its data on one node, but %s", name,
			     text);
		jaco_err_detail(err, "hint", "first run: jaco volume move %s/%s %s",
				apply->old.name, sides[i]->movable, sides[1 - i]->site.node);
		return jaco_err_pass(err);
	}
	jaco_findings_warn(&apply->findings, jaco_manifest_service(apply->manifest, name)->pos,
			   jaco_arena_printf(apply->call->arena, "services.%s.volumes", name), NULL,
			   "%s. Neither can move, so %s may get an empty copy of one. See "
			   "jaco.yaml(5), Replicas and data",
			   text, name);
	return 0;
}

int colocate_decide(struct apply *apply, struct jaco_err *err)
{
	struct jaco_arena *arena = apply->call->arena;
	struct colocate_facts *facts = jaco_arena_alloc(arena, sizeof(*facts));
	const struct colocate_conflict *conflicts;
	struct colocate *all = &facts->all;
	size_t n_conflicts;

	if (!apply->old_manifest || !jaco_sources_are_few(apply->old_manifest) ||
	    !jaco_sources_are_few(apply->manifest))
		return 0;
	facts->apply = apply;
	facts->arena = arena;
	if (colocate_read_nodes(facts, err) < 0 || colocate_read_kept(facts, err) < 0 ||
	    colocate_read_users(facts, err) < 0)
		return jaco_err_pass(err);
	all->n_services = apply->after->services.n;
	all->services = jaco_arena_alloc_n(arena, all->n_services + 1, sizeof(*all->services));
	for (size_t i = 0; i < all->n_services; i++)
		colocate_add_service(facts, i);
	if (all->n_mounts == 0)
		return 0;
	do
		conflicts = colocate_rule_apply(all, arena, &n_conflicts);
	while (colocate_tie_unable(facts));
	for (size_t i = 0; i < n_conflicts; i++)
		if (colocate_report(apply, &conflicts[i], err) < 0)
			return jaco_err_pass(err);
	for (size_t i = 0; i < all->n_services; i++)
		apply->after->services.v[i].data_node = all->services[i].goes_to;
	return 0;
}
