/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/transfer/pull.h"

#include <string.h>

#include "daemons/imaged/lookup.h"
#include "daemons/imaged/registry/credential.h"
#include "daemons/imaged/state.h"
#include "daemons/imaged/store/durable.h"
#include "daemons/imaged/store/prune.h"
#include "daemons/imaged/store/room.h"
#include "daemons/imaged/transfer/fetch.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json_cursor.h"
#include "libjaco/io/life.h"
#include "libjaco/model/imageref.h"

#define CREDENTIALS_MS 3000
#define PROGRESS_BYTES 128

struct pull {
	struct jaco_life life;
	TAILQ_ENTRY(pull) entry;
	struct imaged *im;
	enum pull_mode mode;
	char name[JACO_IMAGE_MAX + 1], platform[64], id[ENGINE_ID_BYTES];
	char aliases[3][ENGINE_ID_BYTES]; /* ids that may lead to it here; tried before its name */
	size_t n_aliases, at_alias;
	bool has_begun;
	struct engine_call *call;  /* inspect or pull */
	struct image_fetch *fetch; /* copy from another node */
	struct jaco_pending *rpc;  /* fetches credentials */
	bool is_by_id;             /* @fetch asks for that */
	bool is_new;               /* the engine did not have it before */
	bool may_ask_registry;
	uint64_t copied_bytes;
	char credential[JACO_IMAGE_MAX + 1]; /* its key */
	struct pull_result result;
	pull_progress_fn *on_progress;
	pull_fn *done;
	void *ctx;
};

static void pull_start_waiting(struct imaged *im);

static void pull_release(struct pull *pull)
{
	engine_cancel(pull->call);
	image_fetch_cancel(pull->fetch);
	jaco_client_cancel(pull->rpc);
	TAILQ_REMOVE(&pull->im->pulls, pull, entry);
	jaco_life_end(&pull->life);
}

void pull_cancel(struct pull *pull)
{
	if (!pull)
		return;
	pull_release(pull);
	if (pull->mode != PULL_LOOK)
		pull_start_waiting(pull->im);
}

static void pull_end(struct pull *pull)
{
	pull_cancel(pull);
	pull->done(pull->ctx, &pull->result);
}

static bool pull_is_twin(const struct pull *a, const struct pull *b)
{
	return a->mode != PULL_LOOK && b->mode != PULL_LOOK && jaco_str_eq(a->name, b->name) &&
	       jaco_str_eq(a->platform, b->platform);
}

/* --- the result --- */

static void pull_format_error(struct pull *pull, const struct jaco_err *err)
{
	struct pull_result *result = &pull->result;
	const char *refused = result->refusal.text, *last = err->text[0] ? err->text : refused;
	enum jaco_code code = result->refusal.code ? result->refusal.code : err->code;
	char refusal[200], why[140], only[300];

	json_cursor_copy_line(refusal, sizeof(refusal), refused, strlen(refused));
	json_cursor_copy_line(why, sizeof(why), err->text, strlen(err->text));
	json_cursor_copy_line(only, sizeof(only), last, strlen(last));
	result->fault = result->lacks_room                            ? JACO_FAULTS_NONE
			: jaco_imageref_sent(pull->name)              ? JACO_FAULTS_FILES_ABSENT
			: jaco_faults_of(err) || result->refusal.code ? jaco_faults_of(err)
								      : JACO_FAULTS_IMAGE_ABSENT;
	if (result->lacks_room)
		jaco_err_set(&result->error, code, "no room for image %.180s: %s", pull->name,
			     only);
	else if (jaco_imageref_sent(pull->name))
		jaco_err_set(&result->error, code,
			     "the mounted files %.180s are not on this node: %s", pull->name, only);
	else if (result->refusal.code)
		jaco_err_set(&result->error, code, "cannot pull %.100s: %s (credential: %.40s)%s%s",
			     pull->name, refusal, pull->credential[0] ? pull->credential : "none",
			     *why ? "; " : "", why);
	else
		jaco_err_set(&result->error, code, "%.180s is not on this node: %s", pull->name,
			     only);
}

/* Every source has failed.
 * @is_local: @err occurred on this node.  A full disk on another node says nothing about ours. */
