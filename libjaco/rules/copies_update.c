/* SPDX-License-Identifier: Apache-2.0
 *
 * copies_update.c - learns from containers and reports which copies exist, and who has used them.
 *
 * 1. A container of the current spec that has run proves that its service uses the copy on its
 *    node.  The service then no longer needs the copies on the nodes that it has left.
 * 2. Jobs and completed one-shots follow the data.  They never establish a second copy.
 * 3. If no container shows where data is, it is sought on the node of its last switch, of the last
 *    replica, and then of its adoption.
 * 4. A copy that the files no longer name is remembered for a rollback, while it exists. */
#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/copies.h"
#include "libjaco/rules/needs.h"
#include "libjaco/wire/records.h"

#define UNUSED_MAX 64 /* copies that the files no longer name */

/* A replica that is placed. */
struct placed {
	const char *host;
	const struct jaco_copies_member *member; /* NULL: it was removed */
	const struct wire_obs_gen *seen;         /* of a current container; else NULL */
	bool is_current;
	bool is_skipped; /* it counts as completed, and has no container */
};

struct user {
	const struct wire_service *service;
	struct placed *v;
	size_t n;
	bool is_done; /* a one-shot that has completed */
};

static struct user update_read_user(struct jaco_copies *copies, const struct wire_service *service)
{
	const char *prefix = jaco_copies_replicas(copies, service->name);
	struct user user = {.service = service};

	JACO_VIEW_FOREACH_RECORD(copies->view, prefix, wire_replica, replica) {
		const struct wire_obs_gen *seen;
		const struct wire_replica_gen *gen =
			jaco_copies_find_container(copies->view, replica, &seen);
		struct placed one;

		if (!gen || gen->revision < copies->deployment->born)
			continue;
		one = (struct placed){
			.host = gen->host,
			.is_current = jaco_str_eq(gen->spec_hash, service->spec_hash) &&
				      replica->restart_nonce == service->restart_nonce &&
				      !jaco_data_is_replaced(copies->view, copies->deployment,
							     service, gen),
			.is_skipped = seen && seen->state == JACO_REPLICA_COMPLETED &&
				      !seen->container_id};
		if (one.is_current && seen && seen->container_id && jaco_copies_has_run(seen) &&
		    !jaco_str_eq(seen->code, JACO_REPLICA_DATA_MISSING))
			one.seen = seen;
		if (one.seen && one.seen->volumes.n > 0)
			jaco_copies_read_members(copies);
		user.is_done |= replica->done;
		one.member = jaco_copies_member(copies, gen->host);
		*JACO_ARENA_APPEND(copies->arena, user.v, user.n) = one;
	}
	return user;
}

static bool update_is_on(const struct user *user, const char *host)
{
	for (size_t i = 0; i < user->n; i++)
		if (jaco_str_eq(user->v[i].host, host))
			return true;
	return false;
}

/* The first copy at @place on @host, or on any node if that is NULL. */
static struct wire_copy *update_find(const struct jaco_copies *copies, const char *place,
				     const char *host)
{
	for (size_t i = 0; i < copies->n; i++)
		if (jaco_str_eq(copies->v[i].place, place) &&
		    (!host || jaco_str_eq(copies->v[i].node, host)))
			return &copies->v[i];
	return NULL;
}

static struct wire_copy *update_add(struct jaco_copies *copies, const char *place, const char *host)
{
	const struct jaco_copies_member *member = jaco_copies_member(copies, host);

	return jaco_copies_add(copies,
			       (struct wire_copy){.place = place,
						  .node = host,
						  .node_id = member ? member->node->raft_id : 0});
}

