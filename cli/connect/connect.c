/* SPDX-License-Identifier: Apache-2.0
 *
 * connect.c - connects to the cluster that target.c chose, for calls, streams and views. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "cli/command/cli.h"
#include "cli/connect/dial.h"
#include "cli/connect/target.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/release.h"
#include "libjaco/status/report/report.h"

#define CLI_ELECTION_MS 10000
#define CLI_RETRY_MS    200
#define CLI_KEEPALIVE_MS 5000

bool cli_is_rejected(const struct jaco_client *client)
{
	return !client->is_up && client->last_err.code >= JACO_TOKEN_INVALID &&
	       client->last_err.code <= JACO_TOKEN_EXPIRED;
}

/* Wait until a server accepts the connection, or all servers have failed. */
static int connect_wait_up(struct cli *cli, struct jaco_client *client, struct jaco_err *err)
{
	while (!client->is_up && client->n_failures < client->remote->n_servers &&
	       !cli_is_rejected(client))
		jaco_loop_once(&cli->loop, 1000);
	if (client->is_up)
		return 0;
	*err = client->last_err;
	if (client->remote->n_servers > 1 && err->code == JACO_UNAVAILABLE)
		jaco_err_wrap(err, "none of the %zu servers is responding",
			      client->remote->n_servers);
	if (err->code == JACO_UNAVAILABLE)
		jaco_err_detail(
			err, "hint",
			"check that this machine can reach the address; for another one, run: "
			"jaco token issue --context --at HOST:PORT");
	return -(int)err->code;
}

static void connect_on_claimed(void *ctx, const void *out, const struct jaco_err *err)
{
}

static void connect_on_hello(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_hello *hello = out;
	struct cli *cli = ctx;

	cli->release = hello && strverscmp(hello->version, JACO_VERSION) < 0 ? CLI_RELEASE_OLDER
									     : CLI_RELEASE_FITS;
}

static void connect_on_state(struct jaco_client *client, bool is_up, void *ctx)
{
	struct cli *cli = ctx;
	struct wire_provenance claim = {.login = dial_find_login(cli->dial)};

	if (is_up && claim.login && !client->remote)
		(void)jaco_client_call(client, &wire_raftd_login_claim, &claim, 0,
				       connect_on_claimed, NULL);
	if (is_up)
		return;
	cli->lost = client->last_err;
	cli->n_lost++;
	if (cli->dial)
		dial_switch(cli->dial);
}

static int connect_local(struct cli *cli, struct jaco_client *client, const char *path,
			 struct jaco_err *err)
{
	jaco_client_open(client, &cli->loop, path, connect_on_state, cli);
	if (!client->is_up && client->last_err.sys_errno != EACCES) {
		jaco_client_close(client);
		dial_await_restart(path);
		jaco_client_open(client, &cli->loop, path, connect_on_state, cli);
	}
	if (client->is_up)
		return 0;
	*err = client->last_err;
	if (err->sys_errno == EACCES || err->sys_errno == EPERM) {
		err->code = JACO_PERMISSION_DENIED;
		jaco_err_detail(err, "hint", "run as root, or as a member of group jaco");
		return -JACO_PERMISSION_DENIED;
	}
	err->code = JACO_UNAVAILABLE;
	jaco_err_wrap(err, "raftd is not responding");
	jaco_err_detail(
		err, "hint", "%s",
		access(JACO_LIBEXECDIR "/jaco-raftd", F_OK) == 0
			? "to see whether JACO runs on this machine: systemctl status "
			  "jaco.target"
			: "this machine is not a node. To connect to one, set JACO_TOKEN or run: "
			  "jaco context import");
	return -JACO_UNAVAILABLE;
}

static int connect_open_client(struct cli *cli, struct jaco_client *client, struct jaco_err *err)
{
	int rc;

	if (cli->is_remote && !cli->ssh_hosts) {
		jaco_client_open_remote(client, &cli->loop, &cli->remote, connect_on_state, cli);
		rc = connect_wait_up(cli, client, err);
	} else {
		rc = connect_local(cli, client, cli->dial ? cli->dial->path : cli->socket, err);
	}
	jaco_client_keepalive(client, CLI_KEEPALIVE_MS);
	return rc;
}

int cli_lost(const struct cli *cli, struct jaco_err *err)
{
	*err = cli->lost;
	err->code = JACO_UNAVAILABLE;
	return -(int)err->code;
}

void cli_explain_lost(const struct cli *cli, struct jaco_err *err)
{
	if (!cli->lost.code || !strstr(err->text, cli->lost.text) ||
	    jaco_err_get_detail(err, "hint"))
		return;
	(void)jaco_err_wrap(err, "lost the connection to the cluster");
	if (cli->is_remote)
		jaco_err_detail(err, "hint", "check the network to %s, then run the command again",
				cli->ssh_hosts ? cli->ssh_hosts[0] : cli->client.path);
	else
		jaco_err_detail(err, "hint", "run: systemctl status jaco-raftd");
}

