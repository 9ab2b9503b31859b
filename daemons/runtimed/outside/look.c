/* SPDX-License-Identifier: Apache-2.0
 *
 * The list has no times, so a sample of each directory shows whether its files came after the
 * start. */
#include "daemons/runtimed/outside/look.h"

#include "daemons/runtimed/outside/outside.h"
#include "daemons/runtimed/slot/pressure.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define FIRST_MS     CHAOS_NUMBER(outside_look_ms, 30000)
#define PAUSE_MAX_MS CHAOS_NUMBER(outside_look_ms, 3600000)
#define COST_FACTOR  CHAOS_NUMBER(outside_look_cost, 100) /* of a look, for the pause after it */
#define TURN_MS      2000
#define SETTLE_MS    60000 /* for an entrypoint whose end nobody has seen */
#define FILES_MIN    3     /* that accumulate */
#define SAMPLES      12    /* of a directory */
#define SAMPLED_MAX  6     /* directories */

struct looks {
	bool is_busy; /* one container at a time */
};

struct look {
	struct written written; /* first, for outside_on_change() */
	struct outside *outside;
	struct engine_call *call;
	int64_t begun_ms;
	size_t directory, n_sampled; /* the one at hand, and how many came before it */
	size_t at, n_passed;         /* in written.v, and of the files of that directory */
	size_t n_samples, n_late;
	size_t found[WRITTEN_NAMED], n_found;
};

static void look_free(void *task)
{
	struct look *look = task;

	look->outside->slot->rt->parts.look->is_busy = false;
	engine_cancel(look->call);
	written_fini(&look->written);
	jaco_free(look);
}

static void look_end(struct look *look)
{
	struct outside *outside = look->outside;
	int64_t now = runtimed_now(outside->slot->rt);

	outside->pause_ms = JACO_MIN(2 * outside->pause_ms, (int64_t)PAUSE_MAX_MS);
	outside->look_ms = now + JACO_MAX(outside->pause_ms, (now - look->begun_ms) * COST_FACTOR);
	outside_end_task(outside);
	slot_poke(outside->slot);
}

static void look_report(struct look *look)
{
	struct outside *outside = look->outside;

	for (size_t i = 0; i < look->n_found; i++) {
		const struct written_directory *one = &look->written.directories[look->found[i]];

		(void)jaco_str_copy(outside->paths[i], sizeof(outside->paths[i]), one->path);
		outside->named[i] = (struct wire_outside_directory){.path = outside->paths[i],
								    .files = one->n_files};
	}
	outside->n_named = look->n_found;
	outside->n_looked = look->written.n_files;
	look_end(look);
}

/* Spread evenly, from the first to the last file of @directory; NULL: there is no other. */
static const char *look_choose_sample(struct look *look, const struct written_directory *directory)
{
	size_t n = JACO_MIN(directory->n_files, (size_t)SAMPLES);

	while (look->n_samples < n && look->at < look->written.n) {
		const struct written_path *one = look->written.v[look->at++];

		if (one->directory == directory->path &&
		    look->n_passed++ == look->n_samples * (directory->n_files - 1) / (n - 1)) {
			look->n_samples++;
			return one->path;
		}
	}
	return NULL;
}

static void look_on_time(void *ctx, int64_t modified_ms)
{
	struct look *look = ctx;

	look->n_late += written_is_late(&look->outside->starts, modified_ms);
}

static void look_continue(void *ctx, const struct jaco_err *err)
{
	struct look *look = ctx;
	struct outside *outside = look->outside;

	look->call = NULL;
	if (err && err->code != JACO_PATH_NOT_FOUND) {
		look_end(look);
		return;
	}
	for (; look->directory < look->written.n_directories && look->n_found < WRITTEN_NAMED &&
	       look->n_sampled < SAMPLED_MAX;
	     look->directory++) {
		const struct written_directory *one = &look->written.directories[look->directory];
		bool is_found = look->n_late >= FILES_MIN ||
				JACO_FIND(outside->named, outside->n_named, .path, one->path);
		const char *sample;

		if (one->n_files < FILES_MIN || !written_suits_volume(one->path))
			continue;
		if (!is_found && (sample = look_choose_sample(look, one))) {
			look->call =
				engine_container_stat(outside->slot->rt->engine, outside->container,
						      sample, look_on_time, look_continue, look);
			return;
		}
		if (is_found)
			look->found[look->n_found++] = look->directory;
		look->n_sampled++;
		look->at = look->n_passed = look->n_samples = look->n_late = 0;
	}
	look_report(look);
}

static void look_on_listed(void *ctx, const struct jaco_err *err)
{
	struct look *look = ctx;

	look->call = NULL;
	if (!err)
		outside_select(look->outside->slot, &look->written);
	if (err || look->written.n_files == look->outside->n_looked)
		look_end(look);
	else
		look_continue(look, NULL);
}

static void look_begin(struct outside *outside, int64_t now_ms)
{
	struct runtimed *rt = outside->slot->rt;
	struct look *look = jaco_alloc(sizeof(*look));

	look->outside = outside;
	look->begun_ms = now_ms;
	look->call = engine_container_changes(rt->engine, outside->container, outside_on_change,
					      look_on_listed, look);
	outside->task = look;
	outside->end_task = look_free;
	rt->parts.look->is_busy = true;
}

/* It is healthy.  Without a check, that says nothing about its entrypoint. */
static void look_note_start(struct outside *outside, int64_t now_ms)
{
	struct slot *slot = outside->slot;
	int64_t wall = jaco_time_wall_ms();
	bool is_seen = slot->is_begun && !health_is_unchecked(&slot->r.health, &slot->rule);

	if (!slot->ready_ms && slot->is_made_here)
		slot->ready_ms = wall;
	if (!slot->c.is_inspected || outside->starts.started_ms == slot->c.started_ms)
		return;
	outside->starts.started_ms = slot->c.started_ms;
	outside->starts.settled_ms = is_seen ? wall : slot->c.started_ms + SETTLE_MS;
	outside->starts.ready_ms = slot->ready_ms ? slot->ready_ms : outside->starts.settled_ms;
	outside->pause_ms = FIRST_MS;
	outside->look_ms = now_ms + FIRST_MS;
}

static int64_t look_check(struct slot *slot, int64_t now_ms)
{
	struct outside *outside = outside_get(slot);

	if (slot->r.state != JACO_REPLICA_RUNNING || slot->intent != PLAN_RUN ||
	    !slot->has_container || outside->task)
		return INT64_MAX;
	look_note_start(outside, now_ms);
	if (!outside->look_ms || !outside_is_protected(slot) || !outside_is_service(slot))
		return INT64_MAX;
	if (now_ms < outside->look_ms)
		return outside->look_ms;
	if (slot->rt->parts.look->is_busy || !slot->rt->is_engine_up)
		return outside->look_ms = now_ms + TURN_MS;
	if (COST_FACTOR && pressure_is_high())
		return outside->look_ms = now_ms + FIRST_MS;
	look_begin(outside, now_ms);
	return INT64_MAX;
}

void look_fill(const struct slot *slot, struct wire_obs_gen *gen)
{
	if (!slot->outside || !jaco_str_eq(slot->outside->container, slot->c.id))
		return;
	gen->outside.v = slot->outside->named;
	gen->outside.n = slot->outside->n_named;
}

const struct part look_part = {.size = sizeof(struct looks), .visit = look_check};
