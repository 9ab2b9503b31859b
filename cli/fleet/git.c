/* SPDX-License-Identifier: Apache-2.0
 *
 * git.c - jaco server git: creates a Git repository on a server, which deploys each push. */
#include "cli/fleet/git.h"

#include <stdio.h>
#include <string.h>

#include "cli/command/deployment_view.h"
#include "cli/command/program.h"
#include "cli/commands.h"
#include "cli/connect/ssh.h"
#include "cli/connect/sudo.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/install.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/manifest/variables/dotenv.h"
#include "libjaco/model/name.h"

#define REPOSITORIES "/var/lib/jaco/git/"

/* Of --env-file. */
struct git_env {
	struct jaco_buf text; /* without data: there is none */
	bool has_replaced;    /* values of jaco env set */
};

/* The server that has the repository, else the first one.  NULL if a server that may have it is
 * unreachable: a second repository would be created and get the variables meant for the first. */
static const char *git_server(const struct fanout_host *members, int n, const char *name,
			      struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT, output = JACO_BUF_INIT;
	const char *unreachable = NULL;

	jaco_buf_printf(&script, "! test -e " REPOSITORIES "%s || echo found", name);
	for (int i = 0; i < n; i++) {
		if (ssh_run(members[i].host, jaco_buf_str(&script), -1, &output, err) < 0)
			unreachable = members[i].host;
		else if (output.n)
			return members[i].host;
	}
	if (!unreachable)
		return members[0].host;
	jaco_err_wrap(err, "cannot check whether %s has the repository of %s", unreachable, name);
	return NULL;
}

/* A new machine updates its package lists on its own, and apt-get does not wait for that lock. */
static const char install_script[] =
	"get() { if command -v apt-get; then DEBIAN_FRONTEND=noninteractive apt-get install -y -q "
	"--no-install-recommends -o DPkg::Lock::Timeout=120 git; "
	"elif command -v dnf; then dnf install -y -q git-core; "
	"elif command -v zypper; then zypper --non-interactive install git-core; "
	"else pacman -Sy --noconfirm git; fi; }\n"
	"update() { i=0; while apt-get update -q 2>&1 | grep -q /lists/lock && [ $i -lt 60 ]; do "
	"i=$((i + 1)); sleep 2; done; }\n"
	"said=$(get 2>&1) || said=$(update; get 2>&1) || "
	"{ echo \"$said\" | tail -n 2 >&2; exit 1; }";

static int git_prepare_server(struct cli *cli, const char *host, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;

	if (ssh_run(host, "command -v git >/dev/null || echo missing", -1, &output, err) < 0)
		return -(int)err->code;
	if (sudo_was_asked(host)) {
		jaco_err_set(err, JACO_PERMISSION_DENIED,
			     "a push deploys as root, and cannot ask for sudo's password");
		jaco_err_detail(err, "hint",
				"set NOPASSWD for this user in sudoers(5) there, or use a context "
				"that connects as root@HOST");
		return -JACO_PERMISSION_DENIED;
	}
	install_buildx(host);
	if (!strstr(jaco_buf_str(&output), "missing"))
		return 0;
	if (!cli->is_quiet) /* standard output begins with the command to run */
		fprintf(stderr, "%s: installing git\n", host);
	return ssh_run(host, install_script, -1, &output, err) < 0
		       ? jaco_err_wrap(err, "cannot install git")
		       : 0;
}

/* A push may be running, so each hook is replaced by a rename.  Without shallowUpdate, git rejects
 * the push of a shallow checkout after the hook has deployed it. */
static void git_write_hooks(struct jaco_buf *script)
{
	jaco_buf_add_str(script, "grep -qi shallowUpdate config || "
				 "printf '[receive]\\n\\tshallowUpdate = true\\n' >>config\n"
				 "grep -qi advertisePushOptions config || "
				 "printf '[receive]\\n\\tadvertisePushOptions = true\\n' >>config\n"
				 "hook() { printf %s \"$2\" >hooks/new; chmod 700 hooks/new; "
				 "chown --reference=. hooks/new; sync -f .; "
				 "mv hooks/new hooks/$1; sync hooks; }\n"
				 "hook mounts ");
	ssh_add_quoted(script, git_mounts_sh);
	jaco_buf_add_str(script, "\nhook pre-receive ");
	ssh_add_quoted(script, git_deploy_sh);
}

/* git(1) runs as the login user, and accepts only repositories that this user owns.  The files of
 * containers keep their owners. */
