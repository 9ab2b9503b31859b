/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/connect/pick.h"

#include <stdio.h>
#include <string.h>

#include "cli/command/deployment_view.h"
#include "libjaco/rules/data.h"
#include "libjaco/status/report/report.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/oneoff.h"
#include "libjaco/wire/records.h"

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
			"there is no replica %s. Start it or scale it up, or use a new container: "
			"jaco run %s/%s -- COMMAND",
			ref, wanted->deployment, wanted->service);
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

/* Has @service no replica, or only some that are about to be removed? */
static bool pick_is_down(struct cli *cli, const struct jaco_view *view,
			 const struct wire_deployment *deployment,
			 const struct wire_service *service)
{
	size_t n;

	(void)jaco_report_replicas(view, deployment->name, service->name, &cli->arena, &n);
	return n == 0 || deployment->stopped ||
	       jaco_report_asleep(view, deployment->name, service->name) ||
	       (service->replicas == 0 && !service->job && !service->per_host &&
		service->placement != JACO_PLACE_GLOBAL);
}

/* Unlike docker compose, `jaco run` starts nothing else. */
static void pick_warn_of_dependencies(struct cli *cli, const struct jaco_view *view,
				      const struct wire_deployment *deployment,
				      const struct wire_service *service)
{
	for (size_t i = 0; i < service->depends_on.n && !cli->is_quiet; i++) {
		const struct wire_service *other =
			jaco_records_service(deployment, service->depends_on.v[i].service);

		if (other && !other->one_shot && pick_is_down(cli, view, deployment, other))
			fprintf(stderr, "warning: %s/%s, which %s depends on, is not running\n",
				deployment->name, other->name, service->name);
	}
}

static int pick_service(struct cli *cli, const struct jaco_view *view,
			const struct wire_deployment *deployment,
			const struct wire_service *service, struct wire_exec_open *open,
			struct jaco_err *err)
{
	struct jaco_oneoff place;

	if (jaco_oneoff_place(view, deployment, service, &cli->arena, &place, err) < 0)
		return jaco_err_wrap(err, "cannot run a command in %s/%s", deployment->name,
				     service->name);
	pick_warn_of_dependencies(cli, view, deployment, service);
	open->node = jaco_arena_strdup(&cli->arena, place.node);
	open->replica = "-";
	open->deployment = jaco_arena_strdup(&cli->arena, deployment->name);
	open->service = jaco_arena_strdup(&cli->arena, service->name);
	open->revision = deployment->revision;
	if (place.has_index)
		JACO_SET(open, exec_open, index, place.index);
	return 0;
}

int pick_for_run(struct cli *cli, const char *ref, struct wire_exec_open *open,
		 struct jaco_err *err)
{
	struct wanted wanted = {.deployment = NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_strings prefixes = {.n = 0};
	const struct wire_deployment *deployment;
	const struct wire_service *service;
	struct wire_replica_row row = {.id = NULL};

	for (const char *const *prefix = jaco_report_prefixes; *prefix; prefix++)
		jaco_strings_add(&cli->arena, &prefixes, *prefix);
	for (const char *const *prefix = (const char *const[]){JACO_DATA_PREFIXES, NULL}; *prefix;
	     prefix++)
		jaco_strings_add(&cli->arena, &prefixes, *prefix);
	jaco_strings_add(&cli->arena, &prefixes, NULL);
	if (pick_parse_ref(cli, ref, &wanted, err) < 0 ||
	    deployment_view_load(cli, &view, prefixes.items, wanted.deployment, err) < 0)
		return jaco_err_pass(err);
	deployment = wanted.replica ? NULL : jaco_keys_find_deployment(&view, wanted.deployment);
	service = jaco_records_service(deployment, wanted.service);
	if (deployment && service && pick_is_down(cli, &view, deployment, service))
		return pick_service(cli, &view, deployment, service, open, err);
	if (pick_best(cli, &view, &wanted, ref, true, &row, err) < 0)
		return jaco_err_pass(err);
	open->node = row.node;
	open->replica = row.id;
	return 0;
}
