/* SPDX-License-Identifier: Apache-2.0
 *
 * env_set.c - jaco env set and unset: change variables in the cluster, and release the result. */
#include <string.h>
#include <unistd.h>

#include "cli/command/ask.h"
#include "cli/commands.h"
#include "cli/deploy/manifest.h"
#include "cli/deploy/plan.h"
#include "cli/deploy/provenance.h"
#include "cli/deploy/pushed.h"
#include "cli/deploy/release.h"
#include "cli/deploy/warnings.h"
#include "cli/follow/revision.h"
#include "cli/follow/traffic.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/variables/dotenv.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/variables.h"

#define NAMES_MAX 500 /* of env_set.set */

/* --- the values --- */

/* The first argument is DEPLOYMENT[/SERVICE]. */
static const char *env_get_deployment(struct cli *cli)
{
	return jaco_arena_strndup(&cli->arena, cli_arg(cli, 0), strcspn(cli_arg(cli, 0), "/"));
}

/* The name in the cluster: SERVICE/NAME, if the command names a service. */
static const char *env_qualify(struct cli *cli, const char *name)
{
	const char *slash = strchr(cli_arg(cli, 0), '/');

	return slash ? jaco_arena_printf(&cli->arena, "%s/%s", slash + 1, name) : name;
}

static int env_add(struct cli *cli, struct wire_env_set *req, const char *name, const char *value,
		   struct jaco_err *err)
{
	name = env_qualify(cli, name);
	if (jaco_variables_check(name, value, err) < 0)
		return jaco_err_pass(err);
	if (wire_dict_get(&req->set, name))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is named twice", name);
	if (req->set.n == NAMES_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "at most %d variables can be set",
				    NAMES_MAX);
	wire_dict_add(&req->set, name, value, &cli->arena);
	return 0;
}

/* PASSWORD=pa$word would lose its end, so a variable that the file does not set is an error. */
static int env_read_file(struct cli *cli, const char *path, struct wire_env_set *req,
			 struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(JACO_DOCUMENT_MAX);
	jaco_auto(jaco_vars) struct jaco_vars vars = JACO_VARS_INIT(&cli->arena);
	jaco_auto(jaco_vars) struct jaco_vars warned = JACO_VARS_INIT(&cli->arena);
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_pairs pairs;

	if (ask_value(path, &text, err) < 0)
		return jaco_err_pass(err);
	if (text.overflow)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "%s is too large", path);
	if (pushed_checkout(cli)) { /* the hook hands over the file of an earlier version */
		req->pushed = (struct wire_bin){jaco_arena_memdup(&cli->arena, text.data, text.n),
						text.n};
		return 0;
	}
	if (jaco_dotenv_read(&(struct jaco_document){path, text.data, text.n}, &vars, &warned,
			     &findings, err) < 0)
		return jaco_err_pass(err);
	if (findings.n > 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s:%u: the file does not set the variable after a $. For a "
				    "literal $, write $$, or quote the value with '",
				    path, findings.items[0].pos.line);
	pairs = jaco_vars_list(&vars, &cli->arena);
	for (size_t i = 0; i < pairs.n; i++)
		if (env_add(cli, req, pairs.items[i].key, pairs.items[i].value, err) < 0)
			return jaco_err_pass(err);
	return 0;
}

/* The newline of echo is dropped, but not that of a text with several lines, such as a key. */
static int env_read_value(struct cli *cli, const char *name, struct wire_env_set *req,
			  struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(JACO_DOCUMENT_MAX);
	size_t n;

	if (jaco_variables_check(name, NULL, err) < 0 || ask_value(NULL, &text, err) < 0)
		return jaco_err_pass(err);
	if (text.overflow || strlen(jaco_buf_str(&text)) != text.n)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the value of %s is too large, or no text", name);
	n = strcspn(text.data, "\r\n");
	if (!jaco_str_eq(text.data + n, "\n") && !jaco_str_eq(text.data + n, "\r\n"))
		n = text.n;
	return env_add(cli, req, name, jaco_arena_strndup(&cli->arena, text.data, n), err);
}

