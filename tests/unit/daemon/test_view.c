/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/view.h"

#include <sys/stat.h>
#include <unistd.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/subview.h"

#include "tests/lib/test.h"

struct fixture {
	struct jaco_loop loop;
	struct jaco_server server;
	struct jaco_client client;
	struct jaco_view view;
	struct jaco_call *watch;
	char asked[256]; /* prefixes, then topics */
	bool refuses;
	char sock[108];
	char cache[108];
	int passes;
};

static const char *const prefixes[] = {"/counter/", "/obs/node/*/engine", "/obs/node/*/dns", NULL};

static void send_event(struct fixture *fx, enum jaco_watch_kind kind, uint64_t revision,
		       const char *key, uint64_t value)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct wire_counter counter = {.next = value};
	struct wire_entry entry = {.key = key, .revision = revision};
	struct wire_watch_event event = {.kind = kind, .revision = revision};
	struct jaco_err err = JACO_ERR_INIT;

	if (key) {
		if (value) {
			JT_OK(jaco_pack(&raw, &wire_counter_desc, &counter, &err), &err);
			entry.value = (struct wire_bin){raw.data, raw.n};
		}
		event.entries.v = &entry;
		event.entries.n = 1;
	}
	JT_OK(jaco_call_event(fx->watch, raftd_kv_watch, &event, &err), &err);
}

/* The observed plane; @key NULL: nothing of it. */
static void send_observed(struct fixture *fx, enum jaco_watch_kind kind, const char *key,
			  uint64_t young_ms)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct wire_obs_engine engine = {.state = "ready"};
	struct wire_watch_event event = {.kind = kind, .revision = 1};
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_entry entry = {.key = key, .revision = 1};

	JT_OK(jaco_pack(&raw, &wire_obs_engine_desc, &engine, &err), &err);
	entry.value = (struct wire_bin){raw.data, raw.n};
	event.entries.v = &entry;
	event.entries.n = key ? 1 : 0;
	if (young_ms)
		JACO_SET(&event, watch_event, young_ms, young_ms);
	JT_OK(jaco_call_event(fx->watch, raftd_kv_watch, &event, &err), &err);
}

static void on_gone(struct jaco_call *call, void *ctx)
{
	(void)call;
	((struct fixture *)ctx)->watch = NULL;
}

static int on_watch(void *self, struct jaco_call *call, const void *req, struct jaco_err *err)
{
	const struct wire_watch *watch = req;
	struct fixture *fx = self;

	if (fx->refuses)
		return jaco_err_set(err, JACO_PERMISSION_DENIED, "not for you");
	fx->asked[0] = '\0';
	for (size_t i = 0; i < watch->prefixes.n; i++)
		strcat(strcat(fx->asked, watch->prefixes.v[i]), " ");
	for (size_t i = 0; i < watch->topics.n; i++)
		strcat(strcat(fx->asked, watch->topics.v[i]), " ");
	fx->watch = call;
	jaco_call_on_cancel(call, on_gone, fx);
	return 0;
}

static const struct jaco_service_row rows[] = {{&wire_raftd_kv_watch, on_watch}, {NULL, NULL}};

static void on_change(struct jaco_view *view, void *ctx)
{
	(void)view;
	((struct fixture *)ctx)->passes++;
}

static void open_view(struct fixture *fx)
{
	jaco_view_open(&fx->view, &fx->loop, &fx->client, prefixes, 5, fx->cache, on_change, fx);
}

static void until_pass(struct fixture *fx)
{
	int before = fx->passes;

	while (fx->passes == before)
		jaco_loop_once(&fx->loop, 50);
}

static void until_watched(struct fixture *fx)
{
	while (!fx->watch)
		jaco_loop_once(&fx->loop, 50);
}

static void set_up(struct fixture *fx)
{
	struct jaco_err err = JACO_ERR_INIT;

	memset(fx, 0, sizeof(*fx));
	(void)jaco_str_format(fx->sock, sizeof(fx->sock), "/tmp/jaco-test-view-%d.sock",
			      (int)getpid());
	(void)jaco_str_format(fx->cache, sizeof(fx->cache), "/tmp/jaco-test-view-%d.cache",
			      (int)getpid());
	(void)unlink(fx->cache);
	JT_OK(jaco_loop_open(&fx->loop, &err), &err);
	jaco_server_init(&fx->server, &fx->loop);
	jaco_server_add(&fx->server, rows, fx);
	JT_OK(jaco_server_listen(&fx->server, fx->sock, 0600, NULL, ROLE_SCHEDD, &err), &err);
	jaco_client_open(&fx->client, &fx->loop, fx->sock, NULL, NULL);
	open_view(fx);
}

