/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/expected.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/wire/records.h"

#define LISTED_MAX 1000 /* of each list in obs_volumes; a full one may lack a volume */
#define LISTING_MS 60000 /* until a node has certainly listed its volumes again */

bool jaco_expected_next(const struct jaco_view *view, const struct wire_deployment *deployment,
			size_t *at, struct jaco_expected *out)
{
	while (deployment && !deployment->deleting && *at < deployment->services.n) {
		const struct wire_service *job = &deployment->services.v[(*at)++];

		if (!job->job || !job->job->backup || !jaco_str_starts(job->name, JACO_BACKUP_JOB))
			continue;
		*out = (struct jaco_expected){.view = view,
					      .deployment = deployment,
					      .job = job,
					      .part = job->name + strlen(JACO_BACKUP_JOB)};
		out->record = jaco_view_getf(view, "/expected/%s/%s", deployment->name, out->part);
		return true;
	}
	return false;
}

bool jaco_expected_find(const struct jaco_view *view, const char *deployment, const char *part,
			struct jaco_expected *out)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, deployment);

	for (size_t at = 0; jaco_expected_next(view, record, &at, out);)
		if (jaco_str_eq(out->part, part))
			return true;
	return false;
}

const struct wire_expected_data *jaco_expected_entry(const struct jaco_expected *one,
						     const char *name)
{
	for (size_t i = 0; one->record && i < one->record->data.n; i++)
		if (jaco_str_eq(one->record->data.v[i].name, name))
			return wire_strs_has(&one->job->job->data, name) ? &one->record->data.v[i]
									 : NULL;
	return NULL;
}

uint64_t jaco_expected_saved(const struct jaco_expected *one)
{
	const struct wire_cron *cron =
		jaco_view_getf(one->view, "/cron/%s/%s", one->deployment->name, one->job->name);

	if (cron && cron->succeeded)
		return cron->succeeded;
	return one->record ? one->record->saved : 0;
}

/* --- nodes --- */

static bool expected_is_reachable(const struct jaco_view *view, const char *host)
{
	const struct wire_obs_liveness *live = jaco_view_getf(view, "/obs/node/%s/liveness", host);

	return jaco_keys_find_node(view, host) &&
	       !(live && live->state == JACO_LIVENESS_UNREACHABLE);
}

/* Is the server of @entry still a member?  Another one may have taken its name. */
static bool expected_has_node(const struct jaco_view *view, const struct wire_expected_data *entry)
{
	const struct wire_node *node = entry->node ? jaco_keys_find_node(view, entry->node) : NULL;

	return node && node->raft_id == entry->node_id;
}

/* What the last listing of @host has under @name. */
static struct jaco_expected_found expected_look_up(const struct jaco_view *view, const char *host,
						   const char *name)
{
	const struct wire_obs_volumes *seen = jaco_view_getf(view, "/obs/node/%s/volumes", host);

	if (!seen)
		return (struct jaco_expected_found){JACO_FOUND_UNKNOWN};
	for (size_t i = 0; i < seen->volumes.n; i++)
		if (jaco_str_eq(seen->volumes.v[i].name, name))
			return (struct jaco_expected_found){JACO_FOUND_DATA,
							    seen->volumes.v[i].created};
	for (size_t i = 0; i < seen->others.n; i++)
		if (jaco_str_eq(seen->others.v[i].name, name))
			return (struct jaco_expected_found){JACO_FOUND_DATA};
	if (wire_strs_has(&seen->named, name))
		return (struct jaco_expected_found){JACO_FOUND_DATA};
	return (struct jaco_expected_found){
		JACO_MAX(seen->volumes.n, JACO_MAX(seen->others.n, seen->named.n)) < LISTED_MAX
			? JACO_FOUND_NOTHING
			: JACO_FOUND_UNKNOWN};
}

/* --- services --- */

/* The only service that writes to @name, if that has a single copy of it; else NULL.  Otherwise
 * there may be one copy of the data on each of several nodes. */
