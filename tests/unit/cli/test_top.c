/* SPDX-License-Identifier: Apache-2.0
 *
 * From two texts of numbers to what happened between them. */
#include "cli/inspect/top.h"

#include "cli/inspect/top_paths.h"
#include "tests/lib/test.h"

#define NODE(cpu)                                                                                  \
	"# HELP jaco_runtimed_node_cpus Processors of the node.\n"                                 \
	"jaco_runtimed_node_cpus 4\n"                                                              \
	"jaco_runtimed_node_cpu_seconds_total " cpu "\n"                                           \
	"jaco_runtimed_node_memory_bytes 8000\n"                                                   \
	"jaco_runtimed_node_memory_used_bytes 3000\n"                                              \
	"jaco_runtimed_disk_used_bytes{path=\"/\"} 750\n"                                          \
	"jaco_runtimed_disk_used_bytes{path=\"/data\"} 0\n"                                        \
	"jaco_runtimed_disk_free_bytes{path=\"/\"} 250\n"                                          \
	"jaco_runtimed_replicas{state=\"running\"} 2\n"                                            \
	"jaco_raftd_daemon_up{daemon=\"dnsd\"} 0\n"                                                \
	"jaco_proxyd_finishing_connections 7\n"                                                    \
	"jaco_raftd_daemon_up{daemon=\"proxyd\"} 1\n"
#define REPLICA(cpu)                                                                               \
	"jaco_runtimed_replica_cpu_seconds_total{replica=\"shop-web-0\",generation=\"1\"} " cpu    \
	"\n"                                                                                       \
	"jaco_runtimed_replica_memory_bytes{replica=\"shop-web-0\",generation=\"1\"} 4096\n"
#define CLASS(class, n)                                                                            \
	"jaco_proxyd_requests_total{domain=\"a.example\",path=\"/api/\",class=\"" class "\"} " n   \
	"\n"
#define WITHIN(le, n)                                                                              \
	"jaco_proxyd_request_duration_seconds_bucket{domain=\"a.example\",path=\"/api/\","         \
	"le=\"" le "\"} " n "\n"

static struct wire_top_report between(const char *first, const char *second, int64_t ms,
				      struct top_scrape scrapes[2], struct jaco_arena *arena)
{
	top_parse(&scrapes[0], "n1", first);
	top_parse(&scrapes[1], "n1", second);
	scrapes[1].at_ms = ms;
	return top_report(&scrapes[0], &scrapes[1], arena);
}

static void end(struct top_scrape scrapes[2], struct jaco_arena *arena)
{
	top_scrape_fini(&scrapes[0]);
	top_scrape_fini(&scrapes[1]);
	jaco_arena_fini(arena);
}

JT_CASE(node_row_shows_cpu_share_and_silent_daemons)
{
	struct top_scrape scrapes[2] = {{.at_ms = 0}, {.at_ms = 0}};
	struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_top_report report =
		between(NODE("100"), NODE("104") REPLICA("3"), 2000, scrapes, &arena);

	JT_EQ(report.nodes.n, 1);
	JT_EQ(report.nodes.v[0].cpu_permille, 500); /* 4 s of 4 processors in 2 s */
	JT_EQ(report.nodes.v[0].replicas, 2);
	JT_EQ(report.nodes.v[0].memory_used_bytes, 3000);
	JT_EQ(report.nodes.v[0].finishing, 7);
	JT_EQ(report.disks.n, 2);
	JT_EQ(report.disks.v[0].used_permille, 750);
	JT_STR(report.disks.v[1].path, "/data");
	JT_EQ(report.nodes.v[0].silent.n, 1);
	JT_STR(report.nodes.v[0].silent.v[0], "dnsd");
	JT_EQ(report.replicas.n, 1);
	JT_FALSE(JACO_HAS(&report.replicas.v[0], top_replica, cpu_permille)); /* seen once */
	end(scrapes, &arena);
}

JT_CASE(restarted_replica_counts_from_zero)
{
	struct top_scrape scrapes[2] = {{.at_ms = 0}, {.at_ms = 0}};
	struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_top_report report = between(REPLICA("50"), REPLICA("1"), 2000, scrapes, &arena);

	JT_EQ(report.replicas.v[0].cpu_permille, 500);
	JT_STR(report.replicas.v[0].replica, "shop-web-0");
	JT_EQ(report.replicas.v[0].memory_bytes, 4096);
	end(scrapes, &arena);
}

