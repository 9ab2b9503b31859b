/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/engine/json.h"

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

static const char inspect[] =
	"{\"Id\":\"abc\",\"Name\":\"/"
	"shop-web-1\",\"Image\":\"sha256:1\",\"State\":{\"Status\":\"exited\","
	"\"ExitCode\":137,\"OOMKilled\":true,\"Error\":\"\",\"StartedAt\":\"2026-11-21T23:40:31."
	"5Z\","
	"\"FinishedAt\":\"2026-11-22T01:40:32.25+02:00\",\"Health\":{\"Status\":\"unhealthy\","
	"\"Log\":["
	"{\"Output\":\"first\"},{\"Output\":\" % Total\\r 0\\n"
	"curl: (7) no\\n\"}]}},\"Config\":{\"Image\":\"nginx\","
	"\"Labels\":{\"jaco.cluster_id\":\"c1\",\"jaco.replica_id\":\"shop-web-1\","
	"\"jaco.generation\":\"4\",\"jaco.revision\":\"12\",\"other\":\"x\"}},\"NetworkSettings\":"
	"{\"Networks\":{\"jaco_shop_front\":{\"IPAddress\":\"10.96.0.5\"},\"b\":{\"IPAddress\":"
	"\"\"}}},"
	"\"New\":[1,2]}";

JT_CASE(an_inspected_container_is_read_whole)
{
	struct engine_container c;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(engine_json_container(inspect, strlen(inspect), NULL, &c, &err), &err);
	JT_STR(c.id, "abc");
	JT_STR(c.name, "shop-web-1");
	JT_EQ(c.state, ENGINE_EXITED);
	JT_EQ(c.exit_code, 137);
	JT_TRUE(c.oom_killed && c.is_inspected);
	JT_EQ(c.health, ENGINE_HEALTH_BAD);
	JT_STR(c.health_output, "curl: (7) no");
	JT_EQ(c.finished_ms - c.started_ms, 750);
	JT_STR(c.labels.replica_id, "shop-web-1");
	JT_EQ(c.labels.generation, 4);
	JT_EQ(c.n_networks, 2);
	JT_EQ(c.networks[0].address, 0x0a600005);
	JT_EQ(c.networks[1].address, 0);
}

JT_CASE(a_check_that_fails_without_a_word_has_its_status)
{
	static const char json[] = "{\"Id\":\"a\",\"State\":{\"Status\":\"running\",\"Health\":{"
				   "\"Status\":\"unhealthy\","
				   "\"Log\":[{\"ExitCode\":1,\"Output\":\"\"}]}}}";
	struct engine_container c;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(engine_json_container(json, strlen(json), NULL, &c, &err), &err);
	JT_STR(c.health_output, "the check exited with status 1");
}

JT_CASE(timeout_of_a_check_is_told_from_an_answer)
{
	static const struct {
		const char *output, *end;
		int status;
		bool is_late;
	} cases[] = {
		{"Health check exceeded timeout (1s)", "2026-01-01T00:00:01Z", -1, true},
		{"db:5432 - no response", "2026-01-01T00:00:03.1Z", 2, true},
		{"curl: (28) Operation timed out", "2026-01-01T00:00:01Z", 1, true},
		{"HTTP 503", "2026-01-01T00:00:01Z", 1, false},
		{"HTTP 503", "later", 1, false},
		{"", "2026-01-01T00:00:09Z", 0, false},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(cases); i++) {
		struct jaco_err err = JACO_ERR_INIT;
		struct engine_container c;
		char json[512];

		(void)jaco_str_format(
			json, sizeof(json),
			"{\"Id\":\"a\",\"State\":{\"Status\":\"running\",\"Health\":"
			"{\"Log\":[{\"Start\":\"2026-01-01T00:00:00Z\",\"End\":\"%s\","
			"\"ExitCode\":%d,\"Output\":\"%s\"}]}}}",
			cases[i].end, cases[i].status, cases[i].output);
		JT_OK(engine_json_container(json, strlen(json), NULL, &c, &err), &err);
		JT_EQ(c.is_health_late, cases[i].is_late);
	}
}

