/* SPDX-License-Identifier: Apache-2.0
 *
 * archive.c - reads the nodes' reports on the WAL that they save.
 *
 * A WAL is being saved only if a reachable node reports so.  What is saved stays saved, so for that
 * time the last report of a lost node counts too. */
#include "libjaco/rules/archive.h"

#include "libjaco/base/str.h"
#include "libjaco/rules/liveness.h"

static const struct wire_obs_archive *archive_find_on(const struct jaco_view *view,
						      const char *host, const char *deployment,
						      const char *service)
{
	const struct wire_obs_archives *seen = jaco_view_getf(view, "/obs/node/%s/archives", host);

	for (size_t i = 0; seen && i < seen->archives.n; i++)
		if (jaco_str_eq(seen->archives.v[i].deployment, deployment) &&
		    jaco_str_eq(seen->archives.v[i].service, service))
			return &seen->archives.v[i];
	return NULL;
}

const struct wire_obs_archive *jaco_archive_find(const struct jaco_view *view,
						 const char *deployment, const char *service)
{
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const char *host = node->host;
		const struct wire_obs_archive *seen =
			archive_find_on(view, host, deployment, service);

		if (seen && !jaco_liveness_is_lost(view, host))
			return seen;
	}
	return NULL;
}

uint64_t jaco_archive_saved(const struct jaco_view *view, const char *deployment,
			    const char *service)
{
	uint64_t saved = 0;

	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const struct wire_obs_archive *seen =
			archive_find_on(view, node->host, deployment, service);

		if (seen)
			saved = JACO_MAX(saved, seen->saved);
	}
	return saved;
}

bool jaco_archive_is_routine(const struct wire_obs_archives *before,
			     const struct wire_obs_archives *after)
{
	for (size_t i = 0; i < after->archives.n; i++) {
		const struct wire_obs_archive *now = &after->archives.v[i];
		const struct wire_obs_archive *old =
			before && i < before->archives.n ? &before->archives.v[i] : NULL;
		bool is_same = old && jaco_str_eq(old->deployment, now->deployment) &&
			       jaco_str_eq(old->service, now->service);

		if (now->saved / JACO_ARCHIVE_STEP_MS >
		    (is_same ? old->saved : 0) / JACO_ARCHIVE_STEP_MS)
			return false;
	}
	return true;
}
