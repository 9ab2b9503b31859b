/* SPDX-License-Identifier: Apache-2.0
 *
 * test_expected.c - which data is missing, who may start without it, and what is recorded. */
#include "libjaco/rules/expected.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/ids.h"
#include "libjaco/status/report_operation.h"
#include "libjaco/wire/records.h"
#include "tests/unit/cli/conditions.h"
#include "tests/unit/cli/world.h"

#define VOLUME  "jaco_shop_data"
#define CREATED 1000

static const struct jaco_expected_found nothing = {JACO_FOUND_NOTHING};
static const struct jaco_expected_found original = {JACO_FOUND_DATA, CREATED};
static const struct jaco_expected_found newer = {JACO_FOUND_DATA, CREATED + 1};

/* @service: the keys of db in jaco.yaml; @mount: what it has at /data, which is backed up. */
static void deploy(struct world *world, const char *service, const char *mount, const char *volume)
{
	const char *jaco = jaco_arena_printf(
		&world->arena, "{deployment: shop, services: [{name: db, %s}], backup: {%s}}",
		service, "databases: [{service: db, dump: x}]");
	const char *compose = jaco_arena_printf(
		&world->arena,
		"{services: {db: {image: 'x:1', volumes: ['%s:/data']}}, volumes: {data: {%s}}}",
		mount, volume);
	struct wire_revision files = {.jaco = {jaco, strlen(jaco)},
				      .compose = {compose, strlen(compose)}};
	struct jaco_findings findings = JACO_FINDINGS_INIT(&world->arena);
	const struct jaco_manifest *manifest;
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_deployment *record;

	JT_OK(jaco_records_manifest(&files, &findings, &manifest, &err), &err);
	record = jaco_records_deployment(manifest, &world->arena);
	record->revision = record->updated = 1;
	for (size_t i = 0; i < record->services.n; i++)
		record->services.v[i].spec_hash = "a";
	put(world, "/deployment/shop", &wire_deployment_desc, record);
}

static void add_node(struct world *world, const char *host, uint64_t id)
{
	put(world, jaco_arena_printf(&world->arena, "/node/%s", host), &wire_node_desc,
	    &(struct wire_node){.host = host, .raft_id = id, .intent = JACO_NODE_INTENT_ACTIVE});
}

/* @created: of the volume; 0: @host does not have it. */
static void list_volume(struct world *world, const char *host, uint64_t created)
{
	struct wire_obs_volume volume = {.name = VOLUME, .deployment = "shop", .created = created};

	put(world, jaco_arena_printf(&world->arena, "/obs/node/%s/volumes", host),
	    &wire_obs_volumes_desc, &(struct wire_obs_volumes){.volumes = {&volume, created > 0}});
}

static void place_seen(struct world *world, const char *host, struct wire_obs_gen seen)
{
	struct wire_replica_gen gen = {.generation = 1,
				       .host = host,
				       .revision = 1,
				       .spec_hash = "a",
				       .intent = JACO_INTENT_RUN};

	seen.generation = 1;
	seen.since = 1;
	put(world, "/replica/shop/db/shop-db-0", &wire_replica_desc,
	    &(struct wire_replica){.id = "shop-db-0",
				   .deployment = "shop",
				   .service = "db",
				   .generations = {&gen, 1}});
	put(world, jaco_arena_printf(&world->arena, "/obs/replica/shop-db-0@%s", host),
	    &wire_obs_replica_desc,
	    &(struct wire_obs_replica){.id = "shop-db-0",
				       .deployment = "shop",
				       .service = "db",
				       .host = host,
				       .generations = {&seen, 1}});
}

static void place(struct world *world, const char *host, const char *container)
{
	uint32_t state = container ? JACO_REPLICA_RUNNING : JACO_REPLICA_PENDING;

	place_seen(world, host, (struct wire_obs_gen){.state = state, .container_id = container});
}

static struct jaco_expected part(struct world *world)
{
	struct jaco_expected one;

	JT_TRUE(jaco_expected_find(&world->view, "shop", "db", &one));
	return one;
}

/* As schedd does.  Returns the number of entries; -1: there is no record. */
static int record(struct world *world)
{
	struct jaco_expected one = part(world);
	struct wire_expected next;

	if (!jaco_expected_update(&one, CREATED, &world->arena, &next))
		return -1;
	put(world, "/expected/shop/db", &wire_expected_desc, &next);
	return (int)next.data.n;
}

