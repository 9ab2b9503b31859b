/* SPDX-License-Identifier: Apache-2.0
 *
 * runtimed.c - ties the parts together: opens and closes them, and turns pokes into passes. */
#include "daemons/runtimed/reconcile/runtimed.h"

#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/reconcile/observe.h"
#include "daemons/runtimed/reconcile/parts.h"
#include "daemons/runtimed/reconcile/reconcile.h"
#include "daemons/runtimed/reconcile/state.h"
#include "daemons/runtimed/slot/memory.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/telemetry/log_export.h"
#include "daemons/runtimed/telemetry/usage.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/http.h"
#include "libjaco/rules/data.h"

#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f) JACO_THUNK(struct runtimed, d, m, in)
#include "libjaco/wire/def/runtimed.def"
#undef METHOD
#define METHOD(d, m, n, in, out, r, f) JACO_ROW(d, m)
const struct jaco_service_row runtimed_methods[] = {
#include "libjaco/wire/def/runtimed.def"
	{NULL, NULL}};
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

/* What another cluster had here is not ours any more: forgotten, and not touched. */
static void forget_cluster(struct runtimed *rt)
{
	struct jaco_err why = JACO_ERR_INIT;

	jaco_err_set(&why, JACO_UNAVAILABLE, "node %s has joined another cluster",
		     rt->daemon->host);
	parts_stop(rt, &why);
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
	rt->daemon = daemon;
	rt->loop = &daemon->loop;
	rt->view = &daemon->view;
	rt->opened_ms = runtimed_now(rt);
	TAILQ_INIT(&rt->slots);
	TAILQ_INIT(&rt->awake);
	TAILQ_INIT(&rt->specs);
	jaco_timer_init(rt->loop, &rt->pass, on_pass, rt);
	jaco_timer_init(rt->loop, &rt->later, on_pass, rt);
	rt->engine = engine_new(rt->loop, engine_choose_socket(daemon->config.engine_socket,
							       daemon->config.engine));
	rt->http = jaco_http_new(rt->loop);
	parts_open(rt);
	jaco_timer_init(rt->loop, &rt->parts.reconcile->wake, on_pass, rt);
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
	memory_close(rt); /* first, since it saves the slots */
	parts_stop(rt, &why);
	jaco_timer_fini(&rt->parts.reconcile->wake);
	parts_close(rt);
	spec_fini(&rt->specs);
	jaco_http_free(rt->http);
	engine_free(rt->engine);
	jaco_timer_fini(&rt->pass);
	jaco_timer_fini(&rt->later);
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
		"starts", jaco_arena_printf(arena, "%llu",
					    (unsigned long long)rt->parts.reconcile->n_starts)};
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
			   (double)rt->parts.reconcile->n_starts);
	jaco_metrics_value(out, "jaco_runtimed_restarts_total", "counter",
			   "Containers restarted after they had exited.",
			   (double)rt->parts.reconcile->n_restarts);
	jaco_metrics_value(out, "jaco_runtimed_pulls_total", "counter",
			   "Image pulls, including failed ones.", (double)image_count_pulls(rt));
	jaco_metrics_value(out, "jaco_runtimed_visits_total", "counter",
			   "Times that a replica was compared with its desired state.",
			   (double)rt->parts.reconcile->n_visits);
	log_export_metrics(rt, out);
	usage_render(rt, out);
}