static int env_read_names(struct cli *cli, struct wire_env_set *req, struct jaco_err *err)
{
	if (!jaco_str_to_u64(cli_opt(cli, "from"), INT64_MAX, &req->from) || req->from == 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--from %s is not a revision",
				    cli_opt(cli, "from"));
	for (size_t i = 1; i < cli->n_args && !strchr(cli->args[i], '='); i++)
		*JACO_ARENA_APPEND(&cli->arena, req->restore.v, req->restore.n) =
			env_qualify(cli, cli->args[i]);
	if (req->restore.n == 0 || req->restore.n < cli->n_args - 1 || req->restore.n > NAMES_MAX ||
	    cli_opt(cli, "env-file"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "with --from, name up to %d variables without their values",
				    NAMES_MAX);
	return 0;
}

static int env_read_values(struct cli *cli, struct wire_env_set *req, struct jaco_err *err)
{
	const char *path = cli_opt(cli, "env-file");

	if (cli_opt(cli, "from"))
		return env_read_names(cli, req, err);
	if (cli->n_args == 2 && !path && !strchr(cli->args[1], '='))
		return env_read_value(cli, cli->args[1], req, err);
	if (cli->n_args == 1 && !path && isatty(STDIN_FILENO))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "add NAME=VALUE, or --env-file FILE");
	if ((path || cli->n_args == 1) && env_read_file(cli, path ? path : "-", req, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 1; i < cli->n_args; i++) {
		const char *word = cli->args[i];
		size_t n = strcspn(word, "=");

		if (!word[n]) /* it may be a value */
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "argument %zu is not NAME=VALUE", i + 1);
		if (env_add(cli, req, jaco_arena_strndup(&cli->arena, word, n), word + n + 1, err) <
		    0)
			return jaco_err_pass(err);
	}
	return 0;
}

/* --- what follows from them --- */

static int env_fetch(struct cli *cli, const char *deployment, struct wire_variables *out,
		     struct jaco_err *err)
{
	return cli_call(cli, &wire_raftd_env_get,
			&(struct wire_deployment_ref){.deployment = deployment}, out, err);
}

/* Those that were set come first. */
static const struct wire_variable *env_find(const struct wire_variables *all, const char *name)
{
	return JACO_FIND(all->list.v, all->list.n, .name, name);
}

static bool env_is_set(const struct wire_variables *all, const char *name)
{
	return env_find(all, name) && env_find(all, name)->origin == JACO_ORIGIN_SET;
}

/* The only service that no other one depends on is the application. */
static const char *env_guess_service(struct cli *cli)
{
	struct wire_deployment record;
	const char *found = NULL;
	size_t n = 0;

	if (!revision_current(cli, env_get_deployment(cli), true, &record))
		return "SERVICE";
	for (size_t i = 0; i < record.services.n; i++) {
		const struct wire_service *one = &record.services.v[i];
		bool is_application = !one->job && !one->one_shot;

		for (size_t k = 0; k < record.services.n; k++) {
			const struct wire_service *other = &record.services.v[k];

			is_application &=
				other->job || !JACO_FIND(other->depends_on.v, other->depends_on.n,
							 .service, one->name);
		}
		found = is_application ? one->name : found;
		n += is_application;
	}
	return n == 1 ? found : "SERVICE";
}

/* A plain jaco apply would deploy the original of a copy, or give the copy the values of .env. */
static const char *env_name_apply(struct cli *cli, const struct wire_variables *now)
{
	const char *name = env_get_deployment(cli), *text = "jaco apply";
	struct wire_strs files = {.n = 0};
	struct wire_deployment record;

	if (!revision_current(cli, name, true, &record) || (!record.original && !record.preview_of))
		return text;
	if (record.preview_of)
		text = jaco_arena_printf(
			&cli->arena, "%s --preview %s", text,
			name + JACO_MIN(strlen(record.preview_of) + 1, strlen(name)));
	if (record.original)
		text = jaco_arena_printf(&cli->arena, "%s --name %s", text,
					 record.preview_of ? record.preview_of : name);
	for (size_t i = 0; i < now->list.n; i++)
		if (now->list.v[i].file && !now->list.v[i].passed &&
		    !jaco_str_eq(now->list.v[i].file, ".env"))
			wire_strs_add(&files, now->list.v[i].file, &cli->arena);
	for (size_t i = 0; i < files.n; i++)
		text = jaco_arena_printf(&cli->arena, "%s --env-file %s", text,
					 jaco_variables_name_file(files.v[i]));
	return text;
}

static void env_explain_one(struct cli *cli, const struct wire_variables *before,
			    const struct wire_variables *now, const char *name, bool is_set)
{
	const struct wire_variable *one = env_find(now, name), *old = env_find(before, name);

	if (wire_strs_has(&now->built, name))
		out_say(cli, "%s is used in a build. To build with it, run: %s --build", name,
			env_name_apply(cli, now));
	else if (wire_strs_has(&now->applied, name))
		out_say(cli,
			"%s is used where the project's files are needed, such as in a mount or a "
			"domain. To change it there, run: %s",
			name, env_name_apply(cli, now));
	else if (is_set && one && one->users.n == 0 && now->complete)
		out_say(cli,
			"nothing uses %s. To pass it to a service, run: jaco env set %s/%s "
			"%s=VALUE",
			name, env_get_deployment(cli), env_guess_service(cli), name);
	if (!is_set && one)
		out_say(cli, "%s has the value from %s again", name,
			one->file ? one->file : "the last apply");
	else if (!is_set && old && old->users.n > 0 && !strchr(name, '/'))
		out_say(cli, "%s has no value now", name);
}

