/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/images.h"

#include <string.h>

#include "libjaco/daemon/keys.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/advice.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/pins.h"

/* --- what a service has --- */

static const char *images_replicas_prefix(const struct apply *apply, const char *service)
{
	return deploy_replicas_prefix(apply->arena, apply->manifest->deployment, service);
}

static bool images_had_tag(const struct apply *apply, const struct jaco_service *service)
{
	const struct jaco_service *old =
		apply->old_manifest ? jaco_manifest_service(apply->old_manifest, service->name)
				    : NULL;

	return old && jaco_str_eq(old->image, service->image) &&
	       jaco_str_eq(old->platform, service->platform);
}

/* A revision of an earlier release has no pin, but its containers show their image. */
static const struct wire_pin *images_find_running(const struct apply *apply,
						  const struct jaco_service *service)
{
	const char *prefix = images_replicas_prefix(apply, service->name);

	JACO_VIEW_FOREACH_RECORD(apply->facts->view, prefix, wire_replica, replica) {
		const struct wire_obs_gen *seen;
		const struct wire_replica_gen *gen =
			jaco_copies_find_container(apply->facts->view, replica, &seen);
		struct wire_pin pin = {.service = service->name};

		if (!gen || !seen || !seen->content || gen->revision != apply->old.revision)
			continue;
		pin.content = seen->content;
		pin.id = strchr(seen->content, '@') ? NULL : seen->content;
		pin.time = seen->created;
		return jaco_arena_memdup(apply->arena, &pin, sizeof(pin));
	}
	return NULL;
}

/* During a rollout to another tag, containers of an earlier revision still run this one. */
static const struct wire_pin *images_find_earlier(const struct apply *apply,
						  const struct jaco_service *service)
{
	const char *prefix = images_replicas_prefix(apply, service->name);
	const struct wire_pin *pin = NULL;

	JACO_VIEW_FOREACH_RECORD(apply->facts->view, prefix, wire_replica, replica)
		for (size_t i = 0; !pin && i < replica->generations.n; i++)
			pin = jaco_pins_find(
				deploy_find_revision(apply->facts, replica->deployment,
						     replica->generations.v[i].revision),
				service);
	return pin;
}

static const struct wire_pin *images_find_current(const struct apply *apply,
						  const struct jaco_service *service)
{
	const struct wire_pin *pin = jaco_pins_find(&apply->old_text, service), *running;

	if (!pin && apply_find_current(apply))
		pin = images_find_earlier(apply, service);
	if (!images_had_tag(apply, service) || jaco_pins_find_own(&apply->old_text, service->name))
		return pin;
	running = service->job ? NULL : images_find_running(apply, service);
	return running ? running : pin;
}

/* The stored revision that the files come from, if that is not the current one; or NULL. */
static const struct wire_revision *images_find_origin(const struct apply *apply)
{
	const char *copied = apply->req->secrets_of;
	const struct wire_deployment *original =
		copied ? jaco_keys_find_deployment(apply->facts->view, copied) : NULL;

	if (apply->cause->upgrade)
		return deploy_find_revision(apply->facts, apply->old.name, JACO_REVISION_STAGED);
	return original ? deploy_find_revision(apply->facts, copied, original->revision)
			: apply->cause->restored;
}

static bool images_has_replica_on(const struct apply *apply, const char *service, const char *host)
{
	const char *prefix = images_replicas_prefix(apply, service);

	JACO_VIEW_FOREACH_RECORD(apply->facts->view, prefix, wire_replica, replica)
		if (JACO_FIND(replica->generations.v, replica->generations.n, .host, host))
			return true;
	return false;
}

/* --- questions for the nodes --- */

static struct admission_tag *images_find_tag(const struct admission_tags *tags,
					     const struct jaco_service *service)
{
	for (size_t i = 0; i < tags->n; i++)
		if (jaco_str_eq(tags->v[i].image, service->image) &&
		    jaco_str_eq(tags->v[i].platform, service->platform))
			return &tags->v[i];
	return NULL;
}

