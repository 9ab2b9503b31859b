/* SPDX-License-Identifier: Apache-2.0
 *
 * pull.c - tries the sources of an image in order: a node that built it, its registry, any node. */
#include "daemons/runtimed/image/pull.h"

#include <string.h>

#include "daemons/runtimed/image/credential.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/durable.h"
#include "daemons/runtimed/image/fetch.h"
#include "daemons/runtimed/image/lookup.h"
#include "daemons/runtimed/image/platform.h"
#include "daemons/runtimed/image/prune.h"
#include "daemons/runtimed/image/tag.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/engine/json_cursor.h"
#include "libjaco/model/imageref.h"

#define CREDENTIALS_DEADLINE_MS 3000
#define LOGIN_MS                5000

/* Cancel all pending operations; no callback follows. */
static void image_cancel_all(struct image *image)
{
	engine_cancel(image->call);
	tag_cancel(image->tag);
	tag_cancel(image->follow.query);
	image_fetch_cancel(image->fetch);
	jaco_client_cancel(image->rpc);
	jaco_client_cancel(image->follow.rpc);
	image->follow = (struct image_follow){.due_ms = 0};
	image->call = NULL;
	image->tag = NULL;
	image->fetch = NULL;
	image->rpc = NULL;
}

static void on_image_over(struct jaco_life *life)
{
	struct image *image = JACO_CONTAINER_OF(life, struct image, life);

	image_cancel_all(image);
	jaco_free(image);
}

static void pull_on_login_timer(struct jaco_timer *timer, void *ctx);

struct image *image_get(struct runtimed *rt, const char *name, const char *platform)
{
	struct image *image;
	char key[sizeof(image->key)];

	(void)jaco_str_format(key, sizeof(key), "%s %s", name, platform);
	image = jaco_strmap_find(&rt->images_by_name, key);
	if (image) {
		image->is_used = true;
		return image;
	}
	image = jaco_alloc(sizeof(*image));
	jaco_life_begin(&image->life, rt->loop, on_image_over);
	jaco_life_timer(&image->life, &image->login, pull_on_login_timer, image);
	image->rt = rt;
	image->is_used = true;
	jaco_str_copy(image->name, sizeof(image->name), name);
	if (!jaco_str_eq(prune_local_name(rt, name), name))
		jaco_str_copy(image->here, sizeof(image->here), prune_local_name(rt, name));
	jaco_str_copy(image->platform, sizeof(image->platform), platform);
	memcpy(image->key, key, sizeof(key));
	jaco_strmap_put(&rt->images_by_name, image->key, image);
	TAILQ_INSERT_TAIL(&rt->images, image, entry);
	return image;
}

static void image_drop(struct image *image)
{
	image_cancel_all(image);
	(void)jaco_strmap_remove(&image->rt->images_by_name, image->key);
	TAILQ_REMOVE(&image->rt->images, image, entry);
	jaco_life_end(&image->life);
}

/* An explicit platform is not checked: the user knows that it is emulated. */
static void image_check_platform(struct image *image)
{
	const char *runs = engine_info(image->rt->engine)->platform;
	const char *made = image->info.platform;

	image->foreign[0] = '\0';
	if (!image->platform[0] && !jaco_imageref_sent(image->name) && !platform_fits(made, runs) &&
	    !platform_is_emulated(made))
		jaco_str_format(image->foreign, sizeof(image->foreign),
				"%.120s is built for %.30s, and this node runs %.30s", image->name,
				made, runs);
}

void image_set_id(struct image *image, const char *id)
{
	if (!id || image->id[0] || image_is_busy(image))
		return;
	(void)jaco_str_copy(image->id, sizeof(image->id), id);
	if (image->presence == PLAN_IMAGE_PRESENT || jaco_str_eq(image->name, id))
		return;
	(void)jaco_str_copy(image->here, sizeof(image->here), prune_local_name(image->rt, id));
	image->presence = PLAN_IMAGE_UNKNOWN;
}

/* A restore may have brought it under its id alone. */
static void image_look_again(struct image *image)
{
	const char *local = prune_local_name(image->rt, image->id[0] ? image->id : image->name);

	if (image->presence == PLAN_IMAGE_ABSENT && !jaco_str_eq(local, image->name))
		(void)jaco_str_copy(image->here, sizeof(image->here), local);
	image->presence = PLAN_IMAGE_UNKNOWN;
}

