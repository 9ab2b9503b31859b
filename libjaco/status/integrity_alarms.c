/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/integrity_alarms.h"

#include "libjaco/base/str.h"

#define ANSWER_MS 5000

static bool doubts_are_equal(struct wire_strs a, struct wire_strs b)
{
	for (size_t i = 0; a.n == b.n && i < a.n; i++)
		if (!jaco_str_eq(a.v[i], b.v[i]))
			return false;
	return a.n == b.n;
}

static void doubts_on_reply(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_cluster_info *info = out;
	struct jaco_doubts *doubts = ctx;

	doubts->asking = NULL;
	if (!info || (doubts->has_reply && doubts_are_equal(doubts->alarms, info->alarms) &&
		      !doubts->removed == !info->removed))
		return;
	doubts->has_reply = true;
	jaco_arena_reset(&doubts->arena);
	doubts->removed = info->removed ? jaco_arena_strdup(&doubts->arena, info->removed) : NULL;
	doubts->alarms.n = 0;
	doubts->alarms.v =
		jaco_arena_alloc_n(&doubts->arena, info->alarms.n + 1, sizeof(*doubts->alarms.v));
	for (size_t i = 0; i < info->alarms.n; i++)
		doubts->alarms.v[doubts->alarms.n++] =
			jaco_arena_strdup(&doubts->arena, info->alarms.v[i]);
	doubts->on_news(doubts->ctx);
}

void jaco_doubts_init(struct jaco_doubts *doubts, struct jaco_client *client,
		      void (*on_news)(void *ctx), void *ctx)
{
	*doubts = (struct jaco_doubts){
		.on_news = on_news, .ctx = ctx, .client = client, .arena = JACO_ARENA_INIT};
}

void jaco_doubts_ask(struct jaco_doubts *doubts)
{
	if (!doubts->asking)
		doubts->asking = jaco_client_call(doubts->client, &wire_raftd_cluster_status, NULL,
						  ANSWER_MS, doubts_on_reply, doubts);
}

void jaco_doubts_fini(struct jaco_doubts *doubts)
{
	jaco_client_cancel(doubts->asking);
	doubts->asking = NULL;
	jaco_arena_fini(&doubts->arena);
}
