/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/volume/survey.h"

#include <limits.h>
#include <string.h>

#include "daemons/runtimed/volume/peek.h"
#include "daemons/runtimed/volume/volumes.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/needs.h"

#define PEEKS_MAX   4 /* at once, not counting those that hang */
#define POLL_MS     2
#define PATIENCE_MS 2000   /* then the content is unknown */
#define CHANGED_MS  10000  /* after an apply, and between two looks at other times */
#define EMPTY_MS    3000   /* between two looks while a new container has written nothing */
#define KEPT_MS     120000 /* after the last interest in a place */
#define PLACES_MAX  (2 * JACO_PIECES_MAX)

/* Times are monotonic. */
struct look {
	TAILQ_ENTRY(look) entry;
	struct wire_obs_place seen;
	char *path;
	struct peek *peek;
	int64_t began_ms, seen_ms; /* start of the last look, and of the one in @seen; 0: none */
	int64_t due_ms, wanted_ms, watched_ms;
};

/* A volume.look or volume.peek; allocated in the call's arena. */
struct survey_request {
	TAILQ_ENTRY(survey_request) entry;
	struct runtimed *rt;
	struct jaco_call *call;
	struct wire_strs paths;
	struct peek *peek; /* instead of @paths */
	int64_t since_ms;
};

struct survey {
	TAILQ_HEAD(, look) looks;
	struct jaco_strmap by_place;
	size_t n;
	TAILQ_HEAD(, survey_request) requests;
	struct jaco_timer timer;
	uint64_t listed_for; /* the last apply after which the volumes were listed */
	bool is_dirty;
};

static void survey_on_timer(struct jaco_timer *timer, void *ctx);

static struct survey *survey_get(struct runtimed *rt)
{
	if (!rt->parts.survey) {
		rt->parts.survey = jaco_alloc(sizeof(*rt->parts.survey));
		TAILQ_INIT(&rt->parts.survey->looks);
		TAILQ_INIT(&rt->parts.survey->requests);
		jaco_timer_init(rt->loop, &rt->parts.survey->timer, survey_on_timer, rt);
	}
	return rt->parts.survey;
}

/* Have a look at @place that is at most @age_ms old.  NULL: there are too many places. */
static struct look *survey_want(struct runtimed *rt, const char *place, const char *path,
				int64_t age_ms)
{
	struct survey *survey = survey_get(rt);
	struct look *look = jaco_strmap_find(&survey->by_place, place);
	int64_t due_ms;

	if (!look && (survey->n == PLACES_MAX || strlen(place) > JACO_PLACE_MAX))
		return NULL;
	if (!look) {
		look = jaco_alloc(sizeof(*look));
		*look = (struct look){.seen.place = jaco_strdup(place),
				      .path = jaco_strdup(path),
				      .due_ms = INT64_MAX};
		TAILQ_INSERT_TAIL(&survey->looks, look, entry);
		jaco_strmap_put(&survey->by_place, look->seen.place, look);
		survey->n++;
	}
	look->wanted_ms = runtimed_now(rt);
	due_ms = look->began_ms ? look->began_ms + age_ms : 0;
	if (due_ms < look->due_ms) {
		look->due_ms = due_ms;
		jaco_timer_arm(&survey->timer, 0);
	}
	return look;
}

static void survey_drop(struct survey *survey, struct look *look)
{
	TAILQ_REMOVE(&survey->looks, look, entry);
	(void)jaco_strmap_remove(&survey->by_place, look->seen.place);
	survey->n--;
	survey->is_dirty = true;
	peek_end(look->peek);
	jaco_free((char *)look->seen.place);
	jaco_free(look->path);
	jaco_free(look);
}

/* --- looking --- */

static void survey_collect(struct survey *survey, struct look *look, int64_t now_ms)
{
	struct wire_obs_place seen = {.place = look->seen.place};

	if (peek_read(look->peek, &seen)) {
		peek_end(look->peek);
		look->peek = NULL;
	} else if (now_ms < look->began_ms + PATIENCE_MS) {
		return;
	}
	survey->is_dirty |= !look->seen_ms || seen.content != look->seen.content ||
			    seen.id != look->seen.id || seen.shared != look->seen.shared;
	look->seen = seen;
	look->seen_ms = look->peek ? now_ms : look->began_ms;
	if (seen.content != JACO_CONTENT_FILLED && now_ms < look->watched_ms)
		look->due_ms = JACO_MIN(look->due_ms, now_ms + EMPTY_MS);
}

static void survey_publish(struct runtimed *rt)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_obs_places report = {.places.v =
						 jaco_arena_alloc_n(&arena, rt->parts.survey->n + 1,
								    sizeof(*report.places.v))};
	struct jaco_err err = JACO_ERR_INIT;
	const struct look *look;

	rt->parts.survey->is_dirty = false;
	TAILQ_FOREACH(look, &rt->parts.survey->looks, entry)
		if (look->seen_ms)
			report.places.v[report.places.n++] = look->seen;
	JACO_SORT(report.places.v, report.places.n, place);
	if (jaco_daemon_publish_topic(rt->daemon, "places", &wire_obs_places_desc, &report, &err) <
	    0)
		JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot publish record", &err);
}

