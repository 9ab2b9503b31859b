/* SPDX-License-Identifier: Apache-2.0
 *
 * spec.h - the manifests of the revisions that replicas of this node belong to, parsed once each.
 *
 * Old revisions stay as long as a generation of this node refers to them (a rollout, a
 * rollback). */
#pragma once

#include <sys/queue.h>

#include "libjaco/daemon/view.h"
#include "libjaco/model/manifest/manifest.h"

struct spec {
	TAILQ_ENTRY(spec) entry;
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	uint64_t revision, epoch;
	uint64_t stored; /* revision of the store the record was written at */
	int64_t time_ms; /* when it was applied */
	struct jaco_arena arena;
	const struct jaco_manifest *manifest; /* NULL: @error says why */
	struct wire_revision pins;            /* only the images of its record */
	struct wire_strs set_values;          /* revision.set_values */
	char error[JACO_ERR_TEXT_MAX];
	bool is_strict; /* revision.strict */
	bool is_quoted; /* quote.c has its secrets */
	bool is_used;  /* since the last sweep */
	bool is_stale; /* another took its place: kept for what borrowed it before the sweep */
};

TAILQ_HEAD(spec_cache, spec);

/* The manifest of a revision with the current copies of its data, or NULL while its record is not
 * in the view.  Borrowed until a sweep during which nobody asked for it. */
const struct spec *spec_get(struct spec_cache *cache, const struct jaco_view *view,
			    const char *deployment, uint64_t revision);

/* The same with the copies of @epoch, and without a search if that is still @last (or NULL). */
const struct spec *spec_refresh(struct spec_cache *cache, const struct jaco_view *view,
				const struct spec *last, const char *deployment, uint64_t revision,
				uint64_t epoch);

/* Forget what was not asked for since the last sweep. */
void spec_sweep(struct spec_cache *cache);
void spec_fini(struct spec_cache *cache);
