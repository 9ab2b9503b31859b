/* SPDX-License-Identifier: Apache-2.0
 *
 * operate.c - jaco scale, restart, delete: what needs no manifest. */
#include "cli/backup/spans.h"
#include "cli/command/cli.h"
#include "cli/commands.h"

#include <stdio.h>
#include <string.h>

#include "cli/backup/missing.h"
#include "cli/follow/await.h"
#include "cli/follow/gone.h"
#include "cli/follow/restart.h"
#include "cli/follow/revision.h"
#include "cli/follow/set_aside.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/neighbours.h"

/* --- the deployments that lose something when another one stops --- */

static void users_warn_networks(const struct jaco_view *view, const struct wire_deployment *own,
				struct jaco_arena *arena)
{
	struct jaco_neighbours others = {.n = 0};

	/* A site joins a network to reach a database; nothing shows that the others use it. */
	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route)
		if (jaco_str_eq(route->deployment, own->name))
			return;
	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, other)
		if (other != own)
			*JACO_ARENA_APPEND(arena, others.v, others.n) = other;
	for (size_t i = 0; i < own->networks.n; i++) {
		const char *network = own->networks.v[i].shared;
		struct wire_strs members, names;

		if (!network)
			continue;
		members = jaco_neighbours_list_members(&others, network, arena);
		names = jaco_neighbours_list_names(own, network, arena);
		if (members.n > 0 && names.n > 0)
			fprintf(stderr, "warning: %s will no longer reach %s of %s in network %s\n",
				jaco_neighbours_join(&members, arena),
				jaco_neighbours_join(&names, arena), own->name, network);
	}
}

static void users_warn_logins(const struct jaco_view *view, const char *deployment,
			      struct jaco_arena *arena)
{
	struct wire_strs users = {.n = 0};

	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route)
		if (jaco_neighbours_find_login(route, deployment))
			wire_strs_add(&users, route->deployment, arena);
	if (users.n > 0)
		fprintf(stderr,
			"warning: the routes of %s that use %s for logins will refuse all "
			"requests\n",
			jaco_neighbours_join(&users, arena), deployment);
}

/* Warn of those that share a network with @deployment, or ask it for logins.  Best effort. */
static void users_warn(struct cli *cli, const char *deployment)
{
	static const char *const prefixes[] = {"/deployment/", "/route/", NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_deployment *own;

	/* on an error, the command itself reports it */
	if (cli->is_quiet || cli->format != CLI_TABLE || cli_view(cli, &view, prefixes, NULL) < 0)
		return;
	own = jaco_keys_find_deployment(&view, deployment);
	if (!own || own->deleting)
		return;
	users_warn_networks(&view, own, &cli->arena);
	users_warn_logins(&view, deployment, &cli->arena);
}

/* --- commands --- */

static int need_service(struct cli *cli, const char **out_deployment, const char **out_service,
			struct jaco_err *err)
{
	if (cli_split_ref(cli, cli_arg(cli, 0), out_deployment, out_service, err) < 0)
		return -(int)err->code;
	if (!*out_service && strchr(*out_deployment, '='))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "write it as DEPLOYMENT/SERVICE N, not %s", *out_deployment);
	if (!*out_service)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "name the service as well: %s/SERVICE", *out_deployment);
	return 0;
}

/* Two databases on one directory are the end of it; two web servers are fine.  Only people know. */
static void say_shared_data(struct cli *cli, const char *deployment, const char *name)
{
	struct wire_deployment record;

	if (!revision_current(cli, deployment, false, &record))
		return;
	for (size_t i = 0; i < record.services.n; i++) {
		const struct wire_service *service = &record.services.v[i];

		if (service->replicas <= 1 || !jaco_str_eq(service->name, name))
			continue;
		if (service->together)
			out_say(cli,
				"all %u replicas run on the node of their data and share it, as "
				"with docker compose. For a database, run: jaco scale %s/%s 1",
				service->replicas, deployment, name);
		else if (service->stateful)
			out_say(cli,
				"warning: %u replicas of %s share volumes on the same node and "
				"have separate ones on other nodes. For a database, run: jaco "
				"scale %s/%s 1",
				service->replicas, name, deployment, name);
	}
}

static int scale_parse_number(const char *text, struct wire_scale *req, struct jaco_err *err)
{
	uint64_t n;

	if (!jaco_str_to_u64(text, JACO_REPLICAS_MAX, &n))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s is not a valid number of replicas; use 0 to %d", text,
				    JACO_REPLICAS_MAX);
	JACO_SET(req, scale, replicas, (uint32_t)n);
	return 0;
}

/* DEPLOYMENT/SERVICE [N].  Returns 1, the number of requests. */
static int scale_parse_one(struct cli *cli, struct wire_scale *req, struct jaco_err *err)
{
	req->reset = cli_opt(cli, "reset") != NULL;
	if (need_service(cli, &req->deployment, &req->service, err) < 0)
		return jaco_err_pass(err);
	if (req->reset)
		return 1;
	if (!cli_arg(cli, 1))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"give the number of replicas, or --reset to use the manifest's");
	return scale_parse_number(cli_arg(cli, 1), req, err) < 0 ? jaco_err_pass(err) : 1;
}

