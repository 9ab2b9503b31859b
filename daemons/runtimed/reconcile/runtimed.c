/* SPDX-License-Identifier: Apache-2.0
 *
 * runtimed.c - ties the parts together: opens and closes them, and turns pokes into passes. */
#include "daemons/runtimed/backup/feed.h"
#include "daemons/runtimed/backup/grant.h"
#include "daemons/runtimed/backup/origin.h"
#include "daemons/runtimed/backup/questions.h"
#include "daemons/runtimed/backup/unsaved.h"
#include "daemons/runtimed/change/change.h"
#include "daemons/runtimed/change/database.h"
#include "daemons/runtimed/outside/retained.h"
#include "daemons/runtimed/reconcile/runtimed.h"

#include "daemons/runtimed/backup/archive.h"
#include "daemons/runtimed/fence/resume.h"
#include "daemons/runtimed/fence/stale.h"
#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/operation/move_send.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/outside/kept.h"
#include "daemons/runtimed/prepare/gate.h"
#include "daemons/runtimed/prepare/net.h"
#include "daemons/runtimed/prepare/old_proxy.h"
#include "daemons/runtimed/reconcile/observe.h"
#include "daemons/runtimed/reconcile/reconcile.h"
#include "daemons/runtimed/session/session.h"
#include "daemons/runtimed/slot/memory.h"
#include "daemons/runtimed/slot/run.h"
#include "daemons/runtimed/standby/pg_cleanup.h"
#include "daemons/runtimed/standby/standby.h"
#include "daemons/runtimed/telemetry/log_export.h"
#include "daemons/runtimed/telemetry/logs.h"
#include "daemons/runtimed/telemetry/usage.h"
#include "daemons/runtimed/volume/disk_usage.h"
#include "daemons/runtimed/volume/seed.h"
#include "daemons/runtimed/volume/sizes.h"
#include "daemons/runtimed/volume/survey.h"
#include "daemons/runtimed/volume/transfer.h"
#include "daemons/runtimed/volume/unpack.h"
#include "daemons/runtimed/volume/volume_users.h"
#include "daemons/runtimed/volume/volumes.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/http.h"
#include "libjaco/io/life.h"

#include "libjaco/rules/data.h"
#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f) JACO_THUNK(struct runtimed, d, m, in)
#include "libjaco/wire/def/runtimed.def"
#undef METHOD
#define METHOD(d, m, n, in, out, r, f) JACO_ROW(d, m)
const struct jaco_service_row runtimed_methods[] = {
#include "libjaco/wire/def/runtimed.def"
	{NULL, NULL}};
#include "daemons/runtimed/loss/former_call.h"
#include "daemons/runtimed/loss/loss.h"
#include "daemons/runtimed/prepare/edits.h"
#include "daemons/runtimed/slot/quote.h"
#include "libjaco/wire/pass_end.h"

const char *const runtimed_topics[] = {
	"/cluster/meta", "/node/",           "/deployment/", "/revision/", "/replica/", "/subnet/",
	"/obs/node/",    "/obs/replica/",    "/operation/",  "/expected/", "/standby/", "/cron/",
	"/counter/",     JACO_DATA_PREFIXES, "/grant/",      "/edit/",     NULL,
};

/* The view may already be that of another cluster, before it has announced the change. */
static void on_pass(struct jaco_timer *timer, void *ctx)
{
	struct runtimed *rt = ctx;

	runtimed_on_view(rt->view, rt);
}

/* Before what they work on goes. */
static void end_sessions(struct runtimed *rt, const struct jaco_err *why)
{
	feed_sweep(rt, true);
	questions_sweep(rt, true);
	grant_fini(rt);
	change_sweep(rt, true);
	database_stop_all(rt, why);
	operation_fini(rt);
	loss_stop_all(rt);
	former_call_stop_all(rt, why);
	archive_fini(rt);
	standby_stop_all(rt);
	pg_cleanup_stop_all(rt);
	move_send_stop_all(rt, why);
	logs_stop_all(rt, why);
	log_export_stop(rt);
	session_stop_all(rt, why);
	volume_users_fini(rt, why);
	sizes_end(rt, why);
	disk_usage_end(rt, why);
	survey_close(rt, why);
}