int cli_connect(struct cli *cli, struct jaco_err *err)
{
	if (cli->is_connected)
		return 0;
	if (target_choose(cli, err) < 0 || (!cli->has_loop && jaco_loop_open(&cli->loop, err) < 0))
		return -(int)err->code;
	cli->has_loop = true;
	if (cli->ssh_hosts && !cli->dial)
		cli->dial = jaco_arena_alloc(&cli->arena, sizeof(*cli->dial));
	if (cli->ssh_hosts && dial_open(cli->dial, cli->ssh_hosts, cli->n_ssh_hosts, err) < 0) {
		cli->refused = *err;
		return -(int)err->code;
	}
	cli->is_connected = true;
	if (connect_open_client(cli, &cli->client, err) == 0) {
		(void)jaco_client_call(&cli->client, &wire_daemon_hello, NULL, CLI_CALL_MS,
				       connect_on_hello, cli);
		return 0;
	}
	/* cache a remote error for later callers; retrying a local socket is cheap */
	jaco_client_close(&cli->client);
	cli->is_connected = false;
	if (cli->is_remote)
		cli->refused = *err;
	return -(int)err->code;
}

int cli_connect_separate(struct cli *cli, struct jaco_client *client, struct jaco_err *err)
{
	return cli_connect(cli, err) < 0 ? -(int)err->code : connect_open_client(cli, client, err);
}

/* True if the call can safely be retried, possibly on another server. */
static bool call_is_retryable(struct cli *cli, const struct jaco_method *method, int rc,
			      const struct jaco_err *err)
{
	bool is_read = method->flags & METHOD_READ;

	if (rc == -JACO_NO_LEADER)
		return is_read || !jaco_err_get_detail(err, "uncertain");
	return rc == -JACO_UNAVAILABLE && is_read && cli->is_remote && !cli->client.is_up;
}

static int call_with_retries(struct cli *cli, const struct jaco_method *method, const void *req,
			     void *out_msg, struct jaco_err *err)
{
	struct jaco_time give_up = jaco_time_add_ms(jaco_time_now(), CLI_ELECTION_MS);
	int64_t limit_ms = cli->is_pulling && method == &wire_raftd_deploy_apply ? CLI_PULL_MS
										 : CLI_CALL_MS;
	int rc;

	/* an election takes less than a second; a write that was proposed is never retried */
	do {
		rc = jaco_client_sync(&cli->client, method, req, limit_ms, &cli->arena, out_msg,
				      err);
		if (rc >= 0 && method->out == &wire_changed_desc)
			cli->revision =
				JACO_MAX(cli->revision, ((struct wire_changed *)out_msg)->revision);
		if (!call_is_retryable(cli, method, rc, err))
			return rc;
		jaco_loop_once(&cli->loop, CLI_RETRY_MS);
		if (cli->remote.n_servers && connect_wait_up(cli, &cli->client, err) < 0)
			return -(int)err->code;
	} while (jaco_time_before(jaco_time_now(), give_up));
	return rc;
}

static int connect_check_members(struct cli *cli, struct jaco_err *err)
{
	struct wire_range req = {.prefix = "/node/"};
	struct wire_ranged got;
	struct wire_node node;

	if (call_with_retries(cli, &wire_raftd_kv_range, &req, &got, &JACO_ERR_INIT) < 0)
		return 0; /* it has no cluster, and the request of the command says so */
	for (size_t i = 0; i < got.entries.n; i++) {
		struct wire_bin value = got.entries.v[i].value;

		if (jaco_unpack(&wire_node_desc, value.data, value.n, &cli->arena, &node, err) < 0)
			return jaco_err_pass(err);
		if (jaco_release_check(node.host, node.version, node.knows, err) == 0)
			continue;
		jaco_err_detail(err, "hint", "run jaco server upgrade with %s",
				got.entries.n > 1
					? "that release, and then with this one"
					: "this release: a single server may skip that one");
		return jaco_err_pass(err);
	}
	return 0;
}

/* A raftd of this release refuses members that are too old itself.  An older one may have some, or
 * be one, and would ignore the parts of a request that it does not know. */
static int connect_check_release(struct cli *cli, struct jaco_err *err)
{
	while (cli->release == CLI_RELEASE_UNKNOWN && cli->client.is_up)
		jaco_loop_once(&cli->loop, 1000);
	if (cli->release != CLI_RELEASE_OLDER)
		return 0;
	if (connect_check_members(cli, err) < 0)
		return jaco_err_pass(err);
	cli->release = CLI_RELEASE_FITS;
	return 0;
}

int cli_call(struct cli *cli, const struct jaco_method *method, const void *req, void *out_msg,
	     struct jaco_err *err)
{
	bool is_read = method->flags & METHOD_READ;
	struct jaco_err unread = JACO_ERR_INIT;
	int rc;

	err = err ? err : &unread;
	/* a read does not wait for the answer to the hello, which would cost a round trip */
	if (cli_connect(cli, err) < 0 || (!is_read && connect_check_release(cli, err) < 0))
		return jaco_err_pass(err);
	if (!out_msg)
		out_msg = jaco_arena_alloc(&cli->arena, method->out->size);
	rc = call_with_retries(cli, method, req, out_msg, err);
	return connect_check_release(cli, err) < 0 ? jaco_err_pass(err) : rc;
}

