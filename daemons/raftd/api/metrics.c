/* SPDX-License-Identifier: Apache-2.0
 *
 * metrics.c - streams the metrics of all members to `jaco top`. */
#include <string.h>

#include "daemons/raftd/forward/spread.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/daemon/metrics_server.h"

#define CHUNK_MAX 60000

static void metrics_on_cancel(struct jaco_call *call, void *ctx)
{
	jaco_metrics_forget(ctx);
}

/* Length of the next chunk, which ends at a line boundary. */
static size_t metrics_chunk_length(const char *at)
{
	size_t n = strlen(at);

	if (n <= CHUNK_MAX)
		return n;
	for (n = CHUNK_MAX; n && at[n - 1] != '\n';)
		n--;
	return n;
}

struct request {
	struct jaco_call *call;
	const char *host;
};

static void metrics_on_gathered(void *ctx, const struct jaco_buf *text)
{
	const struct request *request = ctx;
	struct jaco_call *call = request->call;
	const char *at = jaco_buf_str(text);

	for (size_t n = metrics_chunk_length(at); n; at += n, n = metrics_chunk_length(at)) {
		struct wire_node_metrics chunk = {.host = request->host,
						  .text = jaco_arena_strndup(call->arena, at, n)};

		if (jaco_call_event(call, raftd_metrics_stream, &chunk, NULL) < 0)
			break;
	}
	jaco_call_end(call);
}

int raftd_on_metrics_stream(struct raftd *raftd, struct jaco_call *call,
			    const struct wire_metrics_query *req, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	struct wire_metrics_query own = {.own = true, .routes_of = req->routes_of};

	if (req->own || TAILQ_EMPTY(&raftd->link.peers)) {
		struct request *request = jaco_arena_alloc(call->arena, sizeof(*request));

		*request = (struct request){call, raftd->node.host};
		jaco_call_on_cancel(call, metrics_on_cancel,
				    jaco_metrics_gather(raftd->node.daemon, req->routes_of,
							metrics_on_gathered, request));
		return 0;
	}
	if (jaco_pack(&packed, &wire_metrics_query_desc, &own, err) < 0)
		return -(int)err->code;
	return spread_call(raftd->spread, call, "raftd", packed.data, packed.n, err);
}