/* What another cluster had here is not ours any more: forgotten, and not touched. */
static void forget_cluster(struct runtimed *rt)
{
	struct jaco_err why = JACO_ERR_INIT;

	jaco_err_set(&why, JACO_UNAVAILABLE, "node %s has joined another cluster",
		     rt->daemon->host);
	end_sessions(rt, &why);
	observe_stop(rt);
	disk_fini(rt);
	volumes_forget(rt, &why);
	while (!TAILQ_EMPTY(&rt->slots))
		slot_end(TAILQ_FIRST(&rt->slots));
	net_fini(rt);
	spec_fini(&rt->specs);
	if (rt->cluster_id[0])
		memory_clear(rt);
}

void runtimed_on_view(struct jaco_view *view, void *ctx)
{
	struct runtimed *rt = ctx;
	const struct wire_cluster_meta *meta = jaco_keys_find_cluster_meta(view, "");

	if (meta && !jaco_str_eq(meta->id, rt->cluster_id)) {
		forget_cluster(rt);
		jaco_str_copy(rt->cluster_id, sizeof(rt->cluster_id), meta->id);
		observe_start(rt);
		rt->needs_full_pass = true;
	}
	reconcile(rt);
}

int runtimed_open(struct runtimed *rt, struct jaco_daemon *daemon, struct jaco_err *err)
{
	char path[108];

	rt->daemon = daemon;
	rt->loop = &daemon->loop;
	rt->view = &daemon->view;
	rt->opened_ms = runtimed_now(rt);
	rt->sweep_ms = INT64_MAX;
	TAILQ_INIT(&rt->slots);
	TAILQ_INIT(&rt->awake);
	TAILQ_INIT(&rt->nets);
	TAILQ_INIT(&rt->feeds);
	TAILQ_INIT(&rt->questions);
	TAILQ_INIT(&rt->specs);
	TAILQ_INIT(&rt->streams);
	TAILQ_INIT(&rt->sessions);
	TAILQ_INIT(&rt->transfers);
	TAILQ_INIT(&rt->filled);
	TAILQ_INIT(&rt->volume_users);
	TAILQ_INIT(&rt->copiers);
	TAILQ_INIT(&rt->freezers);
	TAILQ_INIT(&rt->changes);
	TAILQ_INIT(&rt->database_queries);
	TAILQ_INIT(&rt->unpacks);
	TAILQ_INIT(&rt->seeds);
	TAILQ_INIT(&rt->move_sends);
	volumes_open(rt);
	jaco_timer_init(rt->loop, &rt->pass, on_pass, rt);
	jaco_timer_init(rt->loop, &rt->wake, on_pass, rt);
	jaco_timer_init(rt->loop, &rt->later, on_pass, rt);
	rt->engine = engine_new(rt->loop, engine_choose_socket(daemon->config.engine_socket,
							       daemon->config.engine));
	quote_open(rt);
	rt->http = jaco_http_new(rt->loop);
	jaco_daemon_peer_path(daemon, "ipamd", path);
	jaco_client_open(&rt->ipamd, rt->loop, path, NULL, NULL);
	rt->has_ipamd = true;
	memory_open(rt);
	kept_open(rt);
	stale_open(rt);
	resume_open(rt);
	standby_open(rt);
	image_open(rt);
	jaco_str_copy(rt->engine_error, sizeof(rt->engine_error),
		      "JACO is still connecting to it. Try again in a few seconds");
	jaco_daemon_set_status(daemon, "waiting", "waiting for the cluster's state");
	return 0;
}

