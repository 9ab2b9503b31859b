/* SPDX-License-Identifier: Apache-2.0
 *
 * api_facts.h - all that a decision of the API may know about the cluster, read once for each call.
 *
 * Reading is the only step that can fail.  Code that takes these facts touches no store, clock or
 * connection, so a test can hand it any cluster. */
#pragma once

#include "libjaco/daemon/config.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/daemon/sshd.h"
#include "libjaco/rules/copies.h"

struct raftd;

struct api_facts {
	/* store/census.h, with the revisions of one deployment and of @sharers.  node.knows is the
	 * level that the member has now, which its stored record may lag behind.  Borrowed until
	 * control returns to the loop, so copy what an answer needs after a commit. */
	const struct jaco_view *view;
	struct jaco_arena *arena;
	struct wire_strs sharers; /* the deployments that data joins to that one, also indirectly */
	const struct jaco_config *config;
	const uint8_t *seal_key;
	const char *host;     /* this node */
	uint64_t now_ms;      /* wall */
	uint64_t descriptors; /* that the ingress may open */

	/* Only an apply needs these, and sets them. */
	struct jaco_sshd sshd; /* of this node */
	bool has_storage, exposes_storage_password;
};

/* For a call about @deployment, with its revisions.  NULL: about the whole cluster; "": only about
 * its members.  Returns NULL if a record of these cannot be read; @err names it. */
struct api_facts *api_facts_read(struct raftd *raftd, const char *deployment,
				 struct jaco_arena *arena, struct jaco_err *err);

/* The same without the records that cannot be read.  Only for a deletion, which removes them. */
struct api_facts *api_facts_salvage(struct raftd *raftd, const char *deployment,
				    struct jaco_arena *arena, struct jaco_err *err);

/* Put a node's fresh look at paths, or at its volumes, in the place of its last report. */
void api_facts_add_look(struct api_facts *facts, const struct wire_places_seen *seen);
void api_facts_add_volumes(struct api_facts *facts, const struct wire_volume_seen *row);

/* The store revision of the record at @key, for a transaction's condition; 0: it does not exist. */
static inline uint64_t api_facts_get_version(const struct api_facts *facts, const char *key)
{
	const struct jaco_view_entry *entry = jaco_view_entry(facts->view, key);

	return entry ? entry->revision : 0;
}

static inline const void *api_facts_find_report(const struct api_facts *facts, const char *host,
						const char *topic)
{
	return jaco_view_getf(facts->view, "/obs/node/%s/%s", host, topic);
}

/* The stored copies of @deployment's data, and the members. */
static inline struct jaco_copies api_facts_get_copies(const struct api_facts *facts,
						      const struct wire_deployment *deployment)
{
	struct jaco_copies copies = jaco_copies_read(facts->view, deployment, facts->arena);

	jaco_copies_read_members(&copies);
	return copies;
}

struct store;

/* Add the revisions of another @deployment.  Errors: one of them cannot be read. */
int api_facts_add_revisions(struct api_facts *facts, struct store *store, const char *deployment,
			    struct jaco_err *err);

/* Add the record at @key below /secret/, if there is one. */
int api_facts_add_sealed(struct api_facts *facts, struct store *store, const char *key,
			 struct jaco_err *err);
