/* SPDX-License-Identifier: Apache-2.0
 *
 * sites.c - narrows the nodes of each service, rule by rule.  An earlier rule wins.  The first
 * later one that no remaining node satisfies is reported as the conflict.
 *
 * 1. A service stays with the anonymous volumes that it has used.
 * 2. It follows the piece of its data that has the newest epoch (data.h).
 * 3. It stays with the other data that it has used.
 * 4. It goes to existing data that it has not used yet.
 * 5. It avoids the nodes that lack something else that it needs (needs.h).
 * 6. Services that share new data, or a network namespace, get the nodes that suit all of them.
 * 7. They gather at a writer of that data which is already placed.
 *
 * Disposable data binds nothing, nor do the copies of replicas that each have their own.  Their
 * nodes are spare: a new replica takes up such a copy before it starts empty elsewhere. */
#include "libjaco/rules/sites.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/rules/group.h"
#include "libjaco/rules/needs.h"
#include "libjaco/wire/records.h"

struct sites {
	const struct jaco_copies *copies;
	const struct wire_deployment *deployment;
	struct jaco_site *v;
	size_t *roots;     /* of the groups that have yet to find their node */
	bool *is_gathered; /* by the root of such a group */
};

struct wire_strs jaco_sites_list(const struct jaco_copies *copies, uint64_t nodes)
{
	struct wire_strs names = {.n = 0};

	for (size_t i = 0; nodes != JACO_SITES_ANYWHERE && i < copies->n_members; i++) {
		if (!(nodes >> i & 1))
			continue;
		*JACO_ARENA_APPEND(copies->arena, names.v, names.n) = copies->members[i].node->host;
	}
	return names;
}

static uint64_t sites_bit(const struct jaco_copies *copies, const char *host)
{
	const struct jaco_copies_member *member = jaco_copies_member(copies, host);

	return member ? UINT64_C(1) << (member - copies->members) : 0;
}

bool jaco_sites_has(const struct jaco_copies *copies, uint64_t nodes, const char *host)
{
	return nodes == JACO_SITES_ANYWHERE || (nodes & sites_bit(copies, host));
}

static struct jaco_site *sites_of(const struct sites *sites, const struct wire_service *service)
{
	size_t i = (size_t)(service - sites->deployment->services.v);

	JACO_ASSERT(i < sites->deployment->services.n);
	return &sites->v[i];
}

static void sites_narrow(struct jaco_site *site, struct jaco_sites_tie tie)
{
	if (tie.nodes == 0 || (site->nodes & tie.nodes) == site->nodes)
		return;
	if (site->nodes & tie.nodes) {
		site->nodes &= tie.nodes;
		site->tie = (struct jaco_sites_tie){tie.place, site->nodes};
	} else if (!site->conflict.place) {
		site->conflict = tie;
	}
	JACO_ASSERT(site->nodes != 0);
}

/* --- data that exists --- */

/* The replicas of a reader may spread over the nodes that have what nothing here writes to. */
static bool sites_follows(const struct wire_service *service, const struct wire_piece *piece)
{
	return jaco_records_fits_one_node(service) ||
	       (piece->writers.n == 0 && service->placement != JACO_PLACE_GLOBAL &&
		!service->per_host);
}

/* The members that have the volume @place only from a container of @service that cannot start. */
static uint64_t sites_list_unused(const struct jaco_copies *copies,
				  const struct wire_service *service, const char *place)
{
	uint64_t nodes = 0;

	for (size_t i = 0; service->needs.n > 0 && i < copies->n_members; i++) {
		const struct jaco_copies_member *member = &copies->members[i];
		struct jaco_copies_found found = jaco_copies_look(copies, member, place);

		if (!found.is_given && found.id >= copies->deployment->created &&
		    jaco_needs_find_unmet(copies, service, member->node->host))
			nodes |= UINT64_C(1) << i;
	}
	return nodes;
}

/* Without a record, the reports tell.  A volume that only its reader has created is no data.  An
 * empty directory may have been prepared for the service, but the engine may have left it, too. */
