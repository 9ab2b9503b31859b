/* SPDX-License-Identifier: Apache-2.0
 *
 * storage.c - jaco backup setup and key: configures backup storage and writes the recovery file.
 *
 * An ordinary deployment backs up the cluster's own state.  The nodes test a storage before it is
 * stored.  That creates the repository, so its password waits in a pending recovery file, where the
 * next attempt finds it. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/backup/backups.h"
#include "cli/backup/protect_all.h"
#include "cli/backup/storage.h"
#include "cli/backup/sftp.h"
#include "cli/command/ask.h"
#include "cli/command/program.h"
#include "cli/commands.h"
#include "cli/follow/job.h"
#include "cli/image/recovery_file.h"
#include "cli/image/ship.h"
#include "cli/terminal/out.h"
#include "cli/volume/protection.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/manifest/variables/dotenv.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/status/conditions/conditions.h"

#define DEPLOYMENT  STORAGE_DEPLOYMENT
#define TESTER      "jaco-storage-test" /* exists only during the first setup */
#define PENDING     ".pending"
#define REPOSITORY  "RESTIC_REPOSITORY"
#define PASSWORD    "RESTIC_PASSWORD"
#define APPEND_ONLY "APPEND_ONLY"
#define CA_FILE     "RESTIC_CACERT"
#define CA          "CA_CERT" /* the contents of that file */
#define GOOGLE_FILE "GOOGLE_APPLICATION_CREDENTIALS"
#define GOOGLE      "GOOGLE_CREDENTIALS"
#define ENV_MAX     65536
#define PROBE_MS    15000

#define VARIABLES_MAX 64 /* as in backup_storage */
#define VARIABLES_OWN 5  /* added by storage_build_env() */

static const char manifest[] = "# Backs up the cluster's state. Created by jaco backup setup.\n"
			       "deployment: " DEPLOYMENT "\n"
			       "backup:\n"
			       "  state: true\n"
			       "  schedule: \"@hourly\"\n"
			       "  keep: {hourly: 24, daily: 30}\n";
static const char compose[] = "services: {}\n";
static const struct wire_apply state_backup = {.jaco = {manifest, sizeof(manifest) - 1},
					       .compose = {compose, sizeof(compose) - 1},
					       .message = "backup setup"};

/* The test needs the network of a backup job.  DEPLOYMENT would count as a working storage. */
static const char test_manifest[] = "# Left by an interrupted jaco backup setup. Delete it.\n"
				    "deployment: " TESTER "\n"
				    "backup: {state: true, schedule: \"0 0 29 2 *\", drill: off}\n";
static const struct wire_apply tester = {.jaco = {test_manifest, sizeof(test_manifest) - 1},
					 .compose = {compose, sizeof(compose) - 1},
					 .message = "backup setup"};
static const struct wire_delete delete_tester = {.deployment = TESTER};

static const char *const prefixes[] = {"/node/", "/obs/node/", "/deployment/", "/route/", NULL};

/* --- address, keys and password --- */

static void storage_env_add(struct cli *cli, struct wire_dict *env, const char *name,
			    const char *value)
{
	env->v[env->n++] = (struct wire_pair){jaco_arena_strdup(&cli->arena, name),
					      jaco_arena_strdup(&cli->arena, value)};
}

/* Variables that name a local file, and those that take its contents to the nodes. */
static const struct wire_pair files[] = {
	{CA_FILE, CA}, {GOOGLE_FILE, GOOGLE}, {PASSWORD "_FILE", PASSWORD}};

/* Replace a file's name by its contents.  restic's container has no other files or programs. */
static int storage_inline_file(struct cli *cli, struct wire_pair *pair, struct jaco_err *err)
{
	const char *key = pair->key;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(files); i++) {
		const char *text;
		size_t n;

		if (!jaco_str_eq(key, files[i].key))
			continue;
		text = cli_read_file(cli, pair->value, ENV_MAX, err);
		if (!text)
			return jaco_err_wrap(err, "%s", key);
		while (jaco_ascii_is_space(*text)) /* as restic reads a password */
			text++;
		for (n = strlen(text); n > 0 && jaco_ascii_is_space(text[n - 1]);)
			n--;
		*pair = (struct wire_pair){files[i].value,
					   jaco_arena_printf(&cli->arena, "%.*s", (int)n, text)};
		return 0;
	}
	if (jaco_str_ends(key, "_FILE") || jaco_str_ends(key, "_PATH") ||
	    jaco_str_ends(key, "_COMMAND") || jaco_str_eq(key, "RESTIC_TLS_CLIENT_CERT"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s names a file or program that restic's container does not "
				    "have. Use a variable that contains the value itself",
				    key);
	return 0;
}