JT_CASE(largest_replica_comes_first)
{
	static const char large[] =
		"jaco_runtimed_replica_memory_bytes{replica=\"wiki-db-0\",generation=\"1\"} 8192\n";
	struct top_scrape scrapes[2] = {{.at_ms = 0}, {.at_ms = 0}};
	struct jaco_arena arena = JACO_ARENA_INIT;

	top_parse(&scrapes[1], "n1", large);
	JT_STR(between(REPLICA("1"), REPLICA("2"), 2000, scrapes, &arena).replicas.v[0].replica,
	       "wiki-db-0");
	end(scrapes, &arena);
}

/* A node that nobody asked for a minute, and that was too busy to look at once. */
JT_CASE(stale_sample_causes_no_cpu_spike)
{
#define LOOKED(at)                                                                                 \
	"jaco_runtimed_replica_seen_seconds{replica=\"shop-web-0\",generation=\"1\"} " at "\n"
	struct top_scrape scrapes[2] = {{.at_ms = 0}, {.at_ms = 0}};
	struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_top_report report = between(REPLICA("10") LOOKED("100"),
						REPLICA("40") LOOKED("160"), 1000, scrapes, &arena);

	JT_EQ(report.replicas.v[0].cpu_permille, 500);
	JT_EQ(report.replicas.v[0].memory_bytes, 4096);
	end(scrapes, &arena);
	scrapes[0] = scrapes[1] = (struct top_scrape){.at_ms = 0};
	arena = (struct jaco_arena)JACO_ARENA_INIT;
	report = between(REPLICA("40") LOOKED("160"), REPLICA("40") LOOKED("160"), 1000, scrapes,
			 &arena);
	JT_FALSE(JACO_HAS(&report.replicas.v[0], top_replica, cpu_permille)); /* not looked since */
	end(scrapes, &arena);
}

JT_CASE(route_metrics_are_summed_over_nodes)
{
	static const char before[] = CLASS("2xx", "10") WITHIN("0.001", "5") WITHIN("0.01", "10")
		WITHIN("+Inf", "10");
	static const char after[] = CLASS("2xx", "28") CLASS("5xx", "2") WITHIN("0.001", "20")
		WITHIN("0.01", "29") WITHIN("+Inf", "30")
		"jaco_proxyd_requests_waiting{domain=\"a.example\",path=\"/api/\"} 3\n";
	struct top_scrape scrapes[2] = {{.at_ms = 0}, {.at_ms = 0}};
	struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_top_report report;

	top_parse(&scrapes[0], "n2", before);
	top_parse(&scrapes[1], "n2", after);
	report = between(before, after, 2000, scrapes, &arena);
	JT_EQ(report.routes.n, 1);
	JT_STR(report.routes.v[0].route, "a.example/api");
	JT_EQ(report.routes.v[0].requests_per_1000s, 20000);
	JT_EQ(report.routes.v[0].failures_per_1000s, 2000);
	JT_EQ(report.routes.v[0].median_us, 1000);
	JT_EQ(report.routes.v[0].slow_us, 10000);
	JT_EQ(report.routes.v[0].waiting, 6);
	end(scrapes, &arena);
}

/* What a node has counted since it began is not of the last moment. */
JT_CASE(missed_scrape_does_not_distort_rates)
{
	static const char counted[] = CLASS("2xx", "500000") WITHIN("0.01", "500000");
	static const char before[] = CLASS("2xx", "10") WITHIN("0.01", "10");
	static const char after[] = CLASS("2xx", "30") WITHIN("0.01", "30");

	for (int silent = 0; silent < 2; silent++) {
		struct top_scrape scrapes[2] = {{.at_ms = 0}, {.at_ms = 0}};
		struct jaco_arena arena = JACO_ARENA_INIT;
		struct wire_top_report report;

		top_parse(&scrapes[!silent], "n2", counted);
		report = between(before, after, 2000, scrapes, &arena);
		JT_EQ(report.routes.n, 1);
		JT_EQ(report.routes.v[0].requests_per_1000s, 10000);
		JT_EQ(report.routes.v[0].slow_us, 10000);
		end(scrapes, &arena);
	}
}

JT_CASE(malformed_lines_are_skipped)
{
	struct top_scrape scrapes[2] = {{.at_ms = 0}, {.at_ms = 0}};
	struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_top_report report = between(
		"", "\n{\njaco_proxyd_requests_total{ 1\njaco_proxyd_requests_total{domain=\" 1\n"
		    "jaco_runtimed_replica_memory_bytes 5\nx{} \n jaco_raftd_daemon_up",
		0, scrapes, &arena);

	JT_EQ(report.replicas.n, 0);
	JT_EQ(report.routes.n, 0);
	end(scrapes, &arena);
}

