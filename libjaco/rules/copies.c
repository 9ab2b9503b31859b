/* SPDX-License-Identifier: Apache-2.0
 *
 * copies.c - compares the record of a deployment's copies with what the nodes report.
 *
 * A copy is the data at one place on one node.  A place is a volume's engine name, or a path.
 *
 * 1. A node holds a copy if it reports the same data, or if it is its node and cannot report.
 * 2. Once a service has used a copy, only the copies that it has used count for it.
 * 3. A service starts only on a node that holds its copy.  A new user of the data, or one more
 *    replica with a copy of its own, may start empty on a node that never had one.
 * 4. A copy that no member holds is missing, unless a report is still on its way. */
#include "libjaco/rules/copies.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/wire/records.h"

#define LISTED_MAX 1000 /* of each list in obs_volumes; a full one may lack a volume */

static_assert(JACO_NODES_MAX <= 64, "a set of members is a mask");

/* --- what the nodes report --- */

void jaco_copies_read_members(struct jaco_copies *copies)
{
	const struct jaco_view *view = copies->view;

	if (copies->members)
		return;
	copies->members =
		jaco_arena_alloc_n(copies->arena, JACO_NODES_MAX, sizeof(*copies->members));
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node)
		if (copies->n_members < JACO_NODES_MAX)
			copies->members[copies->n_members++] = (struct jaco_copies_member){
				node, jaco_liveness_is_lost(view, node->host),
				jaco_view_getf(view, "/obs/node/%s/volumes", node->host),
				jaco_view_getf(view, "/obs/node/%s/places", node->host)};
}

const struct jaco_copies_member *jaco_copies_member(const struct jaco_copies *copies,
						    const char *host)
{
	return JACO_FIND(copies->members, copies->n_members, .node->host, host);
}

const struct jaco_copies_member *jaco_copies_home(const struct jaco_copies *copies,
						  const struct wire_copy *copy)
{
	const struct jaco_copies_member *member = jaco_copies_member(copies, copy->node);

	return member && member->node->raft_id == copy->node_id ? member : NULL;
}

static int copies_compare_text(const void *text, const void *field)
{
	return strcmp(text, *(const char *const *)field);
}

/* Search a list of a report, which is sorted by the text at @offset of its items. */
static const void *copies_search(const char *text, const void *items, size_t n, size_t bytes,
				 size_t offset)
{
	const char *field =
		n ? bsearch(text, (const char *)items + offset, n, bytes, copies_compare_text)
		  : NULL;

	return field ? field - offset : NULL;
}

static struct jaco_copies_found copies_find_volume(const struct wire_obs_volumes *seen,
						   const char *deployment, const char *name)
{
	const struct wire_obs_volume *own =
		copies_search(name, seen->volumes.v, seen->volumes.n, sizeof(*own),
			      offsetof(struct wire_obs_volume, name));
	size_t longest = JACO_MAX(seen->volumes.n, JACO_MAX(seen->others.n, seen->named.n));

	if (own)
		return (struct jaco_copies_found){
			JACO_CONTENT_FILLED, own->created,
			.is_given = !jaco_str_eq(own->deployment, deployment)};
	if (copies_search(name, seen->named.v, seen->named.n, sizeof(char *), 0) ||
	    copies_search(name, seen->others.v, seen->others.n, sizeof(*seen->others.v),
			  offsetof(struct wire_compose_volume, name)))
		return (struct jaco_copies_found){JACO_CONTENT_FILLED, .is_given = true};
	return (struct jaco_copies_found){longest < LISTED_MAX ? JACO_CONTENT_MISSING
							       : JACO_CONTENT_UNKNOWN};
}

bool jaco_copies_is_listed(const struct wire_obs_volumes *seen, const char *name)
{
	return copies_find_volume(seen, NULL, name).content == JACO_CONTENT_FILLED;
}

const struct wire_obs_place *jaco_copies_find_place(const struct jaco_copies_member *member,
						    const char *place)
{
	const struct wire_obs_places *seen = member->places;

	return seen ? copies_search(place, seen->places.v, seen->places.n, sizeof(*seen->places.v),
				    offsetof(struct wire_obs_place, place))
		    : NULL;
}