static int storage_read_env(struct cli *cli, const char *path, struct wire_dict *env,
			    struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	jaco_auto(jaco_vars) struct jaco_vars vars = JACO_VARS_INIT(&cli->arena);
	struct jaco_pairs pairs;

	if (jaco_fs_read(path, ENV_MAX, &text, err) < 0 ||
	    jaco_dotenv_parse(path, jaco_buf_str(&text), text.n, &vars, err) < 0)
		return -(int)err->code;
	pairs = jaco_vars_list(&vars, &cli->arena);
	if (pairs.n > VARIABLES_MAX - VARIABLES_OWN)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s has more than %d variables",
				    path, VARIABLES_MAX - VARIABLES_OWN);
	for (size_t i = 0; i < pairs.n; i++) {
		struct wire_pair pair = {pairs.items[i].key, pairs.items[i].value};

		if (storage_inline_file(cli, &pair, err) < 0)
			return -(int)err->code;
		if (strchr(pair.value, '\''))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "%s: a value may not contain '", pair.key);
		if (wire_dict_get(env, pair.key))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "%s sets %s both directly and through a file", path,
					    pair.key);
		if (!jaco_str_eq(pair.key, REPOSITORY))
			storage_env_add(cli, env, pair.key, pair.value);
	}
	return 0;
}

/* S3 needs only two keys, so prompt for them instead of requiring --env-file. */
static int storage_prompt_keys(struct cli *cli, struct wire_dict *env, struct jaco_err *err)
{
	char id[256], secret[1024];

	if (!jaco_str_starts(cli_arg(cli, 0), "s3:"))
		return 0;
	if (ask_line("access key ID", id, sizeof(id), err) < 0 ||
	    ask_secret("secret access key", secret, sizeof(secret), err) < 0)
		return -(int)err->code;
	storage_env_add(cli, env, "AWS_ACCESS_KEY_ID", id);
	storage_env_add(cli, env, "AWS_SECRET_ACCESS_KEY", secret);
	return 0;
}

/* Add what an earlier attempt has generated: the storage may already depend on it. */
static void storage_resume_env(struct cli *cli, const char *pending, struct wire_dict *env)
{
	static const char *const names[] = {PASSWORD, SFTP_KEY, SFTP_HOSTS};
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	jaco_auto(jaco_vars) struct jaco_vars vars = JACO_VARS_INIT(&cli->arena);
	struct jaco_err none = JACO_ERR_INIT;

	if (jaco_fs_read(pending, ENV_MAX, &text, &none) < 0 ||
	    jaco_dotenv_parse(pending, jaco_buf_str(&text), text.n, &vars, &none) < 0)
		return;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++)
		if (jaco_vars_get(&vars, names[i]) && !wire_dict_get(env, names[i]) &&
		    (i == 0 || jaco_str_eq(jaco_vars_get(&vars, REPOSITORY), cli_arg(cli, 0))))
			storage_env_add(cli, env, names[i], jaco_vars_get(&vars, names[i]));
}

static int storage_compare_names(const void *a, const void *b)
{
	return strcmp(((const struct wire_pair *)a)->key, ((const struct wire_pair *)b)->key);
}

static int storage_build_env(struct cli *cli, const char *pending, struct wire_dict *env,
			     struct jaco_err *err)
{
	const char *path = cli_opt(cli, "env-file");
	char password[2 * 24 + 1];

