/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/connection.h"

#include "daemons/imaged/state.h"
#include "daemons/imaged/store/durable.h"
#include "daemons/imaged/store/room.h"
#include "daemons/imaged/transfer/pull.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/liveness.h"

#define FIRST_MS   200 /* an engine that restarts is back within a second */
#define MAX_MS     5000
#define NO_CLUSTER "none" /* no container has this label, so only the end of the stream arrives */

struct connection {
	struct engine_call *hello, *events;
	int64_t wait_ms;               /* before the next attempt */
	bool was_up;                   /* at least once since startup */
	char followed[16];             /* the kind of engine that runtimed has reported last */
	char error[JACO_ERR_TEXT_MAX]; /* the last one that was logged */
};

static void connection_hang_up(struct imaged *im)
{
	engine_cancel(im->connection->hello);
	engine_cancel(im->connection->events);
	im->connection->hello = im->connection->events = NULL;
	im->is_engine_up = false;
}

static bool connection_try_other(struct imaged *im)
{
	const struct jaco_config *config = &im->daemon->config;

	return engine_try_other_socket(im->engine, config->engine_socket, config->engine);
}

static void connection_retry(struct imaged *im, const struct jaco_err *why)
{
	struct connection *connection = im->connection;

	connection_hang_up(im);
	if (!jaco_str_eq(connection->error, why->text))
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "engine unavailable, trying again", why,
				 KV_STR(path, engine_socket(im->engine)));
	(void)jaco_str_copy(connection->error, sizeof(connection->error), why->text);
	jaco_daemon_set_status(im->daemon, "waiting", "waiting for the engine at %.150s",
			       engine_socket(im->engine));
	if (!connection->was_up)
		(void)connection_try_other(im);
	jaco_timer_arm(&im->connect, connection->wait_ms);
	connection->wait_ms = JACO_MIN(2 * connection->wait_ms, MAX_MS);
}

static void connection_on_event(void *ctx, const struct engine_event *event)
{
}

static void connection_on_events_end(void *ctx, const struct jaco_err *err)
{
	struct imaged *im = ctx;

	im->connection->events = NULL;
	connection_retry(im, err);
}

static void connection_on_hello(void *ctx, const struct jaco_err *err)
{
	struct imaged *im = ctx;
	struct connection *connection = im->connection;
	const struct engine_info *info = engine_info(im->engine);

	connection->hello = NULL;
	if (err) {
		connection_retry(im, err);
		pull_on_engine(im, err);
		return;
	}
	im->is_engine_up = connection->was_up = true;
	connection->wait_ms = FIRST_MS;
	connection->error[0] = '\0';
	connection->events = engine_events(im->engine, NO_CLUSTER, connection_on_event,
					   connection_on_events_end, im);
	jaco_daemon_set_status(im->daemon, "ready", "%s %s", info->is_podman ? "podman" : "docker",
			       info->server_version);
	room_on_engine_up(im);
	durable_on_engine_up(im);
	pull_on_engine(im, NULL);
	connection_follow_runtimed(im);
}

static void connection_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct imaged *im = ctx;

	if (!im->connection->hello && !im->is_engine_up)
		im->connection->hello = engine_hello(im->engine, connection_on_hello, im);
}

/* Once for each report, since both sockets may lead to the same engine. */
void connection_follow_runtimed(struct imaged *im)
{
	const struct wire_obs_engine *seen =
		jaco_liveness_topic(im->view, im->daemon->host, "engine");
	struct connection *connection = im->connection;

	if (!im->is_engine_up || !seen || !seen->kind ||
	    jaco_str_eq(seen->kind, connection->followed))
		return;
	(void)jaco_str_copy(connection->followed, sizeof(connection->followed), seen->kind);
	if (jaco_str_eq(seen->kind, "podman") == engine_info(im->engine)->is_podman ||
	    !connection_try_other(im))
		return;
	connection_hang_up(im);
	jaco_timer_arm(&im->connect, 0);
}

void connection_open(struct imaged *im)
{
	const struct jaco_config *config = &im->daemon->config;

	im->engine =
		engine_new(im->loop, engine_choose_socket(config->engine_socket, config->engine));
	im->connection = jaco_alloc(sizeof(*im->connection));
	im->connection->wait_ms = FIRST_MS;
	jaco_timer_init(im->loop, &im->connect, connection_on_timer, im);
}

void connection_close(struct imaged *im)
{
	connection_hang_up(im);
	jaco_timer_fini(&im->connect);
	engine_free(im->engine);
	jaco_free(im->connection);
	im->connection = NULL;
}