/* The list of users is borrowed, so it is replaced, and not changed. */
static void update_set_user(const struct jaco_copies *copies, struct wire_copy *copy,
			    const char *service, bool is_user)
{
	struct wire_strs users = {.n = 0};

	if (wire_strs_has(&copy->users, service) == is_user)
		return;
	users.v = jaco_arena_alloc_n(copies->arena, copy->users.n + 1, sizeof(*users.v));
	for (size_t i = 0; i < copy->users.n; i++)
		if (!jaco_str_eq(copy->users.v[i], service))
			users.v[users.n++] = copy->users.v[i];
	if (is_user && users.n < JACO_SERVICES_MAX)
		users.v[users.n++] = service;
	copy->users = users;
}

static void update_identify(struct wire_copy *copy, const struct jaco_copies_member *member,
			    struct jaco_copies_found found)
{
	JACO_ASSERT(jaco_str_eq(copy->node, member->node->host));
	copy->node_id = member->node->raft_id;
	if (found.content == JACO_CONTENT_FILLED)
		copy->id = found.id;
}

/* --- containers --- */

/* @user has a copy in use, so it no longer needs those on nodes that it has left.  Nor does a
 * service that no longer mounts the data. */
static void update_release(struct jaco_copies *copies, const struct wire_piece *piece,
			   const struct user *user)
{
	for (size_t i = 0; i < copies->n; i++) {
		struct wire_copy *copy = &copies->v[i];
		const struct wire_strs before = copy->users;

		if (!jaco_str_eq(copy->place, piece->place))
			continue;
		if (!update_is_on(user, copy->node))
			update_set_user(copies, copy, user->service->name, false);
		for (size_t k = 0; k < before.n; k++)
			if (!jaco_records_is_user(piece, before.v[k]))
				update_set_user(copies, copy, before.v[k], false);
	}
}

/* Its last run may have been on a node that the data has left. */
static bool update_follows_others(const struct user *user)
{
	/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): it points into an array */
	return user->service->job || user->is_done;
}

/* A reader depends on its node only for files that were there without it.  If the node cannot look,
 * the copy is only a hint for placement, unless it has a backup: nothing could prove later that
 * the data is back. */
static void update_witness(struct jaco_copies *copies, const struct wire_piece *piece,
			   const struct user *user, const struct jaco_copies_member *member)
{
	struct jaco_copies_found found = jaco_copies_look(copies, member, piece->place);
	struct wire_copy *copy = update_find(copies, piece->place, member->node->host);
	bool writes = wire_strs_has(&piece->writers, user->service->name);
	bool reads_given_files = found.is_given && found.content == JACO_CONTENT_FILLED;
	bool is_elsewhere = !copy && update_find(copies, piece->place, NULL);

	if (found.is_pending || found.content == JACO_CONTENT_MISSING)
		return;
	if (is_elsewhere && update_follows_others(user))
		return;
	if (!copy && (writes || reads_given_files))
		copy = update_add(copies, piece->place, member->node->host);
	if (!copy)
		return;
	update_identify(copy, member, found);
	copy->written |= writes;
	if (update_follows_others(user) && copy->users.n > 0)
		return;
	if (found.content != JACO_CONTENT_UNKNOWN || jaco_copies_find_backup(copies, piece->place))
		update_set_user(copies, copy, user->service->name, true);
	update_release(copies, piece, user);
}