	env->v = jaco_arena_alloc_n(&cli->arena, VARIABLES_MAX, sizeof(*env->v));
	if ((path ? storage_read_env(cli, path, env, err) : storage_prompt_keys(cli, env, err)) < 0)
		return -(int)err->code;
	storage_resume_env(cli, pending, env);
	if (jaco_str_starts(cli_arg(cli, 0), "sftp:") &&
	    sftp_add_keys(cli, cli_arg(cli, 0), env, err) < 0)
		return -(int)err->code;
	if (!wire_dict_get(env, PASSWORD)) {
		jaco_random_hex(password, sizeof(password) / 2);
		storage_env_add(cli, env, PASSWORD, password);
	}
	if (cli_opt(cli, "append-only") && !wire_dict_get(env, APPEND_ONLY))
		storage_env_add(cli, env, APPEND_ONLY, "1");
	storage_env_add(cli, env, REPOSITORY, cli_arg(cli, 0));
	qsort(env->v, env->n, sizeof(*env->v), storage_compare_names); /* each attempt alike */
	return 0;
}

/* --- the recovery file --- */

static void storage_render_recovery(const struct wire_dict *env, struct jaco_buf *out)
{
	jaco_buf_printf(out,
			"# The keys to all " RECOVERY_FILE_MARK ". Keep it outside the cluster.\n"
			"# To bring it back on new servers: jaco restore --recovery FILE HOST ...\n"
			"# To use restic directly:\n"
			"#   set -a; . FILE\n");
	if (wire_dict_get(env, CA))
		jaco_buf_printf(out, "#   echo \"$" CA "\" >ca; " CA_FILE "=ca\n");
	if (wire_dict_get(env, GOOGLE))
		jaco_buf_printf(out, "#   umask 077; printf %%s \"$" GOOGLE
				     "\" >google; " GOOGLE_FILE "=google\n");
	if (wire_dict_get(env, SFTP_KEY))
		jaco_buf_printf(out, "#   umask 077; echo \"$" SFTP_KEY
				     "\" >key; echo \"$" SFTP_HOSTS "\" >hosts\n"
				     "#   restic -o sftp.args='-i key -o UserKnownHostsFile=hosts' "
				     "snapshots\n");
	else
		jaco_buf_printf(out, "#   restic snapshots\n");
	for (size_t i = 0; i < env->n; i++)
		jaco_buf_printf(out, "%s='%s'\n", env->v[i].key, env->v[i].value);
}

/* @text is for @path, which may have it already. */
static int storage_check_recovery(const char *path, const struct jaco_buf *text,
				  struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf has = JACO_BUF_SECRET(0);

	if (!jaco_fs_exists(path) || (jaco_fs_read(path, text->n, &has, NULL) >= 0 &&
				      jaco_str_eq(jaco_buf_str(&has), jaco_buf_str(text))))
		return 0;
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "%s already exists and may be the only key to older backups. "
			    "Choose another name for the recovery file",
			    path);
}

static int storage_write_recovery(const char *path, const struct jaco_buf *text,
				  struct jaco_err *err)
{
	if (jaco_fs_replace(path, text->data, text->n, 0600, err) >= 0)
		return 0;
	err->code = JACO_VALIDATION_FAILED;
	return jaco_err_wrap(err, "cannot create the recovery file");
}

int storage_key(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	struct wire_backup_storage storage;

	if (cli_call(cli, &wire_raftd_backup_storage, NULL, &storage, err) < 0)
		return jaco_err_pass(err);
	storage_render_recovery(&storage.env, &text);
	if (storage_check_recovery(cli_arg(cli, 0), &text, err) < 0 ||
	    storage_write_recovery(cli_arg(cli, 0), &text, err) < 0)
		return jaco_err_pass(err);
	out_say(cli, "%s has the keys to all backups. Keep it outside the cluster",
		cli_arg(cli, 0));
	recovery_file_warn_written(cli, cli_arg(cli, 0));
	return 0;
}

