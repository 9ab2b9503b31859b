/* SPDX-License-Identifier: Apache-2.0
 *
 * test_copies.c - which data is missing, who may start without it, and what is recorded. */
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/expected.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/oneoff.h"
#include "libjaco/status/report/report_operation.h"
#include "libjaco/wire/records.h"
#include "tests/unit/cli/conditions.h"
#include "tests/unit/cli/world.h"

#define VOLUME  "jaco_shop_data"
#define PATH    "/srv/db"
#define CREATED 1000

static const struct jaco_copies_found nothing = {JACO_CONTENT_MISSING};
static const struct jaco_copies_found unknown = {JACO_CONTENT_UNKNOWN};
static const struct jaco_copies_found original = {JACO_CONTENT_FILLED, CREATED};
static const struct jaco_copies_found newer = {JACO_CONTENT_FILLED, CREATED + 1};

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
	    &(struct wire_node){.host = host, .raft_id = id,
				.intent = JACO_NODE_INTENT_ACTIVE});
}

/* @created: of the volume; 0: @host does not have it. */
static void list_volume(struct world *world, const char *host, uint64_t created)
{
	struct wire_obs_volume volume = {.name = VOLUME, .deployment = "shop", .created = created};

	put(world, jaco_arena_printf(&world->arena, "/obs/node/%s/volumes", host),
	    &wire_obs_volumes_desc, &(struct wire_obs_volumes){.volumes = {&volume, created > 0}});
}

static void report_path(struct world *world, const char *host, enum jaco_content content,
			uint64_t id)
{
	struct wire_obs_place seen = {.place = PATH, .content = content, .id = id};

	put(world, jaco_arena_printf(&world->arena, "/obs/node/%s/places", host),
	    &wire_obs_places_desc, &(struct wire_obs_places){.places = {&seen, 1}});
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

static struct jaco_copies read_copies(struct world *world)
{
	return jaco_copies_read(&world->view, jaco_keys_find_deployment(&world->view, "shop"),
				&world->arena);
}

/* As schedd does.  Returns the number of copies that db has used. */
static int record(struct world *world)
{
	struct jaco_copies copies = read_copies(world);
	struct jaco_expected one = part(world);
	struct wire_expected next;
	int n = 0;

	jaco_copies_update(&copies);
	for (size_t i = 0; i < copies.n; i++)
		n += wire_strs_has(&copies.v[i].users, "db");
	next = jaco_copies_record(&copies);
	put(world, "/expected/shop/-", &wire_expected_desc, &next);
	copies = read_copies(world);
	if (jaco_expected_update(&one, &copies, &next))
		put(world, "/expected/shop/db", &wire_expected_desc, &next);
	return n;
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
	report_path(world, "n1", JACO_CONTENT_FILLED, CREATED);
	report_path(world, "n2", JACO_CONTENT_MISSING, 0);
	deploy(world, service, mount, "");
	place(world, "n1", "c");
	back_up(world);
	JT_EQ(record(world), 1);
	place(world, "n1", NULL);
}

static bool admits(struct world *world, const char *service, const char *host,
		   struct jaco_copies_found found)
{
	struct jaco_copies copies = read_copies(world);

	return jaco_copies_admits(&copies, service, copies.v[0].place, host, found);
}

static enum jaco_copy_state check(struct world *world)
{
	struct jaco_expected one = part(world);
	const char *node;

	return jaco_expected_check(&one, &node);
}

JT_CASE(single_writer_requires_the_original_volume)
{
	struct world world;

	set_up(&world, "replicas: 1", "data");
	JT_EQ(check(&world), JACO_COPY_PRESENT);
	JT_TRUE(admits(&world, "db", "n1", original));
	JT_TRUE(!admits(&world, "db", "n1", nothing));
	JT_TRUE(!admits(&world, "db", "n1", newer));
	JT_TRUE(!admits(&world, "db", "n2", nothing));
	JT_TRUE(!admits(&world, "db", "n2", newer));
	list_volume(&world, "n1", 0);
	list_volume(&world, "n2", CREATED + 1);
	JT_EQ(record(&world), 1);
	JT_EQ(check(&world), JACO_COPY_MISSING);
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
		JT_TRUE(!admits(&world, "db", "n1", nothing));
		JT_EQ(check(&world), JACO_COPY_MISSING);
		end(&world);
	}
}

