/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/otlp/meter.h"

#include "daemons/hookd/hookd.h"
#include "daemons/hookd/otlp/exposition.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/otlp.h"

#define TEXT_MAX (4 * 1024 * 1024)

static bool meter_is_enabled(const struct meter *meter)
{
	return *meter->daemon->config.otlp_endpoint &&
	       meter->daemon->config.otlp_metrics != JACO_CONFIG_OFF;
}

/* @why is NULL on success. */
static void meter_set_result(struct meter *meter, const char *why)
{
	bool was_failing = *meter->problem;

	(void)jaco_str_copy(meter->problem, sizeof(meter->problem), why ? why : "");
	if (was_failing == (why != NULL))
		return;
	if (why)
		jaco_log_warning("metrics are dropped", KV_STR(reason, why));
	else
		jaco_log_notice("metrics are delivered again");
	jaco_view_poke(&meter->daemon->view); /* update the daemon's status */
}

static void meter_on_sent(void *ctx, const struct jaco_http_reply *reply,
			  const struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct meter *meter = ctx;

	meter->post = NULL;
	meter_set_result(meter, jaco_otlp_check(reply, err, NULL, &arena));
}

static void meter_on_chunk(void *ctx, const void *event)
{
	jaco_buf_add_str(&((struct meter *)ctx)->text,
			 ((const struct wire_node_metrics *)event)->text);
}

static void meter_on_collected(void *ctx, const void *out, const struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;
	struct meter *meter = ctx;
	const struct wire_cluster_meta *meta = jaco_view_get(&meter->daemon->view, "/cluster/meta");

	meter->collect_call = NULL;
	if (err) {
		meter_set_result(meter, err->text);
		return;
	}
	(void)exposition_print(jaco_buf_str(&meter->text), meter->daemon->host,
			       meta && meta->name ? meta->name : "", jaco_time_wall_ms(), &body);
	meter->post = jaco_otlp_post(meter->http, meter->daemon->config.otlp_endpoint,
				     "/v1/metrics", &body, meter_on_sent, meter);
}

static void meter_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct meter *meter = ctx;
	struct wire_metrics_query own = {.own = true};

	jaco_timer_arm(timer, meter->daemon->config.otlp_metrics);
	if (meter->collect_call || meter->post)
		return;
	jaco_buf_fini(&meter->text);
	meter->text = JACO_BUF_BOUND(TEXT_MAX);
	meter->collect_call = jaco_client_stream(&meter->daemon->raftd, &wire_raftd_metrics_stream,
						 &own, meter_on_chunk, meter_on_collected, meter);
}

void meter_open(struct meter *meter, struct jaco_daemon *daemon, struct jaco_http *http)
{
	*meter = (struct meter){.daemon = daemon, .http = http};
	jaco_timer_init(&daemon->loop, &meter->timer, meter_on_timer, meter);
	meter_reload(meter);
}

static void meter_cancel(struct meter *meter)
{
	jaco_client_cancel(meter->collect_call);
	jaco_http_cancel(meter->post);
	meter->collect_call = NULL;
	meter->post = NULL;
}

void meter_reload(struct meter *meter)
{
	meter_cancel(meter);
	meter->problem[0] = '\0';
	if (meter_is_enabled(meter))
		jaco_timer_arm(&meter->timer, meter->daemon->config.otlp_metrics);
	else
		jaco_timer_disarm(&meter->timer);
}

void meter_close(struct meter *meter)
{
	meter_cancel(meter);
	jaco_timer_fini(&meter->timer);
	jaco_buf_fini(&meter->text);
}

const char *meter_problem(const struct meter *meter)
{
	return meter_is_enabled(meter) && *meter->problem ? meter->problem : NULL;
}