static void git_write_script(struct jaco_buf *script, const char *name, const struct git_env *env)
{
	jaco_buf_printf(script,
			"set -e; umask 077\n"
			"install -d -m 755 " REPOSITORIES "; cd " REPOSITORIES "\n"
			"[ -e %s/HEAD ] || git init -q --bare -b main %s; cd %s\n",
			name, name, name);
	if (env->text.data)
		jaco_buf_add_str(script, "rm -f env\n"); /* of an earlier release */
	jaco_buf_add_str(script, "find . \\( -path './tree/*' -o -path './files/*' \\) -prune -o "
				 "-exec chown -h \"${SUDO_USER:-root}\" {} +\n");
	git_write_hooks(script);
}

int git_upgrade_hooks(const char *host, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT, output = JACO_BUF_INIT;

	jaco_buf_add_str(&script,
			 "set -e; for d in " REPOSITORIES "*/; do\n"
			 "grep -qs 'jaco server git' \"$d/hooks/pre-receive\" || continue\n"
			 "cd \"$d\"\n");
	git_write_hooks(&script);
	jaco_buf_add_str(&script, "\necho found; done");
	if (ssh_run(host, jaco_buf_str(&script), -1, &output, err) < 0)
		return jaco_err_pass(err);
	if (output.n)
		install_buildx(host);
	return 0;
}

/* A staging copy is pushed from the checkout of production, whose remote is jaco. */
static const char *git_name_remote(const char *name)
{
	return jaco_str_ends(name, "-staging") ? "staging" : "jaco";
}

static void git_print_remote(const char *host, const char *name)
{
	const char *address = ssh_strip_user(host);
	bool is_ipv6 = *address != '[' && strchr(address, ':') != strrchr(address, ':');

	printf("git remote add %s " SSH_SCHEME "%.*s%s%s%s" REPOSITORIES "%s\n",
	       git_name_remote(name), (int)(address - host), host, is_ipv6 ? "[" : "", address,
	       is_ipv6 ? "]" : "", name);
}

/* Prints what to do about the stored env file: nothing, "wait", or the hook's input.  $message is
 * the commit that runs. */
static const char env_script[] =
	"git() { command git -c safe.directory='*' --git-dir=. \"$@\"; }\n"
	"[ -e files/named ] || exit 0\n"
	"[ \"$force$(git hash-object --stdin)\" != \"$(cat files/env-hash 2>/dev/null)\" ] || exit "
	"0\n"
	"for branch in refs/heads/main refs/heads/master; do\n"
	"c=$(git rev-parse -q --verify $branch) || continue\n"
	"[ ${#message} -lt 4 ] || case $c in \"$message\"*) printf %s \"$c $c $branch\"; exit ;; "
	"esac\n"
	"done; printf wait";

/* The file is the later word on its variables, so their values from jaco env set go. */
static int git_store_env(struct cli *cli, const char *name, struct git_env *env,
			 struct jaco_err *err)
{
	jaco_auto(jaco_vars) struct jaco_vars vars = JACO_VARS_INIT(&cli->arena);
	struct wire_env_set req = {.deployment = name, .pushed = {env->text.data, env->text.n}};
	struct wire_variables before;

	if (cli_call(cli, &wire_raftd_env_get, &(struct wire_deployment_ref){.deployment = name},
		     &before, err) < 0)
		return jaco_err_pass(err);
	(void)jaco_dotenv_parse(".env", env->text.data, env->text.n, &vars, &JACO_ERR_INIT);
	for (size_t i = 0; i < before.list.n; i++)
		if (before.list.v[i].origin == JACO_ORIGIN_SET &&
		    jaco_vars_get(&vars, before.list.v[i].name))
			wire_strs_add(&req.unset, before.list.v[i].name, &cli->arena);
	env->has_replaced = req.unset.n > 0;
	return cli_call(cli, &wire_raftd_env_set, &req, NULL, err);
}

/* Run @script with the text of @env as its input. */
static int git_run(const char *host, const struct jaco_buf *script, const struct git_env *env,
		   struct jaco_buf *output, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = program_make_input(&env->text, err);

	return fd < 0 ? fd : ssh_run(host, jaco_buf_str(script), fd, output, err);
}

/* The commit that runs, unless a push would undo a rollback or a stop; else "". */
static const char *git_find_running(const struct wire_deployment *deployment)
{
	const struct wire_provenance *provenance = deployment->provenance;

	if (deployment->stopped || !deployment->message)
		return "";
	return provenance && provenance->commit && !deployment->by_user && !deployment->restores &&
			       !deployment->rejected && !deployment->undoes
		       ? provenance->commit
		       : deployment->message;
}