JT_CASE(data_is_expected_once_a_container_has_it)
{
	struct world world;

	begin(&world);
	add_node(&world, "n1", 1);
	deploy(&world, "replicas: 1", "data", "");
	place(&world, "n1", "c");
	JT_EQ(record(&world), 0); /* its engine has not listed yet */
	list_volume(&world, "n1", CREATED);
	JT_EQ(record(&world), 1);
	deploy(&world, "replicas: 1", "data", "name: other");
	place(&world, "n1", NULL);
	JT_EQ(check(&world), JACO_COPY_PRESENT);
	JT_EQ(record(&world), 0);
	JT_EQ(read_copies(&world).v[0].until, 1); /* a rollback needs it */
	end(&world);
}

JT_CASE(disposable_or_remote_data_is_not_expected)
{
	struct world world;

	set_up(&world, "replicas: 1", "data");
	list_volume(&world, "n1", 0);
	deploy(&world, "failover: reschedule", "data", "");
	JT_EQ(check(&world), JACO_COPY_PRESENT);
	deploy(&world, "replicas: 1", "data", "driver_opts: {type: nfs, device: ':/x'}");
	JT_EQ(check(&world), JACO_COPY_PRESENT);
	deploy(&world, "replicas: 1", "data", "");
	JT_EQ(check(&world), JACO_COPY_MISSING);
	add_node(&world, "n1", 3); /* the server may be back under another name */
	add_node(&world, "n3", 4); /* which has not listed yet */
	JT_EQ(check(&world), JACO_COPY_UNSURE);
	end(&world);
}

JT_CASE(empty_directory_counts_only_if_it_is_the_same)
{
	static const struct jaco_copies_found emptied = {JACO_CONTENT_EMPTY, CREATED};
	static const struct jaco_copies_found unmounted = {JACO_CONTENT_EMPTY, CREATED + 1};
	struct world world;

	set_up(&world, "replicas: 1", PATH);
	JT_TRUE(admits(&world, "db", "n1", emptied) && admits(&world, "db", "n1", unknown));
	JT_TRUE(!admits(&world, "db", "n1", nothing) && !admits(&world, "db", "n1", unmounted));
	JT_TRUE(admits(&world, "db", "n1", newer) && !admits(&world, "db", "n2", newer));
	add_node(&world, "n1", 3);
	JT_TRUE(!admits(&world, "db", "n1", unmounted) && !admits(&world, "db", "n1", unknown));
	JT_TRUE(admits(&world, "db", "n1", newer)); /* somebody has put the files back */
	report_path(&world, "n1", JACO_CONTENT_MISSING, 0);
	report_path(&world, "n2", JACO_CONTENT_FILLED, CREATED + 1); /* left by an earlier move */
	JT_EQ(check(&world), JACO_COPY_MISSING);
	end(&world);
}

JT_CASE(same_directory_counts_elsewhere_only_on_a_network_mount)
{
	struct jaco_copies_found mounted = {JACO_CONTENT_FILLED, CREATED, .is_shared = true};
	struct world world;

	set_up(&world, "replicas: 1", PATH);
	JT_TRUE(admits(&world, "db", "n2", mounted));
	JT_TRUE(!admits(&world, "db", "n2", original)); /* a clone of the server */
	end(&world);
}

/* db last ran on n1, and an older version has recorded no copy. */
static void set_up_stopped(struct world *world, const char *mount)
{
	begin(world);
	add_node(world, "n1", 1);
	add_node(world, "n2", 2);
	deploy(world, "replicas: 1", mount, "");
	put(world, "/counter/shop/db", &wire_counter_desc, &(struct wire_counter){.home = "n1"});
}

JT_CASE(directory_of_a_stopped_service_is_found_where_it_last_ran)
{
	struct world world;

	set_up_stopped(&world, PATH);
	report_path(&world, "n2", JACO_CONTENT_FILLED, CREATED + 1);
	JT_EQ(record(&world), 0);
	report_path(&world, "n1", JACO_CONTENT_FILLED, CREATED);
	JT_EQ(record(&world), 1);
	JT_TRUE(!admits(&world, "db", "n1", nothing) && !admits(&world, "db", "n2", newer));
	end(&world);
}

JT_CASE(record_of_a_move_counts_more_than_the_last_node)
{
	struct world world;

	set_up_stopped(&world, "data");
	list_volume(&world, "n1", CREATED);
	list_volume(&world, "n2", CREATED + 1);
	put(&world, "/volume/shop/data", &wire_kept_volume_desc,
	    &(struct wire_kept_volume){.deployment = "shop",
				       .volume = "data",
				       .engine_name = VOLUME,
				       .node = "n2",
				       .revision = 1});
	JT_EQ(record(&world), 1);
	JT_TRUE(admits(&world, "db", "n2", newer) && !admits(&world, "db", "n1", original));
	end(&world);
}