/* The anonymous volumes of a service with one replica are its data, once they have files. */
static void update_anonymous(struct jaco_copies *copies, const struct user *user)
{
	const struct wire_service *service = user->service;
	const struct placed *one = user->n == 1 && user->v->seen ? user->v : NULL;
	bool is_single = service->replicas <= 1 && !jaco_records_has_copies(service);
	bool is_lasting = !service->disposable && !copies->deployment->preview_of;
	bool is_data = is_single && is_lasting && !service->job;
	/* a node knows the mounts of a new container only once it has inspected it */
	bool has_mounts = one && (one->seen->started || JACO_HAS(one->seen, obs_gen, exit_code));
	/* A rollback does not run a one-shot again, so no container shows its mounts.  With covers,
	 * a volume that it still mounted would have a name. */
	bool has_only_named = service->covers && user->is_done && user->n == 1 &&
			      user->v->is_current && user->v->is_skipped;

	for (size_t i = 0; i < copies->n; i++) {
		bool is_unmounted =
			has_only_named ||
			(has_mounts && !wire_strs_has(&one->seen->volumes, copies->v[i].place));

		if ((!is_data || is_unmounted) && jaco_copies_is_anonymous(copies, &copies->v[i]))
			update_set_user(copies, &copies->v[i], service->name, false);
	}
	for (size_t i = 0; is_data && one && one->member && i < one->seen->volumes.n; i++) {
		const char *place = one->seen->volumes.v[i];
		const struct wire_obs_place *files = jaco_copies_find_place(one->member, place);
		struct jaco_copies_found found = jaco_copies_look(copies, one->member, place);
		struct wire_copy *copy = update_find(copies, place, one->host);
		bool has_had_files = copy || (files && files->content != JACO_CONTENT_EMPTY);

		if (jaco_records_piece(copies->deployment, place) ||
		    found.content != JACO_CONTENT_FILLED || !has_had_files)
			continue;
		copy = copy ? copy : update_add(copies, place, one->host);
		if (!copy)
			continue;
		update_identify(copy, one->member, found);
		copy->written = true;
		update_set_user(copies, copy, service->name, true);
	}
}

static struct wire_strs update_list_needy(const struct jaco_copies *copies, const char *path)
{
	struct wire_strs names = {.n = 0};

	for (size_t i = 0; i < copies->deployment->services.n; i++) {
		const struct wire_service *service = &copies->deployment->services.v[i];

		if (JACO_FIND(service->needs.v, service->needs.n, .what, path))
			wire_strs_add(&names, service->name, copies->arena);
	}
	return names;
}

/* Files below /etc that only some nodes have are not the system's, and may get lost with those. */
static void update_settings(struct jaco_copies *copies, const struct user *user)
{
	for (size_t i = 0; !user->service->job && i < user->service->needs.n; i++) {
		const struct wire_need *need = &user->service->needs.v[i];
		struct wire_piece piece = {.place = need->what};

		if (!need->settings || !need->what || !jaco_str_starts(need->what, "/etc/") ||
		    jaco_records_piece(copies->deployment, need->what) ||
		    !(jaco_needs_list_lacking(copies, need) ||
		      jaco_copies_is_recorded(copies, need->what, false)))
			continue;
		piece.readers = update_list_needy(copies, need->what);
		for (size_t k = 0; k < user->n; k++)
			if (user->v[k].seen && user->v[k].member)
				update_witness(copies, &piece, user, user->v[k].member);
	}
}

/* --- data that no container shows --- */

/* The newest generation of the first replica of @service that has one, or NULL. */
static const struct wire_replica_gen *update_find_placed(const struct jaco_copies *copies,
							 const char *service)
{
	const char *prefix = jaco_copies_replicas(copies, service);

	JACO_VIEW_FOREACH_RECORD(copies->view, prefix, wire_replica, replica)
		if (replica->generations.n > 0)
			return &replica->generations.v[replica->generations.n - 1];
	return NULL;
}

/* Earlier releases write only counter.home, so that is the later word until schedd converts it. */
const char *jaco_copies_find_last(const struct jaco_copies *copies, const char *service)
{
	const struct wire_replica_gen *gen = update_find_placed(copies, service);
	const struct wire_counter *counter;

	if (gen)
		return gen->host;
	counter = jaco_view_getf(copies->view, "/counter/%s/%s", copies->deployment->name, service);
	return counter && counter->home ? counter->home : wire_dict_get(&copies->homes, service);
}

