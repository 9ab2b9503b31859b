/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/imaged.h"

#include "daemons/imaged/connection.h"
#include "daemons/imaged/registry/resolve.h"
#include "daemons/imaged/store/durable.h"
#include "daemons/imaged/store/layers.h"
#include "daemons/imaged/store/prune.h"
#include "daemons/imaged/store/room.h"
#include "daemons/imaged/transfer/export.h"
#include "daemons/imaged/transfer/need.h"
#include "daemons/imaged/transfer/put.h"
#include "daemons/imaged/transfer/update.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/http.h"
#include "libjaco/io/life.h"

#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f) JACO_THUNK(struct imaged, d, m, in)
#include "libjaco/wire/def/imaged.def"
#undef METHOD
#define METHOD(d, m, n, in, out, r, f) JACO_ROW(d, m)
const struct jaco_service_row imaged_methods[] = {
#include "libjaco/wire/def/imaged.def"
	{NULL, NULL}};
#include "libjaco/wire/pass_end.h"

const char *const imaged_topics[] = {
	"/cluster/meta", "/node/", "/deployment/", "/revision/", "/replica/", "/obs/node/", NULL};

static void imaged_trim_replica(struct wire_replica *replica)
{
	*replica = (struct wire_replica){.id = replica->id,
					 .deployment = replica->deployment,
					 .service = replica->service,
					 .generations = replica->generations,
					 .previous = replica->previous};
	for (size_t i = 0; i < replica->generations.n; i++) {
		struct wire_replica_gen *gen = &replica->generations.v[i];

		*gen = (struct wire_replica_gen){.generation = gen->generation,
						 .host = gen->host,
						 .image = gen->image,
						 .content = gen->content};
	}
}

enum jaco_view_need imaged_trim(const struct jaco_desc *desc, void *msg, const char *host)
{
	struct wire_deployment *deployment = msg;
	struct wire_obs_engine *engine = msg;

	if (desc == &wire_replica_desc)
		imaged_trim_replica(msg);
	else if (desc == &wire_deployment_desc)
		*deployment = (struct wire_deployment){.name = deployment->name,
						       .revision = deployment->revision,
						       .previous = deployment->previous,
						       .preview_of = deployment->preview_of};
	else if (desc == &wire_obs_engine_desc)
		*engine = (struct wire_obs_engine){.state = "", .kind = engine->kind};
	else if (jaco_str_starts(desc->name, "obs_") && desc != &wire_obs_liveness_desc)
		return JACO_VIEW_NOTHING;
	else
		return JACO_VIEW_WHOLE;
	return JACO_VIEW_TRIMMED;
}

static void imaged_stop_calls(struct imaged *im, const struct jaco_err *why)
{
	need_stop_all(im, why);
	update_stop_all(im, why);
	resolve_stop_all(im, why);
	image_export_stop_all(im, why);
	image_put_stop_all(im, why);
}

/* Nothing here acts on a change of the view; the parts read it when they need it. */
void imaged_on_view(struct jaco_view *view, void *ctx)
{
	jaco_auto(jaco_changes) struct jaco_changes ignored = jaco_changes_take(&view->changes);
	const struct wire_cluster_meta *meta = jaco_keys_find_cluster_meta(view, "");
	struct jaco_err why = JACO_ERR_INIT;
	struct imaged *im = ctx;

	if (meta && !jaco_str_eq(meta->id, im->cluster_id)) {
		jaco_err_set(&why, JACO_UNAVAILABLE, "node %s has joined another cluster",
			     im->daemon->host);
		if (im->cluster_id[0])
			imaged_stop_calls(im, &why);
		(void)jaco_str_copy(im->cluster_id, sizeof(im->cluster_id), meta->id);
		jaco_timer_arm(&im->connect, 0);
	}
	connection_follow_runtimed(im);
}

void imaged_open(struct imaged *im, struct jaco_daemon *daemon)
{
	im->daemon = daemon;
	im->loop = &daemon->loop;
	im->view = &daemon->view;
	TAILQ_INIT(&im->pulls);
	TAILQ_INIT(&im->exports);
	TAILQ_INIT(&im->uploads);
	im->http = jaco_http_new(im->loop);
	connection_open(im);
	room_open(im);
	prune_open(im);
	durable_open(im);
	jaco_daemon_set_status(daemon, "waiting", "waiting for the cluster's state");
}

void imaged_cleanup(struct imaged *im)
{
	struct jaco_err why = JACO_ERR_INIT;

	if (!im->daemon)
		return;
	(void)imaged_shutdown_error(im, &why);
	durable_close(im);
	imaged_stop_calls(im, &why);
	prune_close(im);
	room_close(im);
	layers_fini(im);
	jaco_life_settle(im->loop); /* before the engine and the client that they use */
	connection_close(im);
	jaco_http_free(im->http);
	im->daemon = NULL;
}