void image_retry_now(struct runtimed *rt, const char *name)
{
	struct image *image;

	TAILQ_FOREACH(image, &rt->images, entry) {
		/* the name of a recorded image does not show its tag */
		if (!jaco_str_eq(image->name, name) && !(image->id[0] && image->error[0]))
			continue;
		image->is_retry_wanted = image->is_pulling;
		if (image->is_pulling)
			continue;
		image->backoff = BACKOFF_INIT;
		image_look_again(image);
	}
}

static void image_on_compared(void *ctx, bool is_update)
{
	struct image *image = ctx;

	image->tag = NULL;
	image->is_tag_update = is_update;
	(void)jaco_str_copy(image->tag_digest, sizeof(image->tag_digest), image->tag_compared);
	image_poke(image);
}

/* A tag gets a new index whenever any of its platforms is rebuilt.  Docker Hub counts the download
 * of a manifest as a pull, so each digest is compared once. */
static bool image_compare_tag(struct image *image, const char *digest)
{
	const char *platform =
		image->platform[0] ? image->platform : engine_info(image->rt->engine)->platform;

	if (!image->tag_baseline[0] || jaco_str_eq(digest, image->tag_baseline) ||
	    jaco_str_eq(digest, image->tag_compared))
		return false;
	(void)jaco_str_copy(image->tag_compared, sizeof(image->tag_compared), digest);
	image->tag = tag_compare(image->rt, image->name, image->tag_baseline, digest, platform,
				 image_on_compared, image);
	return true;
}

static void image_on_tag(void *ctx, const char *digest, const char *id, const struct jaco_err *err)
{
	struct image *image = ctx;

	image->tag = NULL;
	(void)jaco_str_copy(image->tag_id, sizeof(image->tag_id), id);
	if (!err && image_compare_tag(image, digest))
		return;
	(void)jaco_str_copy(image->tag_digest, sizeof(image->tag_digest), err ? "" : digest);
	image_poke(image);
}

bool image_has_tag_moved(const struct image *image, const char *content)
{
	bool is_compared = jaco_str_eq(image->tag_digest, image->tag_compared) &&
			   jaco_str_ends(content, image->tag_baseline);

	return image->tag_digest[0] && !jaco_str_ends(content, image->tag_digest) &&
	       (!is_compared || image->is_tag_update);
}

void image_check_tag(struct image *image, const char *content)
{
	const char *baseline = strchr(content, '@') ? strchr(content, '@') + 1 : "";

	if (!jaco_str_eq(baseline, image->tag_baseline))
		image->tag_compared[0] = '\0';
	(void)jaco_str_copy(image->tag_baseline, sizeof(image->tag_baseline), baseline);
	image->tag_digest[0] = '\0';
	image->tag = tag_resolve(image->rt, image->name, image_on_tag, image);
}

/* The engine knows a copy from another node only by its id. */
static const char *pull_get_tracked_name(const struct image *image)
{
	if (!strchr(image->name, '@') || !image->here[0])
		return image->name;
	return image->id[0] ? image->id : image->here;
}

static void pull_finish(struct image *image, const struct jaco_err *err, bool is_local);

static void image_on_inspected(void *ctx, const struct engine_image *info,
			       const struct jaco_err *err)
{
	struct image *image = ctx;

	image->call = NULL;
	if (image->is_fresh && durable_is_damage(err)) { /* the engine has reused damaged layers */
		image->is_fresh = false;
		image->presence = PLAN_IMAGE_ABSENT;
		image->backoff = image->last_backoff;
		pull_finish(image, err, true);
		return;
	}
	if (info && image->is_fresh && image->info.id[0] && !jaco_str_eq(image->info.id, info->id))
		prune_track(image->rt, image->name); /* a pull has moved the user's tag */
	image->info = info ? *info : (struct engine_image){.n_volumes = 0};
	image_check_platform(image);
	if (!err || (err->code == JACO_IMAGE_NOT_FOUND && image->is_fresh))
		image->presence = PLAN_IMAGE_PRESENT;
	else if (err->code == JACO_IMAGE_NOT_FOUND)
		image->presence = image->here[0] ? PLAN_IMAGE_UNKNOWN : PLAN_IMAGE_ABSENT;
	else /* retried in the next pass, which an engine reconnect triggers */
		jaco_str_copy(image->error, sizeof(image->error), err->text);
	if (image->presence == PLAN_IMAGE_PRESENT)
		image->error[0] = '\0';
	if (info && image->is_fresh)
		prune_set_id(image->rt, pull_get_tracked_name(image), info->id, false);
	if (info && image->is_fresh && !image->here[0]) /* not copied from a node */
		prune_set_pulled(image->rt, pull_get_tracked_name(image));
	if (info)
		image->info.is_from_registry = prune_is_pulled(image->rt, info);
	if (err || !jaco_str_eq(image->info.id, image->here))
		image->here[0] = '\0';
	image->is_fresh = false;
	image_poke(image);
}

