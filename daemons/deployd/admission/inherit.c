/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/inherit.h"

#include <string.h>

#include "daemons/deployd/admission/data/converts.h"
#include "daemons/deployd/admission/revision.h"
#include "daemons/deployd/admission/rollback.h"
#include "daemons/deployd/admission/way_back.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/recipe/initial.h"
#include "libjaco/model/recipe/major.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/provenance.h"
#include "libjaco/wire/pins.h"

#define RETIRED_MAX 64 /* of its list in the record */
#define TAKEN_BACK_MAX 16 /* likewise */

/* follow_tag must not try an image again that an apply has pulled: it may have been rolled back. */
static void inherit_note_pulled(const struct apply *apply, struct wire_service *service)
{
	const struct wire_pin *pin = jaco_pins_find_own(&apply->next, service->name);
	const struct wire_pin *old = jaco_pins_find_own(&apply->old_text, service->name);
	const struct jaco_service *written = jaco_manifest_service(apply->manifest, service->name);
	const char *at = pin && pin->update ? strstr(pin->content, "@sha256:") : NULL;

	if (at && written && written->follow_ms && !apply->cause->restored &&
	    !(old && jaco_pins_is_same(old, pin)))
		service->followed = at + strlen("@sha256:");
}

/* The revision that gave a database its files' present format; 0: it has had no other. */
static uint64_t inherit_upgrade(const struct apply *apply, const struct wire_service *old,
				const struct jaco_service *before)
{
	const struct jaco_service *after = jaco_manifest_service(apply->manifest, old->name);

	if (jaco_major_find_one_way(before, after, apply->arena))
		return jaco_initial_keeps_data(before, after) ? apply->old.revision + 1
							      : old->upgraded;
	return jaco_major_find_one_way(after, before, apply->arena) ? 0 : old->upgraded;
}

void inherit_overrides(const struct apply *apply, struct wire_deployment *deployment)
{
	const struct wire_follow *moved = apply->cause->moved;

	for (size_t i = 0; i < deployment->services.n; i++) {
		struct wire_service *service = &deployment->services.v[i];
		const struct wire_service *old = deploy_service(&apply->old, service->name);
		const struct jaco_service *before =
			apply->old_manifest
				? jaco_manifest_service(apply->old_manifest, service->name)
				: NULL;

		if (!old)
			continue;
		service->restart_nonce = old->restart_nonce;
		service->upgraded = inherit_upgrade(apply, old, before);
		if (service->image && old->image &&
		    jaco_imageref_is_same_tag(service->image, old->image))
			service->followed = old->followed;
		if (moved && service->image && jaco_str_ends(service->image, moved->digest))
			service->followed = moved->digest;
		inherit_note_pulled(apply, service);
		if (service->job && old->job) {
			service->job->asked = old->job->asked;
			service->job->update = old->job->update;
			service->job->required = service->job->prepares ? old->job->required : 0;
		}
		service->together = old->together; /* until together_decide() */
		if (old->scaled && before && before->replicas == service->replicas &&
		    deploy_may_scale(deployment, service, old->replicas, NULL) >= 0) {
			JACO_SET(service, service, replicas, old->replicas);
			service->scaled = true;
		}
	}
}

/* Is one of its replicas still on the books? */
static bool is_ending(const struct apply *apply, const char *service)
{
	return jaco_view_count(apply->facts->view,
			       deploy_replicas_prefix(apply->arena, apply->old.name, service)) > 0;
}

/* Who is no longer in the manifest is remembered until its containers have ended: what needs others
 * ends first, and those keep their names as long. */
static void keep_retired(struct apply *apply, struct wire_deployment *deployment)
{
	const struct wire_deployment *old = &apply->old;
	size_t n = old->services.n + old->retired.n;

	deployment->retired.v =
		jaco_arena_alloc_n(apply->arena, RETIRED_MAX, sizeof(*deployment->retired.v));
	for (size_t i = 0; i < n && deployment->retired.n < RETIRED_MAX; i++) {
		struct wire_service service = i < old->services.n
						      ? old->services.v[i]
						      : old->retired.v[i - old->services.n];

		if (deploy_service(deployment, service.name))
			continue;
		service.replicas = 0;
		if (is_ending(apply, service.name))
			deployment->retired.v[deployment->retired.n++] = service;
	}
}

/* When the revision after the rollback target of @now was applied; 0: not known. */
static uint64_t inherit_find_end(const struct apply *apply, const struct wire_deployment *now)
{
	const struct wire_revision *next =
		deploy_find_revision(apply->facts, now->name, now->previous + 1);

	if (now->previous + 1 == now->revision)
		return now->updated;
	return now->previous && next ? next->time : 0;
}