JT_CASE(rollout_traffic_is_the_difference_between_two_scrapes)
{
	static const char *routes[] = {"a.example/api"}, *others[] = {"b.example"};
	struct top_scrape scrapes[2] = {{.at_ms = 0}, {.at_ms = 0}};
	struct wire_traffic got;

	top_parse(&scrapes[0], "n1",
		  CLASS("2xx", "100") WITHIN("0.01", "100") WITHIN("0.5", "100")
			  WITHIN("+Inf", "100"));
	top_parse(&scrapes[1], "n1",
		  CLASS("2xx", "140") CLASS("5xx", "2") WITHIN("0.01", "110") WITHIN("0.5", "142")
			  WITHIN("+Inf", "142")
		  "jaco_proxyd_requests_failed_total{domain=\"a.example\",path=\"/api/\"} 2\n");
	got = top_traffic(&scrapes[0], &scrapes[1],
			  &(struct jaco_strings){.items = routes, .n = 1});
	JT_EQ(got.requests, 42);
	JT_EQ(got.failures, 2);
	JT_EQ(got.slow_us, 500000);
	JT_EQ(got.slow_before_us, 10000);
	got = top_traffic(&scrapes[0], &scrapes[1],
			  &(struct jaco_strings){.items = others, .n = 1});
	JT_EQ(got.requests, 0);
	JT_FALSE(JACO_HAS(&got, traffic, slow_us));
	top_scrape_fini(&scrapes[0]);
	top_scrape_fini(&scrapes[1]);
}

JT_CASE(rollout_traffic_takes_the_failures_that_the_ingress_has_counted)
{
	const char *routes[] = {"a.example/api"};
	struct top_scrape scrapes[2] = {{.at_ms = 0}, {.at_ms = 0}};
	struct wire_traffic got;

	top_parse(&scrapes[0], "n1", CLASS("2xx", "100"));
	top_parse(&scrapes[1], "n1",
		  CLASS("2xx", "110") CLASS("4xx", "30") CLASS("5xx", "2")
		  "jaco_proxyd_requests_failed_total{domain=\"a.example\",path=\"/api/\"} 31\n");
	got = top_traffic(&scrapes[0], &scrapes[1],
			  &(struct jaco_strings){.items = routes, .n = 1});
	JT_EQ(got.requests, 42);
	JT_EQ(got.failures, 31);
	top_scrape_fini(&scrapes[0]);
	top_scrape_fini(&scrapes[1]);
}

static void add_path(struct top_paths *paths, const char *path, uint64_t requests,
		     uint64_t failures, uint64_t us)
{
	top_paths_on_load(paths, &(struct wire_path_load){.node = "n1",
							  .route = "shop.example.com",
							  .path = path,
							  .requests = requests,
							  .failures = failures,
							  .total_us = requests * us,
							  .longest_us = us});
}

JT_CASE(paths_are_summed_over_nodes_and_ten_are_shown)
{
	struct top_paths paths = {.problems.n = 0};
	struct wire_top_paths report;

	for (int i = 0; i < 30; i++)
		add_path(&paths, jaco_arena_printf(&paths.arena, "GET /%d", i), 1, 0, 100);
	add_path(&paths, "GET /report", 1, 1, 5000);
	add_path(&paths, "GET /report", 3, 0, 1000);
	add_path(&paths, "POST /pay", 9, 2, 10);
	add_path(&paths, "GET /none", 0, 0, 0);
	top_paths_on_load(&paths, &(struct wire_path_load){.node = "n2", .problem = "is away"});
	report = top_paths_rank(&paths);
	JT_EQ(report.slowest.n, 10);
	JT_EQ(report.slowest.v[0].average_us, 2000);
	JT_EQ(report.slowest.v[0].longest_us, 5000);
	JT_EQ(report.failing.n, 2);
	assert_string_equal(report.failing.v[0].path, "POST /pay");
	assert_string_equal(wire_dict_get(&report.problems, "n2"), "is away");
	top_paths_fini(&paths);
}

JT_MAIN(JT_RUN(paths_are_summed_over_nodes_and_ten_are_shown),
	JT_RUN(node_row_shows_cpu_share_and_silent_daemons),
	JT_RUN(restarted_replica_counts_from_zero), JT_RUN(largest_replica_comes_first),
	JT_RUN(stale_sample_causes_no_cpu_spike), JT_RUN(route_metrics_are_summed_over_nodes),
	JT_RUN(missed_scrape_does_not_distort_rates),
	JT_RUN(malformed_lines_are_skipped),
	JT_RUN(rollout_traffic_takes_the_failures_that_the_ingress_has_counted),
	JT_RUN(rollout_traffic_is_the_difference_between_two_scrapes))
