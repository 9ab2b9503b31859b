/* SPDX-License-Identifier: Apache-2.0
 *
 * reboot.c - jaco server reboot and update: take servers down one at a time, around jaco node
 * handover.  update.sh installs the packages.
 *
 * The servers keep the progress, so that any machine can continue.  Before its reboot, a server
 * gets two marks, of which only one survives the reboot.  The end of the run removes that one. */
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/connect/ssh.h"
#include "cli/fleet/install.h"
#include "cli/fleet/lock.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define MARK          "/var/lib/jaco/rebooted"
#define VOLATILE_MARK "/run/jaco-reboot"
#define SPREAD_MARK   "/var/lib/jaco/max-primaries"
#define RETRY_MS      1000

/* In the order in which servers have their turn.  Leadership thus moves once. */
enum reboot_state { REBOOT_DONE, REBOOT_BEGUN, REBOOT_DUE, REBOOT_LEADER, REBOOT_SELF, REBOOT_END };

struct reboot {
	const char *command;   /* --run; or NULL */
	unsigned long long id; /* of a run with that command */
	uint64_t timeout_ms;
	bool only_if_needed;
	bool is_update;
	bool is_self_down;       /* this machine is about to reboot */
	enum reboot_state state; /* of the server at hand */
};

/* Prints a reboot_state, once the server is up.  A mark counts for a day. */
static const char state_script[] =
	"[ \"$(systemctl is-system-running)\" != stopping ] || "
	"{ echo 'it is still shutting down' >&2; exit 1; }\n"
	"status=$(jaco cluster status -o json) || exit\n"
	"if find " MARK " -mmin -1440 -exec cat {} + 2>/dev/null | grep -qx %llx; then\n"
	"if [ -e " VOLATILE_MARK " ]; then echo 1; else echo 0; fi\n"
	"elif echo \"$status\" | grep -q '\"is_leader\": true'; then echo 3; else echo 2; fi";

/* Prints the most primaries that one node had when the run began; nothing if there were none, or if
 * JACO is too old to spread them. */
static const char spread_script[] =
	"jaco rebalance --help | grep -q max-primaries || exit 0\n"
	"find " SPREAD_MARK " -mmin -1440 -size +0 2>/dev/null | grep -q . ||\n"
	"jaco status -o json | awk -F '\"' '$2 == \"primary\" && ++n[$4] > max {max = n[$4]} "
	"END {if (max) print max}' >" SPREAD_MARK "\n"
	"tr -dc 0-9 <" SPREAD_MARK;

/* Run @action of update.sh.  Its word goes to @out_word; with NULL, its output is shown. */
static int reboot_run_action(struct cli *cli, const char *host, const char *action,
			     const char **out_word, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;
	int rc = ssh_run(host,
			 jaco_arena_printf(&cli->arena, "set -- %s\n%s", action, install_update_sh),
			 -1, out_word ? &output : NULL, err);

	if (out_word)
		*out_word = jaco_arena_strndup(&cli->arena, jaco_buf_str(&output),
					       strcspn(jaco_buf_str(&output), "\n"));
	return rc;
}

/* Returns the state of @host once it responds; with @must_be_done, once it has rebooted. */
static int reboot_await_state(struct cli *cli, const struct reboot *reboot, const char *host,
			      bool must_be_done, struct jaco_err *err)
{
	const char *script = jaco_arena_printf(&cli->arena, state_script, reboot->id);
	struct jaco_time began = jaco_time_now();

	for (unsigned n = 0;; n++) {
		jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;
		int rc, state;

		*err = JACO_ERR_INIT;
		rc = ssh_run(host, script, -1, &output, err);
		state = rc >= 0 && output.n >= 2 ? output.data[output.n - 2] - '0' : -1;
		if (state == REBOOT_DONE || (!must_be_done && state > 0 && state < REBOOT_SELF))
			return state;
		if (rc >= 0)
			jaco_err_set(err, JACO_TIMEOUT, "it has not rebooted");
		if (rc == -JACO_PERMISSION_DENIED)
			return rc;
		if (cli_opt(cli, "dry-run"))
			return jaco_err_wrap(err, "it does not respond");
		if (jaco_time_diff_ms(jaco_time_now(), began) >= (int64_t)reboot->timeout_ms)
			return jaco_err_wrap(err, "it is not back in time");
		if (n == 0 && !must_be_done)
			fanout_print("waiting for it: %s", err->text);
		(void)poll(NULL, 0, RETRY_MS);
	}
}