JT_CASE(a_container_with_volumes_of_its_replica_keeps_data)
{
	static const struct {
		const char *mounts;
		bool keeps_data;
	} cases[] = {
		{"[]", false},
		{"[{\"Type\":\"bind\",\"Source\":\"/x\"}]", false},
		{"[{\"Type\":\"volume\",\"Name\":\"jaco_shop_data\"}]", false},
		{"[7,{\"Name\":\"jaco_shop_data\"},{\"Name\":\"jaco.shop-web-1.0123\"}]", true},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(cases); i++) {
		char json[256];
		struct engine_container c;
		struct jaco_err err = JACO_ERR_INIT;

		jaco_str_format(json, sizeof(json),
				"{\"Id\":\"a\",\"State\":{\"Status\":\"running\"},\"Mounts\":%s}",
				cases[i].mounts);
		JT_OK(engine_json_container(json, strlen(json), NULL, &c, &err), &err);
		JT_EQ(c.keeps_data, cases[i].keeps_data);
	}
}

JT_CASE(only_tcp_ports_count_as_exposed)
{
	static const char json[] = "{\"Id\":\"a\",\"State\":{\"Status\":\"running\"},"
				   "\"Config\":{\"ExposedPorts\":{\"53/udp\":{},\"5432/tcp\":{},"
				   "\"80\":{},\"0/tcp\":{},\"70000/tcp\":{},\"1-9/tcp\":{}}}}";
	struct engine_container c;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(engine_json_container(json, strlen(json), NULL, &c, &err), &err);
	JT_EQ(c.exposed.n, 2);
	JT_EQ(c.exposed.v[0], 5432);
	JT_EQ(c.exposed.v[1], 80);
}

JT_CASE(a_guest_names_the_container_it_joined)
{
	static const char json[] = "{\"Id\":\"a\",\"State\":{\"Status\":\"running\"},"
				   "\"HostConfig\":{\"NetworkMode\":\"container:b1\"}}";
	struct engine_container c;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(engine_json_container(json, strlen(json), NULL, &c, &err), &err);
	JT_STR(c.shares[ENGINE_SHARE_NETWORK], "b1");
}

JT_CASE(a_digest_counts_only_in_its_repository)
{
	static const struct {
		const char *listed, *name;
		bool counts;
	} cases[] = {
		{"web@sha256:1", "web@sha256:1", true},
		{"web@sha256:1", "docker.io/library/web:2@sha256:1", true},
		{"docker.io/library/web@sha256:1", "web@sha256:1", true},
		{"localhost/web@sha256:1", "web@sha256:1", true},
		{"quay.io/acme/web@sha256:1", "acme/web:2@sha256:1", true},
		{"jaco.local/crm/web@sha256:1", "jaco.local/crm/web@sha256:1", true},
		{"web@sha256:1", "web@sha256:2", false},
		{"web", "web@sha256:1", false},
		{"acme/web@sha256:1", "web@sha256:1", false},
		{"docker.io/acme/web@sha256:1", "web@sha256:1", false},
		{"localhost/web@sha256:1", "docker.io/web@sha256:1", false},
		{"localhost/web@sha256:1", "quay.io/web@sha256:1", false},
		{"jaco.local/crm/web@sha256:1", "busybox@sha256:1", false},
		{"jaco.local/crm/web@sha256:1", "crm/web@sha256:1", false},
	};
	char json[256];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(cases); i++) {
		jaco_str_format(json, sizeof(json), "{\"RepoDigests\":[7,\"x@sha256:1\",\"%s\"]}",
				cases[i].listed);
		JT_EQ(engine_json_image_has_digest(json, strlen(json), cases[i].name),
		      cases[i].counts);
	}
	JT_FALSE(engine_json_image_has_digest("{}", 2, "web@sha256:1"));
	JT_FALSE(engine_json_image_has_digest("[", 1, "web@sha256:1"));
}

