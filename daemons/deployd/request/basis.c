/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/request/basis.h"

#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/crypto/seal.h"
#include "libjaco/rules/group.h"

#define RETRY_MS 10
#define PASS_MS  30000 /* nothing follows from a change alone */

static const char *const basis_prefixes[] = {API_FACTS_PREFIXES,
					     "/revision/",
					     "/secret/variables/",
					     "/obs/replica/",
					     API_FACTS_TOPICS("/obs/node/*/"),
					     NULL};

/* --- catching up --- */

static void basis_on_view(struct jaco_view *view, void *ctx)
{
}

/* The client and the view would retry by themselves, but only after a pause. */
static void basis_open_view(struct jaco_daemon *daemon)
{
	if (!daemon->has_view) {
		jaco_view_open(&daemon->view, &daemon->loop, &daemon->raftd, basis_prefixes,
			       PASS_MS, NULL, basis_on_view, NULL);
		daemon->view.is_strict = daemon->has_view = true;
	}
	if (!daemon->raftd.is_up)
		jaco_timer_arm(&daemon->raftd.retry, 0);
	else if (!daemon->view.watch)
		jaco_view_connected(&daemon->view, true);
}

static void basis_on_reply(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_basis *basis = out;
	struct basis_wait *wait = ctx;
	struct deployd *deployd = wait->deployd;
	const struct jaco_view *view = &deployd->daemon->view;

	wait->rpc = NULL;
	if (basis && !view->watch && view->refused.code) {
		err = &view->refused;
		basis = NULL;
	} else if (basis ? !basis->current || !view->is_live
			 : err->code == JACO_UNAVAILABLE || err->code == JACO_TOO_MANY_REQUESTS) {
		jaco_timer_arm(&wait->retry, basis && view->watch ? 1 : RETRY_MS);
		return;
	}
	jaco_timer_fini(&wait->retry);
	deployd->basis = basis;
	wait->done(wait->ctx, basis ? NULL : err);
	deployd->basis = NULL;
}

static void basis_ask(struct jaco_timer *timer, void *ctx)
{
	struct basis_wait *wait = ctx;
	struct jaco_daemon *daemon = wait->deployd->daemon;

	basis_open_view(daemon);
	wait->rpc = jaco_client_call(&daemon->raftd, &wire_raftd_deploy_basis,
				     &(struct wire_nothing){}, 0, basis_on_reply, wait);
}

void basis_await(struct basis_wait *wait, struct deployd *deployd, basis_fn *done, void *ctx)
{
	*wait = (struct basis_wait){.deployd = deployd, .done = done, .ctx = ctx};
	jaco_timer_init(&deployd->daemon->loop, &wait->retry, basis_ask, wait);
	basis_ask(&wait->retry, wait);
}

void basis_cancel(struct basis_wait *wait)
{
	jaco_client_cancel(wait->rpc);
	wait->rpc = NULL;
	jaco_timer_fini(&wait->retry);
}

struct basis_call {
	struct basis_wait wait;
	struct jaco_call *call;
	basis_resume_fn *resume;
	void *ctx;
};

static void basis_on_call_ready(void *ctx, const struct jaco_err *failure)
{
	struct basis_call *waiting = ctx;
	struct jaco_call *call = waiting->call;
	struct jaco_err err = JACO_ERR_INIT;

	jaco_call_on_cancel(call, NULL, NULL);
	if (failure || waiting->resume(waiting->ctx, &err) < 0)
		jaco_call_fail(call, failure ? failure : &err);
}

static void basis_on_call_cancel(struct jaco_call *call, void *wait)
{
	basis_cancel(wait);
}

void basis_await_call(struct deployd *deployd, struct jaco_call *call, basis_resume_fn *resume,
		      void *ctx)
{
	struct basis_call *waiting = jaco_arena_alloc(call->arena, sizeof(*waiting));

	*waiting = (struct basis_call){.call = call, .resume = resume, .ctx = ctx};
	basis_await(&waiting->wait, deployd, basis_on_call_ready, waiting);
	jaco_call_on_cancel(call, basis_on_call_cancel, &waiting->wait);
}

/* --- the facts --- */

/* Add or replace a record in the call's own list of entries.  The daemon's view is not changed. */
static void basis_put(struct api_facts *facts, const char *key, uint64_t revision,
		      const struct jaco_desc *desc, const void *msg)
{
	struct jaco_view *view = (struct jaco_view *)facts->view;
	struct jaco_view_entry *entry = jaco_arena_alloc(facts->arena, sizeof(*entry));
	size_t at = jaco_view_lower(view, key);

	*entry = (struct jaco_view_entry){.key = jaco_arena_strdup(facts->arena, key),
					  .revision = revision,
					  .desc = desc,
					  .msg = msg};
	if (at == view->n || !jaco_str_eq(view->v[at]->key, key)) {
		view->v = jaco_arena_grow(facts->arena, view->v, &view->cap, view->n + 1,
					  sizeof(struct jaco_view_entry *));
		memmove(view->v + at + 1, view->v + at,
			(view->n++ - at) * sizeof(struct jaco_view_entry *));
	}
	view->v[at] = entry;
}

