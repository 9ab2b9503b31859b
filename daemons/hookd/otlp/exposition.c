/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/otlp/exposition.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/hookd/otlp/otlp.h"
#include "libjaco/base/str.h"
#include "libjaco/base/version.h"
#include "libjaco/wire/print.h"

#define LINE_MAX_BYTES 4096
#define CUMULATIVE     2 /* AggregationTemporality */

/* Parse a quoted label value, as in {a="x"}, and advance *@at past it; false if malformed. */
static bool exposition_parse_quoted(const char **at, char *out, size_t size)
{
	size_t n = 0;

	if (*(*at)++ != '"')
		return false;
	for (; **at && **at != '"'; ++*at) {
		char c = **at;

		if (c == '\\' && (*at)[1]) {
			c = *++*at;
			c = c == 'n' ? '\n' : c;
		}
		if (n + 1 == size)
			return false;
		out[n++] = c;
	}
	out[n] = '\0';
	return *(*at)++ == '"';
}

/* The label "le" of a histogram's bucket goes to @out_bound instead, unless that is NULL. */
static json_t *exposition_parse_labels(const char *at, double *out_bound)
{
	json_t *out = json_array();
	char key[128], value[LINE_MAX_BYTES];

	while (*at && *at != '}') {
		size_t n = strcspn(at, "=");

		if (!at[n] || !jaco_str_format(key, sizeof(key), "%.*s", (int)n, at))
			break;
		at += n + 1;
		if (!exposition_parse_quoted(&at, value, sizeof(value)))
			break;
		if (out_bound && jaco_str_eq(key, "le"))
			*out_bound = strtod(value, NULL);
		else
			(void)json_array_append_new(out, otlp_attribute(key, value));
		at += *at == ',';
	}
	return out;
}

struct exposition {
	json_t *metrics;
	json_t *points;     /* the data points of each metric, by its name */
	json_t *histograms; /* the data point of each histogram, by its name and labels */
	char now[32];
};

/* Find or create the data points of the metric @name; borrowed. */
static json_t *exposition_get_points(struct exposition *all, const char *name, bool is_histogram)
{
	json_t *points = json_object_get(all->points, name), *metric;

	if (points)
		return points;
	points = json_array();
	if (is_histogram)
		metric = json_pack("{s:s, s:{s:i, s:O}}", "name", name, "histogram",
				   "aggregationTemporality", CUMULATIVE, "dataPoints", points);
	else if (jaco_str_ends(name, "_total"))
		metric = json_pack("{s:s, s:{s:i, s:b, s:O}}", "name", name, "sum",
				   "aggregationTemporality", CUMULATIVE, "isMonotonic", 1,
				   "dataPoints", points);
	else
		metric = json_pack("{s:s, s:{s:O}}", "name", name, "gauge", "dataPoints", points);
	(void)json_array_append_new(all->metrics, metric);
	(void)json_object_set_new(all->points, name, points);
	return points;
}

/* Prometheus counts all values up to @bound, OTLP only those above the previous bound.  Its last
 * count, for values above all bounds, has no bound of its own. */
static void exposition_add_bucket(json_t *point, double bound, double value)
{
	json_t *counts = json_object_get(point, "bucketCounts");
	json_int_t before = json_integer_value(json_object_get(point, "count"));
	json_int_t total = value > (double)before && value < 0x1p62 ? (json_int_t)value : before;
	size_t last = json_array_size(counts) - 1;

	(void)json_object_set_new(point, "count", json_integer(total));
	if (!isfinite(bound)) {
		(void)json_array_set_new(counts, last, json_integer(total - before));
		return;
	}
	(void)json_array_insert_new(counts, last, json_integer(total - before));
	(void)json_array_append_new(json_object_get(point, "explicitBounds"), json_real(bound));
}

/* Add a line of a histogram, whose buckets come first.  False if it belongs to none. */
static bool exposition_add_to_histogram(struct exposition *all, const char *name,
					const char *labels, double value)
{
	jaco_auto(jaco_buf) struct jaco_buf key = JACO_BUF_INIT;
	bool is_bucket = jaco_str_ends(name, "_bucket"), is_sum = jaco_str_ends(name, "_sum");
	char base[LINE_MAX_BYTES];
	double bound = INFINITY;
	json_t *attributes, *point;

	if (!is_bucket && !is_sum && !jaco_str_ends(name, "_count"))
		return false;
	(void)jaco_str_format(base, sizeof(base), "%.*s", (int)(strrchr(name, '_') - name), name);
	attributes = exposition_parse_labels(labels, &bound);
	jaco_buf_add_str(&key, base);
	jaco_json_print_compact(&key, attributes);
	point = json_object_get(all->histograms, jaco_buf_str(&key));
	if (!point && is_bucket) {
		point = json_pack("{s:O, s:s, s:[i], s:[]}", "attributes", attributes,
				  "timeUnixNano", all->now, "bucketCounts", 0, "explicitBounds");
		(void)json_object_set(all->histograms, jaco_buf_str(&key), point);
		(void)json_array_append_new(exposition_get_points(all, base, true), point);
	}
	json_decref(attributes);
	if (is_bucket)
		exposition_add_bucket(point, bound, value);
	else if (point && is_sum)
		(void)json_object_set_new(point, "sum", json_real(value));
	return point != NULL;
}

/* Parse "name{labels} value"; modifies @line. */
static bool exposition_parse_line(struct exposition *all, char *line)
{
	char *value = strrchr(line, ' '), *labels = strchr(line, '{'), *end;
	double number;

	jaco_str_make_utf8(line);
	if (*line == '#' || !value)
		return false;
	*value++ = '\0';
	number = strtod(value, &end);
	if (end == value || *end || !isfinite(number)) /* JSON has no NaN or infinity */
		return false;
	if (labels)
		*labels++ = '\0';
	if (!*line)
		return false;
	if (exposition_add_to_histogram(all, line, labels ? labels : "", number))
		return true;
	(void)json_array_append_new(exposition_get_points(all, line, false),
				    json_pack("{s:o, s:s, s:f}", "attributes",
					      exposition_parse_labels(labels ? labels : "", NULL),
					      "timeUnixNano", all->now, "asDouble", number));
	return true;
}

size_t exposition_print(const char *text, const char *host, const char *cluster, int64_t now_ms,
			struct jaco_buf *out)
{
	struct exposition all = {json_array(), json_object(), json_object()};
	char line[LINE_MAX_BYTES];
	size_t n_values = 0;
	json_t *json;

	(void)jaco_str_format(all.now, sizeof(all.now), "%" PRId64 "000000", now_ms);
	for (const char *at = text; *at;) {
		size_t n = strcspn(at, "\n");

		if (jaco_str_format(line, sizeof(line), "%.*s", (int)n, at))
			n_values += exposition_parse_line(&all, line);
		at += n + (at[n] == '\n');
	}
	json = json_pack("{s:[{s:o, s:[{s:{s:s, s:s}, s:o}]}]}", "resourceMetrics", "resource",
			 otlp_resource(host, cluster), "scopeMetrics", "scope", "name", "jaco",
			 "version", jaco_version, "metrics", all.metrics);
	jaco_json_print_compact(out, json);
	json_decref(json);
	json_decref(all.points);
	json_decref(all.histograms);
	return n_values;
}