/* A new env file takes effect at once, unless that would undo a rollback, a stop or an apply. */
static int git_deploy_env(struct cli *cli, const char *host, const char *name,
			  const struct git_env *env, struct jaco_err *err)
{
	static const char *const prefixes[] = {"/deployment/", NULL};
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT, output = JACO_BUF_INIT;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_deployment *deployment;

	if (deployment_view_load(cli, &view, prefixes, name, err) < 0)
		return jaco_err_pass(err);
	deployment = jaco_keys_find_deployment(&view, name);
	if (!deployment || deployment->deleting)
		return 0;
	jaco_buf_printf(&script, "set -e; cd " REPOSITORIES "%s; force=%s; message=", name,
			env->has_replaced ? "1" : "");
	ssh_add_quoted(&script, git_find_running(deployment));
	jaco_buf_printf(&script, "\n%s", env_script);
	if (git_run(host, &script, env, &output, err) < 0)
		return jaco_err_pass(err);
	if (output.n == 0)
		return 0;
	if (jaco_str_eq(jaco_buf_str(&output), "wait")) {
		fprintf(stderr,
			"%s does not run the last pushed commit, so it gets the new variables "
			"with the next commit that you push.\n",
			name);
		return 0;
	}
	out_say(cli, "Deploying the last pushed commit with the new variables.");
	fflush(stdout);
	jaco_buf_reset(&script);
	jaco_buf_printf(&script, "cd " REPOSITORIES "%s && echo ", name);
	ssh_add_quoted(&script, jaco_buf_str(&output));
	jaco_buf_add_str(
		&script,
		" | runuser -u \"$(stat -c %U .)\" -- env GIT_DIR=. hooks/pre-receive 2>&1");
	if (ssh_run(host, jaco_buf_str(&script), -1, cli->is_quiet ? &output : NULL, err) < 0)
		return jaco_err_set(err, err->code,
				    "the new variables are stored, but %s could not be "
				    "deployed with them",
				    name);
	return 1;
}

/* An empty file removes all variables.  Empty input is more likely a forgotten redirection. */
static int git_read_env(const char *path, struct jaco_buf *out, struct jaco_err *err)
{
	if (program_read_input(path, JACO_YAML_BYTES_MAX, out, err) < 0)
		return jaco_err_pass(err);
	if (out->n == 0 && jaco_str_eq(path, "-"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--env-file -: standard input is empty. Append: <.env");
	if (out->n == 0)
		jaco_buf_add_char(out, '\n');
	return 0;
}

static void git_env_cleanup(struct git_env *env)
{
	jaco_buf_fini(&env->text);
}

int server_git(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT, output = JACO_BUF_INIT;
	const char *name = cli_arg(cli, 0), *path = cli_opt(cli, "env-file"), *host;
	__attribute__((cleanup(git_env_cleanup))) struct git_env env = {JACO_BUF_SECRET(0)};
	struct fanout_host members[CONTEXT_SERVERS_MAX] = {{.host = NULL}};
	int n;

	if (path && git_read_env(path, &env.text, err) < 0)
		return jaco_err_pass(err);
	if (jaco_name_check_deployment(name, err) < 0)
		return -(int)err->code;
	n = fleet_members(cli, members, err);
	if (n < 0)
		return n;
	host = git_server(members, n, name, err);
	if (!host || !cli_cluster(cli, err)) /* which refuses a cluster too old for the hooks */
		return -(int)err->code;
	if (git_prepare_server(cli, host, err) < 0)
		return jaco_err_wrap(err, "%s", host);
	if (path && git_store_env(cli, name, &env, err) < 0)
		return jaco_err_wrap(err, "cannot store the variables");
	git_write_script(&script, name, &env);
	if (ssh_run(host, jaco_buf_str(&script), -1, &output, err) < 0)
		return jaco_err_wrap(err, "%s", host);
	git_print_remote(host, name);
	n = path ? git_deploy_env(cli, host, name, &env, err) : 0;
	if (n != 0)
		return JACO_MIN(n, 0);
	out_say(cli, "Then deploy with: git push %s main", git_name_remote(name));
	out_say(cli,
		"If your checkout already has a remote named %s, use another name in both "
		"commands.",
		git_name_remote(name));
	return 0;
}