static void tear_down(struct fixture *fx)
{
	jaco_view_close(&fx->view);
	jaco_client_close(&fx->client);
	jaco_server_close(&fx->server);
	jaco_loop_close(&fx->loop);
	(void)unlink(fx->cache);
}

static uint64_t next_of(const struct fixture *fx, const char *key)
{
	const struct wire_counter *counter = jaco_view_get(&fx->view, key);

	return counter ? counter->next : 0;
}

JT_CASE(nothing_is_shown_before_the_snapshot_is_complete)
{
	struct fixture fx;

	set_up(&fx);
	until_watched(&fx);
	send_event(&fx, JACO_WATCH_SNAPSHOT, 7, "/counter/a/b", 1);
	for (int i = 0; i < 5; i++)
		jaco_loop_once(&fx.loop, 5);
	JT_EQ(fx.passes, 0);
	JT_FALSE(fx.view.is_current);
	send_event(&fx, JACO_WATCH_SYNCED, 7, NULL, 0);
	until_pass(&fx);
	JT_TRUE(fx.view.is_current);
	JT_EQ(next_of(&fx, "/counter/a/b"), 1);
	JT_EQ(fx.view.revision, 7);
	tear_down(&fx);
}

JT_CASE(changes_and_deletions_follow_in_order)
{
	struct fixture fx;
	const struct jaco_view_entry *entry;
	size_t n = 0;

	set_up(&fx);
	until_watched(&fx);
	send_event(&fx, JACO_WATCH_SYNCED, 1, "/counter/a/b", 1);
	send_event(&fx, JACO_WATCH_CHANGE, 2, "/counter/a/a", 2);
	send_event(&fx, JACO_WATCH_CHANGE, 3, "/counter/a/c", 3);
	send_event(&fx, JACO_WATCH_CHANGE, 4, "/counter/a/b", 0);
	while (fx.view.revision < 4)
		until_pass(&fx);
	JACO_VIEW_FOREACH(&fx.view, "/counter/a/", entry)
		n += jaco_str_starts(entry->key, "/counter/a/");
	JT_EQ(n, 2);
	JT_EQ(next_of(&fx, "/counter/a/b"), 0);
	JT_EQ(next_of(&fx, "/counter/a/c"), 3);
	tear_down(&fx);
}

JT_CASE(a_new_start_serves_the_saved_view_and_says_it_is_not_current)
{
	struct fixture fx;

	set_up(&fx);
	until_watched(&fx);
	send_event(&fx, JACO_WATCH_SYNCED, 9, "/counter/a/b", 5);
	until_pass(&fx);
	jaco_view_close(&fx.view);
	jaco_server_close(&fx.server);
	open_view(&fx);
	until_pass(&fx);
	JT_EQ(next_of(&fx, "/counter/a/b"), 5);
	JT_EQ(fx.view.revision, 9);
	JT_FALSE(fx.view.is_current);
	tear_down(&fx);
}

JT_CASE(a_resync_replaces_everything)
{
	struct fixture fx;

	set_up(&fx);
	until_watched(&fx);
	send_event(&fx, JACO_WATCH_SYNCED, 1, "/counter/old/x", 1);
	until_pass(&fx);
	send_event(&fx, JACO_WATCH_RESYNC, 1, NULL, 0);
	send_event(&fx, JACO_WATCH_SYNCED, 5, "/counter/new/x", 2);
	until_pass(&fx);
	JT_EQ(next_of(&fx, "/counter/old/x"), 0);
	JT_EQ(next_of(&fx, "/counter/new/x"), 2);
	tear_down(&fx);
}

/* A node that was removed and has joined another cluster, whose store is younger. */
JT_CASE(a_snapshot_tells_how_far_the_store_is_also_when_that_is_less)
{
	struct fixture fx;

	set_up(&fx);
	until_watched(&fx);
	send_event(&fx, JACO_WATCH_SYNCED, 5000, "/counter/old/x", 1);
	until_pass(&fx);
	jaco_view_await(&fx.view, 5001);
	JT_TRUE(jaco_view_is_behind(&fx.view));
	send_event(&fx, JACO_WATCH_RESYNC, 20, NULL, 0);
	send_event(&fx, JACO_WATCH_SYNCED, 20, "/counter/new/x", 2);
	until_pass(&fx);
	JT_EQ(fx.view.revision, 20);
	JT_FALSE(jaco_view_is_behind(&fx.view));
	JT_TRUE(fx.view.is_live);
	JT_EQ(fx.view.n_snapshots, 2); /* the only sign of it: no connection was lost */
	tear_down(&fx);
}