static const char *expected_sole_writer(const struct jaco_expected *one, const char *name)
{
	const char *writer = NULL;

	for (size_t i = 0; i < one->deployment->services.n; i++) {
		const struct wire_service *service = &one->deployment->services.v[i];

		if (!service->stateful || !jaco_records_uses_data(one->job, service, name))
			continue;
		if (writer || jaco_records_has_copies(service))
			return NULL;
		writer = service->name;
	}
	return writer;
}

/* The replicas of the services that use some data. */
struct users {
	const char *running; /* a reachable node where one has a container with the current spec */
	const char *placed;  /* a node that one is assigned to */
	bool has_container;  /* on a reachable node, whatever its spec */
	bool is_refused;     /* a node has found the data missing */
	bool is_coming;      /* a reachable node has yet to look for it */
	bool is_stranded;    /* one waits for a node that was removed */
	bool is_any;
};

static const struct wire_obs_gen *expected_find_seen(const struct jaco_view *view, const char *id,
						     const struct wire_replica_gen *gen)
{
	const struct wire_obs_replica *seen =
		jaco_view_getf(view, "/obs/replica/%s@%s", id, gen->host);

	for (size_t i = 0; seen && i < seen->generations.n; i++)
		if (seen->generations.v[i].generation == gen->generation)
			return &seen->generations.v[i];
	return NULL;
}

static void expected_add_user(struct users *users, const struct wire_service *service,
			      const struct wire_replica_gen *gen, const struct wire_obs_gen *seen,
			      const struct wire_expected_data *data)
{
	bool is_waiting = seen && jaco_str_eq(seen->code, JACO_REPLICA_DATA_MISSING);

	if (!seen || !seen->container_id) {
		users->is_refused |= is_waiting && jaco_str_eq(seen->waits_for, data->name);
		users->is_coming |= !is_waiting;
		return;
	}
	users->has_container = true;
	if (jaco_str_eq(gen->spec_hash, service->spec_hash) &&
	    (!users->running || jaco_str_eq(gen->host, data->node)))
		users->running = gen->host;
}

static struct users expected_find_users(const struct jaco_expected *one,
					const struct wire_expected_data *data)
{
	struct users users = {.running = NULL};
	const struct jaco_view_entry *entry;
	char prefix[JACO_KEY_MAX];

	(void)jaco_str_format(prefix, sizeof(prefix), "/replica/%s/", one->deployment->name);
	JACO_VIEW_FOREACH(one->view, prefix, entry) {
		const struct wire_replica *replica = entry->msg;
		const struct wire_service *service =
			jaco_records_service(one->deployment, replica->service);

		if (!service || !jaco_records_uses_data(one->job, service, data->name))
			continue;
		users.is_any = true;
		for (size_t i = 0; i < replica->generations.n; i++) {
			const struct wire_replica_gen *gen = &replica->generations.v[i];

			if (expected_is_reachable(one->view, gen->host))
				expected_add_user(&users, service, gen,
						  expected_find_seen(one->view, replica->id, gen),
						  data);
			users.placed = gen->host;
			users.is_stranded |= !jaco_keys_find_node(one->view, gen->host);
		}
	}
	return users;
}

/* --- decisions --- */

/* Is the volume with the label @created on @host the data, and not one that was made in its place?
 * @is_strict: there is only one copy, so the volumes of other nodes do not count either. */
static bool expected_is_same(const struct wire_expected_data *entry, const char *host,
			     uint64_t created, bool is_strict)
{
	if (!entry->node)
		return created <= entry->created;
	return !entry->created || created == entry->created ||
	       (!is_strict && !jaco_str_eq(host, entry->node));
}

