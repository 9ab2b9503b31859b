/* SPDX-License-Identifier: Apache-2.0
 *
 * veil.c - finds the parts of a record that a token may not see. */
#include "daemons/raftd/access/veil.h"

#include <string.h>

#include "daemons/raftd/access/redact.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/api/scope.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"

#define REVISIONS "/revision/"
#define ROUTES    "/route/"
#define REPLICAS  "/replica/"
#define OBSERVED  "/obs/replica/"
#define ROLLOUTS  "/rollout/"
#define RESTARTS  "/restart/"
#define CRONS     "/cron/"
#define NODES     "/obs/node/"
#define AUDIT     "/audit/"
#define RECORDS   "/deployment/"

#define OWNED_BY(type, field) &type##_desc, offsetof(struct type, field)
#define UNOWNED(type)         &type##_desc, 0

static const struct veil {
	const char *prefix, *end; /* of the key */
	const struct jaco_desc *desc;
	size_t owner; /* offset of the name of its deployment; 0: it has none */
	redact_fn *redact;
	bool from_readers; /* also what is their own */
	bool from_others;  /* who has a scope, and not this in it */
} veils[] = {
	/* rights.def keeps others away from revisions */
	{REVISIONS, "", OWNED_BY(wire_revision, deployment), redact_revision, true, false},
	{ROUTES, "", OWNED_BY(wire_route, deployment), redact_route, true, true},
	{AUDIT, "", UNOWNED(wire_audit), redact_audit, true, false},
	{RECORDS, "", OWNED_BY(wire_deployment, name), redact_deployment, false, true},
	{REPLICAS, "", OWNED_BY(wire_replica, deployment), redact_replica, false, true},
	{OBSERVED, "", OWNED_BY(wire_obs_replica, deployment), redact_obs_replica, false, true},
	{ROLLOUTS, "", OWNED_BY(wire_rollout, deployment), redact_rollout, false, true},
	{"/counter/", "", OWNED_BY(wire_counter, deployment), redact_counter, false, true},
	{RESTARTS, "", UNOWNED(wire_restart), redact_restart, false, true},
	{CRONS, "", OWNED_BY(wire_cron, deployment), redact_cron, false, true},
	{NODES, "/hooks", UNOWNED(wire_obs_hooks), redact_obs_hooks, false, true},
	{"/operation/", "", OWNED_BY(wire_operation, deployment), redact_operation, false, true},
};

static const struct veil own_route = {.desc = &wire_route_desc, .redact = redact_password};

/* Does the record belong to somebody else?  One that does not say whose it is does. */
static bool is_foreign(const struct jaco_call *call, const struct veil *veil,
		       const struct wire_entry *entry, struct jaco_arena *arena)
{
	char *record = jaco_arena_alloc(arena, veil->desc->size);
	const char *owner;

	if (!veil->owner ||
	    jaco_unpack(veil->desc, entry->value.data, entry->value.n, arena, record, NULL) < 0)
		return true;
	memcpy(&owner, record + veil->owner, sizeof(owner));
	return !scope_covers(call, owner);
}

/* What stands between @call and the value, or NULL. */
static const struct veil *find_veil(const struct jaco_call *call, const struct wire_entry *entry,
				    struct jaco_arena *arena)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(veils); i++) {
		const struct veil *veil = &veils[i];

		if (!jaco_str_starts(entry->key, veil->prefix) ||
		    !jaco_str_ends(entry->key, veil->end))
			continue;
		if (veil->from_readers && call->read_only)
			return veil;
		if (veil->from_others && call->scope && is_foreign(call, veil, entry, arena))
			return veil;
		return veil->desc == own_route.desc ? &own_route : NULL;
	}
	return NULL;
}

/* Keep the items of @list that belong to the caller's deployments. */
#define SCOPE_KEEP_OWN(call, list)                                                                 \
	do {                                                                                       \
		size_t kept_ = 0;                                                                  \
												   \
		for (size_t i_ = 0; i_ < (list).n; i_++)                                           \
			if (scope_covers(call, (list).v[i_].deployment))                           \
				(list).v[kept_++] = (list).v[i_];                                  \
		(list).n = kept_;                                                                  \
	} while (0)

/* Some reports of a node have lists about all deployments. */
static void veil_lists(const struct jaco_call *call, struct wire_entry *entry,
		       struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	const struct jaco_desc *desc =
		jaco_str_ends(entry->key, "/operations") ? &wire_obs_operations_desc
		: jaco_str_ends(entry->key, "/standbys") ? &wire_obs_standbys_desc
		: jaco_str_ends(entry->key, "/archives") ? &wire_obs_archives_desc
		: jaco_str_ends(entry->key, "/requests") ? &wire_obs_requests_desc
		: jaco_str_ends(entry->key, "/engine")   ? &wire_obs_engine_desc
		: jaco_str_ends(entry->key, "/volumes")  ? &wire_obs_volumes_desc
		: jaco_str_ends(entry->key, "/dns")      ? &wire_obs_dns_desc
							 : NULL;
	union {
		struct wire_obs_operations operations;
		struct wire_obs_standbys standbys;
		struct wire_obs_archives archives;
		struct wire_obs_requests requests;
		struct wire_obs_dns dns;
		struct wire_obs_engine engine;
		struct wire_obs_volumes volumes;
	} seen;

	if (!desc)
		return;
	if (jaco_unpack(desc, entry->value.data, entry->value.n, arena, &seen, NULL) >= 0) {
		if (desc == &wire_obs_operations_desc) {
			SCOPE_KEEP_OWN(call, seen.operations.operations);
		} else if (desc == &wire_obs_standbys_desc) {
			SCOPE_KEEP_OWN(call, seen.standbys.standbys);
		} else if (desc == &wire_obs_archives_desc) {
			SCOPE_KEEP_OWN(call, seen.archives.archives);
		} else if (desc == &wire_obs_engine_desc) {
			SCOPE_KEEP_OWN(call, seen.engine.kept);
			SCOPE_KEEP_OWN(call, seen.engine.proxied);
		} else if (desc == &wire_obs_volumes_desc) {
			SCOPE_KEEP_OWN(call, seen.volumes.sizes);
		} else if (desc == &wire_obs_dns_desc) {
			SCOPE_KEEP_OWN(call, seen.dns.unknown);
		} else {
			SCOPE_KEEP_OWN(call, seen.requests.routes);
			SCOPE_KEEP_OWN(call, seen.requests.replicas);
		}
		(void)jaco_pack(&out, desc, &seen, NULL);
	}
	entry->value =
		(struct wire_bin){jaco_arena_memdup(arena, jaco_buf_str(&out), out.n), out.n};
}

void veil_entry(const struct jaco_call *call, struct wire_entry *entry, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_BOUND(JACO_VALUE_MAX);
	struct jaco_err err = JACO_ERR_INIT;
	const struct veil *veil;
	int rc;

	if ((!call->read_only && !call->scope) || !entry->value.data)
		return;
	if (jaco_str_starts(entry->key, NODES))
		veil_lists(call, entry, arena);
	veil = find_veil(call, entry, arena);
	if (!veil)
		return;
	rc = redact_packed(veil->redact, veil->desc, entry->value, arena, &out, &err);
	if (rc < 0) /* nothing rather than too much */
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "a value is hidden whole", &err,
				 KV_STR(key, entry->key));
	entry->value = (struct wire_bin){jaco_arena_memdup(arena, rc < 0 ? "" : out.data,
							   rc < 0 ? 0 : out.n),
					 rc < 0 ? 0 : out.n};
}
