/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/transfer/need.h"

#include "daemons/imaged/registry/credential.h"
#include "daemons/imaged/state.h"
#include "daemons/imaged/store/platform.h"
#include "daemons/imaged/store/prune.h"
#include "daemons/imaged/transfer/pull.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"
#include "libjaco/model/imageref.h"

#define PROGRESS_MS    100 /* between two events */
#define RETRY_MS       5000
#define CREDENTIALS_MS 3000
#define OPEN_MAX       (JACO_CONNS_PER_SOCKET / 2) /* beyond this, a failure ends the stream */

struct need {
	struct jaco_life life;
	LIST_ENTRY(need) entry;
	struct imaged *im;
	struct jaco_call *call;
	const struct wire_image_need *req; /* owned by the call */
	struct prune_hold hold;
	struct pull *pull; /* NULL: it has failed */
	char progress[128];
	struct jaco_timer pace; /* armed: @progress is not sent yet */
	struct jaco_timer retry;
	bool lacks_room, has_asked_registry;
	uint64_t credential;
	struct jaco_pending *rpc;
};

static void need_on_cancel(struct jaco_call *call, void *ctx)
{
	struct need *need = ctx;

	pull_cancel(need->pull);
	jaco_client_cancel(need->rpc);
	prune_release(&need->hold);
	LIST_REMOVE(need, entry);
	jaco_life_end(&need->life);
}

static void need_send(struct need *need, const struct wire_image_news *news)
{
	(void)jaco_call_event(need->call, imaged_image_need, news, NULL);
}

/* @news may be NULL. */
static void need_end(struct need *need, const struct wire_image_news *news)
{
	if (news)
		need_send(need, news);
	need_on_cancel(need->call, need);
	jaco_call_end(need->call);
}

/* --- after a failure --- */

static void need_on_room(void *ctx)
{
	struct need *need = ctx;

	if (need->lacks_room)
		need_end(need, &(struct wire_image_news){.retry = true});
}

static void need_on_credentials(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct need *need = ctx;

	need->rpc = NULL;
	jaco_timer_arm(&need->retry, RETRY_MS);
	if (err || credential_hash(credential_choose(reply, need->req->image)) == need->credential)
		return;
	jaco_log_info("credential changed, pulling again", KV_STR(image, need->req->image));
	need_end(need, &(struct wire_image_news){.retry = true});
}

/* The long waits between pulls protect registries, and the other nodes need no protection. */
static void need_on_retry(struct jaco_timer *timer, void *ctx)
{
	struct need *need = ctx;

	if (need->has_asked_registry)
		need->rpc = jaco_client_call(&need->im->daemon->raftd, &wire_raftd_registry_secrets,
					     NULL, CREDENTIALS_MS, need_on_credentials, need);
	else
		need_end(need, &(struct wire_image_news){.retry = true});
}

static size_t need_count(const struct imaged *im)
{
	const struct need *need;
	size_t n = 0;

	LIST_FOREACH(need, &im->needs, entry)
		n++;
	return n;
}

static void need_fail(struct need *need, const struct pull_result *result)
{
	struct wire_image_failure failure = {
		.code = jaco_code_name(result->error.code),
		.message = result->error.text,
		.fault = result->fault ? jaco_faults_rows[result->fault].code : NULL,
		.missing = need->req->obtain && !result->is_present,
		.lacks_room = result->lacks_room};

	need_send(need, &(struct wire_image_news){.failure = &failure});
	if (!need->req->obtain || need_count(need->im) > OPEN_MAX) {
		need_end(need, NULL);
		return;
	}
	need->lacks_room = result->lacks_room;
	need->has_asked_registry = result->has_asked_registry;
	need->credential = result->credential;
	jaco_timer_arm(&need->retry, RETRY_MS);
}

/* --- the pull --- */

/* An explicit platform is not checked: the user knows that it is emulated. */
static const char *need_check_platform(const struct need *need, const char *made)
{
	const char *runs = engine_info(need->im->engine)->platform;

	if (need->req->platform || jaco_imageref_sent(need->req->image) ||
	    platform_fits(made, runs) || platform_is_emulated(made))
		return NULL;
	return jaco_arena_printf(need->call->arena,
				 "%.120s is built for %.30s, and this node runs %.30s",
				 need->req->image, made, runs);
}