/* Inspect by name: the tag may have moved since the image was copied from another node. */
void image_inspect(struct image *image)
{
	bool is_by_name = jaco_imageref_is_tag(image->name) && !image->is_fresh;

	if (!image_is_busy(image))
		image->call =
			lookup_image(image->rt, is_by_name ? image->name : image_reference(image),
				     image_on_inspected, image);
}

static void pull_report_progress(struct image *image, const char *text)
{
	if (jaco_str_eq(text, image->progress))
		return;
	jaco_str_copy(image->progress, sizeof(image->progress), text);
	jaco_timer_arm_if_idle(&image->rt->later, 200); /* rate-limit progress updates */
}

static void pull_on_progress(void *ctx, const struct engine_pull_line *line)
{
	struct image *image = ctx;
	char text[sizeof(image->progress)];
	struct jaco_err full = JACO_ERR_INIT;

	if (disk_need_room(image->rt, &full) < 0) {
		image_cancel_all(image);
		pull_finish(image, &full, true);
		return;
	}
	image->done_bytes = line->done_bytes;
	image->total_bytes = line->total_bytes;
	if (line->total_bytes)
		jaco_str_format(text, sizeof(text), "%.40s %.12s %llu of %llu bytes", line->status,
				line->layer, (unsigned long long)line->done_bytes,
				(unsigned long long)line->total_bytes);
	else
		jaco_str_format(text, sizeof(text), "%.100s", line->status);
	pull_report_progress(image, text);
}

static void pull_on_fetch_progress(void *ctx, const char *node, uint64_t done, uint64_t total)
{
	struct image *image = ctx;
	char text[sizeof(image->progress)];

	image->done_bytes = done;
	image->total_bytes = JACO_MAX(done, total);
	if (node)
		jaco_str_format(text, sizeof(text), "from node %.60s: %llu of about %llu MiB", node,
				(unsigned long long)(done >> 20),
				(unsigned long long)(image->total_bytes >> 20));
	else
		jaco_str_format(text, sizeof(text),
				"%llu MiB arrived; no node with the rest is responding",
				(unsigned long long)(done >> 20));
	pull_report_progress(image, text);
}

static void pull_format_error(struct image *image, const struct jaco_err *err)
{
	char refusal[200], why[140], only[300];

	json_cursor_copy_line(refusal, sizeof(refusal), image->refusal.text,
			      strlen(image->refusal.text));
	json_cursor_copy_line(why, sizeof(why), err->text, strlen(err->text));
	json_cursor_copy_line(only, sizeof(only), err->text[0] ? err->text : image->refusal.text,
			      strlen(err->text[0] ? err->text : image->refusal.text));
	image->error_fault = image->lacks_room                 ? JACO_FAULTS_NONE
			     : jaco_imageref_sent(image->name) ? JACO_FAULTS_FILES_ABSENT
			     : jaco_faults_of(err) || image->refusal.code
				     ? jaco_faults_of(err)
				     : JACO_FAULTS_IMAGE_ABSENT;
	if (image->lacks_room)
		jaco_str_format(image->error, sizeof(image->error), "no room for image %.180s: %s",
				image->name, only);
	else if (jaco_imageref_sent(image->name))
		jaco_str_format(image->error, sizeof(image->error),
				"the mounted files %.180s are not on this node: %s", image->name,
				only);
	else if (image->refusal.code)
		jaco_str_format(image->error, sizeof(image->error),
				"cannot pull %.100s: %s (credential: %.40s)%s%s", image->name,
				refusal, image->credential[0] ? image->credential : "none",
				*why ? "; " : "", why);
	else
		jaco_str_format(image->error, sizeof(image->error),
				"%.180s is not on this node: %s", image->name, only);
}