int storage_read_recovery(struct cli *cli, const char *path, struct jaco_buf *out,
			  const char **out_repository, struct jaco_err *err)
{
	jaco_auto(jaco_vars) struct jaco_vars vars = JACO_VARS_INIT(&cli->arena);

	if (jaco_fs_read(path, ENV_MAX, out, err) < 0 ||
	    jaco_dotenv_parse(path, jaco_buf_str(out), out->n, &vars, err) < 0)
		return -(int)err->code;
	*out_repository = jaco_vars_get(&vars, REPOSITORY);
	if (!*out_repository || !jaco_vars_get(&vars, PASSWORD))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is not a recovery file", path);
	return 0;
}

/* Podman pulls only names with a registry, but an image on this machine may have none. */
static const char *storage_find_image(const char *engine)
{
	const char *const argv[] = {engine, "image", "inspect", "--format={{.Id}}",
				    JACO_BACKUP_IMAGE, NULL};
	char id[128];

	return program_first_line(argv, id, sizeof(id)) ? JACO_BACKUP_IMAGE
							: "docker.io/" JACO_BACKUP_IMAGE;
}

/* Run the script of backup jobs, with the recovery file on @in_fd.  Returns restic's status. */
static int storage_run_script(struct cli *cli, const char *engine, const char *repository,
			      int in_fd, int out_fd, struct jaco_err *err)
{
	static const char start[] = "mkdir /jaco && cat >/jaco/storage && "
				    "exec /bin/sh -c \"$0\" sh state " DEPLOYMENT "/state";
	const char *argv[16] = {engine, "run", "--rm", "-i", "--network=host",
				"--entrypoint=/bin/sh"};
	const struct jaco_proc_options options = {
		.argv = argv, .in_fd = in_fd, .out_fd = out_fd, .err_fd = STDERR_FILENO};
	size_t n = 6;
	pid_t pid;

	if (repository[0] == '/') { /* its SELinux labels stay */
		argv[n++] = jaco_arena_printf(&cli->arena, "--volume=%s:%s", repository,
					      repository);
		argv[n++] = "--security-opt=label=disable";
	}
	argv[n++] = storage_find_image(engine);
	argv[n++] = "-c";
	argv[n++] = start;
	argv[n] = storage_script_sh;
	pid = jaco_proc_spawn(&options, NULL, err);
	return pid < 0 ? (int)pid : jaco_proc_wait(pid);
}

int storage_fetch_state(struct cli *cli, const char *recovery, int fd, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	jaco_auto(jaco_fd) int in_fd = -1;
	const char *repository = "", *engine;
	int rc;

	if (storage_read_recovery(cli, recovery, &text, &repository, err) < 0)
		return -(int)err->code;
	engine = ship_engine(err);
	if (!engine)
		return -(int)err->code;
	in_fd = program_make_input(&text, err);
	rc = in_fd < 0 ? in_fd : storage_run_script(cli, engine, repository, in_fd, fd, err);
	if (rc <= 0)
		return rc;
	return jaco_err_set(err, JACO_UNAVAILABLE,
			    "the state of the cluster could not be read from its backups");
}

/* --- setup --- */

struct setup {
	struct cli *cli;
	struct wire_backup_storage storage;
	struct wire_strs nodes; /* that are reachable */
	bool had_storage, has_tester;
	struct jaco_signal interrupt;
};

/* Retry, since a new node needs a moment to see the deployment and to connect to its engine. */
static int storage_probe_node(struct cli *cli, const struct wire_backup_open *open,
			      struct jaco_err *err)
{
	struct jaco_time give_up = jaco_time_add_ms(jaco_time_now(), PROBE_MS);

	while (channel_run_backup(cli, open, NULL, err) < 0) {
		if ((err->code != JACO_PATH_NOT_FOUND && err->code != JACO_UNAVAILABLE) ||
		    jaco_time_before(give_up, jaco_time_now()))
			return jaco_err_wrap(err, "%s", open->node);
		jaco_err_clear(err);
		jaco_loop_once(&cli->loop, 200);
	}
	return 0;
}

/* Is @host the server in @repository, as in s3:HOST/BUCKET or rest:https://USER@HOST:PORT/ ? */
static bool storage_is_at(const char *repository, const char *host)
{
	const char *at = strstr(repository, "://") ? strstr(repository, "://") + strlen("://")
						   : repository + strcspn(repository, ":/");
	const char *user_end = memrchr(at, '@', strcspn(at, "/"));

	at = user_end ? user_end + 1 : at + (*at == ':');
	return *host && strncasecmp(at, host, strlen(host)) == 0 && strchr(":/", at[strlen(host)]);
}

