/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/connect/pick.h"

#include <string.h>

#include "cli/command/deployment_view.h"
#include "libjaco/status/report/report.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"

struct wanted {
	const char *deployment, *service, *replica; /* NULL matches any */
};

static int pick_parse_ref(struct cli *cli, const char *ref, struct wanted *out,
			  struct jaco_err *err)
{
	const char *slash;

	if (!strchr(ref, '/')) {
		out->replica = ref;
		return 0;
	}
	if (cli_split_ref(cli, ref, &out->deployment, &out->service, err) < 0)
		return -(int)err->code;
	slash = strchr(out->service, '/');
	if (!slash)
		return 0;
	out->replica = slash + 1;
	out->service = jaco_arena_strndup(&cli->arena, out->service,
					  (size_t)(slash - out->service));
	return 0;
}

static bool pick_matches(const struct wire_replica_row *row, const struct wanted *wanted)
{
	const char *suffix;

	if (!wanted->replica || jaco_str_eq(row->id, wanted->replica))
		return true;
	return wanted->service &&
	       jaco_replica_id_suffix(row->id, row->deployment, row->service, &suffix) &&
	       jaco_str_eq(suffix, wanted->replica);
}

/* Users also need to debug containers that are unhealthy or shutting down. */
static int pick_rank(const struct wire_replica_row *row)
{
	bool may_run = row->state == JACO_REPLICA_STARTING || row->state == JACO_REPLICA_DEGRADED ||
		       row->state == JACO_REPLICA_UPDATING || row->state == JACO_REPLICA_DRAINING;

	if (row->state == JACO_REPLICA_RUNNING)
		return row->healthy ? 3 : 2;
	return may_run && row->container;
}

static int pick_best(struct cli *cli, struct jaco_view *view, const struct wanted *wanted,
		     const char *ref, bool may_be_down, struct wire_replica_row *out,
		     struct jaco_err *err)
{
	const struct wire_replica_row *best = NULL;
	struct wire_replica_row *rows;
	size_t n;

	if (wanted->deployment &&
	    jaco_report_find(view, wanted->deployment, wanted->service, err) < 0)
		return -(int)err->code;
	rows = jaco_report_replicas(view, wanted->deployment, wanted->service, &cli->arena, &n);
	for (size_t i = 0; i < n; i++)
		if (pick_matches(&rows[i], wanted) &&
		    (!best || pick_rank(&rows[i]) >= pick_rank(best)))
			best = &rows[i];
	if (!best && wanted->service &&
	    jaco_report_asleep(view, wanted->deployment, wanted->service))
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "%s/%s is stopped until the next request. Start it with: jaco "
				    "restart %s/%s",
				    wanted->deployment, wanted->service, wanted->deployment,
				    wanted->service);
	if (n == 0 && wanted->service)
		return jaco_err_set(
			err, JACO_REPLICA_NOT_FOUND,
			"there is no replica %s. Start it or scale it up. To keep its program from "
			"running, apply it with entrypoint: [sleep, infinity]",
			ref);
	if (!best)
		return jaco_err_set(err, JACO_REPLICA_NOT_FOUND, "there is no replica %s", ref);
	if (pick_rank(best) == 0 && !may_be_down)
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s has no running container: %s%s%s",
				    best->id, jaco_enum_word(&jaco_replica_state_enum, best->state),
				    best->message ? ": " : "", best->message ? best->message : "");
	*out = *best;
	out->id = jaco_arena_strdup(&cli->arena, best->id);
	out->node = jaco_arena_strdup(&cli->arena, best->node);
	return 0;
}

int pick_container(struct cli *cli, const char *ref, bool may_be_down, struct wire_replica_row *out,
		   struct jaco_err *err)
{
	struct wanted wanted = {.deployment = NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	if (pick_parse_ref(cli, ref, &wanted, err) < 0 ||
	    deployment_view_open(cli, &view, wanted.deployment, err) < 0)
		return -(int)err->code;
	return pick_best(cli, &view, &wanted, ref, may_be_down, out, err);
}
