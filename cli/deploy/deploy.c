/* SPDX-License-Identifier: Apache-2.0
 *
 * deploy.c - jaco apply and diff.
 *
 * The client reads the files, interpolates and folds; the server gets bytes. */
#include <stdlib.h>

#include "cli/command/ask.h"
#include "cli/command/deployment_view.h"
#include "cli/deploy/plan.h"
#include "cli/deploy/prepare.h"
#include "cli/deploy/provenance.h"
#include "cli/deploy/questions.h"
#include "cli/deploy/release.h"
#include "cli/deploy/variables.h"
#include "cli/deploy/warnings.h"
#include "cli/image/recovery_file.h"
#include "cli/commands.h"
#include "cli/deploy/deploy.h"
#include "cli/backup/advise.h"
#include "cli/backup/missing.h"
#include "cli/deploy/left.h"
#include "cli/deploy/mounted.h"
#include "cli/terminal/out.h"
#include "cli/deploy/pushed.h"
#include "cli/deploy/upgrade.h"
#include "cli/volume/operation.h"
#include "cli/volume/protection.h"
#include "cli/follow/revision.h"
#include "cli/follow/traffic.h"
#include "cli/follow/wait.h"
#include "libjaco/model/recipe/initial.h"

#define EXIT_CHANGES 10

/* Warn before anything changes, and let a user at a terminal stop.  The apply itself reports
 * any error, and refuses what needs an answer. */
static int deploy_confirm(struct cli *cli, struct wire_apply *real,
			  const struct jaco_manifest *manifest, struct jaco_err *err)
{
	struct wire_apply req = *real;
	struct wire_deployment current;
	bool may_ask = ask_is_possible(cli);
	bool may_remove = may_ask && revision_current(cli, manifest->deployment, true, &current);
	bool needs_plan = may_remove;
	const char *warning;
	struct wire_applied got;
	int rc;

	for (size_t i = 0; i < manifest->n_services; i++)
		needs_plan |= jaco_initial_applies(&manifest->services[i]);
	req.dry_run = true;
	if (!needs_plan || cli_call(cli, &wire_raftd_deploy_apply, &req, &got, NULL) < 0 ||
	    warnings_has_refusal(&got))
		return 0;
	warning = may_remove ? plan_describe_removal(&got, &current, &cli->arena) : NULL;
	if (warning)
		plan_print(cli, &got);
	if (warnings_print_databases(cli, &got) > 0 && !warning)
		warning = "Clients with the new values fail until that is done.";
	if (may_ask && variables_warn_undone(cli, &got) > 0)
		warning = jaco_arena_printf(&cli->arena,
					    "%s%sThis undoes the change of another person.",
					    warning ? warning : "", warning ? " " : "");
	if (!warning)
		return 0;
	rc = cli_confirm(cli, jaco_arena_printf(&cli->arena, "%s Apply now?", warning), "yes", err);
	if (rc == 0 && got.undone.n > 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "not applied. To update an env file, run: jaco env export %s "
				    "--into FILE",
				    got.deployment);
	if (rc == 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "not applied");
	real->confirmed |= rc > 0 && got.undone.n > 0;
	return rc < 0 ? rc : 0;
}

/* With --strict a plan comes first: a warning of the cluster must not come too late. */
static int check_strict(struct cli *cli, struct wire_apply req,
			const struct jaco_resolved *resolved, struct jaco_findings *told,
			struct jaco_err *err)
{
	struct wire_applied got;
	size_t n;

	req.dry_run = true;
	if (cli_call(cli, &wire_raftd_deploy_apply, &req, &got, err) < 0)
		return -(int)err->code;
	warnings_relocate(resolved, &got);
	n = warnings_print_cluster(cli, &got, told);
	(void)warnings_print_databases(cli, &got);
	return n ? jaco_err_set(err, JACO_VALIDATION_FAILED,
				"not applied: --strict and %zu warning%s of the cluster", n,
				OUT_S(n))
		 : 0;
}

/* Send @req.  If it converts a database, show its plan and ask first. */
static int deploy_send(struct cli *cli, struct wire_apply req, struct wire_applied *out,
		       struct jaco_err *err)
{
	int rc = cli_call(cli, &wire_raftd_deploy_apply, &req, out, err);