/* A full list forgets the first service that the files no longer have. */
static void update_set_home(struct jaco_copies *copies, const char *service, const char *host)
{
	struct wire_dict *homes = &copies->homes;
	struct wire_pair *known = JACO_FIND(homes->v, homes->n, .key, service);

	static_assert(JACO_HOMES_MAX > JACO_SERVICES_MAX);
	for (size_t i = 0; !known && homes->n >= JACO_HOMES_MAX && i < homes->n; i++)
		if (!jaco_records_service(copies->deployment, homes->v[i].key))
			known = &homes->v[i];
	if (known)
		*known = (struct wire_pair){service, host};
	else
		wire_dict_add(homes, service, host, copies->arena);
}

void jaco_copies_update_homes(struct jaco_copies *copies)
{
	const struct wire_deployment *deployment = copies->deployment;
	const char *prefix = jaco_keys_counter(
		copies->arena, jaco_arena_printf(copies->arena, "%s/", deployment->name));
	const struct jaco_view_entry *entry;

	copies->homes.v = jaco_arena_memdup(copies->arena, copies->homes.v,
					    copies->homes.n * sizeof(*copies->homes.v));
	JACO_VIEW_FOREACH(copies->view, prefix, entry) {
		const struct wire_counter *counter = entry->msg;

		if (counter->home)
			update_set_home(copies, entry->key + strlen(prefix), counter->home);
	}
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];
		bool keeps_data = service->stateful || jaco_copies_is_bound(copies, service->name);
		const struct wire_replica_gen *gen =
			keeps_data && !service->job ? update_find_placed(copies, service->name)
						    : NULL;

		if (gen && gen->revision >= deployment->born)
			update_set_home(copies, service->name, gen->host);
	}
}

/* Is the data of @piece on @host, as far as its reports tell?  Then record it for @writer. */
static bool update_seed(struct jaco_copies *copies, const struct wire_piece *piece,
			const struct user *writer, const char *host)
{
	const struct jaco_copies_member *member = jaco_copies_member(copies, host);
	struct jaco_copies_found found;
	struct wire_copy *copy;

	if (!member)
		return false;
	found = jaco_copies_look(copies, member, piece->place);
	if (found.content == JACO_CONTENT_MISSING || found.content == JACO_CONTENT_EMPTY)
		return false;
	copy = found.is_pending ? NULL : update_add(copies, piece->place, host);
	if (!copy)
		return true;
	update_identify(copy, member, found);
	copy->written = true;
	if (found.content == JACO_CONTENT_FILLED && (writer->n == 0 || update_is_on(writer, host)))
		update_set_user(copies, copy, writer->service->name, true);
	return true;
}

/* For a piece without a copy: @writer is stopped or asleep, or its node cannot report. */
static void update_search(struct jaco_copies *copies, const struct wire_piece *piece,
			  const struct user *writer)
{
	const struct wire_data *record = jaco_data_find(&copies->data, piece->place);
	const struct placed *one = writer->n > 0 ? writer->v : NULL;
	const char *hints[] = {record && record->epoch ? record->node : NULL,
			       one ? NULL : jaco_copies_find_last(copies, writer->service->name),
			       record ? record->node : NULL};
	bool is_on_silent_node = one && one->is_current && (!one->member || one->member->is_lost);
	struct wire_copy *copy;

	if (!is_on_silent_node) {
		for (size_t i = 0; i < JACO_ARRAY_SIZE(hints); i++)
			if (update_seed(copies, piece, writer, hints[i]))
				break;
		return;
	}
	copy = update_add(copies, piece->place, one->host);
	if (copy)
		copy->written = true;
	if (copy && !one->member)
		update_set_user(copies, copy, writer->service->name, true);
}

/* --- copies that nobody needs --- */

static bool update_is_gone(const struct jaco_copies *copies, const struct wire_copy *copy)
{
	const struct jaco_copies_member *home = jaco_copies_home(copies, copy);

	return !home || (!home->is_lost && jaco_copies_look(copies, home, copy->place).content ==
						   JACO_CONTENT_MISSING);
}

