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
#include "libjaco/rules/data.h"

/* The stored records and the reports of nodes that every decision may read. */
#define API_FACTS_PREFIXES                                                                         \
	"/cluster/domain", "/cluster/protect", "/counter/", "/cron/", "/deployment/", "/domain/",  \
		"/expected/", "/network/", "/node/", "/operation/", "/publishing/", "/replica/",   \
		"/rollout/", "/route/", "/serial/", "/standby/", "/subnet/", "/tcproute/",         \
		"/upgraded/", "/edit/", JACO_DATA_PREFIXES
#define API_FACTS_TOPICS(below)                                                                    \
	below "archives", below "engine", below "ingress", below "liveness", below "places",       \
		below "requests", below "standbys", below "volumes"

/* Written with each domain whose certificate is newly mounted, so that two applies cannot reserve
 * the same one. */
#define CERTIFICATE_MARKER "/publishing/certificates"

struct api_facts {
	/* In deployd also with all revisions and variables, and node.knows is the level that the
	 * member has now.  Borrowed until control returns to the loop. */
	const struct jaco_view *view;
	struct jaco_arena *arena;
	struct wire_strs sharers; /* the deployments that data joins to that one, also indirectly */
	const struct jaco_config *config;
	const uint8_t *seal_key;
	const char *host;     /* this node */
	uint64_t now_ms;      /* wall */
	uint64_t descriptors; /* that the ingress may open */
	bool has_storage, exposes_storage_password;
	struct jaco_sshd sshd; /* of this node; only an apply sets it */
};

/* Fail if @view lacks a record of a node or of @deployment, because it cannot be read.  With NULL,
 * any record counts, except revisions and variables.  Errors: VALIDATION_FAILED - names the key. */
int api_facts_check(const struct jaco_view *view, const char *deployment, struct jaco_err *err);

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