static void pull_fail(struct pull *pull, const struct jaco_err *err, bool is_local)
{
	struct pull_result *result = &pull->result;

	result->lacks_room = (is_local && engine_room_is_no_space_error(err)) ||
			     engine_room_is_no_space_error(&result->refusal);
	pull_format_error(pull, err);
	jaco_log_warning("pull failed", KV_STR(code, jaco_code_name(result->error.code)),
			 KV_STR(error, result->error.text), KV_STR(image, pull->name));
	if (result->lacks_room)
		prune_make_room(pull->im);
	pull_end(pull);
}

static void pull_fail_in_engine(struct pull *pull, const struct jaco_err *err)
{
	pull->result.error = *err;
	pull_end(pull);
}

static void pull_set_found(struct pull *pull, const struct engine_image *info)
{
	struct pull_result *result = &pull->result;

	result->is_present = true;
	result->info = info ? *info : (struct engine_image){.n_volumes = 0};
	if (info)
		result->info.is_from_registry = prune_is_pulled(pull->im, info);
	if (!jaco_str_eq(result->info.id, result->local))
		result->local[0] = '\0';
}

/* The engine knows a copy from another node only by its id. */
static const char *pull_get_tracked_name(const struct pull *pull)
{
	if (!strchr(pull->name, '@') || !pull->result.local[0])
		return pull->name;
	return pull->id[0] ? pull->id : pull->result.local;
}

static void pull_on_inspected(void *ctx, const struct engine_image *info,
			      const struct jaco_err *err)
{
	struct pull *pull = ctx;
	const char *before = pull->result.info.id;

	pull->call = NULL;
	if (durable_is_damage(err)) { /* the engine has reused damaged layers */
		pull->result.is_present = false;
		pull_fail(pull, err, true);
		return;
	}
	if (err && err->code != JACO_IMAGE_NOT_FOUND) {
		pull_fail_in_engine(pull, err);
		return;
	}
	if (info && *before && !jaco_str_eq(before, info->id))
		prune_track(pull->im, pull->name); /* a pull has moved the user's tag */
	if (info)
		prune_set_id(pull->im, pull_get_tracked_name(pull), info->id, false);
	if (info && !pull->result.local[0]) /* not copied from a node */
		prune_set_pulled(pull->im, pull_get_tracked_name(pull));
	pull_set_found(pull, info);
	pull_end(pull);
}

/* The inspection waits until the image is flushed. */
static void pull_succeed(struct pull *pull)
{
	const char *local = pull->result.local;

	if (pull->is_new)
		prune_track(pull->im, pull_get_tracked_name(pull));
	jaco_log_info("image pulled", KV_STR(image, pull->name));
	pull->call = lookup_image(pull->im, *local ? local : pull->name, pull_on_inspected, pull);
}

/* --- the sources --- */

static void pull_report(const struct pull *pull, const char *text)
{
	const struct pull *other;

	TAILQ_FOREACH(other, &pull->im->pulls, entry)
		if (other->on_progress && pull_is_twin(pull, other))
			other->on_progress(other->ctx, text);
}

static void pull_on_registry_progress(void *ctx, const struct engine_pull_line *line)
{
	struct jaco_err full = JACO_ERR_INIT;
	struct pull *pull = ctx;
	char text[PROGRESS_BYTES];

	if (room_need(pull->im, &full) < 0) {
		pull_fail(pull, &full, true);
		return;
	}
	if (line->total_bytes)
		jaco_str_format(text, sizeof(text), "%.40s %.12s %llu of %llu bytes", line->status,
				line->layer, (unsigned long long)line->done_bytes,
				(unsigned long long)line->total_bytes);
	else
		jaco_str_format(text, sizeof(text), "%.100s", line->status);
	pull_report(pull, text);
}

static void pull_on_fetch_progress(void *ctx, const char *node, uint64_t done, uint64_t total)
{
	struct pull *pull = ctx;
	char text[PROGRESS_BYTES];

	pull->copied_bytes = done;
	if (node)
		jaco_str_format(text, sizeof(text), "from node %.60s: %llu of about %llu MiB", node,
				(unsigned long long)(done >> 20),
				(unsigned long long)(JACO_MAX(done, total) >> 20));
	else
		jaco_str_format(text, sizeof(text),
				"%llu MiB arrived; no node with the rest is responding",
				(unsigned long long)(done >> 20));
	pull_report(pull, text);
}