/* Search the listings of the members other than @except, which may be NULL. */
static enum jaco_expected_state expected_search(const struct jaco_expected *one,
						const struct wire_expected_data *entry,
						const char *except)
{
	enum jaco_expected_state state = JACO_EXPECTED_MISSING;
	bool is_strict = expected_sole_writer(one, entry->name);
	const struct jaco_view_entry *member;

	JACO_VIEW_FOREACH(one->view, "/node/", member) {
		const char *host = ((const struct wire_node *)member->msg)->host;
		struct jaco_expected_found found = expected_look_up(one->view, host, entry->name);

		if (jaco_str_eq(host, except))
			continue;
		if (found.what == JACO_FOUND_DATA &&
		    expected_is_same(entry, host, found.created, is_strict))
			return JACO_EXPECTED_PRESENT;
		if (found.what == JACO_FOUND_UNKNOWN && expected_is_reachable(one->view, host))
			state = JACO_EXPECTED_UNSURE;
	}
	return state;
}

static enum jaco_expected_state expected_check_entry(const struct jaco_expected *one,
						     const struct wire_expected_data *entry)
{
	struct users users = expected_find_users(one, entry);
	bool has_node = expected_has_node(one->view, entry);

	if (users.has_container)
		return JACO_EXPECTED_PRESENT;
	if (has_node && !expected_is_reachable(one->view, entry->node))
		return JACO_EXPECTED_AWAY;
	if (users.is_refused)
		return JACO_EXPECTED_MISSING;
	if (entry->name[0] != '/')
		return expected_search(one, entry, NULL);
	if (has_node)
		return JACO_EXPECTED_PRESENT;
	return users.is_coming ? JACO_EXPECTED_UNSURE : JACO_EXPECTED_MISSING;
}

enum jaco_expected_state jaco_expected_check(const struct jaco_expected *one, const char **out_node)
{
	enum jaco_expected_state worst = JACO_EXPECTED_PRESENT;

	*out_node = NULL;
	for (size_t i = 0; i < one->job->job->data.n; i++) {
		const struct wire_expected_data *entry =
			jaco_expected_entry(one, one->job->job->data.v[i]);
		enum jaco_expected_state state =
			entry ? expected_check_entry(one, entry) : JACO_EXPECTED_PRESENT;

		if (state <= worst)
			continue;
		worst = state;
		*out_node = entry->node;
	}
	return worst;
}

bool jaco_expected_admits(const struct jaco_expected *one, const struct wire_expected_data *entry,
			  const char *service, const char *host, struct jaco_expected_found found)
{
	bool has_node = expected_has_node(one->view, entry);
	bool is_home = has_node && jaco_str_eq(entry->node, host);
	bool is_sole = jaco_str_eq(expected_sole_writer(one, entry->name), service);
	bool needs_data = is_sole || jaco_str_starts(service, JACO_BACKUP_JOB);

	if (entry->name[0] == '/') {
		if (is_home)
			return found.what != JACO_FOUND_NOTHING;
		return found.what == JACO_FOUND_DATA ||
		       (has_node && (!needs_data || found.what == JACO_FOUND_UNKNOWN));
	}
	if (found.what == JACO_FOUND_DATA)
		return expected_is_same(entry, host, found.created, is_sole);
	/* one more replica, or a reader, may begin with an empty copy on its own node */
	return !needs_data && ((has_node && !is_home) ||
			       expected_search(one, entry, host) == JACO_EXPECTED_PRESENT);
}

/* --- the record --- */

/* The only member that lists the volume @name, or NULL. */
static const char *expected_find_only_copy(const struct jaco_view *view, const char *name)
{
	const struct jaco_view_entry *member;
	const char *found = NULL;

	JACO_VIEW_FOREACH(view, "/node/", member) {
		const char *host = ((const struct wire_node *)member->msg)->host;

		if (expected_look_up(view, host, name).what != JACO_FOUND_DATA)
			continue;
		if (found)
			return NULL;
		found = host;
	}
	return found;
}