static void env_explain(struct cli *cli, const struct wire_env_set *req,
			const struct wire_variables *before)
{
	struct wire_variables now;

	if (env_fetch(cli, req->deployment, &now, NULL) < 0)
		return;
	for (size_t i = 0; i < req->set.n; i++)
		env_explain_one(cli, before, &now, req->set.v[i].key, true);
	for (size_t i = 0; i < req->unset.n; i++)
		env_explain_one(cli, before, &now, req->unset.v[i], false);
	if (!now.complete)
		out_say(cli,
			"an older version or a script has applied %s, so not all uses of its "
			"variables are known. Run jaco apply once in the project",
			req->deployment);
}

/* A variable that no longer has the value of @req, or with --from that of @after; or NULL. */
static const char *env_find_lost(struct cli *cli, const struct wire_env_set *req,
				 const struct wire_variables *after)
{
	struct wire_variables now;

	if (env_fetch(cli, req->deployment, &now, NULL) < 0)
		return NULL;
	for (size_t i = 0; i < req->set.n; i++)
		if (!env_is_set(&now, req->set.v[i].key) ||
		    !jaco_str_eq(env_find(&now, req->set.v[i].key)->value, req->set.v[i].value))
			return req->set.v[i].key;
	for (size_t i = 0; i < req->unset.n; i++)
		if (env_is_set(&now, req->unset.v[i]))
			return req->unset.v[i];
	for (size_t i = 0; i < req->restore.n; i++) {
		const struct wire_variable *then = env_find(after, req->restore.v[i]);
		const struct wire_variable *one = env_find(&now, req->restore.v[i]);

		if (!jaco_str_eq(then ? then->value : NULL, one ? one->value : NULL))
			return req->restore.v[i];
	}
	return NULL;
}

/* The failure may be that of another command, whose revision had these values too.  The automatic
 * rollback then tries them alone.  Returns true if its last revision serves. */
static bool env_follow_retries(struct cli *cli, const struct wire_applied *got, int64_t wait_ms)
{
	struct wire_applied next = {.deployment = got->deployment, .revision = got->revision};
	struct wire_deployment record;
	bool serves = false;

	while (!serves && revision_current(cli, got->deployment, true, &record) &&
	       record.revision > next.revision && record.undoes &&
	       (record.retries || next.revision > got->revision || record.undoes > got->revision)) {
		next.revision = record.revision;
		serves = wait_applied(cli, &next, wait_ms, &JACO_ERR_INIT) >= 0;
	}
	return serves;
}

/* The command succeeds if the deployment serves with its values, in whichever revision. */
static int env_wait(struct cli *cli, const struct wire_env_set *req, const struct wire_applied *got,
		    int64_t wait_ms, struct jaco_err *err)
{
	struct wire_variables after = {.has = 0};
	const char *lost;
	bool serves;

	if (wait_ms < 0)
		return 0;
	if (req->restore.n > 0 && env_fetch(cli, req->deployment, &after, err) < 0)
		return jaco_err_pass(err);
	serves = wait_applied(cli, got, wait_ms, err) >= 0 || env_follow_retries(cli, got, wait_ms);
	lost = env_find_lost(cli, req, &after);
	if (serves && !lost) {
		jaco_err_clear(err);
		return 0;
	}
	if (err->code == JACO_OK)
		return jaco_err_set(err, JACO_CONFLICT,
				    "another command has changed %s again. To see who ran it, run: "
				    "jaco history %s",
				    lost, req->deployment);
	return lost ? jaco_err_wrap(err, "the variables keep their earlier values")
		    : jaco_err_pass(err);
}

/* --- the release --- */

/* A database does not take a new name from its variables. */
static int env_confirm(struct cli *cli, struct wire_env_set req, struct jaco_err *err)
{
	struct wire_applied got;
	int rc;

	req.dry_run = true;
	if (cli_call(cli, &wire_raftd_env_set, &req, &got, err) < 0)
		return jaco_err_pass(err);
	if (warnings_has_refusal(&got) || warnings_print_databases(cli, &got) == 0)
		return 0;
	rc = cli_confirm(cli, "Clients with the new values fail until that is done. Continue?",
			 "yes", err);
	return rc == 0 ? jaco_err_set(err, JACO_VALIDATION_FAILED, "nothing was changed")
		       : JACO_MIN(rc, 0);
}