static void back_up(struct world *world)
{
	put(world, "/cron/shop/backup-db", &wire_cron_desc,
	    &(struct wire_cron){.deployment = "shop",
				.job = "backup-db",
				.clock = "x",
				.succeeded = (uint64_t)jaco_time_wall_ms() - 7200000});
}

/* db has run on n1, has a backup, and has no container now. */
static void set_up(struct world *world, const char *service, const char *mount)
{
	begin(world);
	add_node(world, "n1", 1);
	add_node(world, "n2", 2);
	list_volume(world, "n1", CREATED);
	list_volume(world, "n2", 0);
	deploy(world, service, mount, "");
	place(world, "n1", "c");
	back_up(world);
	JT_EQ(record(world), 1);
	place(world, "n1", NULL);
}

static bool admits(struct world *world, const char *service, const char *host,
		   struct jaco_expected_found found)
{
	struct jaco_expected one = part(world);

	return jaco_expected_admits(&one, &one.record->data.v[0], service, host, found);
}

static enum jaco_expected_state check(struct world *world)
{
	struct jaco_expected one = part(world);
	const char *node;

	return jaco_expected_check(&one, &node);
}

JT_CASE(single_writer_requires_the_original_volume)
{
	struct world world;

	set_up(&world, "replicas: 1", "data");
	JT_EQ(check(&world), JACO_EXPECTED_PRESENT);
	JT_TRUE(admits(&world, "db", "n1", original));
	JT_TRUE(!admits(&world, "db", "n1", nothing));
	JT_TRUE(!admits(&world, "db", "n1", newer));
	JT_TRUE(!admits(&world, "db", "n2", nothing));
	JT_TRUE(!admits(&world, "db", "n2", newer));
	list_volume(&world, "n1", 0);
	list_volume(&world, "n2", CREATED + 1);
	JT_EQ(record(&world), 1);
	JT_EQ(check(&world), JACO_EXPECTED_MISSING);
	end(&world);
}

JT_CASE(another_replica_starts_empty_while_some_node_has_the_data)
{
	static const char *const services[] = {"replicas: 3", "placement: global"};
	struct world world;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(services); i++) {
		set_up(&world, services[i], "data");
		JT_TRUE(admits(&world, "db", "n2", nothing));
		JT_TRUE(!admits(&world, "backup-db", "n2", nothing));
		JT_TRUE(!admits(&world, "db", "n1", nothing));
		add_node(&world, "n1", 3); /* another server of that name */
		list_volume(&world, "n1", 0);
		JT_TRUE(!admits(&world, "db", "n2", nothing));
		list_volume(&world, "n2", CREATED + 1);
		JT_TRUE(admits(&world, "db", "n1", nothing));
		JT_EQ(check(&world), JACO_EXPECTED_PRESENT);
		end(&world);
	}
}

JT_CASE(data_is_expected_only_with_a_backup_and_once_it_was_seen)
{
	struct world world;

	begin(&world);
	add_node(&world, "n1", 1);
	deploy(&world, "replicas: 1", "data", "");
	place(&world, "n1", "c");
	JT_EQ(record(&world), -1);
	back_up(&world);
	JT_EQ(record(&world), 0); /* its engine has not listed yet */
	list_volume(&world, "n1", CREATED);
	JT_EQ(record(&world), 1);
	deploy(&world, "replicas: 1", "data", "name: other");
	place(&world, "n1", NULL);
	JT_EQ(check(&world), JACO_EXPECTED_PRESENT);
	JT_EQ(record(&world), 0);
	end(&world);
}

JT_CASE(disposable_or_remote_data_is_not_expected)
{
	struct world world;

	set_up(&world, "replicas: 1", "data");
	list_volume(&world, "n1", 0);
	deploy(&world, "failover: reschedule", "data", "");
	JT_EQ(check(&world), JACO_EXPECTED_PRESENT);
	deploy(&world, "replicas: 1", "data", "driver_opts: {type: nfs, device: ':/x'}");
	JT_EQ(check(&world), JACO_EXPECTED_PRESENT);
	deploy(&world, "replicas: 1", "data", "");
	JT_EQ(check(&world), JACO_EXPECTED_MISSING);
	add_node(&world, "n3", 3); /* which has not listed yet */
	JT_EQ(check(&world), JACO_EXPECTED_UNSURE);
	end(&world);
}