/* A fanout_fn: the result is the server's state.  It prints what its reboot will take down. */
static int reboot_survey_one(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	const struct reboot *reboot = ctx;
	int state = reboot_await_state(cli, reboot, host, false, err);

	if (state >= 0 && reboot->is_update &&
	    (reboot_run_action(cli, host, "plan", NULL, err) < 0 ||
	     (!cli_opt(cli, "dry-run") && reboot_run_action(cli, host, "download", NULL, err) < 0)))
		return jaco_err_pass(err);
	if (state < 0 || (state != REBOOT_DONE &&
			  ssh_run(host, "jaco node handover --dry-run --force", -1, NULL, err) < 0))
		return jaco_err_pass(err);
	fanout_set_result("%d",
			  state != REBOOT_DONE && ssh_is_this_machine(host) ? REBOOT_SELF : state);
	return 0;
}

static int reboot_hand_over(struct cli *cli, const struct reboot *reboot, const char *host,
			    struct jaco_err *err)
{
	const char *mark = jaco_arena_printf(
		&cli->arena, "touch " VOLATILE_MARK " && echo %llx >" MARK, reboot->id);

	return reboot->state != REBOOT_SELF && ssh_run(host, mark, -1, NULL, err) < 0
		       ? jaco_err_pass(err)
		       : ssh_run(host, "jaco node handover", -1, NULL, err);
}

static int reboot_give_up(const char *host, const char *what, struct jaco_err *err)
{
	if (err->code != JACO_UNAVAILABLE) /* after a broken connection, the program still runs */
		(void)ssh_run(host, "jaco node handover --end --no-wait", -1, NULL, NULL);
	return jaco_err_wrap(err, "%s", what);
}

/* Install the new packages.  Returns 1 if @host has handed over for that, else 0. */
static int reboot_install(struct cli *cli, const struct reboot *reboot, const char *host,
			  struct jaco_err *err)
{
	const char *needs;

	if (reboot_run_action(cli, host, "needs", &needs, err) < 0 ||
	    (jaco_str_eq(needs, "handover") && reboot_hand_over(cli, reboot, host, err) < 0))
		return jaco_err_pass(err);
	fanout_print(*needs ? "installing" : "is up to date");
	if (!*needs || reboot_run_action(cli, host, "install", NULL, err) >= 0)
		return jaco_str_eq(needs, "handover");
	return reboot_give_up(host, "cannot install the packages", err);
}

/* The command of --run may restart the engine, so @host hands over first.  Returns 1. */
static int reboot_run_command(struct cli *cli, const struct reboot *reboot, const char *host,
			      struct jaco_err *err)
{
	const char *has_run =
		jaco_arena_printf(&cli->arena, "grep -qx %llx " VOLATILE_MARK, reboot->id);
	const char *mark = jaco_arena_printf(&cli->arena, "echo %llx >" VOLATILE_MARK, reboot->id);

	if (reboot_hand_over(cli, reboot, host, err) < 0)
		return jaco_err_pass(err);
	if (reboot->state == REBOOT_BEGUN && ssh_run(host, has_run, -1, NULL, NULL) >= 0)
		return 1;
	if (ssh_run(host, reboot->command, -1, NULL, err) < 0)
		return reboot_give_up(host, "the command of --run failed", err);
	return ssh_run(host, mark, -1, NULL, err) < 0 ? jaco_err_pass(err) : 1;
}

/* Returns 1 if @host is to reboot, else 0. */
static int reboot_is_needed(struct cli *cli, const struct reboot *reboot, const char *host,
			    struct jaco_err *err)
{
	const char *needed = "yes";

	if (reboot->only_if_needed && reboot_run_action(cli, host, "reboot", &needed, err) < 0)
		return jaco_err_pass(err);
	if (jaco_str_eq(needed, "yes"))
		return 1;
	fanout_print("needs no reboot%s",
		     *needed ? ", but has a new kernel to install. Run: jaco server update" : "");
	return 0;
}