/* DEPLOYMENT SERVICE=N ...  Returns the number of requests.  In a project with a service of its own
 * name, "app" has become "app/app". */
static int scale_parse_pairs(struct cli *cli, struct wire_scale *reqs, struct jaco_err *err)
{
	const char *deployment, *service;
	bool is_valid;

	if (cli_split_ref(cli, cli_arg(cli, 0), &deployment, &service, err) < 0)
		return jaco_err_pass(err);
	is_valid = !cli_opt(cli, "reset") && !strchr(deployment, '=') &&
		   (!service || jaco_str_eq(service, deployment));
	for (size_t i = 1; i < cli->n_args; i++) {
		const char *word = cli->args[i];
		size_t n = strcspn(word, "=");

		if (!is_valid || n == 0 || !word[n])
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "write DEPLOYMENT SERVICE=N ..., or DEPLOYMENT/SERVICE "
					    "with N or --reset");
		reqs[i - 1].deployment = deployment;
		reqs[i - 1].service = jaco_arena_strndup(&cli->arena, word, n);
		if (scale_parse_number(word + n + 1, &reqs[i - 1], err) < 0)
			return jaco_err_pass(err);
	}
	return (int)cli->n_args - 1;
}

int operate_scale(struct cli *cli, struct jaco_err *err)
{
	struct wire_scale *reqs = jaco_arena_alloc_n(&cli->arena, cli->n_args, sizeof(*reqs));
	bool has_pairs = cli->n_args > 2 || (cli->n_args == 2 && strchr(cli->args[1], '='));
	int n = has_pairs ? scale_parse_pairs(cli, reqs, err) : scale_parse_one(cli, reqs, err);
	struct wire_changed got = {.revision = 0};
	int64_t ms;

	if (n < 0 || wait_asked(cli, &ms, err) < 0)
		return jaco_err_pass(err);
	for (const struct wire_scale *req = reqs; req < reqs + n; req++) {
		if (cli_call(cli, &wire_raftd_deploy_scale, req, &got, err) < 0)
			return jaco_err_pass(err);
		if (req->reset)
			out_say(cli, "%s/%s returns to the number in its manifest", req->deployment,
				req->service);
		else
			out_say(cli, "%s/%s scaled to %u", req->deployment, req->service,
				req->replicas);
		if (got.effect)
			out_say(cli, "%s", got.effect);
		say_shared_data(cli, req->deployment, req->service);
	}
	for (const struct wire_scale *req = reqs; req < reqs + n; req++)
		if (wait_converged(cli, req->deployment, req->service, ms, err) < 0)
			return jaco_err_pass(err);
	(void)out_message(cli, &wire_changed_desc, &got);
	return 0;
}

int operate_restart(struct cli *cli, struct jaco_err *err)
{
	struct wire_deployment_ref req = {0};
	struct wire_changed got;
	int64_t ms;

	if (wait_asked(cli, &ms, err) < 0 ||
	    cli_split_ref(cli, cli_arg(cli, 0), &req.deployment, &req.service, err) < 0 ||
	    cli_call(cli, &wire_raftd_deploy_restart, &req, &got, err) < 0)
		return -(int)err->code;
	out_say(cli, "%s restarting", cli_arg(cli, 0));
	if (ms < 0 && !cli_opt(cli, "no-wait"))
		set_aside_announce(cli, req.deployment);
	wait_say_skipped(cli, req.deployment, ms);
	if (ms >= 0 && restart_wait(cli, &req, got.revision, ms, err) < 0)
		return -(int)err->code;
	(void)out_message(cli, &wire_changed_desc, &got);
	return 0;
}

int operate_schedule(struct cli *cli, struct jaco_err *err)
{
	bool is_on = jaco_str_eq(cli->command->words, "job enable");
	struct wire_deployment_ref req = {0};
	struct wire_changed got;

	if (cli_split_ref(cli, cli_arg(cli, 0), &req.deployment, &req.service, err) < 0 ||
	    (is_on ? cli_call(cli, &wire_raftd_job_enable, &req, &got, err)
		   : cli_call(cli, &wire_raftd_job_disable, &req, &got, err)) < 0)
		return jaco_err_pass(err);
	out_say(cli, "%s%s %s %s", req.service ? "" : "the jobs of ", cli_arg(cli, 0),
		req.service ? "runs" : "run",
		is_on ? "on schedule" : "only with jaco run; a run in progress finishes");
	(void)out_message(cli, &wire_changed_desc, &got);
	return 0;
}

int operate_stop(struct cli *cli, struct jaco_err *err)
{
	struct wire_deployment_ref req = {0};
	struct wire_changed got;
	int64_t ms;

	if (wait_asked(cli, &ms, err) < 0 ||
	    cli_split_ref(cli, cli_arg(cli, 0), &req.deployment, &req.service, err) < 0)
		return jaco_err_pass(err);
	if (!req.service) /* deployd refuses to stop one service */
		users_warn(cli, req.deployment);
	if (cli_call(cli, &wire_raftd_deploy_stop, &req, &got, err) < 0 ||
	    (ms >= 0 && gone_wait(cli, req.deployment, ms, NULL, err) < 0))
		return -(int)err->code;
	out_say(cli, "%s %s; to start it again, run: jaco start %s", req.deployment,
		ms >= 0 ? "stopped" : "is stopping", req.deployment);
	(void)out_message(cli, &wire_changed_desc, &got);
	return 0;
}