JT_CASE(an_image_of_a_registry_is_told_from_what_was_built)
{
	static const struct {
		const char *json;
		bool is_podman, is_from_registry;
	} cases[] = {
		{"\"sha256:2\",\"RepoDigests\":[\"web@sha256:1\"]", false, true},
		/* in containerd's store */
		{"\"sha256:1\",\"RepoDigests\":[\"web@sha256:1\"]", false, false},
		{"\"sha256:1\",\"RepoDigests\":[\"web@sha256:1\"],"
		 "\"Identity\":{\"Build\":[{\"Ref\":\"a/b\"}]}",
		 false, false},
		{"\"sha256:1\",\"RepoDigests\":[\"web@sha256:1\"],"
		 "\"Identity\":{\"Pull\":[{\"Repository\":\"docker.io/library/web\"}]}",
		 false, true},
		{"\"sha256:2\",\"RepoDigests\":[\"web@sha256:1\"]", true, false},
		{"\"sha256:2\",\"RepoDigests\":[\"web@sha256:1\",\"webs@sha256:1\"]", true, false},
		{"\"sha256:2\",\"RepoDigests\":[\"web@sha256:1\",\"web@sha256:3\"]", true, true},
	};
	struct engine_image image;
	struct jaco_err err = JACO_ERR_INIT;
	char json[256];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(cases); i++) {
		jaco_str_format(json, sizeof(json), "{\"Id\":%s}", cases[i].json);
		JT_OK(engine_json_image(json, strlen(json), cases[i].is_podman, &image, &err),
		      &err);
		JT_STR(image.digest, "web@sha256:1"); /* by which engines with other ids know it */
		JT_EQ(image.is_from_registry, cases[i].is_from_registry);
	}
	JT_OK(engine_json_image("{\"Id\":\"a\"}", 10, false, &image, &err), &err);
	JT_STR(image.digest, "");
	JT_FALSE(image.is_from_registry);
}

JT_CASE(an_image_says_what_it_is_for_and_made_of)
{
	static const char json[] =
		"{\"Id\":\"sha256:2\",\"Os\":\"linux\",\"Architecture\":\"arm\",\"Variant\":\"v7\","
		"\"Size\":12,\"Created\":\"1970-01-01T00:00:01Z\","
		"\"Metadata\":{\"LastTagTime\":\"1970-01-01T00:00:02Z\"},"
		"\"RootFS\":{\"Layers\":[\"sha256:a\",\"sha256:b\"]}}";
	static const char odd[] = "{\"Id\":\"sha256:2\",\"Created\":\"yesterday\",\"RootFS\":7,"
				  "\"Metadata\":{\"LastTagTime\":\"0001-01-01T00:00:00Z\"}}";
	static const char *const versions[][2] = {
		{"\"RepoTags\":[\"other:1\",\"mongo:8.0\"]", "8.0.4"},
		{"\"RepoDigests\":[\"host:5000/library/mongo@sha256:1\"]", "8.0.4"},
		{"\"RepoTags\":[\"acme/my-app:1\"]", "3"},
		{"\"RepoTags\":[\"mongo-express:1\",\"mon:1\",\"empty:1\"]", "24.04"}};
	struct engine_image image;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(engine_json_image(json, strlen(json), false, &image, &err), &err);
	JT_STR(image.platform, "linux/arm/v7");
	JT_EQ(image.bytes, 12);
	JT_EQ(image.created_ms, 1000);
	JT_EQ(image.named_ms, 2000);
	JT_EQ(image.n_layers, 2);
	JT_STR(image.layers[1], "sha256:b");
	JT_OK(engine_json_image(odd, strlen(odd), false, &image, &err), &err);
	JT_EQ(image.n_layers, 0);
	JT_EQ(image.named_ms, 0);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(versions); i++) {
		char text[512];

		(void)snprintf(
			text, sizeof(text),
			"{\"Id\":\"a\",%s,\"Config\":{\"Env\":[\"GOSU_VERSION=1.17\",7,\"M\","
			"\"MONGO_VERSION=8.0.4\",\"MY_APP_VERSION=3\",\"EMPTY_VERSION=\"],"
			"\"Labels\":{\"org.opencontainers.image.version\":\"24.04\"}}}",
			versions[i][0]);
		JT_OK(engine_json_image(text, strlen(text), false, &image, &err), &err);
		JT_STR(image.version, versions[i][1]);
	}
}

