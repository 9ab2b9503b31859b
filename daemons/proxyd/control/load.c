/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/control/load.h"

#include "daemons/proxyd/control/live.h"

#define SAMPLES_MAX 4096 /* the limit of load_samples */

#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f) JACO_THUNK(struct live, d, m, in)
#include "libjaco/wire/def/proxyd.def"
#undef METHOD
#define METHOD(d, m, n, in, out, r, f) JACO_ROW(d, m)
const struct jaco_service_row load_methods[] = {
#include "libjaco/wire/def/proxyd.def"
	{NULL, NULL}};
#include "libjaco/wire/pass_end.h"

struct load_reply {
	struct jaco_arena *arena;
	struct wire_load_samples out;
};

static void load_add_route(void *ctx, const struct stats_load *load)
{
	struct load_reply *reply = ctx;
	struct wire_load_samples *out = &reply->out;

	if (out->samples.n == SAMPLES_MAX)
		return;
	*JACO_ARENA_APPEND(reply->arena, out->samples.v, out->samples.n) =
		(struct wire_load_sample){.service = load->service,
					  .requests = load->requests,
					  .errors = load->errors,
					  .median_us = load->median_us,
					  .slow_us = load->slow_us};
}

int proxyd_on_load_requests(struct live *live, struct jaco_call *call,
			    const struct wire_nothing *req, struct jaco_err *err)
{
	struct load_reply reply = {.arena = call->arena};
	struct jaco_time now = jaco_time_now();

	if (live->load_taken.ns)
		reply.out.ms = (uint64_t)jaco_time_diff_ms(now, live->load_taken);
	live->load_taken = now;
	if (live->is_started)
		stats_take(live->proxy.stats, load_add_route, &reply);
	jaco_call_reply(call, proxyd_load_requests, &reply.out);
	return 0;
}