struct jaco_copies_found jaco_copies_look(const struct jaco_copies *copies,
					  const struct jaco_copies_member *member,
					  const char *place)
{
	const struct wire_obs_place *seen =
		*place == '/' ? jaco_copies_find_place(member, place) : NULL;

	if (seen)
		return (struct jaco_copies_found){seen->content, seen->id, .is_given = true,
						  .is_shared = seen->shared, .is_file = seen->file};
	if (*place != '/' && member->volumes)
		return copies_find_volume(member->volumes, copies->deployment->name, place);
	return (struct jaco_copies_found){.is_pending = !member->is_lost};
}

uint64_t jaco_copies_list_reporters(const struct jaco_copies *copies, const char *place,
				    enum jaco_content content, bool must_be_given)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < copies->n_members; i++) {
		struct jaco_copies_found found =
			jaco_copies_look(copies, &copies->members[i], place);

		if (found.content == content && (found.is_given || !must_be_given))
			nodes |= UINT64_C(1) << i;
	}
	return nodes;
}

uint64_t jaco_copies_list_providers(const struct jaco_copies *copies, const char *place)
{
	uint64_t nodes = jaco_copies_list_reporters(copies, place, JACO_CONTENT_FILLED, true);

	for (size_t i = 0; i < copies->n_members; i++)
		if (jaco_copies_look(copies, &copies->members[i], place).is_file)
			nodes |= UINT64_C(1) << i;
	return nodes;
}

const char *jaco_copies_replicas(const struct jaco_copies *copies, const char *service)
{
	return jaco_keys_replica(
		copies->arena, jaco_arena_printf(copies->arena, "%s/%s%s", copies->deployment->name,
						 service ? service : "", service ? "/" : ""));
}

const struct wire_replica_gen *jaco_copies_find_container(const struct jaco_view *view,
							  const struct wire_replica *replica,
							  const struct wire_obs_gen **out_seen)
{
	const struct wire_replica_gen *gen =
		replica->generations.n ? &replica->generations.v[replica->generations.n - 1] : NULL;

	*out_seen = gen ? jaco_view_seen(view, replica->id, gen) : NULL;
	return gen;
}

bool jaco_copies_has_run(const struct wire_obs_gen *seen)
{
	bool is_waiting =
		seen->state == JACO_REPLICA_PENDING || seen->state == JACO_REPLICA_PULLING;

	return !is_waiting || seen->started || seen->restarts || JACO_HAS(seen, obs_gen, exit_code);
}

/* --- the record --- */

struct wire_copy *jaco_copies_add(struct jaco_copies *copies, struct wire_copy copy)
{
	JACO_ASSERT(copies->n <= JACO_PIECES_MAX);
	if (copies->n == JACO_PIECES_MAX)
		return NULL;
	copies->v = jaco_arena_append(copies->arena, copies->v, copies->n, sizeof(copy));
	copies->v[copies->n] = copy;
	return &copies->v[copies->n++];
}

const struct wire_service *jaco_copies_find_backup(const struct jaco_copies *copies,
						   const char *place)
{
	for (size_t i = 0; i < copies->deployment->services.n; i++) {
		const struct wire_service *job = &copies->deployment->services.v[i];

		for (size_t k = 0; job->job && k < job->job->data.n; k++)
			if (jaco_path_is_below(place, job->job->data.v[k]))
				return job;
	}
	return NULL;
}

/* The record of the part that @job, which may be NULL, backs up; NULL before its first backup. */
static const struct wire_expected *copies_find_part(const struct jaco_copies *copies,
						    const struct wire_service *job)
{
	return job && job->job && jaco_str_starts(job->name, JACO_BACKUP_JOB)
		       ? jaco_view_getf(copies->view, "/expected/%s/%s", copies->deployment->name,
					job->name + strlen(JACO_BACKUP_JOB))
		       : NULL;
}

/* Versions without this record have listed the data of each backup in the record of its part. */
static void copies_add_older(struct jaco_copies *copies, const struct wire_service *job,
			     const struct wire_expected_data *entry)
{
	const struct wire_deployment *deployment = copies->deployment;
	struct wire_copy copy = {.place = entry->name,
				 .node = entry->node,
				 .node_id = entry->node_id,
				 .id = entry->created,
				 .written = true};

	if (JACO_FIND(copies->v, copies->n, .place, entry->name))
		return;
	copy.users.v = jaco_arena_alloc_n(copies->arena, deployment->services.n, sizeof(char *));
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];

		if (!service->job && (wire_strs_has(&service->volumes, entry->name) ||
				      jaco_str_eq(job->beside, service->name)))
			copy.users.v[copy.users.n++] = service->name;
	}
	(void)jaco_copies_add(copies, copy);
}