JT_CASE(a_registry_says_what_a_tag_means)
{
	static const char json[] = "{\"Descriptor\":{\"digest\":\"sha256:1\",\"size\":7}}";
	struct jaco_err err = JACO_ERR_INIT;
	char digest[ENGINE_ID_BYTES];

	JT_OK(engine_json_descriptor(json, strlen(json), digest, &err), &err);
	JT_STR(digest, "sha256:1");
	JT_FAILS_WITH(engine_json_descriptor("{}", 2, digest, &err), DOCKER_ERROR,
		      "digest is missing", &err);
}

JT_CASE(an_image_names_its_volumes)
{
	static const char json[] = "{\"Id\":\"sha256:1\",\"Config\":{\"Volumes\":"
				   "{\"/data\":{},\"relative\":{},\"/more\":null}}}";
	struct engine_image image;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(engine_json_image(json, strlen(json), false, &image, &err), &err);
	JT_EQ(image.n_volumes, 2);
	JT_STR(image.volumes[0], "/data");
	JT_STR(image.volumes[1], "/more");
	JT_OK(engine_json_image("{\"Id\":\"a\"}", 10, false, &image, &err), &err);
	JT_EQ(image.n_volumes, 0);
	JT_FAILS_WITH(engine_json_image("{}", 2, false, &image, &err), DOCKER_ERROR,
		      "Id is missing", &err);
}

JT_CASE(every_truncation_is_an_error)
{
	struct engine_container c;
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t n = 0; n < strlen(inspect); n++)
		JT_FAILS_WITH(engine_json_container(inspect, n, NULL, &c, &err), DOCKER_ERROR,
			      "engine", &err);
}

JT_CASE(wrong_types_are_named)
{
	static const struct {
		const char *json, *part;
	} cases[] = {
		{"[]", "not an object"},
		{"{\"Id\":7,\"State\":{\"Status\":\"running\"}}", "Id is not a string"},
		{"{\"Id\":\"a\",\"State\":[]}", "State is not an object"},
		{"{\"Id\":\"a\",\"State\":{\"Status\":\"flying\"}}", "not a known state"},
		{"{\"Id\":\"a\",\"State\":{\"Status\":\"running\",\"ExitCode\":\"1\"}}",
		 "State.ExitCode is not an integer"},
		{"{\"Id\":\"a\",\"State\":{\"Status\":\"running\",\"StartedAt\":\"soon\"}}",
		 "StartedAt is not a time"},
		{"{\"Id\":\"a\\u0000b\",\"State\":{\"Status\":\"running\"}}", "Id is too long"},
		{"{\"Id\":\"a\\nb\",\"State\":{\"Status\":\"running\"}}", "control character"},
		{"{\"State\":{\"Status\":\"running\"}}", "Id is missing"},
		{"{\"Id\":\"a\",\"State\":{\"Status\":\"running\"},\"Config\":{\"Labels\":"
		 "{\"jaco.generation\":\"-1\"}}}",
		 "jaco.generation is not a number"},
	};
	struct engine_container c;
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(cases); i++)
		JT_FAILS_WITH(
			engine_json_container(cases[i].json, strlen(cases[i].json), NULL, &c, &err),
			DOCKER_ERROR, cases[i].part, &err);
}

static void count_container(void *ctx, const struct engine_container *c)
{
	int *n = ctx;

	JT_STR(c->name, "mine");
	(*n)++;
}

JT_CASE(a_listing_passes_by_what_is_not_ours)
{
	static const char list[] =
		"[{\"Id\":\"1\",\"Names\":[\"/theirs\"],\"State\":\"weird\",\"Labels\":{}},"
		"{\"Id\":9,\"Labels\":{\"jaco.cluster_id\":\"other\"}},"
		"{\"Id\":\"2\",\"Names\":[\"/mine\"],\"State\":\"running\",\"Image\":\"i\","
		"\"Labels\":{\"jaco.cluster_id\":\"c1\",\"jaco.replica_id\":\"r\"}}]";
	struct jaco_err err = JACO_ERR_INIT;
	int n = 0;

	JT_OK(engine_json_container_list(list, strlen(list), "c1", count_container, &n, &err),
	      &err);
	JT_EQ(n, 1);
	JT_FAILS_WITH(engine_json_container_list("{}", 2, "c1", count_container, &n, &err),
		      DOCKER_ERROR, "not a list", &err);
}