/* Earlier tries of the same failure count, unless their values have come back since. */
static struct wire_strs inherit_list_taken_back(const struct apply *apply)
{
	const struct wire_strs *returned = &apply->rollback.returned;
	const struct wire_strs *earlier = &apply->old.taken_back;
	struct wire_strs names = {.n = 0};

	for (size_t i = 0; i < returned->n && names.n < TAKEN_BACK_MAX; i++)
		wire_strs_add(&names, returned->v[i], apply->arena);
	for (size_t i = 0; apply->old.retries && i < earlier->n && names.n < TAKEN_BACK_MAX; i++)
		if (!wire_strs_has(&apply->rollback.changed, earlier->v[i]))
			wire_strs_add(&names, earlier->v[i], apply->arena);
	return names;
}

/* A retry is the target with other values, so that is what its own rollback returns to. */
static void inherit_values(struct apply *apply, struct wire_deployment *deployment)
{
	const struct deploy_cause *cause = apply->cause;

	if (cause->env || apply->rollback.only_values || deployment->release)
		apply->next.values_of = rollback_find_values_of(apply);
	else
		apply->next.values_of =
			apply->rollback.is_retry ? cause->restored->number : deployment->revision;
	if (apply->rollback.is_retry)
		apply->next.previous = cause->restored->number;
	if (cause->undoes)
		deployment->taken_back = inherit_list_taken_back(apply);
	deployment->retries = apply->rollback.is_retry;
	deployment->accepted = apply->has_new_login ? deployment->revision : apply->old.accepted;
}

void inherit_revision(struct apply *apply, struct wire_deployment *deployment, struct draft *txn)
{
	struct jaco_arena *arena = apply->arena;
	const struct wire_deployment *old = &apply->old;
	const struct wire_revision *restored = apply->cause->restored;
	const char *name = deployment->name;

	deployment->revision = apply->old.revision + 1;
	if (apply->is_born) {
		deployment->born = deployment->revision;
		draft_delete_prefix(txn, jaco_arena_printf(arena, "/counter/%s/", name));
		return;
	}
	deployment->born = apply->old.born;
	deployment->created = apply->old.created;
	inherit_overrides(apply, deployment);
	keep_retired(apply, deployment);
	revision_previous(apply->facts, old, restored, &apply->next);
	if (apply->req->volumes.n > 0 && is_same_release(apply)) {
		apply->next.previous = apply->old.previous;
		deployment->release = old->release ? old->release : old->revision;
		deployment->rejected = old->rejected;
	}
	if (apply->cause->upgrade) { /* it has stopped the database, which looks like a failure */
		apply->next.previous = apply->old.revision;
		apply->next.skips = NULL;
	}
	inherit_values(apply, deployment);
	deployment->previous = apply->next.previous;
	deployment->converts = (deployment->previous != old->revision && old->converts) ||
			       (!deployment->release && converts_data(apply));
	deployment->previous_failed = deployment->previous == old->previous && old->previous_failed;
	deployment->previous_ended = inherit_find_end(apply, deployment);
	if (restored && !apply->cause->undoes && !apply->next.skips)
		deployment->rejected = old->revision;
	deployment->with_data = apply->cause->group != 0;
	if (!restored)
		deployment->restores = is_same_release(apply) ? old->restores : 0;
	else if (deployment->with_data) /* a backup may be older than its migrations, so they run */
		deployment->restores = 0;
	else if (apply->cause->undoes ||
		 (!revision_leads_forward(apply) && revision_came_up(apply->facts, restored)))
		deployment->restores = restored->number;
	if (apply->cause->moved || apply->cause->env || (!restored && is_same_release(apply)))
		deployment->continues = old->continues ? old->continues : old->revision;
	deployment->way_back = way_back_make(
		apply, restored && deployment->restores ? restored->number : deployment->previous);
	if (!deployment->way_back && apply->cause->undoes) /* a rollback may have failed */
		deployment->way_back = way_back_make(apply, deployment->previous);
}

struct wire_provenance *inherit_provenance(const struct apply *apply)
{
	const struct deploy_cause *cause = apply->cause;
	const struct wire_provenance *claim = apply->req->provenance, *code = claim;
	const struct wire_revision *staged =
		cause->upgrade
			? deploy_find_revision(apply->facts, apply->old.name, JACO_REVISION_STAGED)
			: NULL;

	if (staged)
		return jaco_provenance_make(staged->author, staged->provenance, staged->provenance,
					    apply->arena);
	if (cause->restored)
		code = cause->restored->provenance;
	else if (!cause->is_by_user || (claim ? claim->same_code : apply->req->volumes.n > 0))
		code = apply->old_text.provenance;
	return jaco_provenance_make(cause->author ? cause->author : apply->call->identity, claim,
				    code, apply->arena);
}