JT_CASE(what_was_written_is_awaited_until_the_watch_brings_it)
{
	struct fixture fx;

	set_up(&fx);
	until_watched(&fx);
	send_event(&fx, JACO_WATCH_SYNCED, 5, "/counter/a/x", 1);
	until_pass(&fx);
	jaco_view_await(&fx.view, 7);
	jaco_view_await(&fx.view, 6); /* the answer to an earlier one */
	send_event(&fx, JACO_WATCH_CHANGE, 6, "/counter/a/x", 2);
	until_pass(&fx);
	JT_TRUE(jaco_view_is_behind(&fx.view));
	send_event(&fx, JACO_WATCH_CHANGE, 7, "/counter/a/x", 3);
	until_pass(&fx);
	JT_FALSE(jaco_view_is_behind(&fx.view));
	tear_down(&fx);
}

JT_CASE(a_snapshot_that_nobody_announced_is_taken_whole)
{
	struct fixture fx;

	set_up(&fx);
	until_watched(&fx);
	send_event(&fx, JACO_WATCH_SYNCED, 1, "/counter/old/x", 1);
	until_pass(&fx);
	send_event(&fx, JACO_WATCH_SNAPSHOT, 5, "/counter/new/x", 2);
	send_event(&fx, JACO_WATCH_SYNCED, 5, "/counter/new/y", 3);
	until_pass(&fx);
	JT_EQ(next_of(&fx, "/counter/old/x"), 0);
	JT_EQ(next_of(&fx, "/counter/new/x"), 2);
	JT_EQ(next_of(&fx, "/counter/new/y"), 3);
	tear_down(&fx);
}

JT_CASE(what_was_observed_outlives_a_restart_of_raftd_until_time_is_up)
{
	struct fixture fx;

	set_up(&fx);
	until_watched(&fx);
	send_event(&fx, JACO_WATCH_SNAPSHOT, 1, "/counter/old/x", 1);
	send_observed(&fx, JACO_WATCH_SNAPSHOT, "/obs/node/a/engine", 0);
	send_observed(&fx, JACO_WATCH_SYNCED, "/obs/node/b/engine", 0);
	until_pass(&fx);
	send_event(&fx, JACO_WATCH_RESYNC, 1, NULL, 0);
	send_observed(&fx, JACO_WATCH_SYNCED, "/obs/node/c/engine", 60000);
	until_pass(&fx);
	JT_EQ(next_of(&fx, "/counter/old/x"), 0); /* only what was observed */
	JT_TRUE(jaco_view_get(&fx.view, "/obs/node/a/engine"));
	JT_TRUE(jaco_view_get(&fx.view, "/obs/node/b/engine"));
	send_event(&fx, JACO_WATCH_RESYNC, 1, NULL, 0);
	send_observed(&fx, JACO_WATCH_SNAPSHOT, "/obs/node/b/engine", 0); /* told again */
	send_observed(&fx, JACO_WATCH_SYNCED, NULL, 1);
	while (jaco_view_get(&fx.view, "/obs/node/a/engine"))
		jaco_loop_once(&fx.loop, 50);
	JT_TRUE(jaco_view_get(&fx.view, "/obs/node/b/engine"));
	tear_down(&fx);
}

JT_CASE(what_an_old_raftd_does_not_observe_any_more_is_gone)
{
	struct fixture fx;

	set_up(&fx);
	until_watched(&fx);
	send_observed(&fx, JACO_WATCH_SYNCED, "/obs/node/a/engine", 0);
	until_pass(&fx);
	send_event(&fx, JACO_WATCH_RESYNC, 1, NULL, 0);
	send_observed(&fx, JACO_WATCH_SYNCED, NULL, 0);
	until_pass(&fx);
	JT_FALSE(jaco_view_get(&fx.view, "/obs/node/a/engine"));
	tear_down(&fx);
}

JT_CASE(single_topics_of_all_nodes_are_asked_for)
{
	struct fixture fx;

	set_up(&fx);
	until_watched(&fx);
	JT_STR(fx.asked, "/counter/ /obs/node/ engine dns ");
	tear_down(&fx);
}