	if (rc >= 0 || !upgrade_is_question(err))
		return rc;
	jaco_err_clear(err);
	req.dry_run = true;
	if (cli_call(cli, &wire_raftd_deploy_apply, &req, out, err) < 0)
		return jaco_err_pass(err);
	plan_print(cli, out);
	if (upgrade_confirm(cli, out, err) < 0)
		return jaco_err_pass(err);
	req.dry_run = false;
	req.upgrade = true;
	req.plan = out->plan;
	return cli_call(cli, &wire_raftd_deploy_apply, &req, out, err);
}

static void deploy_set_files(struct cli *cli, const struct jaco_resolved *resolved,
			     struct wire_apply *req)
{
	/* the dashboard applies stored files, which have lost their own name */
	if (resolved->original || !getenv("JACO_NO_FILES"))
		JACO_SET(req, apply, renamed, resolved->original != NULL);
	req->original = resolved->original;
	req->pushed = pushed_checkout(cli) != NULL;
	req->committed = pushed_find_committed(cli);
	req->jaco = (struct wire_bin){resolved->jaco.data, resolved->jaco.n};
	req->compose = (struct wire_bin){resolved->compose.data, resolved->compose.n};
	req->variables = variables_gather(cli, resolved,
					  getenv("JACO_NO_FILES") && !cli_opt(cli, "env-file"));
	req->sources.v = NULL;
	req->sources.n = 0;
	mounted_list_sources(cli, resolved, req);
}

static void deploy_announce_pull(struct cli *cli, const struct wire_apply *req,
				 const struct jaco_manifest *manifest)
{
	cli->is_pulling = req->pull;
	for (size_t i = 0; i < manifest->n_services; i++)
		cli->is_pulling |= manifest->services[i].pull_policy == JACO_PULL_ALWAYS;
	if (cli->is_pulling)
		out_say(cli, "%s: pulling images", manifest->deployment);
}

/* A directory that was adopted before a deletion has another path, so the files are read again. */
static int deploy_recall_data(struct cli *cli, struct manifest_request *files, bool dry_run,
			      struct jaco_findings *findings, struct jaco_resolved *resolved,
			      struct jaco_err *err)
{
	int rc = left_recall(cli, files, resolved->manifest, err);

	if (rc <= 0)
		return rc;
	return prepare_files(cli, files, dry_run, findings, resolved, err);
}

/* Get the questions with a dry run, and answer them.  A directory that takes its data along has
 * another path, so the files are read again. */
static int deploy_answer(struct cli *cli, struct deploy_request *request,
			 struct jaco_findings *findings, struct jaco_resolved *resolved,
			 struct wire_apply *req, struct jaco_err *err)
{
	struct wire_apply trial = *req;
	struct wire_applied plan;
	int rc;

	trial.dry_run = true;
	trial.pull = false;
	trial.plan = NULL;
	if (cli_call(cli, &wire_raftd_deploy_apply, &trial, &plan, err) < 0)
		return jaco_err_pass(err);
	rc = questions_answer(cli, request, resolved->manifest, plan, req, err);
	if (rc <= 0)
		return rc;
	if (prepare_files(cli, &request->files, req->dry_run, findings, resolved, err) < 0)
		return jaco_err_pass(err);
	deploy_set_files(cli, resolved, req);
	return 0;
}

/* If nobody can answer, the request itself finds out whether there is a question. */
static bool deploy_answers_first(struct cli *cli, const struct deploy_request *request,
				 const struct jaco_manifest *manifest, bool dry_run)
{
	bool may_answer = request->adopt.is_accepted || (!dry_run && cli->is_tty);

	return may_answer && !request->adopt.is_declined &&
	       mounted_deployed(cli, manifest->deployment);
}

/* @traffic is measured from when the files are sent; NULL: only plan. */
static int apply(struct cli *cli, struct deploy_request *request, struct traffic *traffic,
		 struct wire_applied *out, struct jaco_resolved *out_files, struct jaco_err *err)
{
	bool dry_run = !traffic;
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_findings known = findings;
	struct jaco_resolved resolved;
	struct adoption adoption;
	struct wire_apply req = {.message = request->message,
				 .dry_run = dry_run,
				 .asks = true,
				 .confirmed = cli_opt(cli, "yes") != NULL,
				 .plan = request->plan,
				 .pull = request->is_pull,
				 .hostnames = request->hostnames,
				 .networks = request->networks};
	int rc;