static void sites_follow(const struct sites *sites, const struct wire_piece *piece,
			 const struct wire_service *service)
{
	const struct jaco_copies *copies = sites->copies;
	struct jaco_site *site = sites_of(sites, service);
	uint64_t nodes =
		jaco_copies_is_recorded(copies, piece->place, false)
			? jaco_copies_locate(copies, service->name, piece->place)
			: jaco_copies_list_reporters(copies, piece->place, JACO_CONTENT_FILLED,
						     piece->writers.n == 0) &
				  ~sites_list_unused(copies, service, piece->place);
	bool binds = !piece->disposable && !service->disposable && sites_follows(service, piece);
	bool is_given = !piece->name && piece->writers.n == 0; /* no command moves it */
	bool is_path = *piece->place == '/';

	if (!nodes && is_path && !jaco_copies_is_recorded(copies, piece->place, false))
		nodes = jaco_copies_list_providers(copies, piece->place);
	if (nodes && binds) {
		sites_narrow(site, (struct jaco_sites_tie){piece->place, nodes});
		site->is_drawn |= jaco_copies_is_recorded(copies, piece->place, true) &&
				  !jaco_copies_is_used(copies, service->name, piece->place);
		site->is_tied |= is_given && __builtin_popcountll(nodes) == 1;
	} else if (is_path && (nodes || !site->preferred)) {
		site->preferred = nodes ? nodes
					: jaco_copies_list_reporters(copies, piece->place,
								     JACO_CONTENT_EMPTY, true);
	}
}

/* Is a container of @service still on a copy that was replaced? */
static bool sites_is_behind(const struct jaco_copies *copies, const struct wire_service *service)
{
	const char *prefix = jaco_copies_replicas(copies, service->name);

	JACO_VIEW_FOREACH_RECORD(copies->view, prefix, wire_replica, replica)
		for (size_t i = 0; i < replica->generations.n; i++)
			if (jaco_data_is_replaced(copies->view, copies->deployment, service,
						  &replica->generations.v[i]))
				return true;
	return false;
}

static int sites_compare_epochs(const void *a, const void *b)
{
	const struct wire_data *x = a, *y = b;

	return (x->epoch < y->epoch) - (x->epoch > y->epoch);
}

/* A restore may put one volume on a new node while the others are on a lost one.  Data that binds
 * nothing still gets the successors of its containers. */
static void sites_follow_records(const struct sites *sites)
{
	const struct jaco_copies *copies = sites->copies;

	if (copies->data.n > 1)
		qsort(copies->data.v, copies->data.n, sizeof(*copies->data.v),
		      sites_compare_epochs);
	for (size_t i = 0; i < copies->data.n && copies->data.v[i].epoch; i++) {
		const struct wire_data *record = &copies->data.v[i];
		const struct wire_piece *piece =
			jaco_records_piece(sites->deployment, record->place);
		struct wire_strs users =
			jaco_group_list_users(sites->deployment, record->place, copies->arena);

		for (size_t k = 0; record->node && k < users.n; k++) {
			const struct wire_service *service =
				jaco_records_service(sites->deployment, users.v[k]);
			struct jaco_site *site = sites_of(sites, service);

			if (site->moved)
				continue;
			site->moved = sites_bit(copies, record->node);
			if (jaco_records_is_user(piece, service->name))
				sites_follow(sites, piece, service);
			if (site->nodes == JACO_SITES_ANYWHERE &&
			    jaco_records_fits_one_node(service) && sites_is_behind(copies, service))
				sites_narrow(site,
					     (struct jaco_sites_tie){record->place, site->moved});
		}
	}
}

static void sites_follow_all(const struct sites *sites, bool is_used)
{
	const struct wire_service *service;

	for (size_t i = 0; i < sites->deployment->pieces.n; i++) {
		const struct wire_piece *piece = &sites->deployment->pieces.v[i];

		for (size_t k = 0; (service = jaco_records_get_user(sites->deployment, piece, k));
		     k++)
			if (jaco_copies_is_used(sites->copies, service->name, piece->place) ==
			    is_used)
				sites_follow(sites, piece, service);
	}
}