static struct jaco_view *basis_borrow(const struct deployd *deployd, struct jaco_arena *arena)
{
	const struct jaco_view *whole = &deployd->daemon->view;
	struct jaco_view *view = jaco_arena_alloc(arena, sizeof(*view));

	*view = (struct jaco_view){.n = whole->n,
				   .cap = whole->n + 1,
				   .revision = deployd->basis->revision,
				   .unreadable = whole->unreadable,
				   .n_unreadable = whole->n_unreadable};
	view->v = jaco_arena_alloc_n(arena, view->cap, sizeof(struct jaco_view_entry *));
	if (view->n > 0)
		memcpy(view->v, whole->v, view->n * sizeof(struct jaco_view_entry *));
	return view;
}

/* A record shows the level of a node only some time after its upgrade or downgrade. */
static void basis_add_levels(struct api_facts *facts, const struct wire_basis *basis)
{
	for (size_t i = 0; i < basis->levels.n; i++) {
		const struct jaco_view_entry *entry = jaco_view_entry(
			facts->view, jaco_keys_node(facts->arena, basis->levels.v[i].host));
		struct wire_node *node;

		if (!entry)
			continue;
		node = jaco_arena_memdup(facts->arena, entry->msg, sizeof(*node));
		node->knows = basis->levels.v[i].knows;
		basis_put(facts, entry->key, entry->revision, entry->desc, node);
	}
}

struct api_facts *basis_salvage_facts(struct deployd *deployd, struct jaco_arena *arena)
{
	const struct wire_basis *basis = deployd->basis;
	struct api_facts *facts = jaco_arena_alloc(arena, sizeof(*facts));

	JACO_ASSERT(basis && basis->seal_key.n == JACO_SEAL_KEY_BYTES);
	*facts = (struct api_facts){.view = basis_borrow(deployd, arena),
				    .arena = arena,
				    .config = &deployd->daemon->config,
				    .seal_key = basis->seal_key.data,
				    .host = deployd->daemon->host,
				    .now_ms = (uint64_t)jaco_time_wall_ms(),
				    .descriptors = basis->descriptors,
				    .has_storage = basis->has_storage,
				    .exposes_storage_password = basis->exposes_password};
	basis_add_levels(facts, basis);
	return facts;
}

int basis_add_revisions(struct api_facts *facts, const char *deployment, struct jaco_err *err)
{
	const char *prefix = jaco_keys_revision(facts->arena,
						jaco_arena_printf(facts->arena, "%s/", deployment));
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(facts->view, prefix, entry)
		basis_put(facts, entry->key, entry->revision, entry->desc,
			  jaco_view_copy(entry, facts->arena));
	return api_facts_check(facts->view, deployment, err);
}

/* The records of earlier releases lack deployment.sharers, so the others are searched. */
static int basis_add_group(struct api_facts *facts, const char *deployment, struct jaco_err *err)
{
	struct wire_strs all = {.n = 0};

	wire_strs_add(&all, deployment, facts->arena);
	for (size_t i = 0; i < all.n; i++) {
		const struct wire_deployment *record =
			jaco_keys_find_deployment(facts->view, all.v[i]);
		struct wire_strs more = {.n = 0};

		if (record)
			more = jaco_group_list_sharers(facts->view, record, facts->arena);
		for (size_t k = 0; k < more.n; k++)
			wire_strs_add(&all, more.v[k], facts->arena);
		if (basis_add_revisions(facts, all.v[i], err) < 0)
			return jaco_err_pass(err);
	}
	facts->sharers = (struct wire_strs){all.v + 1, all.n - 1};
	return 0;
}

struct api_facts *basis_read_facts(struct deployd *deployd, const char *deployment,
				   struct jaco_arena *arena, struct jaco_err *err)
{
	struct api_facts *facts = basis_salvage_facts(deployd, arena);
	int rc = deployment ? basis_add_group(facts, deployment, err)
			    : api_facts_check(facts->view, NULL, err);

	return rc < 0 ? NULL : facts;
}

void basis_add_look(struct api_facts *facts, const struct wire_places_seen *seen)
{
	const char *key = jaco_arena_printf(facts->arena, "/obs/node/%s/places", seen->node);
	const struct wire_obs_places *last = jaco_view_get(facts->view, key);
	struct wire_obs_places *report = jaco_arena_alloc(facts->arena, sizeof(*report));
	struct wire_obs_place *all;
	size_t n = 0;

	if (seen->places.n == 0 || !jaco_keys_find_node(facts->view, seen->node))
		return;
	if (last)
		*report = *last;
	all = jaco_arena_alloc_n(facts->arena, report->places.n + seen->places.n + 1, sizeof(*all));
	for (; n < seen->places.n; n++)
		all[n] = seen->places.v[n];
	for (size_t i = 0; i < report->places.n; i++)
		if (!JACO_FIND(all, seen->places.n, .place, report->places.v[i].place))
			all[n++] = report->places.v[i];
	JACO_SORT(all, n, place);
	report->places.v = all;
	report->places.n = n;
	basis_put(facts, key, 0, &wire_obs_places_desc, report);
}

void basis_add_volumes(struct api_facts *facts, const struct wire_volume_seen *row)
{
	if (row->seen)
		basis_put(facts, jaco_arena_printf(facts->arena, "/obs/node/%s/volumes", row->node),
			  0, &wire_obs_volumes_desc, row->seen);
}
