/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/follow/await.h"

#include <signal.h>
#include <stdio.h>

#include "cli/command/deployment_view.h"

#define TICK_MS      500
#define RECONNECT_MS 60000 /* raftd reads its whole state before it listens */

static void await_on_interrupt(struct jaco_signal *sig, int signo, void *ctx)
{
	const struct await *await = ctx;

	(void)fflush(stdout);
	(void)fprintf(stderr, "\n%s continues. %s\n", await->what,
		      await->hint ? await->hint : "To see its progress, run: jaco status");
	jaco_signal_stop(sig);
	(void)raise(signo);
}

/* A shell starts background commands with SIGINT ignored, and it must stay so. */
static void await_catch_interrupt(struct await *await)
{
	struct sigaction now;

	if (await->what && sigaction(SIGINT, NULL, &now) == 0 && now.sa_handler == SIG_DFL)
		jaco_signal_start(&await->cli->loop, &await->interrupt, SIGINT, await_on_interrupt,
				  await);
}

static void await_on_change(struct jaco_view *view, void *ctx)
{
	((struct await *)ctx)->has_changed = true;
}

static void await_pause(struct await *await, int64_t ms)
{
	struct jaco_time end = jaco_time_add_ms(jaco_time_now(), ms);

	for (await->has_changed = false; ms > 0 && !await->has_changed;
	     ms = jaco_time_diff_ms(end, jaco_time_now()))
		jaco_loop_once(&await->cli->loop, ms);
}

/* The view outlives its connection, since a new one would lack what a restarted raftd has not heard
 * again: a replica would seem to be gone. */
static int await_subscribe(struct await *await, struct jaco_err *err)
{
	struct cli *cli = await->cli;
	struct jaco_view *view = &await->view;

	if (!view->is_current || view->refused.code != JACO_OK) {
		jaco_view_close(view);
		view->is_current = false;
		if ((await->prefixes ? deployment_view_load(cli, view, await->prefixes,
							    await->deployment, err)
				     : deployment_view_open(cli, view, await->deployment, err)) < 0)
			return jaco_err_pass(err);
	}
	view->on_change = await_on_change;
	view->ctx = await;
	if (!view->is_live)
		jaco_view_connected(view, true);
	return view->is_live;
}

/* Returns 1 if the node has cli->revision.  It is asked, since a view learns only of the revisions
 * that change its keys. */
static int await_catch_up(struct await *await, struct jaco_err *err)
{
	struct cli *cli = await->cli;
	struct wire_get probe = {.key = "/cluster/meta"};
	struct wire_got got;

	if (await->view.revision < cli->revision) {
		if (cli_call(cli, &wire_raftd_kv_get, &probe, &got, err) < 0)
			return jaco_err_pass(err);
		if (got.revision < cli->revision)
			return 0;
	}
	cli->revision = JACO_MAX(cli->revision, await->view.revision);
	return 1;
}

enum await_state { AWAIT_LOST, AWAIT_BEHIND, AWAIT_PENDING, AWAIT_REACHED };

/* Returns an enum await_state, or an error. */
static int await_check(struct await *await, await_fn *is_reached, void *ctx, struct jaco_err *err)
{
	struct cli *cli = await->cli;
	int rc;

	if (!cli->client.is_up)
		return AWAIT_LOST;
	rc = await->is_polling ? 1 : await_subscribe(await, err);
	if (rc <= 0)
		return rc < 0 ? rc : AWAIT_LOST;
	rc = await_catch_up(await, err);
	if (rc <= 0)
		return rc < 0 ? rc : AWAIT_BEHIND;
	rc = is_reached(&await->view, ctx, err);
	return rc < 0 ? rc : rc ? AWAIT_REACHED : AWAIT_PENDING;
}

static int await_give_up(const struct await *await, struct jaco_err *err)
{
	if (err->code == JACO_OK && await->cli->lost.code != JACO_OK)
		(void)cli_lost(await->cli, err);
	if (err->code == JACO_OK)
		jaco_err_set(err, JACO_UNAVAILABLE, "raftd does not send the cluster's state");
	return await->what ? jaco_err_wrap(err, "%s continues", await->what) : jaco_err_pass(err);
}

int await_until(struct await *await, int64_t timeout_ms, await_fn *is_reached, void *ctx,
		struct jaco_err *err)
{
	struct cli *cli = await->cli;
	struct jaco_time began = jaco_time_now(), heard = began;

	if (cli_connect(cli, err) < 0)
		return jaco_err_pass(err);
	await_catch_interrupt(await);
	for (;;) {
		size_t n_lost = cli->n_lost;
		int64_t left_ms = TICK_MS;
		int state;

		jaco_err_clear(err);
		state = await_check(await, is_reached, ctx, err);
		if (state == -JACO_NO_LEADER ||
		    (state < 0 && (!cli->client.is_up || cli->n_lost != n_lost)))
			state = AWAIT_LOST;
		if (state < 0 || state == AWAIT_REACHED)
			return JACO_MIN(state, 1);
		if (cli_is_rejected(&cli->client)) {
			*err = cli->client.last_err;
			return await_give_up(await, err);
		}
		if (state != AWAIT_LOST)
			heard = jaco_time_now();
		if (timeout_ms != AWAIT_FOREVER)
			left_ms = timeout_ms - jaco_time_diff_ms(jaco_time_now(), began);
		if (state == AWAIT_LOST &&
		    (left_ms <= 0 || jaco_time_diff_ms(jaco_time_now(), heard) >= RECONNECT_MS))
			return await_give_up(await, err);
		if (left_ms <= 0)
			return state == AWAIT_PENDING
				       ? 0
				       : jaco_err_set(err, JACO_TIMEOUT,
						      "this node has not received the change yet");
		await_pause(await, JACO_MIN(left_ms, (int64_t)TICK_MS));
	}
}

void await_fini(struct await *await)
{
	jaco_signal_stop(&await->interrupt);
	jaco_view_close(&await->view);
}