static void sites_follow_anonymous(const struct sites *sites, const struct wire_copy *copy)
{
	const struct wire_service *service =
		copy->users.n > 0 && jaco_copies_is_anonymous(sites->copies, copy)
			? jaco_records_service(sites->deployment, copy->users.v[0])
			: NULL;

	if (!service)
		return;
	sites_of(sites, service)->is_bound = true;
	sites_narrow(sites_of(sites, service),
		     (struct jaco_sites_tie){
			     copy->place,
			     jaco_copies_locate(sites->copies, service->name, copy->place)});
}

/* Is @place an anonymous volume of a replica of @service?  Then set its index. */
static bool sites_read_index(const struct sites *sites, const struct wire_service *service,
			     const char *place, uint64_t *out_index)
{
	char id[JACO_REPLICA_VOLUME_BYTES], *dot;
	const char *suffix;

	if (!jaco_str_copy(id, sizeof(id), place + strlen(JACO_REPLICA_VOLUME_PREFIX)) ||
	    !(dot = strrchr(id, '.')))
		return false;
	*dot = '\0';
	return jaco_replica_id_suffix(id, sites->deployment->name, service->name, &suffix) &&
	       jaco_str_to_u64(suffix, UINT32_MAX, out_index);
}

/* A service that comes back, by a rollback or after a deletion, returns to its last volume. */
static void sites_recall_anonymous(const struct sites *sites, const struct wire_service *service)
{
	struct jaco_site *site = sites_of(sites, service);

	if (service->job || service->disposable || service->replicas > 1)
		return;
	for (size_t i = sites->copies->n; !site->has_index && i-- > 0;) {
		const struct wire_copy *copy = &sites->copies->v[i];

		site->has_index = (copy->users.n > 0) == site->is_bound &&
				  jaco_copies_is_anonymous(sites->copies, copy) &&
				  sites_read_index(sites, service, copy->place, &site->index);
		if (site->has_index)
			site->preferred = sites_bit(sites->copies, copy->node);
	}
}

/* --- other needs --- */

/* Has no container of @service ever run?  The first one of its only replica tells. */
static bool sites_is_new(const struct jaco_copies *copies, const struct wire_service *service)
{
	const char *prefix = jaco_copies_replicas(copies, service->name);

	for (size_t i = 0; i < copies->n; i++)
		if (wire_strs_has(&copies->v[i].users, service->name))
			return false;
	JACO_VIEW_FOREACH_RECORD(copies->view, prefix, wire_replica, replica) {
		const struct wire_obs_gen *seen;
		const struct wire_replica_gen *gen =
			jaco_copies_find_container(copies->view, replica, &seen);

		return seen && service->replicas == 1 && replica->index == 0 &&
		       gen->generation == 1 && !jaco_copies_has_run(seen);
	}
	return false;
}

/* The node on which @service may have data, or 0.  One that comes back with other volumes has left
 * none on its last node. */
static uint64_t sites_find_home(const struct jaco_copies *copies,
				const struct wire_service *service)
{
	const char *host = jaco_copies_find_last(copies, service->name);
	const struct jaco_copies_member *member = jaco_copies_member(copies, host);
	uint64_t home = sites_bit(copies, host);

	JACO_VIEW_FOREACH_RECORD(copies->view, jaco_copies_replicas(copies, service->name),
				 wire_replica, replica)
		if (replica->generations.n > 0)
			return home;
	if (!member || service->volumes.n == 0 || service->directories.n > 0)
		return home;
	for (size_t i = 0; i < service->volumes.n; i++)
		if (jaco_copies_look(copies, member, service->volumes.v[i]).content !=
		    JACO_CONTENT_MISSING)
			return home;
	return 0;
}

/* The table has already placed the service for its pieces.  No need takes a service away from a
 * node on which it may have written something that the table does not track. */