JT_CASE(events_are_told_apart)
{
	static const char die[] =
		"{\"Type\":\"container\",\"Action\":\"die\",\"Actor\":{\"ID\":\"abc\","
		"\"Attributes\":"
		"{\"exitCode\":\"9\",\"jaco.replica_id\":\"shop-web-1\"}},\"time\":1}";
	static const char podman[] = "{\"Type\":\"container\",\"Action\":\"health_status\","
				     "\"HealthStatus\":\"unhealthy\",\"Actor\":{\"ID\":\"abc\"}}";
	static const char sick[] = "{\"Type\":\"container\",\"Action\":\"health_status: "
				   "unhealthy\",\"Actor\":{\"ID\":\"abc\"}}";
	static const char net[] =
		"{\"Type\":\"network\",\"Action\":\"create\",\"Actor\":{\"ID\":\"abc\"}}";
	static const char awake[] =
		"{\"Type\":\"container\",\"Action\":\"unpause\",\"Actor\":{\"ID\":\"abc\"}}";
	struct engine_event event;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(engine_json_event(die, strlen(die), &event, &err), &err);
	JT_EQ(event.what, ENGINE_EVENT_DIE);
	JT_EQ(event.exit_code, 9);
	JT_STR(event.replica_id, "shop-web-1");
	JT_OK(engine_json_event(podman, strlen(podman), &event, &err), &err);
	JT_EQ(event.what, ENGINE_EVENT_HEALTH);
	JT_EQ(event.health, ENGINE_HEALTH_BAD);
	JT_OK(engine_json_event(sick, strlen(sick), &event, &err), &err);
	JT_EQ(event.what, ENGINE_EVENT_HEALTH);
	JT_EQ(event.health, ENGINE_HEALTH_BAD);
	JT_OK(engine_json_event(net, strlen(net), &event, &err), &err);
	JT_EQ(event.what, ENGINE_EVENT_OTHER);
	JT_OK(engine_json_event(awake, strlen(awake), &event, &err), &err);
	JT_EQ(event.what, ENGINE_EVENT_PAUSE);
}

JT_CASE(networks_show_what_we_compare)
{
	static const char net[] =
		"{\"Name\":\"jaco_shop_front\",\"Id\":\"n\",\"Driver\":\"bridge\",\"Internal\":"
		"false,"
		"\"IPAM\":{\"Config\":[{\"Subnet\":\"10.96.0.0/24\",\"Gateway\":\"10.96.0.1\"}]},"
		"\"Options\":{\"com.docker.network.bridge.name\":\"jaco-abcd-0123\","
		"\"com.docker.network.bridge.enable_ip_masquerade\":\"false\","
		"\"com.docker.network.driver.mtu\":\"1420\"},"
		"\"Labels\":{\"jaco.cluster_id\":\"c1\",\"jaco.network\":\"front\"},"
		"\"Containers\":{\"a\":{},\"b\":{}}}";
	struct engine_network n;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(engine_json_network(net, strlen(net), &n, &err), &err);
	JT_STR(n.subnet, "10.96.0.0/24");
	JT_STR(n.bridge, "jaco-abcd-0123");
	JT_FALSE(n.has_masquerade);
	JT_EQ(n.mtu, 1420);
	JT_EQ(n.n_containers, 2);
}

JT_CASE(podmans_networks_show_it_too)
{
	static const char net[] =
		"{\"Name\":\"jaco_shop_front\",\"Id\":\"n\",\"Driver\":\"bridge\",\"Internal\":"
		"false,"
		"\"IPAM\":{\"Config\":[{\"Subnet\":\"10.96.0.0/24\",\"Gateway\":\"10.96.0.1\"}]},"
		"\"Options\":{\"mtu\":\"1380\"},\"Containers\":{\"a\":{\"Name\":\"x\"}},"
		"\"Labels\":{\"jaco.cluster_id\":\"c1\",\"jaco.bridge\":\"jaco-abcd-0123\"}}";
	struct engine_network n;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(engine_json_network(net, strlen(net), &n, &err), &err);
	JT_STR(n.bridge, "jaco-abcd-0123");
	JT_FALSE(n.has_masquerade);
	JT_EQ(n.mtu, 1380);
	JT_EQ(n.n_containers, 1);
}