	request->files.is_for_cluster = true;
	rc = prepare_files(cli, &request->files, dry_run, &findings, &resolved, err);
	if (rc < 0)
		return manifest_refuse(cli, &findings, dry_run ? "not valid" : "not applied", err);
	if (deploy_recall_data(cli, &request->files, dry_run, &findings, &resolved, err) < 0)
		return jaco_err_pass(err);
	recovery_file_warn_beside(cli, request->files.path);
	if (resolved.env)
		out_say(cli, "%s", resolved.env);
	variables_print_sources(cli, &resolved, cli_opt(cli, "env-file") != NULL);
	deploy_set_files(cli, &resolved, &req);
	req.provenance =
		dry_run ? provenance_find_login(cli) : provenance_find(cli, &request->files);
	deploy_announce_pull(cli, &req, resolved.manifest);
	if (mounted_check_deployed(cli, resolved.manifest, !dry_run, err) < 0 ||
	    pushed_check_nodes(cli, resolved.manifest, err) < 0 ||
	    adopt_offer(cli, resolved.manifest, &req, request->adopt, &adoption, err) < 0)
		return -(int)err->code;
	req.no_adopt = request->adopt.is_declined;
	adopt_add_anonymous(cli, &request->anonymous, &req);
	rc = deploy_answers_first(cli, request, resolved.manifest, dry_run)
		     ? deploy_answer(cli, request, &findings, &resolved, &req, err)
		     : 0;
	if (rc == 0)
		adopt_print_leftovers(cli, resolved.manifest, &adoption, &req);
	*out_files = resolved;
	adopt_add_directories(cli, resolved.manifest, &adoption, &req);
	if (rc == 0 && request->files.is_strict)
		rc = check_strict(cli, req, &resolved, &findings, err);
	if (rc == 0 && !dry_run)
		rc = deploy_confirm(cli, &req, resolved.manifest, err);
	if (rc == 0 && !dry_run)
		rc = adopt_stop_users(cli, &adoption, &req, err);
	if (findings.n)
		known = mounted_deployed_warnings(cli, resolved.manifest->deployment);
	if (rc == 0 && traffic && traffic->is_wanted)
		traffic_begin(cli, traffic, resolved.manifest->deployment);
	if (rc == 0)
		rc = deploy_send(cli, req, out, err);
	if (rc < 0 && jaco_err_get_detail(err, JACO_DETAIL_QUESTION)) {
		jaco_err_clear(err);
		rc = deploy_answer(cli, request, &findings, &resolved, &req, err);
		*out_files = resolved;
		if (rc == 0)
			rc = deploy_send(cli, req, out, err);
	}
	if (rc >= 0)
		questions_warn(cli, resolved.manifest, *out);
	warnings_print_new(cli, &findings,
			   rc >= 0 && (out->same || request->is_plan_shown) ? &findings : &known);
	if (rc < 0) {
		manifest_relocate(&resolved, err);
		if (resolved.original && err->code == JACO_ROUTE_CONFLICT)
			jaco_err_detail(err, "hint",
					"write domain: \"${DOMAIN}\" in jaco.yaml, and set DOMAIN "
					"in the env file of each deployment");
		return rc;
	}
	if (out->derived.n > 0) { /* the command has left protect: to the cluster */
		struct jaco_manifest *own =
			jaco_arena_memdup(&cli->arena, resolved.manifest, sizeof(*own));

		own->is_protected = true;
		out_files->manifest = own;
	}
	out->derived = (struct wire_bin){.n = 0};
	out->has &= ~(UINT64_C(1) << wire_applied_derived_); /* -o json prints the rest */
	warnings_relocate(&resolved, out);
	if (!request->is_plan_shown)
		(void)warnings_print_cluster(cli, out, &findings);
	if (dry_run)
		(void)warnings_print_databases(cli, out);
	if (dry_run || !ask_is_possible(cli))
		(void)variables_warn_undone(cli, out);
	warnings_merge(out, &findings);
	return rc;
}