JT_CASE(directory_must_be_verified_on_a_different_server)
{
	static const struct jaco_expected_found empty = {JACO_FOUND_EMPTY};
	static const struct jaco_expected_found unknown = {JACO_FOUND_UNKNOWN};
	struct world world;

	set_up(&world, "replicas: 1", "/srv/db");
	JT_TRUE(admits(&world, "db", "n1", empty) && admits(&world, "db", "n1", unknown));
	JT_TRUE(!admits(&world, "db", "n1", nothing));
	add_node(&world, "n1", 3);
	JT_TRUE(!admits(&world, "db", "n1", empty) && !admits(&world, "db", "n1", unknown));
	JT_TRUE(admits(&world, "db", "n1", original));
	JT_EQ(check(&world), JACO_EXPECTED_UNSURE); /* until n1 has looked */
	place(&world, "gone", NULL);
	JT_EQ(check(&world), JACO_EXPECTED_MISSING);
	end(&world);
}

/* db has a backup and no entry, as after a restore, and last ran on n1. */
static void set_up_unused(struct world *world, const char *mount, uint64_t accepted)
{
	begin(world);
	add_node(world, "n1", 1);
	add_node(world, "n2", 2);
	deploy(world, "replicas: 1", mount, "");
	back_up(world);
	put(world, "/counter/shop/db", &wire_counter_desc, &(struct wire_counter){.home = "n1"});
	put(world, "/expected/shop/db", &wire_expected_desc,
	    &(struct wire_expected){.deployment = "shop", .part = "db", .accepted = accepted});
}

JT_CASE(a_directory_that_is_backed_up_while_its_service_sleeps_is_expected)
{
	struct world world;

	set_up_unused(&world, "/srv/db", 0);
	JT_EQ(record(&world), 1);
	JT_TRUE(!admits(&world, "db", "n1", nothing));
	end(&world);
	set_up_unused(&world, "/srv/db", (uint64_t)jaco_time_wall_ms()); /* given up since */
	JT_EQ(record(&world), 0);
	end(&world);
}

JT_CASE(a_filled_volume_is_expected_before_it_has_a_container)
{
	struct world world;

	set_up_unused(&world, "data", 0);
	place(&world, "n2", NULL);
	list_volume(&world, "n1", CREATED);
	list_volume(&world, "n2", CREATED + 1);
	JT_EQ(record(&world), 0);
	put(&world, "/volume/shop/data", &wire_kept_volume_desc,
	    &(struct wire_kept_volume){
		    .deployment = "shop", .volume = "data", .engine_name = VOLUME, .node = "n2"});
	JT_EQ(record(&world), 1);
	JT_TRUE(admits(&world, "db", "n2", newer) && !admits(&world, "db", "n1", original));
	end(&world);
}

JT_CASE(an_old_listing_does_not_bring_back_data_that_was_given_up)
{
	struct world world;

	set_up_unused(&world, "data", 1);
	place_seen(&world, "n1",
		   (struct wire_obs_gen){.state = JACO_REPLICA_PENDING,
					 .code = JACO_REPLICA_DATA_MISSING,
					 .waits_for = VOLUME});
	list_volume(&world, "n1", CREATED);
	put(&world, "/volume/shop/data", &wire_kept_volume_desc,
	    &(struct wire_kept_volume){
		    .deployment = "shop", .volume = "data", .engine_name = VOLUME, .node = "n1"});
	JT_EQ(record(&world), 0);
	end(&world);
}

JT_CASE(data_that_was_just_given_up_is_not_expected_until_it_is_listed_again)
{
	for (int is_recent = 0; is_recent < 2; is_recent++) {
		struct world world;

		set_up_unused(&world, "data", is_recent ? CREATED : 0);
		place(&world, "n1", NULL);
		list_volume(&world, "n1", CREATED);
		put(&world, "/volume/shop/data", &wire_kept_volume_desc,
		    &(struct wire_kept_volume){.deployment = "shop",
					       .volume = "data",
					       .engine_name = VOLUME,
					       .node = "n1"});
		JT_EQ(record(&world), !is_recent);
		end(&world);
	}
}