JT_CASE(refusals_are_quoted)
{
	char text[ENGINE_TEXT_BYTES];

	engine_json_message("{\"message\":\"no such image: x\\n\"}", 32, NULL, text);
	JT_STR(text, "no such image: x");
	engine_json_message("page not found\nmore", 19, NULL, text);
	JT_STR(text, "page not found");
	engine_json_message("", 0, NULL, text);
	JT_STR(text, "");
}

JT_CASE(of_a_long_refusal_its_end_is_kept)
{
	char text[ENGINE_TEXT_BYTES], said[2000];

	(void)jaco_str_format(said, sizeof(said),
			      "{\"message\":\"failed to create task: %0600d: %s\"}", 0,
			      "no such file or directory");
	engine_json_message(said, strlen(said), NULL, text);
	JT_EQ(strlen(text), sizeof(text) - 1);
	JT_TRUE(strstr(text, "failed to create task: 000") == text);
	JT_TRUE(strstr(text, "000 ... 000") != NULL);
	JT_STR(text + strlen(text) - 28, "0: no such file or directory");
}

JT_CASE(a_refusal_for_want_of_chains_says_what_to_do)
{
	static const char flushed[] =
		"{\"message\":\"Failed to program NAT chain: iptables failed: iptables -t nat: "
		"iptables v1.8.9 (nf_tables): Chain 'DOCKER' does not exist\\nTry\"}";
	char text[ENGINE_TEXT_BYTES];

	engine_json_message(flushed, strlen(flushed), NULL, text);
	JT_TRUE(strstr(text, "restart the engine: Failed to program NAT chain") != NULL);
}

static struct engine_info read_info(const char *text)
{
	struct engine_info info = {.is_remap_unknown = true, .image_dir = "/before"};
	struct jaco_err err = JACO_ERR_INIT;
	char dir[ENGINE_NAME_BYTES];

	(void)engine_json_info(text, strlen(text), &info, dir, &err);
	return info;
}

JT_CASE(the_data_directory_names_the_remapped_ids)
{
	struct engine_info info = read_info("{\"DockerRootDir\":\"/var/lib/docker/1000.2000\","
					    "\"SecurityOptions\":[\"name=userns\"]}");

	JT_TRUE(info.first_uid == 1000 && info.first_gid == 2000 && !info.is_remap_unknown);
	JT_TRUE(read_info("{\"DockerRootDir\":\"/var/lib/docker/1000.2000\"}").first_uid == 0);
}

JT_CASE(the_largest_user_of_the_disk_is_found)
{
	static const char disk[] = "{\"Containers\":[{\"Names\":[\"/web\"],\"SizeRw\":70},7],"
				   "\"Volumes\":[{\"Name\":\"data\",\"UsageData\":{\"Size\":20}}],"
				   "\"BuildCache\":[{\"Size\":50},{\"Size\":60,\"Shared\":true}]}";
	static const char cache[] = "{\"BuildCache\":[{\"Size\":5},{\"Size\":-1},{\"Size\":6}]}";
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct engine_largest largest = engine_json_disk(disk, strlen(disk), &arena).largest;

	JT_TRUE(largest.kind == JACO_FAULTS_FULL_OF_FILES && largest.bytes == 70);
	JT_STR(largest.name, "web");
	largest = engine_json_disk(cache, strlen(cache), &arena).largest;
	JT_TRUE(largest.kind == JACO_FAULTS_FULL_OF_CACHE && largest.bytes == 11);
	JT_TRUE(engine_json_disk("[", 1, &arena).largest.bytes == 0);
}