/* Finish the pull: it succeeded, or every source has failed.
 * @is_local: @err occurred on this node.  A full disk on another node says nothing about ours. */
static void pull_finish(struct image *image, const struct jaco_err *err, bool is_local)
{
	struct runtimed *rt = image->rt;

	image->is_pulling = image->is_update = false;
	image->progress[0] = '\0';
	rt->n_pulls++;
	image->lacks_room = err && ((is_local && disk_is_no_space_error(err)) ||
				    disk_is_no_space_error(&image->refusal));
	if (err) {
		backoff_fail(&image->backoff, runtimed_now(rt), BACKOFF_PULL_MAX_MS);
		image->error_code = image->refusal.code ? image->refusal.code : err->code;
		pull_format_error(image, err);
		jaco_log_warning("pull failed", KV_STR(code, jaco_code_name(image->error_code)),
				 KV_STR(error, image->error), KV_STR(image, image->name),
				 KV_INT(ms, image->backoff.next_ms - runtimed_now(rt)));
		if (image->is_retry_wanted)
			image->backoff = BACKOFF_INIT;
		jaco_timer_arm(&image->login, LOGIN_MS);
		disk_check(rt); /* a full disk may be the cause */
		if (image->lacks_room)
			prune_make_room(rt);
	} else {
		if (image->was_absent)
			prune_track(rt, pull_get_tracked_name(image));
		image->last_backoff = image->backoff;
		image->backoff = BACKOFF_INIT;
		image->error[0] = '\0';
		image->presence = PLAN_IMAGE_UNKNOWN; /* inspect it for its volumes */
		image->is_fresh = true;
		image->tag_digest[0] = '\0';
		image->pulled_ms = runtimed_now(rt);
		jaco_log_info("image pulled", KV_STR(image, image->name));
	}
	image->is_retry_wanted = false;
	image_poke(image);
}

static void pull_from_registry(struct image *image);
static void pull_from_nodes(struct image *image, bool only_built);

static void pull_on_fetched(void *ctx, const char *id, const struct jaco_err *err)
{
	struct image *image = ctx;

	image->fetch = NULL;
	if (!err)
		jaco_str_copy(image->here, sizeof(image->here), id);
	if (!err && image->done_bytes == 0 &&
	    (image->is_by_id || !jaco_imageref_is_tag(image->name)))
		image->was_absent = false; /* it was present under another name, and got no tag */
	image->is_by_id = err && !id && !image->may_ask_registry && !image->is_by_id &&
			  image->id[0] && !jaco_str_eq(image->id, image->name);
	if (err && image->may_ask_registry)
		pull_from_registry(image);
	else if (image->is_by_id)
		pull_from_nodes(image, false);
	else
		pull_finish(image, err, id != NULL);
}

static void pull_from_nodes(struct image *image, bool only_built)
{
	struct image_fetch_spec spec = {.image = image->is_by_id ? image->id : image->name,
					.platform = image->platform,
					.only_built = only_built};

	image->fetch =
		image_fetch(image->rt, &spec, pull_on_fetch_progress, pull_on_fetched, image);
}

static void pull_on_registry_done(void *ctx, const struct jaco_err *err)
{
	struct image *image = ctx;

	image->call = NULL;
	if (!err) {
		image->here[0] = '\0';
		pull_finish(image, NULL, true);
		return;
	}
	image->refusal = *err;
	if (image->presence != PLAN_IMAGE_PRESENT && !image->is_update &&
	    image_fetch_is_possible(image->rt))
		pull_from_nodes(image, false);
	else
		pull_finish(image, &(struct jaco_err){.code = err->code}, true);
}