/* Else each join would have every daemon tell all nodes that it has seen it. */
JT_CASE(members_and_what_is_observed_are_no_generation)
{
	struct fixture fx;

	set_up(&fx);
	until_watched(&fx);
	send_event(&fx, JACO_WATCH_SYNCED, 7, "/counter/a/b", 1);
	until_pass(&fx);
	JT_EQ(fx.view.generation, 7);
	send_event(&fx, JACO_WATCH_CHANGE, 8, "/node/n1", 0);
	send_event(&fx, JACO_WATCH_CHANGE, 9, "/obs/node/a/engine", 0);
	while (fx.view.revision < 9) /* nothing that it has is changed, so no pass follows */
		jaco_loop_once(&fx.loop, 50);
	JT_EQ(fx.view.generation, 7);
	send_event(&fx, JACO_WATCH_CHANGE, 10, "/counter/a/b", 0);
	while (fx.view.revision < 10)
		until_pass(&fx);
	JT_EQ(fx.view.generation, 10);
	tear_down(&fx);
}

JT_CASE(a_refused_watch_says_why_and_is_tried_again)
{
	struct fixture fx;

	set_up(&fx);
	fx.refuses = true;
	while (fx.view.refused.code == JACO_OK)
		jaco_loop_once(&fx.loop, 50);
	JT_STR(fx.view.refused.text, "not for you");
	fx.refuses = false;
	until_watched(&fx);
	send_event(&fx, JACO_WATCH_SYNCED, 7, "/counter/a/b", 1);
	until_pass(&fx);
	JT_EQ(fx.view.refused.code, JACO_OK);
	tear_down(&fx);
}

static void change(struct fixture *fx, const char *key, uint64_t value)
{
	uint64_t revision = fx->view.revision + 1;

	send_event(fx, JACO_WATCH_CHANGE, revision, key, value);
	while (fx->view.revision < revision)
		jaco_loop_once(&fx->loop, 50);
}

static void set_up_synced(struct fixture *fx)
{
	set_up(fx);
	until_watched(fx);
	send_event(fx, JACO_WATCH_SYNCED, 1, "/counter/a/x", 1);
	until_pass(fx);
}

/* Returns the size of the file. */
static off_t save(struct fixture *fx)
{
	struct stat st;

	jaco_timer_arm(&fx->view.save, 0);
	while (fx->view.save.is_armed)
		jaco_loop_once(&fx->loop, 50);
	JT_EQ(stat(fx->cache, &st), 0);
	return st.st_size;
}

/* What a start after a crash would find. */
static uint64_t saved_value(struct fixture *fx, const char *key)
{
	struct jaco_client down = {.is_up = false};
	const struct wire_counter *counter;
	struct jaco_view other;
	uint64_t value;

	jaco_view_open(&other, &fx->loop, &down, prefixes, 5, fx->cache, on_change, fx);
	counter = jaco_view_get(&other, key);
	value = counter ? counter->next : 0;
	jaco_view_close(&other);
	return value;
}

JT_CASE(changes_name_their_deployments_or_else_everything)
{
	struct fixture fx;

	set_up_synced(&fx);
	JT_TRUE(fx.view.changes.is_all);
	jaco_changes_fini(&fx.view.changes);
	change(&fx, "/counter/b/x", 2);
	change(&fx, "/counter/b/y", 2);
	change(&fx, "/counter/a/x", 0);
	JT_EQ(fx.view.changes.n, 2);
	JT_TRUE(jaco_changes_has(&fx.view.changes, "a") && jaco_changes_has(&fx.view.changes, "b"));
	JT_FALSE(jaco_changes_has(&fx.view.changes, "c"));
	send_observed(&fx, JACO_WATCH_CHANGE, "/obs/node/a/engine", 0);
	while (!jaco_view_get(&fx.view, "/obs/node/a/engine"))
		jaco_loop_once(&fx.loop, 50);
	JT_TRUE(fx.view.changes.is_all);
	tear_down(&fx);
}

JT_CASE(a_save_writes_only_what_changed_and_a_torn_one_is_ignored)
{
	struct fixture fx;
	off_t whole, first;
	char key[32];

	set_up_synced(&fx);
	for (int i = 0; i < 100; i++) {
		(void)jaco_str_format(key, sizeof(key), "/counter/many/%d", i);
		change(&fx, key, 1);
	}
	whole = save(&fx);
	change(&fx, "/counter/a/x", 0);
	change(&fx, "/counter/b/x", 2);
	first = save(&fx);
	JT_TRUE(first > whole && first < whole + 128);
	change(&fx, "/counter/b/x", 3);
	JT_TRUE(save(&fx) > first);
	JT_EQ(saved_value(&fx, "/counter/a/x"), 0);
	JT_EQ(saved_value(&fx, "/counter/b/x"), 3);
	JT_EQ(truncate(fx.cache, (off_t)fx.view.file.bytes - 1), 0);
	JT_EQ(saved_value(&fx, "/counter/b/x"), 2);
	change(&fx, "/counter/c/x", 4); /* it must not follow the torn one */
	(void)save(&fx);
	JT_EQ(saved_value(&fx, "/counter/b/x"), 3);
	JT_EQ(saved_value(&fx, "/counter/c/x"), 4);
	tear_down(&fx);
}