static void pull_from_registry(struct pull *pull);
static void pull_from_nodes(struct pull *pull, bool only_built);

static void pull_on_fetched(void *ctx, const char *id, const struct jaco_err *err)
{
	struct pull *pull = ctx;

	pull->fetch = NULL;
	if (!err) {
		(void)jaco_str_copy(pull->result.local, sizeof(pull->result.local), id);
		if (pull->copied_bytes == 0 &&
		    (pull->is_by_id || !jaco_imageref_is_tag(pull->name)))
			pull->is_new =
				false; /* it was present under another name, and got no tag */
		pull_succeed(pull);
	} else if (pull->may_ask_registry) {
		pull_from_registry(pull);
	} else if (!id && !pull->is_by_id && pull->id[0] && !jaco_str_eq(pull->id, pull->name)) {
		pull->is_by_id = true;
		pull_from_nodes(pull, false);
	} else {
		pull_fail(pull, err, id != NULL);
	}
}

static void pull_from_nodes(struct pull *pull, bool only_built)
{
	struct image_fetch_spec spec = {.image = pull->is_by_id ? pull->id : pull->name,
					.platform = pull->platform,
					.only_built = only_built};

	pull->fetch = image_fetch(pull->im, &spec, pull_on_fetch_progress, pull_on_fetched, pull);
}

static void pull_on_registry_done(void *ctx, const struct jaco_err *err)
{
	struct pull *pull = ctx;

	pull->call = NULL;
	if (!err) {
		pull->result.local[0] = '\0';
		pull_succeed(pull);
		return;
	}
	pull->result.refusal = *err;
	if (!pull->result.is_present && pull->mode != PULL_UPDATE &&
	    image_fetch_is_possible(pull->im))
		pull_from_nodes(pull, false);
	else
		pull_fail(pull, &(struct jaco_err){.code = err->code}, true);
}

static void pull_on_credentials(void *ctx, const void *reply, const struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf auth = JACO_BUF_SECRET(0);
	struct pull *pull = ctx;
	const struct wire_registry_secret *secret =
		err ? NULL : credential_choose(reply, pull->name);

	pull->rpc = NULL;
	pull->result.has_asked_registry = true;
	pull->result.credential = credential_hash(secret);
	if (secret) {
		credential_header(secret, &auth);
		(void)jaco_str_copy(pull->credential, sizeof(pull->credential), secret->registry);
	}
	pull->call = engine_image_pull(pull->im->engine, pull->name,
				       pull->platform[0] ? pull->platform : NULL,
				       secret ? jaco_buf_str(&auth) : NULL,
				       pull_on_registry_progress, pull_on_registry_done, pull);
}

static void pull_from_registry(struct pull *pull)
{
	pull->may_ask_registry = false;
	pull->rpc = jaco_client_call(&pull->im->daemon->raftd, &wire_raftd_registry_secrets, NULL,
				     CREDENTIALS_MS, pull_on_credentials, pull);
}

static bool pull_is_forced(const struct pull *pull)
{
	return pull->mode == PULL_ALWAYS || pull->mode == PULL_UPDATE;
}

/* Prefer an image that a node built under this name.  A public registry may have an unrelated image
 * of the same name, and is slow to report a missing one. */
static void pull_obtain(struct pull *pull)
{
	bool has_members = image_fetch_is_possible(pull->im);
	struct jaco_err alone = JACO_ERR_INIT;

	pull->is_new = !pull->result.is_present;
	pull->may_ask_registry =
		pull->mode != PULL_NODES && !jaco_str_starts(pull->name, "sha256:");
	if (pull->may_ask_registry && (pull_is_forced(pull) || !has_members)) {
		pull_from_registry(pull);
	} else if (has_members) {
		pull_from_nodes(pull, pull->may_ask_registry);
	} else {
		jaco_err_set(&alone, JACO_IMAGE_NOT_FOUND, "%s",
			     jaco_imageref_sent(pull->name) ? "they were removed"
			     : pull->mode == PULL_NODES     ? "pull_policy is never"
							    : "it was removed");
		pull_fail(pull, &alone, true);
	}
}

/* --- the first look --- */

static void pull_look(struct pull *pull);