/* @host has handed over. */
static int reboot_shut_down(struct cli *cli, const struct reboot *reboot, const char *host,
			    struct jaco_err *err)
{
	if (reboot->state == REBOOT_SELF) {
		fanout_print("this machine reboots in 5 seconds. Afterwards, check: jaco status");
		fanout_set_result("down");
		return ssh_run(host,
			       "systemd-run -q --on-active=5 --timer-property=AccuracySec=1s "
			       "systemctl reboot",
			       -1, NULL, err);
	}
	fanout_print("rebooting");
	/* the reboot may end the connection first */
	if (ssh_run(host, "systemctl reboot", -1, NULL, err) < 0 && err->code != JACO_UNAVAILABLE)
		return jaco_err_pass(err);
	return reboot_await_state(cli, reboot, host, true, err);
}

/* End the turn of a server that needs no reboot. */
static int reboot_stay_up(struct cli *cli, const struct reboot *reboot, const char *host,
			  bool is_absent, struct jaco_err *err)
{
	const char *daemons = "";

	if ((reboot->is_update || reboot->command) &&
	    reboot_run_action(cli, host, "restart", &daemons, err) < 0)
		return reboot_give_up(host, "cannot restart a daemon for its new libraries", err);
	if (*daemons)
		fanout_print("restarted for new libraries: %s", daemons);
	/* also without a handover: an earlier run may have made one */
	return ssh_run(host,
		       is_absent || *daemons || reboot->state <= REBOOT_BEGUN
			       ? "rm -f " VOLATILE_MARK "; jaco node handover --end"
			       : "jaco node handover --end --no-wait",
		       -1, NULL, err);
}

static int reboot_one(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	const struct reboot *reboot = ctx;
	int is_absent = 0, must_reboot;

	if (reboot->state == REBOOT_DONE && !reboot->is_update) {
		fanout_print("was finished by an earlier run, which this one continues");
		return ssh_run(host, "jaco node handover --end", -1, NULL, err);
	}
	if (reboot->is_update)
		is_absent = reboot_install(cli, reboot, host, err);
	else if (reboot->command)
		is_absent = reboot_run_command(cli, reboot, host, err);
	if (is_absent < 0 || (must_reboot = reboot_is_needed(cli, reboot, host, err)) < 0)
		return jaco_err_pass(err);
	if (!must_reboot)
		return reboot_stay_up(cli, reboot, host, is_absent, err);
	if ((!is_absent && reboot_hand_over(cli, reboot, host, err) < 0) ||
	    reboot_shut_down(cli, reboot, host, err) < 0)
		return jaco_err_pass(err);
	return reboot->state == REBOOT_SELF
		       ? 0
		       : ssh_run(host, "jaco node handover --end", -1, NULL, err);
}

static int reboot_unmark_one(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	return ssh_run(host, "rm -f " MARK " " SPREAD_MARK, -1, NULL, err);
}

static int reboot_all(struct cli *cli, struct reboot *reboot, struct fanout_host *servers, size_t n,
		      struct jaco_err *err)
{
	size_t turn = 0;

	for (reboot->state = REBOOT_DONE; reboot->state < REBOOT_END; reboot->state++)
		for (size_t i = 0; i < n; i++) {
			struct fanout_host one = {.host = servers[i].host};

			if (servers[i].result[0] != '0' + (int)reboot->state)
				continue;
			turn++;
			if (fanout_run(cli, &one, 1, reboot_one, reboot, err) < 0)
				return jaco_err_pass(err);
			if (one.has_failed)
				return jaco_err_set(
					err, JACO_UNAVAILABLE,
					"the %s stopped at %s, server %zu of %zu. "
					"Once that server works, run the same command to "
					"continue",
					reboot->is_update ? "update" : "reboot", one.host, turn, n);
			reboot->is_self_down = one.result != NULL;
			/* a reboot removes the lock */
			if (turn < n &&
			    ssh_run(one.host, "[ ! -e " LOCK_PATH " ]", -1, NULL, NULL) >= 0 &&
			    lock_server(cli, one.host, err) < 0)
				return jaco_err_pass(err);
		}
	return 0;
}

/* A fanout_fn; @ctx is the script. */
static int reboot_spread_one(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	if (ssh_run(host, ctx, -1, NULL, err) < 0)
		fanout_print("cannot spread the primaries: %s. Run: jaco rebalance", err->text);
	return 0;
}