/* The node that a restore, import or move has put the volume @name on, or NULL. */
static const char *expected_find_filled(const struct jaco_expected *one, const char *name)
{
	const struct jaco_view_entry *entry;
	char prefix[JACO_KEY_MAX];

	(void)jaco_str_format(prefix, sizeof(prefix), "/volume/%s/", one->deployment->name);
	JACO_VIEW_FOREACH(one->view, prefix, entry) {
		const struct wire_kept_volume *kept = entry->msg;

		if (jaco_str_eq(kept->engine_name, name))
			return kept->node;
	}
	return NULL;
}

/* The node where the sleeping writer of the directory @name last ran, or NULL.  Only a backup of
 * the current release proves that the directory is there. */
static const char *expected_find_saved(const struct jaco_expected *one, const char *name)
{
	const char *writer = expected_sole_writer(one, name);
	const struct wire_counter *counter =
		writer ? jaco_view_getf(one->view, "/counter/%s/%s", one->deployment->name, writer)
		       : NULL;
	uint64_t accepted = one->record ? one->record->accepted : 0;

	return counter && jaco_expected_saved(one) > JACO_MAX(accepted, one->deployment->updated)
		       ? counter->home
		       : NULL;
}

/* Where @name is, if it has no entry and no container shows that; NULL: not known. */
static const char *expected_find_unused(const struct jaco_expected *one, const char *name,
					const struct users *users, uint64_t now_ms)
{
	uint64_t accepted = one->record ? one->record->accepted : 0;
	const char *host;

	if (name[0] == '/')
		return users->is_any ? NULL : expected_find_saved(one, name);
	if (users->is_refused) /* the node has looked, and its listing may be older than that */
		return NULL;
	/* and it may still show the volume that the user has just given up */
	if (users->is_any && accepted && now_ms < accepted + LISTING_MS)
		return NULL;
	host = expected_find_filled(one, name);
	if (users->is_any)
		return jaco_str_eq(host, users->placed) ? host : NULL;
	return host ? host : expected_find_only_copy(one->view, name);
}

/* Data is expected once it has been seen, so a volume that a release adds raises no alarm.  A
 * container proves which copy counts.  False: no entry. */
static bool expected_update_entry(const struct jaco_expected *one, const char *name,
				  uint64_t now_ms, struct wire_expected_data *out)
{
	const struct wire_expected_data *old = jaco_expected_entry(one, name);
	struct jaco_expected_found found = {JACO_FOUND_DATA};
	const struct wire_node *node;
	struct users users;
	const char *host;

	*out = old ? *old : (struct wire_expected_data){.name = name, .created = now_ms};
	users = expected_find_users(one, out);
	host = old || users.running ? users.running
				    : expected_find_unused(one, name, &users, now_ms);
	node = host ? jaco_keys_find_node(one->view, host) : NULL;
	if (node && name[0] != '/')
		found = expected_look_up(one->view, host, name);
	if (!node || found.what != JACO_FOUND_DATA) /* its server may be lost before any record */
		return old || (users.is_stranded && !one->record);
	*out = (struct wire_expected_data){
		.name = name, .node = host, .node_id = node->raft_id, .created = found.created};
	return true;
}

bool jaco_expected_update(const struct jaco_expected *one, uint64_t now_ms,
			  struct jaco_arena *arena, struct wire_expected *out)
{
	const struct wire_strs *names = &one->job->job->data;

	*out = (struct wire_expected){.deployment = one->deployment->name,
				      .part = one->part,
				      .saved = jaco_expected_saved(one),
				      .deleted = one->record ? one->record->deleted : 0,
				      .accepted = one->record ? one->record->accepted : 0};
	if (!one->record && (!out->saved || names->n == 0))
		return false;
	out->data.v = jaco_arena_alloc_n(arena, names->n + 1, sizeof(*out->data.v));
	for (size_t i = 0; i < names->n; i++) {
		struct wire_expected_data *entry = &out->data.v[out->data.n];

		if (!expected_update_entry(one, names->v[i], now_ms, entry))
			continue;
		out->data.n++;
		if (entry->node && entry->created && entry->created < out->deleted)
			out->deleted = 0; /* the volume has survived its deletion */
	}
	return true;
}