int deploy_plan(struct cli *cli, struct deploy_request request, struct jaco_err *err)
{
	struct jaco_resolved files;
	struct wire_applied got;

	int rc = apply(cli, &request, NULL, &got, &files, err);

	if (rc != 0)
		return rc;
	plan_print_files(cli, &got, files.manifest);
	protection_print_plan(cli, &got);
	upgrade_say_plan(cli, &got);
	(void)out_message(cli, &wire_applied_desc, &got);
	out_say(cli, "%s: %s; plan %.12s", got.deployment, plan_describe(&got),
		got.plan ? got.plan : "-");
	plan_print_overrides(cli, &got, files.manifest);
	variables_print_kept(cli, &got, &files);
	if (files.manifest->is_protected)
		(void)advise_storage(cli, files.manifest, &got);
	return got.changed && request.has_exit_code ? EXIT_CHANGES : 0;
}

int deploy_submit(struct cli *cli, struct deploy_request request, struct jaco_err *err)
{
	struct traffic traffic = {.is_wanted = false};
	struct jaco_resolved files;
	struct wire_applied got;
	int rc = request.is_build ? prepare_build(cli, &request.files, err) : 0;

	traffic.is_wanted = request.wait_ms >= 0;
	if (rc == 0)
		rc = apply(cli, &request, &traffic, &got, &files, err);
	if (rc == 0 && got.upgrade)
		rc = upgrade_follow(cli, &got, request.wait_ms, err);
	if (rc != 0) {
		traffic_fini(&traffic);
		return rc;
	}
	if (got.upgrade && request.wait_ms < 0)
		return release_finish(cli, &got, files.manifest, request.wait_ms, &traffic, err);
	if (!got.upgrade && !request.is_plan_shown)
		plan_print_files(cli, &got, files.manifest);
	if (plan_changes_protection(&got) && !request.is_plan_shown)
		protection_print_plan(cli, &got);
	out_say(cli, "%s: revision %llu %s", got.deployment, (unsigned long long)got.revision,
		plan_describe_result(&got));
	plan_print_overrides(cli, &got, files.manifest);
	variables_print_kept(cli, &got, &files);
	if (plan_changes_protection(&got))
		advise_backup(cli, files.manifest, &got);
	if (got.changed && (files.manifest->has_backup || files.manifest->is_protected))
		missing_offer(cli, got.deployment);
	return release_finish(cli, &got, files.manifest, request.wait_ms, &traffic, err);
}

static struct deploy_request deploy_request_parse(struct cli *cli)
{
	return (struct deploy_request){.files = manifest_request_parse(cli),
				       .adopt = {.is_accepted = cli_opt(cli, "adopt") != NULL,
						 .is_declined = cli_opt(cli, "no-adopt") != NULL,
						 .may_stop = cli_opt(cli, "stop-compose") != NULL},
				       .message = cli_opt(cli, "message"),
				       .plan = cli_opt(cli, "plan"),
				       .is_build = cli_opt(cli, "build") != NULL,
				       .is_pull = cli_opt(cli, "pull") != NULL,
				       .has_exit_code = cli_opt(cli, "exit-code") != NULL};
}

int deploy_diff(struct cli *cli, struct jaco_err *err)
{
	return deploy_plan(cli, deploy_request_parse(cli), err);
}

int deploy_apply(struct cli *cli, struct jaco_err *err)
{
	struct deploy_request request = deploy_request_parse(cli);

	if (cli_opt(cli, "cancel"))
		return operation_cancel(cli, JACO_OPERATION_UPGRADE, cli_arg(cli, 0), err);
	/* a bad option is refused before anything has happened */
	if (wait_asked(cli, &request.wait_ms, err) < 0)
		return -(int)err->code;
	if (cli_opt(cli, "dry-run") && cli_opt(cli, "build"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--dry-run and --build cannot be used together");
	if (request.adopt.is_accepted && request.adopt.is_declined)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--adopt and --no-adopt cannot be used together");
	if (cli_opt(cli, "push") && !cli_opt(cli, "build"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--push needs --build");
	if (cli_opt(cli, "dry-run"))
		return deploy_plan(cli, request, err);
	if (cli_opt(cli, "exit-code"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--exit-code needs --dry-run");
	return deploy_submit(cli, request, err);
}