/* Leave no node with more than @max primaries.  If this machine reboots, another one does it. */
static void reboot_spread(struct cli *cli, const struct reboot *reboot, const struct fleet *fleet,
			  const char *host, const char *max)
{
	char *script =
		jaco_arena_printf(&cli->arena, "%sjaco rebalance --max-primaries %s",
				  reboot->is_self_down ? "systemd-run -q --collect " : "", max);
	struct jaco_err ignored = JACO_ERR_INIT;
	uint64_t number;

	for (size_t i = 0;
	     reboot->is_self_down && i < fleet->context.n_servers && ssh_is_this_machine(host); i++)
		host = fleet_host(fleet, i);
	if (jaco_str_to_u64(max, UINT32_MAX, &number))
		(void)fanout_run(cli, &(struct fanout_host){.host = host}, 1, reboot_spread_one,
				 script, &ignored);
}

/* For a dry run: fail if the first handover would.  One that an earlier run has left ends first. */
static int reboot_check_handover(struct cli *cli, const struct reboot *reboot,
				 const struct fanout_host *servers, size_t n, struct jaco_err *err)
{
	for (int state = REBOOT_BEGUN; state < REBOOT_END; state++)
		for (size_t i = 0; i < n; i++) {
			const char *host = servers[i].host, *needs = "", *needed = "yes";

			if (servers[i].result[0] != '0' + state)
				continue;
			if ((reboot->is_update &&
			     reboot_run_action(cli, host, "needs", &needs, err) < 0) ||
			    (reboot->only_if_needed &&
			     reboot_run_action(cli, host, "reboot", &needed, err) < 0))
				return jaco_err_pass(err);
			if (state == REBOOT_BEGUN || reboot->command ||
			    jaco_str_eq(needs, "handover") || jaco_str_eq(needed, "yes"))
				return ssh_run(host, "jaco node handover --dry-run >/dev/null", -1,
					       NULL, err);
		}
	return 0;
}

static int reboot_run(struct cli *cli, struct reboot *reboot, struct jaco_err *err)
{
	struct fanout_host servers[CONTEXT_SERVERS_MAX] = {{.host = NULL}};
	jaco_auto(jaco_buf) struct jaco_buf max = JACO_BUF_INIT;
	struct fleet fleet;
	int n, n_failed;

	reboot->timeout_ms = JACO_ABSENCE_MS;
	if (cli_duration(cli, "timeout", "10m", &reboot->timeout_ms, err) < 0 ||
	    fleet_require(cli, &fleet, err) < 0 ||
	    (n = fleet_choose(cli, &fleet, servers, err)) < 0)
		return jaco_err_pass(err);
	if (lock_fleet(cli, &fleet, err) < 0)
		return jaco_err_pass(err);
	for (int i = 0; i < n; i++)
		servers[i].probe_ms = 0; /* it may be rebooting */
	n_failed = fanout_run(cli, servers, (size_t)n, reboot_survey_one, reboot, err);
	if (n_failed > 0)
		return jaco_err_set(err, JACO_UNAVAILABLE, "no server was %s",
				    reboot->is_update ? "updated" : "rebooted");
	if (n_failed < 0)
		return n_failed;
	if (cli_opt(cli, "dry-run"))
		return reboot_check_handover(cli, reboot, servers, (size_t)n, err);
	if (ssh_run(servers[0].host, spread_script, -1, &max, err) < 0 ||
	    reboot_all(cli, reboot, servers, (size_t)n, err) < 0)
		return jaco_err_pass(err);
	reboot_spread(cli, reboot, &fleet, servers[0].host, jaco_buf_str(&max));
	return JACO_MIN(fanout_run(cli, servers, (size_t)n, reboot_unmark_one, NULL, err), 1);
}

int server_reboot(struct cli *cli, struct jaco_err *err)
{
	struct reboot reboot = {.command = cli_opt(cli, "run"),
				.only_if_needed = cli_opt(cli, "if-needed") != NULL};

	reboot.id = jaco_hash_text(JACO_HASH_START, reboot.command ? reboot.command : "");
	return reboot_run(cli, &reboot, err);
}

int server_update(struct cli *cli, struct jaco_err *err)
{
	return reboot_run(cli, &(struct reboot){.id = 1, .only_if_needed = true, .is_update = true},
			  err);
}