/* Only its owner knows whether such a service passes the data on to another machine. */
static int storage_check_inside(struct cli *cli, const struct jaco_view *view, struct jaco_err *err)
{
	const char *repository = cli_arg(cli, 0), *owner = NULL;
	int rc;

	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route)
		if (storage_is_at(repository, route->domain))
			owner = route->deployment;
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const char *port = node->peer_addr ? strrchr(node->peer_addr, ':') : NULL;

		if (storage_is_at(repository, node->host) ||
		    (port && storage_is_at(repository,
					   jaco_arena_strndup(&cli->arena, node->peer_addr,
							      (size_t)(port - node->peer_addr)))))
			owner = node->host;
	}
	if (!owner)
		return 0;
	rc = cli_confirm(
		cli,
		jaco_arena_printf(&cli->arena,
				  "This storage is part of the cluster (%s), so the backups would "
				  "be lost with it. Does it pass them on to another machine?",
				  owner),
		"yes", err);
	return rc ? rc : jaco_err_set(err, JACO_CONFLICT, "choose a storage outside the cluster");
}

static int storage_survey(struct setup *setup, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_deployment *state;
	struct cli *cli = setup->cli;

	if (cli_view(cli, &view, prefixes, err) < 0)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH_RECORD(&view, "/node/", wire_node, node)
		if (!jaco_liveness_is_lost(&view, node->host))
			wire_strs_add(&setup->nodes, jaco_arena_strdup(&cli->arena, node->host),
				      &cli->arena);
	state = jaco_keys_find_deployment(&view, DEPLOYMENT);
	setup->had_storage = state && !state->deleting;
	setup->has_tester = jaco_keys_find_deployment(&view, TESTER) != NULL;
	return storage_check_inside(cli, &view, err);
}

