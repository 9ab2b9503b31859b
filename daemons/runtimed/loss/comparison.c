/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/loss/comparison.h"

#include "daemons/runtimed/operation/relay.h"
#include "libjaco/base/str.h"

static void comparison_on_failure(void *ctx, const struct jaco_err *err)
{
	struct comparison *comparison = ctx;

	comparison->ops->on_failure(comparison->ctx, err);
}

/* The other node leaves the stream open, so any end is a failure. */
static void comparison_on_digests_end(void *ctx, const struct jaco_err *err)
{
	struct comparison *comparison = ctx;
	struct jaco_err why = JACO_ERR_INIT;

	jaco_err_set(&why, JACO_UNAVAILABLE, "cannot list the files on %s: %s", comparison->node,
		     err ? err->text : "the stream ended");
	comparison_on_failure(ctx, &why);
}

static void comparison_on_start(void *ctx)
{
	static const struct relay_in_ops ops = {.on_end = comparison_on_digests_end};
	struct comparison *comparison = ctx;
	struct wire_volume_send req = {.node = comparison->node,
				       .deployment = comparison->deployment,
				       .id = comparison->id,
				       .digests = true};

	comparison->digests = relay_in_begin(comparison->rt, &req, comparison->copier, &ops, ctx);
}

static void comparison_on_line(void *ctx, char *line)
{
	struct comparison *comparison = ctx;

	comparison->ops->on_line(comparison->ctx, line);
}

static void comparison_on_output(void *ctx, const void *data, size_t n)
{
	struct comparison *comparison = ctx;

	comparison->ops->on_output(comparison->ctx, data, n);
}

void comparison_begin(struct comparison *comparison, struct runtimed *rt,
		      const struct wire_operation *takeover, const char *node,
		      const struct copier_ops *ops, void *ctx)
{
	static const struct copier_ops lines = {.on_start = comparison_on_start,
						.on_line = comparison_on_line,
						.on_failure = comparison_on_failure};
	static const struct copier_ops archive = {.on_start = comparison_on_start,
						  .on_output = comparison_on_output,
						  .on_failure = comparison_on_failure};

	*comparison = (struct comparison){.rt = rt, .id = takeover->id, .ops = ops, .ctx = ctx};
	(void)jaco_str_copy(comparison->node, sizeof(comparison->node), node);
	(void)jaco_str_copy(comparison->deployment, sizeof(comparison->deployment),
			    takeover->deployment);
	comparison->copier = former_begin_reader(rt, takeover, !ops->on_line,
						 ops->on_line ? &lines : &archive, comparison);
}

void comparison_end(struct comparison *comparison)
{
	relay_in_end(comparison->digests);
	copier_end(comparison->copier);
	comparison->digests = NULL;
	comparison->copier = NULL;
}