static void sites_follow_need(const struct sites *sites, const struct wire_service *service,
			      const struct wire_need *need)
{
	const struct jaco_copies *copies = sites->copies;
	struct jaco_site *site = sites_of(sites, service);
	uint64_t lacking = jaco_needs_list_lacking(copies, need);
	uint64_t nodes = ((UINT64_C(1) << copies->n_members) - 1) & ~lacking;
	bool stays = service->stateful && !service->reschedule && !site->is_new;
	bool is_piece = need->kind == JACO_NEED_FILES && need->what &&
			jaco_records_piece(sites->deployment, need->what);
	bool writes_own_files = need->kind == JACO_NEED_FILES && service->stateful &&
				!jaco_pieces_find_address(need->what) &&
				(service->disposable || !jaco_records_fits_one_node(service));

	if (!lacking || !nodes || is_piece || writes_own_files || service->per_host ||
	    (stays && service->replicas > 1 && !service->together))
		return;
	if (stays && (site->nodes & nodes) && (lacking & sites_find_home(copies, service)))
		return;
	sites_narrow(site, (struct jaco_sites_tie){jaco_needs_name(need, copies->arena), nodes});
	if (site->nodes == nodes && __builtin_popcountll(nodes) == 1) {
		site->is_tied = true;
		site->need = need;
	}
}

static void sites_follow_needs(const struct sites *sites, const struct wire_service *service)
{
	sites_of(sites, service)->is_new =
		service->stateful && sites_is_new(sites->copies, service);
	for (size_t i = 0; i < service->needs.n; i++)
		sites_follow_need(sites, service, &service->needs.v[i]);
}

/* --- data that binds no replica --- */

static uint64_t sites_list_copies(const struct jaco_copies *copies,
				  const struct wire_service *service)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < service->volumes.n; i++)
		nodes |= jaco_copies_list_reporters(copies, service->volumes.v[i],
						    JACO_CONTENT_FILLED, false);
	for (size_t i = 0; i < service->directories.n; i++)
		nodes |= jaco_copies_locate(copies, service->name, service->directories.v[i]);
	return nodes;
}

/* A node that is down may never have reported, so the node of the last replica counts too. */
static uint64_t sites_list_spare(const struct sites *sites, const struct wire_service *service)
{
	const struct jaco_copies *copies = sites->copies;
	bool keeps_data = service->stateful || sites_of(sites, service)->is_bound;
	uint64_t nodes = sites_list_copies(copies, service);
	uint64_t moved = sites_of(sites, service)->moved;
	uint64_t last =
		keeps_data ? sites_bit(copies, jaco_copies_find_last(copies, service->name)) : 0;

	if (jaco_records_has_copies(service))
		return nodes | moved | last;
	if (moved)
		return moved;
	return (nodes & last) || !nodes ? last : nodes;
}

/* --- services that need one node --- */

static size_t sites_find_root(const struct sites *sites, const struct wire_service *service)
{
	return sites->roots[service - sites->deployment->services.v];
}

static bool sites_may_join(const struct wire_service *service)
{
	return service && !service->job && jaco_records_fits_one_node(service);
}

/* Do several members see the same directory at @place? */
static bool sites_is_network_mount(const struct jaco_copies *copies, const char *place)
{
	uint64_t id = 0;

	for (size_t i = 0; *place == '/' && i < copies->n_members; i++) {
		struct jaco_copies_found found =
			jaco_copies_look(copies, &copies->members[i], place);
		uint64_t own = found.is_shared ? found.id : 0;

		if (own && own == id)
			return true;
		id = own ? own : id;
	}
	return false;
}

/* Is @piece shared, and without a record of where it is written? */
static bool sites_is_unsettled(const struct sites *sites, const struct wire_piece *piece)
{
	return piece->writers.n > 0 && piece->writers.n + piece->readers.n > 1 &&
	       !jaco_copies_is_recorded(sites->copies, piece->place, true) &&
	       (piece->name || !sites_is_network_mount(sites->copies, piece->place));
}

/* Data that has its node ties each user directly.  Services that only read a volume still get one
 * standby, but those that are apart already stay so, since they work without it. */
