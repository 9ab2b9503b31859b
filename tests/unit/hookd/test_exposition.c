/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/otlp/exposition.h"

#include <jansson.h>

#include "tests/lib/test.h"

static json_t *metrics_of(const char *text, size_t n_values)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	json_t *json, *metrics;

	JT_EQ(exposition_print(text, "n1", "prod", 1700000000123, &out), n_values);
	json = json_loads(jaco_buf_str(&out), 0, NULL);
	JT_TRUE(json != NULL);
	metrics = json_object_get(
		json_array_get(
			json_object_get(json_array_get(json_object_get(json, "resourceMetrics"), 0),
					"scopeMetrics"),
			0),
		"metrics");
	json_incref(metrics);
	json_decref(json);
	return metrics;
}

static void expect(const json_t *metric, const char *want)
{
	char *text = json_dumps(metric, JSON_COMPACT | JSON_SORT_KEYS);

	JT_STR(text, want);
	free(text);
}

JT_CASE(counters_become_sums_and_the_rest_gauges)
{
	json_t *metrics = metrics_of("# HELP a_total What.\n# TYPE a_total counter\n"
				     "a_total{domain=\"x.test\",path=\"/\"} 3\n"
				     "b 0.5\n"
				     "a_total{domain=\"y \\\"z\\\"\"} 4\n",
				     3);

	JT_EQ(json_array_size(metrics), 2);
	expect(json_array_get(metrics, 0),
	       "{\"name\":\"a_total\",\"sum\":{\"aggregationTemporality\":2,\"dataPoints\":["
	       "{\"asDouble\":3.0,\"attributes\":["
	       "{\"key\":\"domain\",\"value\":{\"stringValue\":\"x.test\"}},"
	       "{\"key\":\"path\",\"value\":{\"stringValue\":\"/\"}}],"
	       "\"timeUnixNano\":\"1700000000123000000\"},"
	       "{\"asDouble\":4.0,\"attributes\":["
	       "{\"key\":\"domain\",\"value\":{\"stringValue\":\"y \\\"z\\\"\"}}],"
	       "\"timeUnixNano\":\"1700000000123000000\"}],\"isMonotonic\":true}}");
	expect(json_array_get(metrics, 1),
	       "{\"gauge\":{\"dataPoints\":[{\"asDouble\":0.5,\"attributes\":[],"
	       "\"timeUnixNano\":\"1700000000123000000\"}]},\"name\":\"b\"}");
	json_decref(metrics);
}

JT_CASE(invalid_samples_are_skipped)
{
	json_t *metrics = metrics_of("a\nb NaN\nc +Inf\nd 1x\n{} 1\n\n e\xff{k 7", 1);

	JT_EQ(json_array_size(metrics), 1);
	json_decref(metrics);
}

JT_CASE(buckets_sum_and_count_become_one_histogram)
{
	json_t *metrics = metrics_of("t_bucket{a=\"x\",le=\"0.5\"} 2\n"
				     "t_bucket{a=\"x\",le=\"1\"} 5\n"
				     "t_bucket{a=\"x\",le=\"+Inf\"} 6\n"
				     "t_sum{a=\"x\"} 4.5\nt_count{a=\"x\"} 6\n",
				     5);

	JT_EQ(json_array_size(metrics), 1);
	expect(json_array_get(metrics, 0),
	       "{\"histogram\":{\"aggregationTemporality\":2,\"dataPoints\":[{\"attributes\":["
	       "{\"key\":\"a\",\"value\":{\"stringValue\":\"x\"}}],"
	       "\"bucketCounts\":[2,3,1],\"count\":6,\"explicitBounds\":[0.5,1.0],\"sum\":4.5,"
	       "\"timeUnixNano\":\"1700000000123000000\"}]},\"name\":\"t\"}");
	json_decref(metrics);
}

JT_MAIN(JT_RUN(counters_become_sums_and_the_rest_gauges), JT_RUN(invalid_samples_are_skipped),
	JT_RUN(buckets_sum_and_count_become_one_histogram))