/* What an earlier deployment of that name has used may be gone, unless it has a backup. */
struct jaco_copies jaco_copies_read(const struct jaco_view *view,
				    const struct wire_deployment *deployment,
				    struct jaco_arena *arena)
{
	const struct wire_expected *record =
		jaco_view_getf(view, "/expected/%s/" JACO_COPIES_PART, deployment->name);
	struct jaco_copies copies = {view, deployment, arena,
				     jaco_data_read(view, deployment, arena)};
	bool has_needs = false;

	if (record && record->created == deployment->created)
		copies.homes = record->homes;
	for (size_t i = 0; record && i < record->copies.n; i++) {
		struct wire_copy copy = record->copies.v[i];

		if (record->created != deployment->created &&
		    !copies_find_part(&copies, jaco_copies_find_backup(&copies, copy.place)))
			copy.users.n = 0;
		(void)jaco_copies_add(&copies, copy);
	}
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *job = &deployment->services.v[i];
		const struct wire_expected *part = copies_find_part(&copies, job);

		has_needs |= job->needs.n > 0;
		for (size_t k = 0; part && k < part->data.n; k++)
			if (wire_strs_has(&job->job->data, part->data.v[k].name))
				copies_add_older(&copies, job, &part->data.v[k]);
	}
	if (copies.n > 0 || deployment->pieces.n > 0 || has_needs)
		jaco_copies_read_members(&copies);
	return copies;
}

struct wire_expected jaco_copies_record(const struct jaco_copies *copies)
{
	return (struct wire_expected){.deployment = copies->deployment->name,
				      .part = JACO_COPIES_PART,
				      .copies = {copies->v, copies->n},
				      .created = copies->deployment->created,
				      .homes = copies->homes};
}

bool jaco_copies_is_anonymous(const struct jaco_copies *copies, const struct wire_copy *copy)
{
	return jaco_str_starts(copy->place, JACO_REPLICA_VOLUME_PREFIX) &&
	       !jaco_records_piece(copies->deployment, copy->place);
}

bool jaco_copies_is_bound(const struct jaco_copies *copies, const char *service)
{
	for (size_t i = 0; i < copies->n; i++)
		if (wire_strs_has(&copies->v[i].users, service) &&
		    jaco_copies_is_anonymous(copies, &copies->v[i]))
			return true;
	return false;
}

const char *jaco_copies_name(const struct jaco_copies *copies, const struct wire_copy *copy)
{
	const struct wire_service *job = jaco_copies_find_backup(copies, copy->place);
	const struct wire_piece *piece = jaco_records_piece(copies->deployment, copy->place);

	if (job)
		return job->name + strlen(JACO_BACKUP_JOB);
	if (piece && piece->name)
		return piece->name;
	return copy->users.n > 0 ? copy->users.v[0] : copy->place;
}

bool jaco_copies_has_name(const struct jaco_copies *copies, const struct wire_copy *copy,
			  const char *name)
{
	const struct wire_piece *piece = jaco_records_piece(copies->deployment, copy->place);

	return jaco_str_eq(jaco_copies_name(copies, copy), name) ||
	       (piece && jaco_str_eq(piece->name, name)) || wire_strs_has(&copy->users, name) ||
	       jaco_records_is_user(piece, name);
}

bool jaco_copies_is_meant(const struct jaco_copies *copies, const struct wire_copy *copy,
			  const char *name)
{
	if (!jaco_copies_has_name(copies, copy, name))
		return false;
	for (size_t i = 0; i < copies->n; i++)
		if (copies->v[i].users.n > 0 &&
		    jaco_str_eq(jaco_copies_name(copies, &copies->v[i]), name))
			return jaco_str_eq(jaco_copies_name(copies, copy), name);
	return true;
}

/* --- the rule --- */

/* How a member relates to the node and the data that the record of a copy names. */
struct likeness {
	bool is_home;      /* it is that very server */
	bool has_name;     /* it has that server's name, perhaps after a new installation */
	bool is_home_gone; /* that server is no longer a member */
	bool has_same_id;  /* its directory's identity, or its volume's time of creation */
};