/* The first node creates the repository; every node must reach it. */
static int storage_probe_nodes(struct setup *setup, const char *deployment, struct jaco_err *err)
{
	struct wire_backup_open open = {
		.deployment = deployment, .part = "state", .storage = setup->storage.env};

	for (size_t i = 0; i < setup->nodes.n; i++) {
		open.node = setup->nodes.v[i];
		open.create = i == 0;
		if (storage_probe_node(setup->cli, &open, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

static int storage_store(struct setup *setup, struct jaco_err *err)
{
	if (cli_call(setup->cli, &wire_raftd_backup_setup, &setup->storage, NULL, err) < 0)
		return jaco_err_pass(err);
	return cli_call(setup->cli, &wire_raftd_deploy_apply, &state_backup, NULL, err);
}

/* A probe that has begun meanwhile would catch the signal. */
static void storage_on_tester_deleted(void *ctx, const void *reply, const struct jaco_err *err)
{
	(void)sigaction(SIGINT, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
	(void)raise(SIGINT);
}

static void storage_on_interrupt(struct jaco_signal *sig, int signo, void *ctx)
{
	struct cli *cli = ctx;

	jaco_signal_stop(sig);
	(void)jaco_client_call(&cli->client, &wire_raftd_deploy_delete, &delete_tester, PROBE_MS,
			       storage_on_tester_deleted, NULL);
}

static int storage_test(struct setup *setup, struct jaco_err *err)
{
	struct cli *cli = setup->cli;
	struct sigaction now;
	int rc = 0;

	if (!setup->had_storage) {
		setup->has_tester = true;
		if (sigaction(SIGINT, NULL, &now) == 0 && now.sa_handler == SIG_DFL)
			jaco_signal_start(&cli->loop, &setup->interrupt, SIGINT,
					  storage_on_interrupt, cli);
		rc = cli_call(cli, &wire_raftd_deploy_apply, &tester, NULL, err);
	}
	if (rc >= 0)
		rc = storage_probe_nodes(setup, setup->had_storage ? DEPLOYMENT : TESTER, err);
	if (setup->has_tester)
		(void)cli_call(cli, &wire_raftd_deploy_delete, &delete_tester, NULL, NULL);
	jaco_signal_stop(&setup->interrupt);
	return rc;
}

int storage_save_state(struct cli *cli, struct jaco_err *err)
{
	int rc;

	out_say(cli, "backing up the state of the cluster (job " STORAGE_STATE_JOB ")");
	rc = job_run(cli, STORAGE_STATE_JOB, err);
	if (rc == 0 || rc == JACO_BACKUP_SHRANK)
		return 0;
	if (rc > 0)
		jaco_err_set(err, JACO_CONTAINER_EXITED,
			     "for the reason, run: jaco job history " STORAGE_STATE_JOB);
	return jaco_err_wrap(err, "the state of the cluster was not backed up");
}

static const char *storage_choose_recovery(struct cli *cli, const char **out_pending,
					   struct jaco_err *err)
{
	const char *path = cli_opt(cli, "recovery"), *first = path;
	struct wire_cluster_info info;

	if (!path && cli_call(cli, &wire_raftd_cluster_status, NULL, &info, err) >= 0)
		path = recovery_file_choose(cli, info.name, &first, err);
	*out_pending = path ? jaco_arena_printf(&cli->arena, "%s" PENDING, first) : NULL;
	return path;
}

/* Test the storage, write its recovery file to @path, and only then put it into effect. */
static int storage_replace(struct setup *setup, const char *path, const char *pending,
			   struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);

	storage_render_recovery(&setup->storage.env, &text);
	if (storage_check_recovery(path, &text, err) < 0 || storage_survey(setup, err) < 0 ||
	    storage_write_recovery(pending, &text, err) < 0)
		return jaco_err_pass(err);
	if (storage_test(setup, err) < 0)
		return jaco_err_wrap(err, "backups are not set up"); /* the repository may exist */
	if (storage_write_recovery(path, &text, err) < 0)
		return jaco_err_pass(err);
	return storage_store(setup, err);
}

static int storage_set_repository(struct cli *cli, struct jaco_err *err)
{
	struct setup setup = {.cli = cli};
	const char *pending, *path = storage_choose_recovery(cli, &pending, err);

	if (!path || storage_build_env(cli, pending, &setup.storage.env, err) < 0 ||
	    storage_replace(&setup, path, pending, err) < 0)
		return jaco_err_pass(err);
	out_say(cli,
		"%s has the keys to all backups. Keep a copy outside the cluster, for example in a "
		"password manager: you need it to restore a lost cluster",
		path);
	if (cli_opt(cli, "recovery"))
		recovery_file_warn_written(cli, path);
	if (storage_save_state(cli, err) < 0)
		return -(int)err->code;
	(void)unlink(pending);
	out_say(cli, "the state of the cluster is backed up, now and after each change%s",
		setup.had_storage
			? ". To back up all data to this storage now, run: jaco backup run"
			: "");
	return 0;
}

static int storage_check_options(struct cli *cli, bool is_on, bool is_off, struct jaco_err *err)
{
	static const char *const own[] = {"env-file", "recovery", "append-only"};

	if (is_on && is_off)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--protect-all and --no-protect-all cannot be used together");
	if (cli_arg(cli, 0))
		return 0;
	if (!is_on && !is_off)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the storage is missing. Run: jaco backup setup REPOSITORY");
	for (size_t i = 0; i < JACO_ARRAY_SIZE(own); i++)
		if (cli_opt(cli, own[i]))
			return jaco_err_set(err, JACO_VALIDATION_FAILED, "--%s needs a REPOSITORY",
					    own[i]);
	return 0;
}

int storage_setup(struct cli *cli, struct jaco_err *err)
{
	bool is_on = cli_opt(cli, "protect-all"), is_off = cli_opt(cli, "no-protect-all");

	if (storage_check_options(cli, is_on, is_off, err) < 0 ||
	    (cli_arg(cli, 0) && storage_set_repository(cli, err) < 0) ||
	    ((is_on || is_off) && protect_all_set(cli, is_on, err) < 0))
		return jaco_err_pass(err);
	if (!is_on && !is_off)
		protection_print_uncovered(cli);
	return 0;
}