static bool images_is_pulled(const struct apply *apply, const struct jaco_service *service)
{
	if (apply->call->read_only || service->pull_policy == JACO_PULL_NEVER)
		return false;
	return service->pull_policy == JACO_PULL_ALWAYS ||
	       (apply->req->pull && !service->build.is_set);
}

/* A node with a replica needs the image anyway. */
const char *images_choose_puller(const struct apply *apply, const char *service, const char *except)
{
	const struct jaco_view *view = apply->facts->view;
	const char *first = NULL;

	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const struct wire_obs_engine *engine =
			jaco_liveness_topic(view, node->host, "engine");

		if (!engine || !jaco_str_eq(engine->state, "ready") ||
		    jaco_str_eq(node->host, except))
			continue;
		if (images_has_replica_on(apply, service, node->host))
			return jaco_arena_strdup(apply->arena, node->host);
		first = first ? first : jaco_arena_strdup(apply->arena, node->host);
	}
	return first;
}

void images_list_questions(const struct apply *apply, struct admission_tags *out)
{
	struct wire_revision files = apply_get_release(apply);

	files.images = apply->old_text.images;
	if (!apply->cause->is_by_user || apply->req->secrets_of)
		return;
	if (apply->req->volumes.n > 0 && !apply->req->pull &&
	    volume_is_same_release(&apply->old_text, &files, apply->arena))
		return; /* it only switches data */
	for (size_t i = 0; i < apply->manifest->n_services; i++) {
		const struct jaco_service *service = &apply->manifest->services[i];
		struct admission_tag *tag = images_find_tag(out, service);

		if (!jaco_pins_applies(service))
			continue;
		if (!tag) {
			tag = JACO_ARENA_APPEND(apply->arena, out->v, out->n);
			*tag = (struct admission_tag){service->image, service->platform};
		}
		if (tag->is_pulled || !images_is_pulled(apply, service))
			continue;
		tag->is_pulled = true;
		tag->puller = images_choose_puller(apply, service->name, NULL);
		tag->second_puller = images_choose_puller(apply, service->name, tag->puller);
	}
}

/* --- their answers --- */

static bool images_fits_platform(const struct wire_image_row *row, const char *platform)
{
	return !platform || !row->platform || strstr(row->platform, platform) ||
	       jaco_str_starts(platform, row->platform);
}

/* Rule 2.  A reproducible build has an old date, so any change counts on the node of @current.
 * What a user pulls on a node without a replica is probably meant for something else. */
static bool images_is_given_since(const struct apply *apply, const struct jaco_service *service,
				  const struct wire_image_row *row, const struct wire_pin *current)
{
	struct wire_pin found = *row->pin;
	bool is_replaced =
		jaco_str_eq(row->node, current->node) && !jaco_pins_is_same(&found, current);

	if (!found.given || (row->digest && !row->brought &&
			     !images_has_replica_on(apply, service->name, row->node)))
		return false;
	return is_replaced || found.time > current->time;
}

/* The image that @tag has now, if that may replace @current; else one without content.  All that
 * the nodes have under the name has been considered then, so it gets the time of the newest. */
static struct wire_pin images_find_candidate(const struct apply *apply,
					     const struct jaco_service *service,
					     const struct admission_tag *tag,
					     const struct wire_pin *current)
{
	struct wire_pin best = tag->pulled ? *tag->pulled : (struct wire_pin){.content = NULL};
	uint64_t latest = best.time;

	for (size_t i = 0; i < tag->n_rows; i++) {
		const struct wire_image_row *row = &tag->rows[i];
		struct wire_pin found = *row->pin;

		latest = JACO_MAX(latest, found.time);
		if (tag->is_pulled || !images_fits_platform(row, service->platform) ||
		    (current ? !images_is_given_since(apply, service, row, current)
			     : images_had_tag(apply, service)))
			continue;
		if (!best.content || found.time > best.time)
			best = found;
	}
	best.time = latest;
	return best;
}

static bool images_has_several_architectures(const struct jaco_view *view)
{
	const char *first = NULL;

	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		if (first && node->arch && !jaco_str_eq(first, node->arch))
			return true;
		first = first ? first : node->arch;
	}
	return false;
}