/* An empty directory may be the mount point of a disk that is not mounted. */
static bool copies_is_same_if_empty(const struct wire_copy *copy, struct likeness like)
{
	return copy->id ? like.has_name && like.has_same_id : like.is_home;
}

/* A person may have put the files back, so on the node of that name any files count.  Clones of a
 * server have equal ids, so on another node the id counts only once the first one is gone. */
static bool copies_is_same_directory(const struct wire_copy *copy, struct likeness like)
{
	bool is_any_good = !copy->node || !copy->written;

	return like.has_name || is_any_good || (like.is_home_gone && like.has_same_id);
}

/* A volume of that name which was created later is an empty replacement. */
static bool copies_is_same_volume(const struct wire_copy *copy, struct likeness like, uint64_t id)
{
	bool was_restored_with_state = !copy->node;

	if (was_restored_with_state)
		return id <= copy->id;
	if (like.has_name)
		return like.has_same_id || !copy->id;
	return like.has_same_id && (like.is_home_gone || !copy->written);
}

/* Is @found on @member the data of @copy? */
static bool copies_is_held(const struct jaco_copies *copies, const struct wire_copy *copy,
			   const struct jaco_copies_member *member, struct jaco_copies_found found)
{
	const struct jaco_copies_member *home = jaco_copies_home(copies, copy);
	struct likeness like = {.is_home = member == home,
				.has_name = jaco_str_eq(copy->node, member->node->host),
				.is_home_gone = !home,
				.has_same_id = found.id == copy->id};
	bool is_same_network_mount = found.is_shared && like.has_same_id;
	bool cannot_tell =
		found.content == JACO_CONTENT_UNKNOWN || (like.is_home && member->is_lost);

	JACO_ASSERT(!like.is_home || like.has_name);
	if (is_same_network_mount)
		return true;
	if (cannot_tell)
		return like.is_home;
	if (found.content == JACO_CONTENT_MISSING)
		return false;
	if (found.content == JACO_CONTENT_EMPTY)
		return copies_is_same_if_empty(copy, like);
	return *copy->place == '/' ? copies_is_same_directory(copy, like)
				   : copies_is_same_volume(copy, like, found.id);
}

static uint64_t copies_list_holders(const struct jaco_copies *copies, const struct wire_copy *copy)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < copies->n_members; i++) {
		const struct jaco_copies_member *member = &copies->members[i];

		if (copies_is_held(copies, copy, member,
				   jaco_copies_look(copies, member, copy->place)))
			nodes |= UINT64_C(1) << i;
	}
	return nodes;
}

static bool copies_is_used_by(const struct wire_copy *copy, const char *service, const char *place)
{
	return (service ? wire_strs_has(&copy->users, service) : copy->users.n > 0) &&
	       jaco_str_eq(copy->place, place);
}

bool jaco_copies_is_used(const struct jaco_copies *copies, const char *service, const char *place)
{
	for (size_t i = 0; i < copies->n; i++)
		if (copies_is_used_by(&copies->v[i], service, place))
			return true;
	return false;
}

uint64_t jaco_copies_locate(const struct jaco_copies *copies, const char *service,
			    const char *place)
{
	const char *user = service && jaco_copies_is_used(copies, service, place) ? service : NULL;
	bool is_used = jaco_copies_is_used(copies, user, place);
	uint64_t nodes = 0;

	for (const struct wire_copy *copy = copies->v; copy && copy < copies->v + copies->n; copy++)
		if (is_used ? copies_is_used_by(copy, user, place)
			    : jaco_str_eq(copy->place, place))
			nodes |= copies_list_holders(copies, copy);
	return nodes;
}

bool jaco_copies_is_recorded(const struct jaco_copies *copies, const char *place, bool as_written)
{
	for (size_t i = 0; i < copies->n; i++)
		if ((copies->v[i].written || !as_written) && jaco_str_eq(copies->v[i].place, place))
			return true;
	return false;
}

uint64_t jaco_copies_find(const struct jaco_copies *copies, const char *service, const char *place)
{
	if (*place == '/' || jaco_copies_is_recorded(copies, place, false))
		return jaco_copies_locate(copies, service, place);
	return jaco_copies_list_reporters(copies, place, JACO_CONTENT_FILLED, false);
}