int cli_call_print(struct cli *cli, const struct jaco_method *method, const void *req,
		   void *out_msg, struct jaco_err *err)
{
	if (!out_msg)
		out_msg = jaco_arena_alloc(&cli->arena, method->out->size);
	if (cli_call(cli, method, req, out_msg, err) < 0)
		return -(int)err->code;
	(void)out_message(cli, method->out, out_msg);
	return 0;
}

const struct wire_cluster_info *cli_cluster(struct cli *cli, struct jaco_err *err)
{
	struct wire_cluster_info info;

	if (!cli->cluster && cli_call(cli, &wire_raftd_cluster_status, NULL, &info, err) >= 0)
		cli->cluster = jaco_arena_memdup(&cli->arena, &info, sizeof(info));
	return cli->cluster;
}

int cli_get(struct cli *cli, const char *key, bool is_latest, void *out, struct jaco_err *err)
{
	struct wire_get req = {.key = key, .linearizable = is_latest};
	struct wire_got got = {.entry = NULL};
	int rc = cli_call(cli, &wire_raftd_kv_get, &req, &got, err);

	if (rc >= 0 && got.entry && out)
		rc = jaco_unpack(jaco_keyspace_find(key)->desc, got.entry->value.data,
				 got.entry->value.n, &cli->arena, out, err);
	return rc < 0 ? rc : got.entry != NULL;
}

struct stream {
	jaco_event_fn *on_event;
	void *ctx; /* passed to on_event */
	bool is_done;
	int rc;
	struct jaco_err *err;
};

static void call_on_stream_event(void *ctx, const void *event)
{
	struct stream *stream = ctx;

	stream->on_event(stream->ctx, event);
}

static void call_on_stream_end(void *ctx, const void *out, const struct jaco_err *err)
{
	struct stream *stream = ctx;

	stream->is_done = true;
	if (err) {
		*stream->err = *err;
		stream->rc = -(int)err->code;
	}
}

int cli_stream(struct cli *cli, const struct jaco_method *method, const void *req,
	       jaco_event_fn *on_event, void *ctx, struct jaco_err *err)
{
	struct jaco_err unread = JACO_ERR_INIT;
	struct stream stream = {.on_event = on_event, .ctx = ctx, .err = err ? err : &unread};

	if (cli_connect(cli, stream.err) < 0 || connect_check_release(cli, stream.err) < 0)
		return jaco_err_pass(stream.err);
	(void)jaco_client_stream(&cli->client, method, req, call_on_stream_event,
				 call_on_stream_end, &stream);
	while (!stream.is_done)
		jaco_loop_once(&cli->loop, 1000);
	return stream.rc;
}

static void view_ignore_change(struct jaco_view *view, void *ctx)
{
}

int cli_view_routes_of(struct cli *cli, struct jaco_view *view, const char *const *prefixes,
		       const char *routes_of, struct jaco_err *err)
{
	struct jaco_time deadline = jaco_time_add_ms(jaco_time_now(), 2 * CLI_CALL_MS);
	struct jaco_err unread = JACO_ERR_INIT;

	err = err ? err : &unread;
	/* A view would wait for a cluster to exist; this call fails at once if there is none. */
	if (cli_get(cli, "/cluster/meta", false, NULL, err) < 0)
		return -(int)err->code;
	jaco_view_open(view, &cli->loop, &cli->client, prefixes, 20, NULL, view_ignore_change,
		       NULL);
	view->routes_of = routes_of;
	while (!view->is_current && cli->client.is_up && view->refused.code == JACO_OK &&
	       jaco_time_before(jaco_loop_now(&cli->loop), deadline))
		jaco_loop_once(&cli->loop, 1000);
	jaco_err_clear(err);
	if (view->is_current)
		return 0;
	*err = view->refused;
	jaco_view_close(view);
	if (cli->client.is_up && err->code == JACO_OK)
		return jaco_err_set(err, JACO_TIMEOUT,
				    "this node did not send the cluster's state in time. Run: jaco "
				    "cluster status");
	return err->code != JACO_OK ? -(int)err->code : cli_lost(cli, err);
}

int cli_view(struct cli *cli, struct jaco_view *view, const char *const *prefixes,
	     struct jaco_err *err)
{
	return cli_view_routes_of(cli, view, prefixes, NULL, err);
}

int cli_view_report(struct cli *cli, struct jaco_view *view, struct jaco_err *err)
{
	return cli_view(cli, view, jaco_report_prefixes, err);
}

void cli_fini(struct cli *cli)
{
	if (cli->is_connected)
		jaco_client_close(&cli->client);
	if (cli->has_loop)
		jaco_loop_close(&cli->loop);
	if (cli->dial)
		dial_close(cli->dial);
	target_fini(cli);
	jaco_arena_fini(&cli->arena);
}