static void survey_end_request(struct survey_request *request)
{
	TAILQ_REMOVE(&request->rt->parts.survey->requests, request, entry);
	peek_end(request->peek);
}

static void survey_answer_peek(struct survey_request *request)
{
	struct wire_obs_place seen = {.place = "-", .content = JACO_CONTENT_UNKNOWN};
	struct jaco_err err = JACO_ERR_INIT;

	if (!peek_read(request->peek, &seen) &&
	    runtimed_now(request->rt) < request->since_ms + PATIENCE_MS) {
		jaco_timer_arm(&request->rt->parts.survey->timer, POLL_MS);
		return;
	}
	survey_end_request(request);
	if (jaco_call_event(request->call, runtimed_volume_peek, &seen, &err) < 0)
		jaco_call_fail(request->call, &err);
	else
		jaco_call_end(request->call);
}

static void survey_answer(struct survey_request *request)
{
	struct wire_obs_place places[64];
	struct wire_places_seen row = {.node = request->rt->daemon->host, .places.v = places};
	struct jaco_err err = JACO_ERR_INIT;
	bool is_pending = false;

	for (size_t i = 0; i < request->paths.n && i < JACO_ARRAY_SIZE(places); i++) {
		struct jaco_copies_found found =
			survey_look(request->rt, request->paths.v[i], request->since_ms);

		is_pending |= found.is_pending;
		places[row.places.n++] = (struct wire_obs_place){.place = request->paths.v[i],
								 .content = found.content,
								 .id = found.id,
								 .shared = found.is_shared,
								 .file = found.is_file};
	}
	if (is_pending)
		return;
	JACO_SORT(places, row.places.n, place);
	survey_end_request(request);
	if (jaco_call_event(request->call, runtimed_volume_look, &row, &err) < 0)
		jaco_call_fail(request->call, &err);
	else
		jaco_call_end(request->call);
}

static void survey_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct runtimed *rt = ctx;
	struct survey *survey = rt->parts.survey;
	int64_t now_ms = runtimed_now(rt), next_ms = INT64_MAX;
	struct survey_request *request, *later;
	struct look *look;
	size_t n_running = 0;

	TAILQ_FOREACH(look, &survey->looks, entry) {
		if (look->peek)
			survey_collect(survey, look, now_ms);
		n_running += look->peek && look->seen_ms < look->began_ms;
	}
	TAILQ_FOREACH(look, &survey->looks, entry) {
		if (!look->peek && look->due_ms <= now_ms && n_running < PEEKS_MAX) {
			look->peek = peek_begin(rt, look->path);
			look->began_ms = now_ms;
			look->due_ms = INT64_MAX;
			n_running++;
		}
		next_ms = JACO_MIN(next_ms, look->peek ? now_ms + PATIENCE_MS : look->due_ms);
	}
	if (n_running > 0 || next_ms < INT64_MAX)
		jaco_timer_arm(timer, n_running > 0 ? POLL_MS : next_ms - now_ms);
	if (survey->is_dirty && n_running == 0)
		survey_publish(rt);
	for (request = TAILQ_FIRST(&survey->requests); request; request = later) {
		later = TAILQ_NEXT(request, entry);
		if (request->peek)
			survey_answer_peek(request);
		else
			survey_answer(request);
	}
}

/* --- who is interested --- */

struct jaco_copies_found survey_look(struct runtimed *rt, const char *path, int64_t since_ms)
{
	const struct look *look = jaco_strmap_find(&survey_get(rt)->by_place, path);

	if (!look || look->began_ms < since_ms)
		look = survey_want(rt, path, path, 0);
	if (look && look->seen_ms < since_ms)
		return (struct jaco_copies_found){.is_pending = true};
	return look ? (struct jaco_copies_found){look->seen.content, look->seen.id,
						 .is_given = true, .is_shared = look->seen.shared,
						 .is_file = look->seen.file}
		    : (struct jaco_copies_found){JACO_CONTENT_UNKNOWN};
}

/* The user may have created an external volume just before the apply. */
static void survey_follow_deployment(struct runtimed *rt, const struct wire_deployment *deployment)
{
	const struct wire_piece *pieces = deployment->pieces.v;
	uint64_t changed = JACO_MAX(deployment->updated, deployment->asked);
	bool is_new = (uint64_t)jaco_time_wall_ms() < changed + CHANGED_MS;
	int64_t age_ms = is_new ? CHANGED_MS / 100 : CHANGED_MS;

	for (size_t i = 0; i < deployment->pieces.n && *pieces[i].place == '/'; i++)
		(void)survey_want(rt, pieces[i].place, pieces[i].place, age_ms);
	for (size_t i = 0; i < deployment->services.n; i++)
		for (size_t k = 0; k < deployment->services.v[i].needs.n; k++) {
			const struct wire_need *need = &deployment->services.v[i].needs.v[k];

			if (jaco_needs_is_path(need))
				(void)survey_want(rt, need->what, need->what, age_ms);
			if (need->kind != JACO_NEED_VOLUME || !rt->is_engine_up ||
			    changed <= survey_get(rt)->listed_for)
				continue;
			rt->parts.survey->listed_for = changed;
			volumes_refresh(rt);
		}
}