const char *jaco_copies_name_first(const struct jaco_copies *copies, uint64_t nodes)
{
	size_t first = nodes ? (size_t)__builtin_ctzll(nodes) : 0;

	JACO_ASSERT(!nodes || first < copies->n_members);
	return nodes ? copies->members[first].node->host : NULL;
}

/* A backup of nothing would push the good ones out. */
static bool copies_may_start_empty(const struct wire_service *record, bool is_new_user)
{
	bool is_backup = record->job && record->job->backup;

	return !is_backup && (is_new_user || jaco_records_has_copies(record));
}

bool jaco_copies_admits(const struct jaco_copies *copies, const char *service, const char *place,
			const char *host, struct jaco_copies_found found)
{
	const struct wire_service *record = jaco_records_service(copies->deployment, service);
	const struct jaco_copies_member *member = jaco_copies_member(copies, host);
	const char *user = jaco_copies_is_used(copies, service, place) ? service : NULL;
	bool has_data_to_miss =
		record && !record->disposable && jaco_copies_is_used(copies, NULL, place);
	bool was_here = false, exists = false;

	if (!has_data_to_miss || !member)
		return true;
	for (size_t i = 0; i < copies->n; i++) {
		const struct wire_copy *copy = &copies->v[i];
		bool is_of_host = jaco_str_eq(copy->node, host);
		bool counts = is_of_host || copies_is_used_by(copy, user, place);

		if (!copies_is_used_by(copy, NULL, place))
			continue;
		if (counts && copies_is_held(copies, copy, member, found))
			return true;
		was_here |= is_of_host;
		exists |= copies_list_holders(copies, copy) != 0;
	}
	return exists && !was_here && copies_may_start_empty(record, !user);
}

/* The node on which a user of @copy waits for its data, or NULL.  That of @copy comes first. */
static const char *copies_find_refusal(const struct jaco_copies *copies,
				       const struct wire_copy *copy)
{
	const char *prefix = jaco_copies_replicas(copies, NULL);
	const char *host = NULL;

	JACO_VIEW_FOREACH_RECORD(copies->view, prefix, wire_replica, replica) {
		const struct wire_service *user =
			wire_strs_has(&copy->users, replica->service)
				? jaco_records_service(copies->deployment, replica->service)
				: NULL;
		const struct wire_obs_gen *seen = NULL;
		const struct wire_replica_gen *gen =
			user ? jaco_copies_find_container(copies->view, replica, &seen) : NULL;
		bool waits_for_it = seen && jaco_str_eq(seen->code, JACO_REPLICA_DATA_MISSING) &&
				    jaco_str_eq(seen->waits_for, copy->place);

		if (!waits_for_it)
			continue;
		if (jaco_str_eq(gen->host, copy->node) || (!host && !jaco_records_has_copies(user)))
			host = gen->host;
	}
	return host;
}

/* A node that refuses a container has just looked, which counts more than its last report. */
enum jaco_copy_state jaco_copies_check(const struct jaco_copies *copies,
				       const struct wire_copy *copy)
{
	const struct jaco_copies_member *home = jaco_copies_home(copies, copy);
	const char *refusal = copy->users.n > 0 ? copies_find_refusal(copies, copy) : NULL;

	if (home && home->is_lost)
		return JACO_COPY_AWAY;
	if (refusal && jaco_str_eq(refusal, copy->node))
		return JACO_COPY_MISSING;
	if (copies_list_holders(copies, copy))
		return refusal ? JACO_COPY_BARRED : JACO_COPY_PRESENT;
	for (size_t i = 0; !home && !refusal && i < copies->n_members; i++)
		if (jaco_copies_look(copies, &copies->members[i], copy->place).is_pending)
			return JACO_COPY_UNSURE;
	return JACO_COPY_MISSING;
}

bool jaco_copies_is_split(const struct jaco_copies *copies, const char *place)
{
	const struct wire_piece *piece = jaco_records_piece(copies->deployment, place);

	if (__builtin_popcountll(jaco_copies_locate(copies, NULL, place)) == 1)
		return false;
	for (size_t i = 0; piece && copies->n_members > 1 && i < piece->writers.n; i++) {
		const struct wire_service *writer =
			jaco_records_service(copies->deployment, piece->writers.v[i]);

		if (writer && !writer->together &&
		    (writer->placement == JACO_PLACE_GLOBAL || writer->replicas > 1))
			return true;
	}
	return false;
}