/* A new index may differ only in a platform that the puller does not run. */
static bool images_is_other(const struct apply *apply, const struct admission_tag *tag,
			    const struct wire_pin *found, const struct wire_pin *current)
{
	if (tag->pulled && !tag->platform && images_has_several_architectures(apply->facts->view))
		return !jaco_pins_is_same(&(struct wire_pin){.content = found->content}, current);
	return !jaco_pins_is_same(found, current);
}

/* Without content: rule 5. */
static struct wire_pin images_choose(const struct apply *apply, const struct jaco_service *service,
				     const struct admission_tag *tag)
{
	const struct wire_pin *current = images_find_current(apply, service);
	const struct wire_pin *stored = jaco_pins_find(images_find_origin(apply), service);
	struct wire_pin found = {.content = NULL};

	if (stored) {
		found = *stored;
		found.update |= current && !current->update && !jaco_pins_is_same(stored, current);
		return found;
	}
	if (tag)
		found = images_find_candidate(apply, service, tag, current);
	if (current && (!found.content || !images_is_other(apply, tag, &found, current)))
		return *current;
	found.update = current || images_had_tag(apply, service);
	return found;
}

/* A new tag with pull_policy: always needs no answer: each of its containers pulls it. */
static int images_check_pull(struct apply *apply, const struct jaco_service *service,
			     const struct admission_tag *tag, struct jaco_err *err)
{
	if (!tag || !tag->is_pulled || tag->pulled ||
	    (!apply->req->pull && !images_find_current(apply, service)))
		return 0;
	jaco_err_set(err, JACO_IMAGE_PULL_FAILED, "cannot pull %s%s%s: %s", tag->image,
		     tag->puller ? " on " : "", tag->puller ? tag->puller : "",
		     tag->problem ? tag->problem : "no node has an engine that is ready");
	if (!apply->req->pull) {
		jaco_advice_add(&apply->findings, service->pos,
				jaco_arena_printf(apply->arena, "services.%s.image", service->name),
				"the service keeps its image. With --pull, the apply fails instead",
				jaco_arena_strdup(apply->arena, err->text));
		jaco_err_clear(err);
		return 0;
	}
	jaco_err_detail(err, "hint",
			"nothing was changed. Try again when the registry answers, or after jaco "
			"registry login; to skip the pull, set pull_policy: never for %s",
			service->name);
	return jaco_err_pass(err);
}

int images_decide(struct apply *apply, const struct admission_tags *tags, struct jaco_err *err)
{
	for (size_t i = 0; i < apply->manifest->n_services; i++) {
		const struct jaco_service *service = &apply->manifest->services[i];
		const struct admission_tag *tag = images_find_tag(tags, service);
		struct wire_pin pin;

		if (!jaco_pins_applies(service))
			continue;
		if (images_check_pull(apply, service, tag, err) < 0)
			return jaco_err_pass(err);
		pin = images_choose(apply, service, tag);
		pin.service = service->name;
		pin.image = service->image;
		pin.platform = service->platform;
		if (pin.content)
			*JACO_ARENA_APPEND(apply->arena, apply->next.images.v,
					   apply->next.images.n) = pin;
	}
	return 0;
}

/* --- the plan --- */

void images_list_changes(const struct apply *apply, struct plan_rows *rows)
{
	struct jaco_arena *arena = apply->arena;

	for (size_t i = 0; apply->old_manifest && i < apply->next.images.n; i++) {
		const struct wire_pin *pin = &apply->next.images.v[i];
		const struct wire_pin *before = jaco_pins_find_own(&apply->old_text, pin->service);
		const char *object = jaco_arena_printf(arena, "image %.200s", pin->image);
		const char *now = jaco_pins_describe(pin, before, arena);
		bool is_changed = before ? !jaco_str_eq(before->content, pin->content)
					 : pin->update && deploy_service(&apply->old, pin->service);

		if (!is_changed || plan_rows_find(rows, object))
			continue;
		plan_rows_add(rows, arena, JACO_DIFF_CHANGED, object,
			      before ? jaco_arena_printf(arena, "from %s to %s",
							 jaco_pins_describe(before, pin, arena),
							 now)
				     : jaco_arena_printf(arena, "to %s", now));
	}
}
