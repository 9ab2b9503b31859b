/* SPDX-License-Identifier: Apache-2.0
 *
 * A rollout of one replica, record by record as the daemons write them, becomes one trace. */
#include "daemons/hookd/otlp/otlp.h"
#include "daemons/hookd/otlp/trace.h"

#include <stdlib.h>

#include "libjaco/wire/print.h"
#include "tests/unit/cli/world.h"

#define T0 1700000000000 /* when it was asked for */

static struct wire_service web = {.name = "web", .spec_hash = "new", .replicas = 1};
static struct wire_deployment shop = {
	.name = "shop", .revision = 2, .created = T0 - 5000, .updated = T0, .services = {&web, 1}};

static void put_replica(struct world *world, bool has_old)
{
	struct wire_replica_gen gens[] = {{.generation = 1,
					   .host = "n1",
					   .revision = 1,
					   .spec_hash = "old",
					   .placed = T0 - 5000,
					   .intent = JACO_INTENT_DRAIN},
					  {.generation = 2,
					   .host = "n2",
					   .revision = 2,
					   .spec_hash = "new",
					   .image = "web:2",
					   .placed = T0 + 20}};
	struct wire_replica replica = {.id = "shop-web-1",
				       .deployment = "shop",
				       .service = "web",
				       .generations = {gens + !has_old, 1 + has_old}};

	JACO_SET(&replica, replica, index, 1);
	put(world, "/replica/shop/web/1", &wire_replica_desc, &replica);
}

static void put_seen(struct world *world, const char *host, struct wire_obs_gen gen)
{
	struct wire_obs_replica seen = {.id = "shop-web-1",
					.deployment = "shop",
					.service = "web",
					.host = host,
					.generations = {&gen, gen.generation ? 1 : 0}};
	char key[64];

	JACO_SET(&seen, obs_replica, index, 1);
	snprintf(key, sizeof(key), "/obs/replica/shop-web-1@%s", host);
	put(world, key, &wire_obs_replica_desc, &seen);
}

static void put_ingress(struct world *world)
{
	struct wire_route route = {.domain = "shop.test",
				   .path = "/",
				   .deployment = "shop",
				   .service = "web",
				   .port = 80,
				   .tls = JACO_TLS_OFF};
	struct wire_drain_ack ack = {.replica = "shop-web-1", .generation = 2};
	struct wire_obs_ingress ingress = {.generation = 1, .serving = {&ack, 1}};

	put(world, "/route/shop.test/", &wire_route_desc, &route);
	put(world, "/obs/node/n1/ingress", &wire_obs_ingress_desc, &ingress);
}

static const struct wire_obs_gen old_ends = {.generation = 1,
					     .state = JACO_REPLICA_DRAINING,
					     .since = T0 + 600,
					     .spec_hash = "old"},
				 young = {.generation = 2,
					  .state = JACO_REPLICA_RUNNING,
					  .healthy = true,
					  .since = T0 + 500,
					  .fetched = T0 + 100,
					  .created = T0 + 200,
					  .started = T0 + 300,
					  .spec_hash = "new",
					  .revision = 2};

/* "name: begin-end" of each span in its order, in ms after T0. */
static const char *list(struct world *world, const struct trace *trace, const char *outcome)
{
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;
	const char *out = "";
	json_t *json, *resource, *span;
	size_t i, k;

	(void)otlp_print(trace, outcome, "n1", &body);
	json = json_loadb(body.data, body.n, 0, NULL);
	json_array_foreach(json_object_get(json, "resourceSpans"), i, resource)
	{
		json_t *scope = json_array_get(json_object_get(resource, "scopeSpans"), 0);

		json_array_foreach(json_object_get(scope, "spans"), k, span)
		{
			const char *name, *begin, *end;

			JT_EQ(json_unpack(span, "{s:s, s:s, s:s}", "name", &name,
					  "startTimeUnixNano", &begin, "endTimeUnixNano", &end),
			      0);
			out = jaco_arena_printf(&world->arena, "%s%s: %lld-%lld\n", out, name,
						strtoll(begin, NULL, 10) / 1000000 - T0,
						strtoll(end, NULL, 10) / 1000000 - T0);
		}
	}
	json_decref(json);
	return out;
}

JT_CASE(a_replacement_is_one_trace_with_each_step)
{
	struct world world;
	struct trace trace;

	begin(&world);
	put(&world, "/deployment/shop", &wire_deployment_desc, &shop);
	trace_begin(&trace, &world.view, &shop, T0 + 10);
	trace_update(&trace, &world.view, T0 + 10);
	put_replica(&world, true);
	put_seen(&world, "n2", young);
	put_seen(&world, "n1", old_ends);
	trace_update(&trace, &world.view, T0 + 650);
	JT_FALSE(trace_is_over(&trace, &world.view, &shop));
	put_ingress(&world);
	trace_update(&trace, &world.view, T0 + 700);
	put_replica(&world, false);
	put_seen(&world, "n1", (struct wire_obs_gen){.generation = 0});
	trace_update(&trace, &world.view, T0 + 900);
	JT_TRUE(trace_is_over(&trace, &world.view, &shop));
	JT_STR(list(&world, &trace, "done"), "deployment shop: 0-900\n"
					     "accept: 0-10\n"
					     "place: 10-20\n"
					     "end replica: 600-900\n"
					     "replica: 20-700\n"
					     "image: 20-100\n"
					     "create: 100-200\n"
					     "start: 200-300\n"
					     "health: 300-500\n"
					     "ingress: 500-700\n");
	trace_fini(&trace);
	end(&world);
}

JT_CASE(long_image_pull_counts_as_progress)
{
	struct wire_obs_gen pulls = {.generation = 2, .state = JACO_REPLICA_PULLING, .since = T0};
	struct world world;
	struct trace trace;

	begin(&world);
	put(&world, "/deployment/shop", &wire_deployment_desc, &shop);
	put_replica(&world, false);
	put_seen(&world, "n2", pulls);
	trace_begin(&trace, &world.view, &shop, T0);
	trace_update(&trace, &world.view, T0 + 100);
	trace_update(&trace, &world.view, T0 + 900000);
	JT_EQ(trace.progress_ms, T0 + 900000);
	pulls.state = JACO_REPLICA_PENDING;
	put_seen(&world, "n2", pulls);
	trace_update(&trace, &world.view, T0 + 1900000);
	JT_EQ(trace.progress_ms, T0 + 900000);
	trace_fini(&trace);
	end(&world);
}

JT_CASE(trace_ids_are_deterministic)
{
	struct wire_deployment again = shop;
	struct trace one, two;
	struct world world;

	begin(&world);
	trace_begin(&one, &world.view, &shop, T0 + 10);
	trace_begin(&two, &world.view, &shop, T0 + 5000);
	JT_STR(one.id, two.id);
	trace_fini(&two);
	again.created++; /* another deployment of that name */
	trace_begin(&two, &world.view, &again, T0 + 10);
	JT_TRUE(strcmp(one.id, two.id) != 0);
	trace_fini(&two);
	trace_fini(&one);
	end(&world);
}

JT_MAIN(JT_RUN(a_replacement_is_one_trace_with_each_step), JT_RUN(trace_ids_are_deterministic),
	JT_RUN(long_image_pull_counts_as_progress))