JT_CASE(a_restore_says_that_services_start_only_if_they_do)
{
	struct wire_operation_volume volume = {.from = VOLUME};
	const char *services[] = {"db", "backup-db"};
	struct wire_operation restore = {.deployment = "shop",
					 .source = JACO_SOURCE_FILES,
					 .node = "n1",
					 .switched = 1,
					 .volumes = {&volume, 1},
					 .services = {services, 2}};
	struct wire_deployment stopped;
	struct world world;

	set_up(&world, "replicas: 1", "data");
	JT_TRUE(strstr(jaco_report_operation_step(&world.view, &restore, &world.arena),
		       "are starting"));
	stopped = *part(&world).deployment;
	stopped.stopped = true;
	put(&world, "/deployment/shop", &wire_deployment_desc, &stopped);
	JT_TRUE(strstr(jaco_report_operation_step(&world.view, &restore, &world.arena),
		       "when they start"));
	volume.from = "/srv/db";
	JT_TRUE(strstr(jaco_report_operation_step(&world.view, &restore, &world.arena),
		       "n1 has the files"));
	end(&world);
}

JT_CASE(status_names_the_data_of_a_lost_node_and_then_the_restore)
{
	struct world world;

	set_up(&world, "replicas: 1", "data");
	put(&world, "/obs/node/n1/liveness", &wire_obs_liveness_desc,
	    &(struct wire_obs_liveness){.state = JACO_LIVENESS_UNREACHABLE});
	JT_STR(COMMANDS_IN(world, DATA_AWAY),
	       "jaco node remove n1 --force; jaco backup restore --missing shop");
	JT_TRUE(strstr(CONDITION_IN(world, DATA_AWAY)->cause, "2h"));
	add_node(&world, "n1", 3);
	list_volume(&world, "n1", 0);
	JT_STR(COMMANDS_IN(world, DATA_MISSING),
	       "jaco backup restore --missing shop; jaco start shop/db --empty");
	end(&world);
}

JT_CASE(status_says_if_the_data_of_a_lost_node_has_no_backup)
{
	struct world world;

	begin(&world);
	add_node(&world, "n1", 1);
	deploy(&world, "replicas: 1", "data", "");
	place(&world, "n1", "c");
	put(&world, "/obs/node/n1/liveness", &wire_obs_liveness_desc,
	    &(struct wire_obs_liveness){.state = JACO_LIVENESS_UNREACHABLE});
	JT_STR(COMMANDS_IN(world, DATA_ONLY_COPY),
	       "jaco node remove n1 --force; jaco volume import shop/VOLUME --node HOST");
	end(&world);
}

JT_CASE(backup_of_a_directory_wakes_its_service)
{
	static const char jaco[] = "{deployment: shop, services: [{name: db, idle: 10m}], "
				   "routes: [{domain: a.example.com, service: db, port: 80}], "
				   "backup: {volumes: [/srv/db]}}";
	static const char compose[] = "services: {db: {image: 'x:1', volumes: ['/srv/db:/data']}}";
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_revision files = {.jaco = {jaco, strlen(jaco)},
				      .compose = {compose, strlen(compose)}};
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	const struct jaco_manifest *manifest;
	struct jaco_err err = JACO_ERR_INIT;
	const struct wire_deployment *record;
	size_t n_waking = 0;

	JT_OK(jaco_records_manifest(&files, &findings, &manifest, &err), &err);
	record = jaco_records_deployment(manifest, &arena);
	for (size_t i = 0; i < record->services.n; i++) {
		const struct wire_job *job = record->services.v[i].job;

		n_waking += job && wire_strs_has(&job->needs, "db");
	}
	JT_EQ(n_waking, 1);
}

JT_MAIN(JT_RUN(single_writer_requires_the_original_volume),
	JT_RUN(another_replica_starts_empty_while_some_node_has_the_data),
	JT_RUN(data_is_expected_only_with_a_backup_and_once_it_was_seen),
	JT_RUN(disposable_or_remote_data_is_not_expected),
	JT_RUN(directory_must_be_verified_on_a_different_server),
	JT_RUN(a_directory_that_is_backed_up_while_its_service_sleeps_is_expected),
	JT_RUN(backup_of_a_directory_wakes_its_service),
	JT_RUN(a_filled_volume_is_expected_before_it_has_a_container),
	JT_RUN(an_old_listing_does_not_bring_back_data_that_was_given_up),
	JT_RUN(data_that_was_just_given_up_is_not_expected_until_it_is_listed_again),
	JT_RUN(a_restore_says_that_services_start_only_if_they_do),
	JT_RUN(status_names_the_data_of_a_lost_node_and_then_the_restore),
	JT_RUN(status_says_if_the_data_of_a_lost_node_has_no_backup))