/* Those that the files no longer name stay for a rollback, or for the next deployment. */
static bool update_keeps(const struct jaco_copies *copies, struct wire_copy *copy, size_t *n_unused)
{
	const struct wire_deployment *deployment = copies->deployment;
	const struct wire_piece *piece = jaco_records_piece(deployment, copy->place);
	bool has_owner = jaco_copies_is_anonymous(copies, copy) && copy->users.n > 0 &&
			 jaco_records_service(deployment, copy->users.v[0]);
	bool is_mounted = piece || has_owner || jaco_copies_find_backup(copies, copy->place) ||
			  (!copy->written && update_list_needy(copies, copy->place).n > 0);
	bool is_superseded;

	if (piece && piece->disposable)
		return false;
	if (!is_mounted) {
		copy->users.n = 0;
		copy->until = copy->until ? copy->until : JACO_MAX(deployment->revision - 1, 1u);
	} else {
		copy->until = 0;
	}
	if (copy->users.n > 0)
		return true;
	is_superseded = piece && jaco_copies_is_used(copies, NULL, copy->place);
	if (!copy->written || is_superseded || update_is_gone(copies, copy))
		return false;
	return is_mounted || ++*n_unused <= UNUSED_MAX;
}

static void update_prune(struct jaco_copies *copies)
{
	bool *is_kept = jaco_arena_alloc_n(copies->arena, copies->n + 1, sizeof(*is_kept));
	size_t n = 0, n_unused = 0;

	for (size_t i = copies->n; i-- > 0;) /* the newest first */
		is_kept[i] = update_keeps(copies, &copies->v[i], &n_unused);
	for (size_t i = 0; i < copies->n; i++)
		if (is_kept[i])
			copies->v[n++] = copies->v[i];
	copies->n = n;
}

/* Writers come first, so that readers find their copies. */
static void update_piece(struct jaco_copies *copies, const struct wire_piece *piece,
			 const struct user *users, bool are_followers)
{
	const struct wire_deployment *deployment = copies->deployment;
	const struct wire_service *service;
	const struct user *first = NULL;

	for (size_t i = 0; (service = jaco_records_get_user(deployment, piece, i)); i++) {
		const struct user *user = &users[service - deployment->services.v];

		if (i < piece->writers.n && !first && !service->job &&
		    !jaco_records_has_copies(service))
			first = user;
		if (service->disposable || update_follows_others(user) != are_followers)
			continue;
		for (size_t k = 0; k < user->n; k++)
			if (user->v[k].seen && user->v[k].member)
				update_witness(copies, piece, user, user->v[k].member);
	}
	if (are_followers && first && !update_find(copies, piece->place, NULL))
		update_search(copies, piece, first);
}

void jaco_copies_update(struct jaco_copies *copies)
{
	const struct wire_deployment *deployment = copies->deployment;
	struct user *users =
		jaco_arena_alloc_n(copies->arena, deployment->services.n + 1, sizeof(*users));

	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];

		users[i] = deployment->pieces.n + service->needs.n > 0 || service->replicas <= 1
				   ? update_read_user(copies, service)
				   : (struct user){.service = service};
		update_anonymous(copies, &users[i]);
		update_settings(copies, &users[i]);
	}
	for (size_t i = 0; i < deployment->pieces.n; i++) {
		if (deployment->pieces.v[i].disposable)
			continue;
		update_piece(copies, &deployment->pieces.v[i], users, false);
		update_piece(copies, &deployment->pieces.v[i], users, true);
	}
	update_prune(copies);
}

struct jaco_copies jaco_copies_read_current(const struct jaco_view *view,
					    const struct wire_deployment *deployment,
					    struct jaco_arena *arena)
{
	struct jaco_copies copies = jaco_copies_read(view, deployment, arena);

	jaco_copies_read_members(&copies);
	jaco_copies_update(&copies);
	return copies;
}