void survey_follow(struct runtimed *rt, const struct jaco_changes *changes)
{
	struct look *look, *next;

	if (jaco_changes_is_empty(changes))
		return;
	JACO_VIEW_FOREACH_RECORD(rt->view, "/deployment/", wire_deployment, deployment)
		if (jaco_changes_has(changes, deployment->name))
			survey_follow_deployment(rt, deployment);
	for (look = changes->is_all && rt->parts.survey ? TAILQ_FIRST(&rt->parts.survey->looks)
							: NULL;
	     look; look = next) {
		next = TAILQ_NEXT(look, entry);
		if (!look->peek && runtimed_now(rt) > look->wanted_ms + KEPT_MS)
			survey_drop(rt->parts.survey, look);
	}
	if (rt->parts.survey && rt->parts.survey->is_dirty)
		jaco_timer_arm(&rt->parts.survey->timer, 0);
}

static void survey_watch_one(struct slot *slot, const char *place, const char *path, bool is_new)
{
	struct look *look = survey_want(slot->rt, place, path, is_new ? 0 : CHANGED_MS);

	if (look && is_new)
		look->watched_ms = runtimed_now(slot->rt) + KEPT_MS;
}

void survey_watch(struct slot *slot)
{
	const struct engine_anonymous *anonymous = &slot->c.anonymous;
	bool is_new = slot->expected.surveyed_ms != slot->c.started_ms;
	char name[JACO_REPLICA_VOLUME_BYTES], path[PATH_MAX];

	if (!slot->has_container || !slot->c.is_inspected || !slot->service || slot->is_once)
		return;
	slot->expected.surveyed_ms = slot->c.started_ms;
	for (size_t i = 0; i < anonymous->n; i++) {
		slot_name_anonymous(slot, i, name);
		if (!anonymous->v[i].is_scratch &&
		    jaco_str_format(path, sizeof(path), "%s%s/_data", anonymous->directory, name))
			survey_watch_one(slot, name, path, is_new);
	}
	for (size_t i = 0; is_new && i < slot->service->n_mounts; i++) {
		const struct jaco_mount *mount = &slot->service->mounts[i];

		if (mount->directory)
			survey_watch_one(slot, mount->directory->path, mount->directory->path,
					 true);
		if (mount->type == JACO_MOUNT_BIND &&
		    jaco_strmap_find(&survey_get(slot->rt)->by_place, mount->source))
			survey_watch_one(slot, mount->source, mount->source, true);
	}
}

static void survey_on_cancel(struct jaco_call *call, void *request)
{
	survey_end_request(request);
}

static struct survey_request *survey_begin_request(struct runtimed *rt, struct jaco_call *call)
{
	struct survey_request *request = jaco_arena_alloc(call->arena, sizeof(*request));

	*request = (struct survey_request){.rt = rt, .call = call, .since_ms = runtimed_now(rt)};
	TAILQ_INSERT_TAIL(&survey_get(rt)->requests, request, entry);
	jaco_call_on_cancel(call, survey_on_cancel, request);
	jaco_timer_arm(&rt->parts.survey->timer, 0);
	return request;
}

int runtimed_on_volume_look(struct runtimed *rt, struct jaco_call *call,
			    const struct wire_places_query *req, struct jaco_err *err)
{
	for (size_t i = 0; i < req->paths.n; i++)
		if (*req->paths.v[i] != '/' || strlen(req->paths.v[i]) > JACO_PLACE_MAX)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "%.100s is not an absolute path of at most %d bytes",
					    req->paths.v[i], JACO_PLACE_MAX);
	survey_begin_request(rt, call)->paths = req->paths;
	return 0;
}

int runtimed_on_volume_peek(struct runtimed *rt, struct jaco_call *call,
			    const struct wire_volume_peek *req, struct jaco_err *err)
{
	if (req->volume ? !jaco_name_is_engine_volume(req->volume)
			: !req->path || *req->path != '/')
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the name of a volume or an absolute path is required");
	survey_begin_request(rt, call)->peek = peek_begin_inside(rt, req);
	return 0;
}

static void survey_close(struct runtimed *rt, const struct jaco_err *why)
{
	struct survey *survey = rt->parts.survey;
	struct survey_request *request;

	if (!survey)
		return;
	while ((request = TAILQ_FIRST(&survey->requests))) {
		survey_end_request(request);
		jaco_call_fail(request->call, why);
	}
	while (!TAILQ_EMPTY(&survey->looks))
		survey_drop(survey, TAILQ_FIRST(&survey->looks));
	jaco_strmap_fini(&survey->by_place);
	jaco_timer_fini(&survey->timer);
	jaco_free(survey);
	rt->parts.survey = NULL;
}

const struct part survey_part = {.stop = survey_close};