void runtimed_cleanup(struct runtimed *rt)
{
	struct jaco_err why = JACO_ERR_INIT;

	if (!rt->daemon)
		return;
	(void)runtimed_shutdown_error(rt, &why);
	memory_close(rt);
	origin_fini(rt);
	unsaved_fini(rt);
	end_sessions(rt, &why);
	standby_close(rt);
	resume_close(rt);
	transfer_fini(rt);
	seed_sweep(rt, true);
	unpack_fini(rt);
	copier_fini(rt);
	volumes_close(rt, &why);
	disk_fini(rt);
	usage_fini(rt);
	observe_stop(rt);
	while (!TAILQ_EMPTY(&rt->slots))
		slot_end(TAILQ_FIRST(&rt->slots));
	kept_close(rt);
	retained_close(rt);
	net_fini(rt);
	image_close(rt);
	gate_close(rt);
	old_proxy_close(rt);
	jaco_life_settle(rt->loop); /* before what they use goes */
	spec_fini(&rt->specs);
	edits_close(rt);
	quote_close(rt);
	if (rt->has_ipamd)
		jaco_client_close(&rt->ipamd);
	jaco_http_free(rt->http);
	engine_free(rt->engine);
	jaco_timer_fini(&rt->pass);
	jaco_timer_fini(&rt->wake);
	jaco_timer_fini(&rt->later);
	jaco_strmap_fini(&rt->slots_by_id);
	rt->daemon = NULL;
}

void runtimed_reloaded(void *self)
{
	log_export_stop(self);
	runtimed_poke(self);
}

void runtimed_facts(void *self, struct jaco_arena *arena, struct wire_daemon_status *status)
{
	struct runtimed *rt = self;
	const struct engine_info *info = engine_info(rt->engine);
	struct wire_pair *facts = jaco_arena_alloc_n(arena, 4, sizeof(*facts));

	facts[0] = (struct wire_pair){
		"engine",
		rt->is_engine_up
			? jaco_arena_printf(arena, "%s %s, API %u.%u",
					    info->is_podman ? "podman" : "docker",
					    info->server_version, info->api_major, info->api_minor)
			: "unavailable"};
	facts[1] = (struct wire_pair){"replicas", jaco_arena_printf(arena, "%zu", rt->n_slots)};
	facts[2] = (struct wire_pair){
		"starts", jaco_arena_printf(arena, "%llu", (unsigned long long)rt->n_starts)};
	facts[3] = (struct wire_pair){"socket", engine_socket(rt->engine)};
	status->facts.v = facts;
	status->facts.n = 4;
}

void runtimed_metrics(void *self, struct jaco_buf *out)
{
	struct runtimed *rt = self;
	double counts[JACO_REPLICA_END] = {0};
	const struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry)
		counts[slot->r.state]++;
	jaco_metrics_family(out, "jaco_runtimed_replicas", "gauge",
			    "Replicas of this node by state.");
	for (int i = 0; i < JACO_REPLICA_END; i++) {
		char label[64];

		jaco_str_format(label, sizeof(label), "state=\"%s\"",
				jaco_enum_word(&jaco_replica_state_enum, i));
		jaco_metrics_sample(out, "jaco_runtimed_replicas", label, counts[i]);
	}
	jaco_metrics_value(out, "jaco_runtimed_engine_up", "gauge",
			   "1 if the container engine responds.", rt->is_engine_up);
	jaco_metrics_value(out, "jaco_runtimed_starts_total", "counter", "Containers started.",
			   (double)rt->n_starts);
	jaco_metrics_value(out, "jaco_runtimed_restarts_total", "counter",
			   "Containers restarted after they had exited.", (double)rt->n_restarts);
	jaco_metrics_value(out, "jaco_runtimed_pulls_total", "counter",
			   "Image pulls, including failed ones.", (double)image_count_pulls(rt));
	jaco_metrics_value(out, "jaco_runtimed_visits_total", "counter",
			   "Times that a replica was compared with its desired state.",
			   (double)rt->n_visits);
	log_export_metrics(rt, out);
	usage_render(rt, out);
}