int operate_start(struct cli *cli, struct jaco_err *err)
{
	struct wire_deployment_ref req = {0};
	struct wire_changed got;
	int64_t ms;

	if (wait_asked(cli, &ms, err) < 0 ||
	    cli_split_ref(cli, cli_arg(cli, 0), &req.deployment, &req.service, err) < 0)
		return -(int)err->code;
	if (cli_opt(cli, "empty")) {
		if (missing_start_empty(cli, req.deployment, req.service, err) < 0)
			return -(int)err->code;
		req.service = NULL;
	}
	if (cli_call(cli, &wire_raftd_deploy_start, &req, &got, err) < 0)
		return -(int)err->code;
	out_say(cli, "%s starting", req.deployment);
	if (wait_converged(cli, req.deployment, NULL, ms, err) < 0)
		return -(int)err->code;
	(void)out_message(cli, &wire_changed_desc, &got);
	return 0;
}

struct removal {
	struct cli *cli;
	struct wire_volume_query req;
};

/* Much data takes an engine longer than one call lasts; to ask again does no harm. */
static int operate_try_removal(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	const struct removal *removal = ctx;
	struct wire_nothing got;
	int rc = cli_call(removal->cli, &wire_runtimed_volumes_remove, &removal->req, &got, err);

	return rc >= 0 ? 1 : rc == -JACO_TIMEOUT ? 0 : rc;
}

static int remove_volumes(struct cli *cli, const char *deployment, struct jaco_err *err)
{
	jaco_auto(await) struct await await = {.cli = cli, .is_polling = true};
	struct removal removal = {.cli = cli, .req.deployment = deployment};
	int rc = await_until(&await, CLI_WAIT_MS, operate_try_removal, &removal, err);

	return rc ? rc : jaco_err_set(err, JACO_TIMEOUT, "the removal has not finished yet");
}

int operate_remove_data(struct cli *cli, const char *deployment, bool is_known,
			struct jaco_err *err)
{
	if (gone_wait(cli, deployment, CLI_WAIT_MS, remove_volumes, err) < 0 ||
	    remove_volumes(cli, deployment, err) < 0)
		return jaco_err_wrap(
			err,
			err->code == JACO_CONFLICT
				? "%s was deleted, except for volumes that are in use"
				: "some volumes may remain; run jaco delete %s --volumes again",
			deployment);
	out_say(cli,
		is_known ? "%s: volumes removed"
			 : "there is no deployment %s; no volume of it is left",
		deployment);
	return 0;
}

/* A pipeline deletes "shop-$BRANCH".  Only a preview is found like this, so that a mistaken
 * "shop/web" never deletes the deployment shop-web. */
static const char *operate_resolve_preview(struct cli *cli, const char *given)
{
	char name[JACO_DEPLOYMENT_MAX + 1];
	struct wire_deployment record;

	jaco_name_derive_deployment(given, name);
	if (!*name || jaco_str_eq(name, given) || !revision_current(cli, name, true, &record) ||
	    !record.preview_of ||
	    !jaco_str_starts(given, jaco_arena_printf(&cli->arena, "%s-", record.preview_of)))
		return given;
	return record.name;
}

/* With --volumes a deployment that is gone already still has its data to give. */
int operate_delete(struct cli *cli, struct jaco_err *err)
{
	struct wire_delete req = {.deployment = operate_resolve_preview(cli, cli_arg(cli, 0)),
				  .volumes = cli_opt(cli, "volumes") != NULL};
	const char *question = jaco_arena_printf(&cli->arena, "delete %s%s?", req.deployment,
						 req.volumes ? " and the data in its volumes" : "");
	struct wire_changed got;
	int rc;

	users_warn(cli, req.deployment);
	if (req.volumes)
		spans_warn_unsaved(cli, req.deployment);
	rc = cli_confirm(cli, question, "yes", err);
	if (rc <= 0)
		return rc < 0 ? rc : 1;
	rc = cli_call(cli, &wire_raftd_deploy_delete, &req, &got, err);
	if (rc < 0 && (!req.volumes || err->code != JACO_DEPLOYMENT_NOT_FOUND))
		return rc;
	if (rc < 0)
		got = (struct wire_changed){.revision = 0};
	else
		out_say(cli, "%s deleted", req.deployment);
	if (req.volumes)
		rc = operate_remove_data(cli, req.deployment, rc >= 0, err);
	else if (cli_opt(cli, "wait"))
		rc = gone_wait(cli, req.deployment, CLI_WAIT_MS, NULL, err);
	if (rc < 0)
		return rc;
	(void)out_message(cli, &wire_changed_desc, &got);
	return 0;
}
