/* SPDX-License-Identifier: Apache-2.0
 *
 * When a container must wait for another one that writes to the same volume. */
#include "daemons/runtimed/fence/data.h"

#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/mem.h"
#include "tests/lib/test.h"

static void put_deployment(struct jaco_view *view, const char *service_name)
{
	struct wire_service service = {.name = service_name, .spec_hash = "h"};
	struct wire_deployment shop = {.name = "shop", .services = {&service, 1}};
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, &wire_deployment_desc, &shop, &err), &err);
	JT_OK(jaco_view_put(view, "/deployment/shop", 1, raw.data, raw.n, &err), &err);
}

JT_CASE(volume_is_in_use_while_a_deleted_service_runs_for_its_dependents)
{
	static const char *const prefixes[] = {NULL};
	static struct jaco_daemon host;
	static struct runtimed rt = {.daemon = &host, .view = &host.view};
	static struct jaco_mount mount = {
		.type = JACO_MOUNT_VOLUME, .source = "data", .engine_name = "data"};
	static const struct jaco_service db = {
		.name = "db", .image = "postgres", .mounts = &mount, .n_mounts = 1};
	static const struct jaco_manifest manifest;
	static const struct spec spec = {.manifest = &manifest};
	static struct slot old = {.rt = &rt,
				  .id = "shop-db-0",
				  .deployment = "shop",
				  .service_name = "db",
				  .service = &db,
				  .intent = PLAN_RUN,
				  .has_container = true,
				  .c.state = ENGINE_RUNNING};
	static struct slot new = {.rt = &rt,
				  .id = "store-db-0",
				  .deployment = "store",
				  .service_name = "db",
				  .service = &db,
				  .spec = &spec};
	struct jaco_err err = JACO_ERR_INIT;

	rt.parts.slot = jaco_alloc(slot_part.size);
	JT_OK(jaco_loop_open(&host.loop, &err), &err);
	jaco_view_open(&host.view, &host.loop, &host.raftd, prefixes, 20, "", NULL, NULL);
	TAILQ_INIT(&rt.slots);
	TAILQ_INSERT_TAIL(&rt.slots, &old, entry);

	put_deployment(&host.view, "db");
	JT_FALSE(data_is_in_use(&new)); /* both deployments share the volume on purpose */
	put_deployment(&host.view, "web");
	JT_TRUE(data_is_in_use(&new));
	old.has_container = false;
	JT_FALSE(data_is_in_use(&new));

	jaco_view_close(&host.view);
	jaco_loop_close(&host.loop);
	jaco_free(rt.parts.slot);
}

JT_MAIN(JT_RUN(volume_is_in_use_while_a_deleted_service_runs_for_its_dependents))