static const char *need_omit_empty(const char *text)
{
	return *text ? text : NULL;
}

static void need_succeed(struct need *need, const struct pull_result *result)
{
	const struct engine_image *info = &result->info;
	int64_t given_ms = prune_find_given_ms(need->im, need->req->image, info);
	const char *digests[ENGINE_DIGESTS_MAX], *volumes[ENGINE_VOLUMES_MAX];
	struct wire_image_found found = {.id = need_omit_empty(info->id),
					 .local = need_omit_empty(result->local),
					 .digest = need_omit_empty(info->digest),
					 .digests = {digests, info->n_digests},
					 .sum = need_omit_empty(info->sum),
					 .version = need_omit_empty(info->version),
					 .created = (uint64_t)JACO_MAX(info->created_ms, 0),
					 .given = given_ms >= 0,
					 .named = (uint64_t)JACO_MAX(given_ms, 0),
					 .registry = info->is_from_registry,
					 .volumes = {volumes, info->n_volumes},
					 .pg_major = info->postgres.major,
					 .pg_data = need_omit_empty(info->postgres.data),
					 .mysql = need_omit_empty(info->mysql),
					 .foreign = need_check_platform(need, info->platform),
					 .moving = pull_is_updating(need->im, need->req->image)};

	for (size_t i = 0; i < info->n_digests; i++)
		digests[i] = info->digests[i];
	for (size_t i = 0; i < info->n_volumes; i++)
		volumes[i] = info->volumes[i];
	need_end(need, &(struct wire_image_news){.found = &found});
}

static void need_on_pulled(void *ctx, const struct pull_result *result)
{
	struct need *need = ctx;

	need->pull = NULL;
	jaco_timer_disarm(&need->pace);
	if (result->error.code)
		need_fail(need, result);
	else if (result->is_present)
		need_succeed(need, result);
	else
		need_end(need, NULL);
}

static void need_on_pace(struct jaco_timer *timer, void *ctx)
{
	struct need *need = ctx;

	need_send(need, &(struct wire_image_news){.progress = need->progress});
}

static void need_on_progress(void *ctx, const char *text)
{
	struct need *need = ctx;

	if (jaco_str_eq(text, need->progress))
		return;
	jaco_timer_arm_if_idle(&need->pace, need->progress[0] ? PROGRESS_MS : 0);
	(void)jaco_str_copy(need->progress, sizeof(need->progress), text);
}

int imaged_on_image_need(struct imaged *im, struct jaco_call *call,
			 const struct wire_image_need *req, struct jaco_err *err)
{
	struct need *need = jaco_alloc(sizeof(*need));
	struct pull_spec spec = {.mode = !req->obtain       ? PULL_LOOK
					 : req->no_registry ? PULL_NODES
					 : req->always      ? PULL_ALWAYS
							    : PULL_MISSING,
				 .image = req->image,
				 .platform = req->platform,
				 .id = req->id,
				 .local = req->local};

	*need = (struct need){.im = im,
			      .call = call,
			      .req = req,
			      .hold = {.names = {req->image, req->id, req->local},
				       .on_room = need_on_room,
				       .ctx = need}};
	jaco_life_begin(&need->life, im->loop, jaco_life_free);
	jaco_life_timer(&need->life, &need->pace, need_on_pace, need);
	jaco_life_timer(&need->life, &need->retry, need_on_retry, need);
	LIST_INSERT_HEAD(&im->needs, need, entry);
	prune_hold(im, &need->hold);
	jaco_call_on_cancel(call, need_on_cancel, need);
	need->pull = pull_begin(im, &spec, need_on_progress, need_on_pulled, need);
	return 0;
}

void need_stop_all(struct imaged *im, const struct jaco_err *why)
{
	struct need *need;

	while ((need = LIST_FIRST(&im->needs))) {
		need_on_cancel(need->call, need);
		jaco_call_fail(need->call, why);
	}
}