JT_CASE(the_disk_of_the_engine_is_divided)
{
	static const char docker[] =
		"{\"LayersSize\":900,\"Containers\":[7,{\"Id\":\"../x\",\"Names\":[\"/a\"]},"
		"{\"Id\":\"0f\",\"Names\":[\"/web\"],\"SizeRw\":70}],"
		"\"Volumes\":[{\"Name\":\"nfs\",\"UsageData\":{\"Size\":-1}}],"
		"\"BuildCache\":[{\"Size\":50},{\"Size\":60,\"Shared\":true}]}";
	static const char podman[] = "{\"Images\":[{\"Size\":30,\"SharedSize\":20},"
				     "{\"Size\":25,\"SharedSize\":20}]}";
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct engine_disk disk = engine_json_disk(docker, strlen(docker), &arena);

	JT_TRUE(disk.images_bytes == 900 && disk.cache_bytes == 50 && disk.containers.n == 2);
	JT_STR(disk.containers.v[0].name, "web");
	JT_STR(disk.containers.v[0].id, "0f");
	JT_STR(disk.containers.v[1].id, "");
	JT_TRUE(disk.volumes.n == 1 && disk.volumes.v[0].bytes == 0);
	JT_EQ(engine_json_disk(podman, strlen(podman), &arena).images_bytes, 35);
	JT_EQ(engine_json_disk("[", 1, &arena).containers.n, 0);
}

JT_CASE(an_engine_says_where_containerd_has_its_images)
{
	static const char own[] = "{\"DriverStatus\":[[\"driver-type\","
				  "\"io.containerd.snapshotter.v1\"]],\"Containerd\":{\"Address\":"
				  "\"/var/run/docker/containerd/containerd.sock\"}}";
	static const char other[] = "{\"DriverStatus\":[[\"driver-type\","
				    "\"io.containerd.snapshotter.v1\"]],\"Containerd\":{"
				    "\"Address\":\"/run/containerd/containerd.sock\"}}";
	static const char unused[] =
		"{\"Containerd\":{\"Address\":\"/run/containerd/containerd.sock\"}}";
	struct engine_info info = read_info(own);

	JT_STR(info.image_dir, "");
	info = read_info(other);
	JT_STR(info.image_dir, "/var/lib/containerd");
	info = read_info(unused);
	JT_STR(info.image_dir, "");
}

JT_CASE(an_engine_says_that_it_keeps_images_in_containerd)
{
	static const char classic[] =
		"{\"DriverStatus\":[[\"Backing Filesystem\",\"extfs\"],[7],8]}";
	static const char other[] = "{\"DriverStatus\":[[\"driver-type\","
				    "\"io.containerd.snapshotter.v1\"]]}";

	JT_TRUE(read_info(classic).is_classic);
	JT_TRUE(read_info("{}").is_classic);
	JT_TRUE(read_info("[").is_classic);
	JT_FALSE(read_info(other).is_classic);
}

JT_MAIN(JT_RUN(the_disk_of_the_engine_is_divided), JT_RUN(only_tcp_ports_count_as_exposed),
	JT_RUN(the_data_directory_names_the_remapped_ids),
	JT_RUN(the_largest_user_of_the_disk_is_found),
	JT_RUN(an_engine_says_that_it_keeps_images_in_containerd),
	JT_RUN(an_engine_says_where_containerd_has_its_images),
	JT_RUN(of_a_long_refusal_its_end_is_kept), JT_RUN(an_inspected_container_is_read_whole),
	JT_RUN(a_container_with_volumes_of_its_replica_keeps_data),
	JT_RUN(a_check_that_fails_without_a_word_has_its_status),
	JT_RUN(timeout_of_a_check_is_told_from_an_answer),
	JT_RUN(a_guest_names_the_container_it_joined),
	JT_RUN(an_image_of_a_registry_is_told_from_what_was_built),
	JT_RUN(a_digest_counts_only_in_its_repository), JT_RUN(a_registry_says_what_a_tag_means),
	JT_RUN(an_image_names_its_volumes), JT_RUN(an_image_says_what_it_is_for_and_made_of),
	JT_RUN(every_truncation_is_an_error), JT_RUN(wrong_types_are_named),
	JT_RUN(a_listing_passes_by_what_is_not_ours), JT_RUN(events_are_told_apart),
	JT_RUN(networks_show_what_we_compare), JT_RUN(podmans_networks_show_it_too),
	JT_RUN(refusals_are_quoted), JT_RUN(a_refusal_for_want_of_chains_says_what_to_do))