/* Keeps odd counters, without their tens. */
static enum jaco_view_need trim_counter(const struct jaco_desc *desc, void *msg, const char *host)
{
	struct wire_counter *counter = msg;

	counter->next %= 10;
	return counter->next % 2 ? JACO_VIEW_TRIMMED : JACO_VIEW_NOTHING;
}

JT_CASE(a_change_of_what_was_trimmed_is_no_change)
{
	struct fixture fx;

	set_up_synced(&fx);
	fx.view.trim = trim_counter;
	change(&fx, "/counter/b/x", 13);
	JT_EQ(((const struct wire_counter *)jaco_view_get(&fx.view, "/counter/b/x"))->next, 3);
	jaco_changes_fini(&fx.view.changes);
	change(&fx, "/counter/b/x", 23);
	JT_TRUE(jaco_changes_is_empty(&fx.view.changes));
	change(&fx, "/counter/b/x", 25);
	JT_TRUE(jaco_changes_has(&fx.view.changes, "b"));
	tear_down(&fx);
}

JT_CASE(a_record_that_is_not_kept_counts_as_deleted)
{
	struct fixture fx;

	set_up_synced(&fx);
	fx.view.trim = trim_counter;
	jaco_changes_fini(&fx.view.changes);
	change(&fx, "/counter/b/x", 2);
	JT_TRUE(jaco_changes_is_empty(&fx.view.changes));
	change(&fx, "/counter/a/x", 4);
	JT_TRUE(jaco_changes_has(&fx.view.changes, "a"));
	JT_EQ(fx.view.n, 0);
	tear_down(&fx);
}

JT_CASE(a_subview_has_the_chosen_deployments_in_key_order)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_changes) struct jaco_changes chosen = {.n = 0};
	struct jaco_view part;
	struct fixture fx;

	for (const char *const *space = jaco_view_owned_spaces; space[1]; space++)
		JT_TRUE(strcmp(space[0], space[1]) < 0);
	set_up_synced(&fx);
	change(&fx, "/counter/a-b/x", 2);
	change(&fx, "/counter/ab/x", 3);
	change(&fx, "/serial/ab", 4);
	jaco_changes_add(&chosen, "a");
	jaco_changes_add(&chosen, "a-b");
	JT_TRUE(jaco_subview_select(&part, &fx.view, &chosen, &arena));
	JT_EQ(part.n, 3);
	JT_STR(part.v[0]->key, "/counter/a-b/x");
	JT_STR(part.v[1]->key, "/counter/a/x");
	JT_STR(part.v[2]->key, "/serial/ab");
	tear_down(&fx);
}

JT_MAIN(JT_RUN(changes_name_their_deployments_or_else_everything),
	JT_RUN(a_save_writes_only_what_changed_and_a_torn_one_is_ignored),
	JT_RUN(a_record_that_is_not_kept_counts_as_deleted),
	JT_RUN(a_change_of_what_was_trimmed_is_no_change),
	JT_RUN(a_subview_has_the_chosen_deployments_in_key_order),
	JT_RUN(nothing_is_shown_before_the_snapshot_is_complete),
	JT_RUN(a_refused_watch_says_why_and_is_tried_again),
	JT_RUN(single_topics_of_all_nodes_are_asked_for),
	JT_RUN(members_and_what_is_observed_are_no_generation),
	JT_RUN(changes_and_deletions_follow_in_order),
	JT_RUN(a_new_start_serves_the_saved_view_and_says_it_is_not_current),
	JT_RUN(a_resync_replaces_everything),
	JT_RUN(a_snapshot_tells_how_far_the_store_is_also_when_that_is_less),
	JT_RUN(what_was_written_is_awaited_until_the_watch_brings_it),
	JT_RUN(a_snapshot_that_nobody_announced_is_taken_whole),
	JT_RUN(what_was_observed_outlives_a_restart_of_raftd_until_time_is_up),
	JT_RUN(what_an_old_raftd_does_not_observe_any_more_is_gone))