/* Write the X-Registry-Auth value for @image to @auth.  Returns its key; NULL: none. */
static const char *pull_choose_credential(const struct wire_registry_secrets *secrets,
					  const struct image *image, struct jaco_buf *auth)
{
	const struct wire_registry_secret *secret =
		secrets ? credential_choose(secrets, image->name) : NULL;

	if (secret)
		credential_header(secret, auth);
	return secret ? secret->registry : NULL;
}

static uint64_t pull_hash_credential(const struct jaco_buf *auth)
{
	static const uint64_t seed[2] = {0};

	return jaco_siphash(seed, auth->data ? auth->data : "", auth->n);
}

/* Retry the pull at once if the credential has changed since it failed. */
static void pull_on_login(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct image *image = ctx;
	jaco_auto(jaco_buf) struct jaco_buf auth = JACO_BUF_SECRET(0);

	image->rpc = NULL;
	jaco_timer_arm(&image->login, LOGIN_MS);
	image_poke(image); /* a due pull may have been waiting for this reply */
	if (err)
		return;
	(void)pull_choose_credential(reply, image, &auth);
	if (pull_hash_credential(&auth) == image->credential_hash)
		return;
	jaco_log_info("credential changed, pulling again", KV_STR(image, image->name));
	image->backoff = BACKOFF_INIT;
}

static void pull_on_login_timer(struct jaco_timer *timer, void *ctx)
{
	struct image *image = ctx;

	if (image->error[0] && !image_is_busy(image))
		image->rpc =
			jaco_client_call(&image->rt->daemon->raftd, &wire_raftd_registry_secrets,
					 NULL, CREDENTIALS_DEADLINE_MS, pull_on_login, image);
}

static void pull_on_credentials(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct image *image = ctx;
	jaco_auto(jaco_buf) struct jaco_buf auth = JACO_BUF_SECRET(0);
	const char *key = pull_choose_credential(err ? NULL : reply, image, &auth);

	image->rpc = NULL;
	jaco_str_copy(image->credential, sizeof(image->credential), key ? key : "");
	image->credential_hash = pull_hash_credential(&auth);
	image->call = engine_image_pull(
		image->rt->engine, image->name, image->platform[0] ? image->platform : NULL,
		key ? jaco_buf_str(&auth) : NULL, pull_on_progress, pull_on_registry_done, image);
}

static void pull_from_registry(struct image *image)
{
	image->may_ask_registry = false;
	image->rpc = jaco_client_call(&image->rt->daemon->raftd, &wire_raftd_registry_secrets, NULL,
				      CREDENTIALS_DEADLINE_MS, pull_on_credentials, image);
}

/* Prefer an image that a node built under this name.  A public registry may have an unrelated image
 * of the same name, and is slow to report a missing one. */
void image_pull(struct image *image, enum jaco_pull_policy policy)
{
	bool has_members = image_fetch_is_possible(image->rt);
	struct jaco_err alone = JACO_ERR_INIT;

	if (image_is_busy(image))
		return;
	image->is_pulling = true;
	image->done_bytes = 0;
	image->was_absent = image->presence == PLAN_IMAGE_ABSENT;
	jaco_err_clear(&image->refusal);
	image->may_ask_registry =
		policy != JACO_PULL_NEVER && !jaco_str_starts(image->name, "sha256:");
	if (image->may_ask_registry && (policy == JACO_PULL_ALWAYS || !has_members)) {
		pull_from_registry(image);
	} else if (has_members) {
		pull_from_nodes(image, image->may_ask_registry);
	} else {
		jaco_err_set(&alone, JACO_IMAGE_NOT_FOUND, "%s",
			     jaco_imageref_sent(image->name) ? "they were removed"
			     : policy == JACO_PULL_NEVER     ? "pull_policy is never"
							     : "it was removed");
		pull_finish(image, &alone, true);
	}
}

void image_sweep(struct runtimed *rt)
{
	struct image *image = TAILQ_FIRST(&rt->images);

	while (image) {
		struct image *next = TAILQ_NEXT(image, entry);

		if (!image->is_used)
			image_drop(image); /* also cancels a pull that is no longer needed */
		else
			image->is_used = false;
		image = next;
	}
}

void image_fini(struct runtimed *rt)
{
	struct image *image;

	while ((image = TAILQ_FIRST(&rt->images)))
		image_drop(image);
	jaco_strmap_fini(&rt->images_by_name);
}