static bool sites_ties_unsettled(const void *ctx, const struct wire_piece *piece,
				 const struct wire_service *service)
{
	const struct sites *sites = ctx;
	uint64_t nodes = JACO_SITES_ANYWHERE;
	const struct wire_service *other;

	if (!piece || !sites_may_join(service))
		return sites_may_join(service);
	for (size_t i = 0; i < piece->writers.n; i++)
		if (sites_may_join(jaco_records_get_user(sites->deployment, piece, i)))
			return sites_is_unsettled(sites, piece);
	if (!piece->name || piece->writers.n > 0 || !service->standby_of ||
	    jaco_copies_is_recorded(sites->copies, piece->place, false))
		return false;
	for (size_t i = 0;
	     (other = jaco_records_get_user(sites->deployment, piece, i)) && other != service; i++)
		if (sites_may_join(other) && (nodes & sites_of(sites, other)->nodes))
			nodes &= sites_of(sites, other)->nodes;
	return nodes & sites_of(sites, service)->nodes;
}

/* What nobody writes must not draw a service away from the writer of its other data. */
static bool sites_ties_written(const void *ctx, const struct wire_piece *piece,
			       const struct wire_service *service)
{
	if (!piece || piece->writers.n == 0 || service->job ||
	    service->placement == JACO_PLACE_GLOBAL)
		return false;
	return piece->name || sites_ties_unsettled(ctx, piece, service);
}

/* A job goes where its data is, but ties no services together. */
static void sites_name_groups(const struct sites *sites)
{
	const struct wire_deployment *deployment = sites->deployment;
	const size_t *roots =
		jaco_group_divide(deployment, sites_ties_written, sites, sites->copies->arena);

	for (size_t i = 0; i < deployment->pieces.n; i++) {
		const struct wire_piece *piece = &deployment->pieces.v[i];
		const struct wire_service *user;
		const char *group = NULL;
		size_t n = 0;

		for (size_t k = 0; (user = jaco_records_get_user(deployment, piece, k)); k++)
			if (sites_ties_written(sites, piece, user) && n++ == 0)
				group = deployment->services.v[roots[user - deployment->services.v]]
						.name;
		for (size_t k = 0; group && (user = jaco_records_get_user(deployment, piece, k));
		     k++) {
			if (user->job ? !piece->name : !sites_ties_written(sites, piece, user))
				continue;
			sites_of(sites, user)->group = group;
			sites_of(sites, user)->shares_data |= user->job || n > 1;
		}
	}
}

/* The node of @writer among @nodes, if it will stay there; else 0. */
static uint64_t sites_find_anchor(const struct sites *sites, const struct wire_service *writer,
				  uint64_t nodes)
{
	const struct jaco_copies *copies = sites->copies;
	const char *prefix = jaco_copies_replicas(copies, writer->name);

	JACO_VIEW_FOREACH_RECORD(copies->view, prefix, wire_replica, replica) {
		const struct wire_obs_gen *seen;
		const struct wire_replica_gen *gen =
			jaco_copies_find_container(copies->view, replica, &seen);
		const struct jaco_copies_member *member =
			gen && !replica->done ? jaco_copies_member(copies, gen->host) : NULL;
		bool stays =
			member && !member->is_lost &&
			(!writer->reschedule || member->node->intent == JACO_NODE_INTENT_ACTIVE);

		if (stays && (nodes & sites_bit(copies, gen->host)))
			return sites_bit(copies, gen->host);
	}
	return 0;
}

/* The users of @piece gather at a writer: if there is a choice, at one whose node has the data.
 * That writer itself stays free, or it could never leave. */
static void sites_gather(const struct sites *sites, const struct wire_piece *piece, uint64_t among)
{
	const struct wire_deployment *deployment = sites->deployment;

	for (size_t i = 0; i < piece->writers.n; i++) {
		const struct wire_service *writer =
			jaco_records_get_user(sites->deployment, piece, i);
		size_t root = sites_may_join(writer) ? sites_find_root(sites, writer) : SIZE_MAX;
		uint64_t node;

		if (root == SIZE_MAX || sites->is_gathered[root])
			continue;
		node = sites_find_anchor(sites, writer, sites_of(sites, writer)->nodes & among);
		if (!node)
			continue;
		for (size_t k = 0; k < deployment->services.n; k++) {
			const struct wire_service *other = &deployment->services.v[k];
			bool is_in_group = other != writer && sites_find_root(sites, other) == root;

			if (is_in_group && (sites->v[k].nodes & node))
				sites_narrow(&sites->v[k],
					     (struct jaco_sites_tie){piece->place, node});
		}
		sites->is_gathered[root] = true;
		return;
	}
}