JT_CASE(entries_of_an_older_version_still_protect_the_data)
{
	struct wire_expected_data entry = {
		.name = VOLUME, .node = "n1", .node_id = 1, .created = CREATED};
	struct world world;

	set_up_stopped(&world, "data");
	list_volume(&world, "n1", 0);
	put(&world, "/expected/shop/db", &wire_expected_desc,
	    &(struct wire_expected){.deployment = "shop", .part = "db", .data = {&entry, 1}});
	JT_TRUE(!admits(&world, "db", "n1", nothing) && admits(&world, "db", "n1", original));
	JT_EQ(record(&world), 1);
	JT_EQ(check(&world), JACO_COPY_MISSING);
	end(&world);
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
	JT_STR(COMMANDS_IN(world, DATA_AWAY),
	       "jaco node remove n1 --force; jaco volume import shop/VOLUME --node HOST; "
	       "jaco start shop/db --empty");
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

JT_CASE(name_of_a_service_means_all_its_data_unless_a_volume_has_that_name)
{
	const char *user = "db";
	struct wire_piece pieces[] = {{.place = "jaco_shop_data", .name = "data"},
				      {.place = "jaco_shop_db", .name = "db"}};
	struct wire_copy v[] = {{.place = "jaco_shop_data", .users = {&user, 1}},
				{.place = "jaco_shop_db", .users = {&user, 1}}};
	struct wire_deployment deployment = {.name = "shop", .pieces = {pieces, 2}};
	struct jaco_copies copies = {.deployment = &deployment, .v = v, .n = 1};

	JT_TRUE(jaco_copies_is_meant(&copies, &v[0], "db"));
	JT_TRUE(jaco_copies_is_meant(&copies, &v[0], "data"));
	JT_TRUE(!jaco_copies_is_meant(&copies, &v[0], "web"));
	copies.n = 2;
	JT_TRUE(!jaco_copies_is_meant(&copies, &v[0], "db"));
	JT_TRUE(jaco_copies_is_meant(&copies, &v[1], "db"));
}

/* The node for `jaco run` in @service, or the code of the refusal. */
static const char *place_command(struct world *world, const char *service)
{
	const struct wire_deployment *shop = jaco_keys_find_deployment(&world->view, "shop");
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_oneoff out;

	return jaco_oneoff_place(&world->view, shop, jaco_records_service(shop, service),
				 &world->arena, &out, &err) < 0
		       ? jaco_code_name(err.code)
		       : out.node;
}

JT_CASE(command_in_a_stopped_service_runs_with_its_data_or_not_at_all)
{
	static const char *const mounts[] = {"data", PATH};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(mounts); i++) {
		struct world world;

		set_up(&world, "", mounts[i]);
		jaco_view_remove(&world.view, "/replica/shop/db/shop-db-0");
		add_node(&world, "n0", 3);
		list_volume(&world, "n0", CREATED + 1); /* other data of that name */
		report_path(&world, "n0", JACO_CONTENT_FILLED, CREATED + 1);
		assert_string_equal(place_command(&world, "db"), "n1");
		assert_string_equal(place_command(&world, "backup-db"), "conflict");
		put(&world, "/obs/node/n1/liveness", &wire_obs_liveness_desc,
		    &(struct wire_obs_liveness){.state = JACO_LIVENESS_UNREACHABLE, .since = 1});
		assert_string_equal(place_command(&world, "db"), "unavailable");
		jaco_view_remove(&world.view, "/obs/node/n1/liveness");
		list_volume(&world, "n1", 0);
		report_path(&world, "n1", JACO_CONTENT_MISSING, 0);
		assert_string_equal(place_command(&world, "db"), "conflict");
		end(&world);
	}
}

JT_MAIN(JT_RUN(command_in_a_stopped_service_runs_with_its_data_or_not_at_all),
	JT_RUN(single_writer_requires_the_original_volume),
	JT_RUN(another_replica_starts_empty_while_some_node_has_the_data),
	JT_RUN(data_is_expected_once_a_container_has_it),
	JT_RUN(disposable_or_remote_data_is_not_expected),
	JT_RUN(empty_directory_counts_only_if_it_is_the_same),
	JT_RUN(same_directory_counts_elsewhere_only_on_a_network_mount),
	JT_RUN(directory_of_a_stopped_service_is_found_where_it_last_ran),
	JT_RUN(record_of_a_move_counts_more_than_the_last_node),
	JT_RUN(entries_of_an_older_version_still_protect_the_data),
	JT_RUN(a_restore_says_that_services_start_only_if_they_do),
	JT_RUN(status_names_the_data_of_a_lost_node_and_then_the_restore),
	JT_RUN(status_says_if_the_data_of_a_lost_node_has_no_backup),
	JT_RUN(backup_of_a_directory_wakes_its_service),
	JT_RUN(name_of_a_service_means_all_its_data_unless_a_volume_has_that_name))