static void pull_on_looked(void *ctx, const struct engine_image *info, const struct jaco_err *err)
{
	struct pull *pull = ctx;
	bool is_by_alias = pull->at_alias < pull->n_aliases;

	pull->call = NULL;
	if (err && err->code != JACO_IMAGE_NOT_FOUND) {
		pull_fail_in_engine(pull, err);
		return;
	}
	if (err && is_by_alias) {
		pull->at_alias++;
		pull_look(pull);
		return;
	}
	if (is_by_alias)
		(void)jaco_str_copy(pull->result.local, sizeof(pull->result.local),
				    pull->aliases[pull->at_alias]);
	if (info)
		pull_set_found(pull, info);
	if (pull->mode == PULL_LOOK || (info && !pull_is_forced(pull)))
		pull_end(pull);
	else
		pull_obtain(pull);
}

static void pull_look(struct pull *pull)
{
	bool is_by_alias = pull->at_alias < pull->n_aliases;

	pull->call =
		lookup_image(pull->im, is_by_alias ? pull->aliases[pull->at_alias] : pull->name,
			     pull_on_looked, pull);
}

static void pull_add_alias(struct pull *pull, const char *id)
{
	for (size_t i = 0; i < pull->n_aliases; i++)
		if (jaco_str_eq(pull->aliases[i], id))
			return;
	if (*id && !jaco_str_eq(id, pull->name))
		(void)jaco_str_copy(pull->aliases[pull->n_aliases++], ENGINE_ID_BYTES, id);
}

static bool pull_must_wait(const struct pull *pull)
{
	const struct pull *other;

	TAILQ_FOREACH(other, &pull->im->pulls, entry)
		if (other->has_begun && pull_is_twin(pull, other))
			return true;
	return !pull->im->is_engine_up;
}

/* A tag has no alias: it may have moved since its image was copied from another node. */
static void pull_try_start(struct pull *pull)
{
	if (pull->has_begun || pull_must_wait(pull))
		return;
	pull->has_begun = true;
	if (!jaco_imageref_is_tag(pull->name)) {
		pull_add_alias(pull, pull->result.local);
		if (!jaco_str_eq(pull->id, pull->name))
			pull_add_alias(pull, prune_local_name(pull->im, pull->id));
		pull_add_alias(pull, prune_local_name(pull->im, pull->name));
	}
	pull_look(pull);
}

static void pull_start_waiting(struct imaged *im)
{
	struct pull *pull;

	TAILQ_FOREACH(pull, &im->pulls, entry)
		pull_try_start(pull);
}

void pull_on_engine(struct imaged *im, const struct jaco_err *err)
{
	for (struct pull *pull = TAILQ_FIRST(&im->pulls), *next; err && pull; pull = next) {
		next = TAILQ_NEXT(pull, entry);
		if (!pull->has_begun)
			pull_fail_in_engine(pull, err);
	}
	pull_start_waiting(im);
}

bool pull_is_updating(const struct imaged *im, const char *image)
{
	const struct pull *pull;

	TAILQ_FOREACH(pull, &im->pulls, entry)
		if (pull->mode == PULL_UPDATE && jaco_str_eq(pull->name, image))
			return true;
	return false;
}

struct pull *pull_begin(struct imaged *im, const struct pull_spec *spec,
			pull_progress_fn *on_progress, pull_fn *done, void *ctx)
{
	struct pull *pull = jaco_alloc(sizeof(*pull));

	pull->im = im;
	pull->mode = spec->mode;
	pull->on_progress = on_progress;
	pull->done = done;
	pull->ctx = ctx;
	(void)jaco_str_copy(pull->name, sizeof(pull->name), spec->image);
	(void)jaco_str_copy(pull->platform, sizeof(pull->platform),
			    spec->platform ? spec->platform : "");
	(void)jaco_str_copy(pull->id, sizeof(pull->id), spec->id ? spec->id : "");
	(void)jaco_str_copy(pull->result.local, sizeof(pull->result.local),
			    spec->local ? spec->local : "");
	jaco_life_begin(&pull->life, im->loop, jaco_life_free);
	TAILQ_INSERT_TAIL(&im->pulls, pull, entry);
	if (!im->is_engine_up) /* the caller may have seen it return */
		jaco_timer_arm(&im->connect, 0);
	pull_try_start(pull);
	return pull;
}