static void sites_share(const struct sites *sites)
{
	const struct wire_deployment *deployment = sites->deployment;
	size_t n = deployment->services.n;
	struct jaco_site *groups = jaco_arena_alloc_n(sites->copies->arena, n + 1, sizeof(*groups));

	for (size_t i = 0; i < n; i++)
		groups[i].nodes = JACO_SITES_ANYWHERE;
	for (size_t i = 0; i < n; i++)
		sites_narrow(&groups[sites_find_root(sites, &deployment->services.v[i])],
			     sites->v[i].tie);
	for (size_t i = 0; i < n; i++)
		sites_narrow(&sites->v[i],
			     groups[sites_find_root(sites, &deployment->services.v[i])].tie);
}

static bool sites_is_early(const struct jaco_copies *copies, const char *place)
{
	if (!place || *place != '/' || jaco_copies_is_recorded(copies, place, false))
		return false;
	for (size_t i = 0; i < copies->n_members; i++)
		if (jaco_copies_look(copies, &copies->members[i], place).is_pending)
			return true;
	return false;
}

struct jaco_site *jaco_sites_decide(const struct jaco_copies *copies, bool *out_is_early)
{
	const struct wire_deployment *deployment = copies->deployment;
	const struct wire_piece *pieces = deployment->pieces.v;
	size_t n = deployment->services.n;
	struct sites sites = {copies, deployment,
			      jaco_arena_alloc_n(copies->arena, n + 1, sizeof(*sites.v)), NULL,
			      jaco_arena_alloc_n(copies->arena, n + 1, sizeof(*sites.is_gathered))};

	*out_is_early = false;
	for (size_t i = 0; i < n; i++)
		sites.v[i].nodes = JACO_SITES_ANYWHERE;
	if (copies->n_members == 0)
		return sites.v;
	for (size_t i = 0; i < copies->n; i++)
		sites_follow_anonymous(&sites, &copies->v[i]);
	for (size_t i = 0; i < n; i++)
		sites_recall_anonymous(&sites, &deployment->services.v[i]);
	sites_follow_records(&sites);
	for (size_t i = 0; i < n; i++)
		sites.v[i].spare = sites_list_spare(&sites, &deployment->services.v[i]);
	sites_follow_all(&sites, true);
	sites_follow_all(&sites, false);
	for (size_t i = 0; i < n; i++) {
		const struct wire_service *service = &deployment->services.v[i];
		const struct wire_service *owner = jaco_records_find_owner(deployment, service);

		sites_follow_needs(&sites, service);
		if (sites_may_join(service) && sites_may_join(owner))
			sites_of(&sites, owner)->is_drawn |= sites.v[i].moved != 0;
		for (size_t k = 0; k < service->needs.n; k++)
			if (copies->n_members > 1 || service->needs.v[k].kind != JACO_NEED_FILES)
				*out_is_early |= sites_is_early(copies, service->needs.v[k].what);
	}
	for (size_t i = 0; i < deployment->pieces.n; i++)
		*out_is_early |= copies->n_members > 1 && sites_is_early(copies, pieces[i].place);
	sites.roots = jaco_group_divide(deployment, sites_ties_unsettled, &sites, copies->arena);
	sites_name_groups(&sites);
	sites_share(&sites);
	for (size_t i = 0; i < deployment->pieces.n; i++)
		if (sites_is_unsettled(&sites, &pieces[i]))
			sites_gather(&sites, &pieces[i],
				     jaco_copies_list_reporters(copies, pieces[i].place,
								JACO_CONTENT_FILLED, false));
	for (size_t i = 0; i < deployment->pieces.n; i++)
		if (sites_is_unsettled(&sites, &pieces[i]))
			sites_gather(&sites, &pieces[i], JACO_SITES_ANYWHERE);
	return sites.v;
}