/* Returns whether there is a rollout to wait for. */
static bool env_print_result(struct cli *cli, const struct wire_env_set *req,
			     const struct wire_applied *got, const struct wire_variables *before)
{
	struct wire_deployment record;
	bool exists = got->revision && revision_current(cli, got->deployment, true, &record);

	plan_print(cli, got);
	if (!exists) {
		out_say(cli, "there is no deployment %s yet; its first apply gets the variables",
			got->deployment);
		return false;
	}
	env_explain(cli, req, before);
	if (got->same)
		out_say(cli, "%s: saved; no container changes", got->deployment);
	else
		out_say(cli, "%s: revision %llu applied%s", got->deployment,
			(unsigned long long)got->revision,
			record.stopped ? "; it takes effect with jaco start" : "");
	return !got->same && !record.stopped;
}

static int env_release(struct cli *cli, struct wire_env_set *req,
		       const struct wire_variables *before, int64_t wait_ms, struct jaco_err *err)
{
	struct traffic traffic = {.is_wanted = wait_ms >= 0};
	struct wire_applied got;
	int rc;

	req->provenance = provenance_find_login(cli);
	req->confirmed = cli_opt(cli, "yes") != NULL;
	if (env_confirm(cli, *req, err) < 0)
		return jaco_err_pass(err);
	if (traffic.is_wanted)
		traffic_begin(cli, &traffic, req->deployment);
	rc = cli_call(cli, &wire_raftd_env_set, req, &got, err);
	if (rc < 0 || !env_print_result(cli, req, &got, before)) {
		traffic_fini(&traffic);
		if (rc >= 0)
			(void)out_message(cli, &wire_applied_desc, &got);
		return JACO_MIN(rc, 0);
	}
	return release_conclude(cli, &got, env_wait(cli, req, &got, wait_ms, err), wait_ms,
				&traffic);
}

/* A new deployment may get its values first.  But a key that is replaced in "shpo" stays in use. */
static int env_refuse_typo(struct cli *cli, const char *name, struct jaco_err *err)
{
	static const char *const prefixes[] = {"/deployment/", NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const char *meant;
	const char **names = NULL;
	size_t n = 0;

	if (cli_opt(cli, "yes") || pushed_checkout(cli) ||
	    revision_find(cli, name, true, NULL, NULL) != 0 ||
	    cli_view(cli, &view, prefixes, NULL) < 0)
		return 0;
	JACO_VIEW_FOREACH_RECORD(&view, "/deployment/", wire_deployment, one)
		*JACO_ARENA_APPEND(&cli->arena, names, n) = one->name;
	*JACO_ARENA_APPEND(&cli->arena, names, n) = NULL;
	meant = jaco_str_nearest(name, names);
	if (!meant)
		return 0;
	return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND,
			    "there is no deployment %s; did you mean %s? For a new one, add --yes",
			    name, meant);
}

int env_set(struct cli *cli, struct jaco_err *err)
{
	struct wire_env_set req = {.deployment = env_get_deployment(cli)};
	struct wire_variables before;
	int64_t wait_ms;

	if (strchr(cli_arg(cli, 0), '=')) /* do not show it */
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"name the deployment first: jaco env set DEPLOYMENT NAME=VALUE");
	if (wait_asked(cli, &wait_ms, err) < 0 ||
	    jaco_name_check_deployment(req.deployment, err) < 0 ||
	    env_refuse_typo(cli, req.deployment, err) < 0 || env_read_values(cli, &req, err) < 0 ||
	    env_fetch(cli, req.deployment, &before, err) < 0)
		return jaco_err_pass(err);
	return env_release(cli, &req, &before, wait_ms, err);
}

int env_unset(struct cli *cli, struct jaco_err *err)
{
	struct wire_env_set req = {.deployment = env_get_deployment(cli)};
	struct wire_variables before;
	int64_t wait_ms;

	if (wait_asked(cli, &wait_ms, err) < 0 || env_fetch(cli, req.deployment, &before, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 1; i < cli->n_args; i++) {
		const char *name = env_qualify(cli, jaco_arena_strndup(&cli->arena, cli->args[i],
								       strcspn(cli->args[i], "=")));
		const struct wire_variable *one = env_find(&before, name);

		if (jaco_variables_check(name, NULL, err) < 0)
			return jaco_err_pass(err);
		if (!env_is_set(&before, name))
			out_say(cli, "%s was not set with jaco env set%s%s", name,
				one && one->file ? "; it is from " : "",
				one && one->file ? one->file : "");
		else
			wire_strs_add(&req.unset, name, &cli->arena);
	}
	if (req.unset.n == 0 && before.list.n == 0 &&
	    !revision_current(cli, req.deployment, true, NULL))
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    req.deployment);
	return req.unset.n ? env_release(cli, &req, &before, wait_ms, err) : 0;
}
