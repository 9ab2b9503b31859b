/* SPDX-License-Identifier: Apache-2.0
 *
 * otlp.c - builds the spans of a trace.  The root span is the whole change; its children are the
 * cluster's decisions and the containers, each with one span per consecutive step. */
#include "daemons/hookd/otlp/otlp.h"

#include <inttypes.h>
#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/base/version.h"
#include "libjaco/wire/print.h"

#define SPAN_ID_BYTES 17 /* hex digits and NUL */
#define KIND_INTERNAL 1
#define STATUS_ERROR  2

struct writer {
	const struct trace *trace;
	struct jaco_arena arena;
	json_t *resources; /* one per node */
	size_t n;
};

struct span {
	const char *name, *host;
	const char *span_key, *parent_key; /* hashed into span ids; parent_key NULL: root */
	int64_t begin_ms, end_ms;
	const char *problem;
	json_t *attributes, *links; /* consumed */
};

json_t *otlp_attribute(const char *key, const char *value)
{
	return json_pack("{s:s, s:{s:s}}", "key", key, "value", "stringValue", value);
}

json_t *otlp_resource(const char *host, const char *cluster)
{
	/* Prometheus tells senders apart only by the instance */
	return json_pack("{s:[o, o, o, o, o]}", "attributes", otlp_attribute("host.name", host),
			 otlp_attribute("service.name", "jaco"),
			 otlp_attribute("service.instance.id", host),
			 otlp_attribute("service.version", jaco_version),
			 otlp_attribute("jaco.cluster", cluster));
}

static json_t *otlp_number_attribute(struct writer *writer, const char *key, uint64_t value)
{
	return json_pack("{s:s, s:{s:s}}", "key", key, "value", "intValue",
			 jaco_arena_printf(&writer->arena, "%" PRIu64, value));
}

static void otlp_span_id(const char *trace_id, const char *span_key, char out[static SPAN_ID_BYTES])
{
	char digest[JACO_SHA256_TEXT_BYTES];
	char text[JACO_KEY_MAX];

	(void)jaco_str_format(text, sizeof(text), "%s/%s", trace_id, span_key);
	jaco_sha256_text(text, strlen(text), digest);
	(void)jaco_str_format(out, SPAN_ID_BYTES, "%.16s", digest);
}

/* Find or create the span list of @host; borrowed. */
static json_t *otlp_get_spans(struct writer *writer, const char *host)
{
	json_t *resource, *spans;
	size_t i;

	json_array_foreach(writer->resources, i, resource)
	{
		json_t *attribute = json_array_get(
			json_object_get(json_object_get(resource, "resource"), "attributes"), 0);
		const char *known = json_string_value(
			json_object_get(json_object_get(attribute, "value"), "stringValue"));

		if (jaco_str_eq(known, host))
			return json_object_get(
				json_array_get(json_object_get(resource, "scopeSpans"), 0),
				"spans");
	}
	spans = json_array();
	(void)json_array_append_new(writer->resources,
				    json_pack("{s:o, s:[{s:{s:s, s:s}, s:o}]}", "resource",
					      otlp_resource(host, writer->trace->cluster),
					      "scopeSpans", "scope", "name", "jaco", "version",
					      jaco_version, "spans", spans));
	return spans;
}

static json_t *otlp_timestamp(struct writer *writer, int64_t ms)
{
	return json_string(jaco_arena_printf(&writer->arena, "%" PRId64 "000000", ms));
}

static void otlp_add_span(struct writer *writer, const struct span *span)
{
	char id[SPAN_ID_BYTES], parent[SPAN_ID_BYTES] = "";
	json_t *json;

	otlp_span_id(writer->trace->id, span->span_key, id);
	if (span->parent_key)
		otlp_span_id(writer->trace->id, span->parent_key, parent);
	json = json_pack("{s:s, s:s, s:s, s:i, s:o, s:o, s:o}", "traceId", writer->trace->id,
			 "spanId", id, "name", span->name, "kind", KIND_INTERNAL,
			 "startTimeUnixNano", otlp_timestamp(writer, span->begin_ms),
			 "endTimeUnixNano",
			 otlp_timestamp(writer, JACO_MAX(span->end_ms, span->begin_ms)),
			 "attributes", span->attributes ? span->attributes : json_array());
	if (span->parent_key)
		(void)json_object_set_new(json, "parentSpanId", json_string(parent));
	if (span->links)
		(void)json_object_set_new(json, "links", span->links);
	/* Always send a status, empty on success: some receivers assume that it exists. */
	(void)json_object_set_new(json, "status",
				  span->problem ? json_pack("{s:i, s:s}", "code", STATUS_ERROR,
							    "message", span->problem)
						: json_object());
	(void)json_array_append_new(otlp_get_spans(writer, span->host), json);
	writer->n++;
}

/* --- one container --- */

static int64_t otlp_last_step_ms(const struct trace_gen *gen)
{
	int64_t last = gen->placed_ms;

	last = JACO_MAX(last, gen->fetched_ms);
	last = JACO_MAX(last, gen->created_ms);
	last = JACO_MAX(last, gen->started_ms);
	last = JACO_MAX(last, gen->healthy_ms);
	last = JACO_MAX(last, gen->served_ms);
	return JACO_MAX(last, gen->ended_ms);
}

/* Add a step from *@at, the end of the previous one, to @end_ms (0: the step was not reached). */
static void otlp_add_step(struct writer *writer, const struct trace_gen *gen,
			  const char *parent_key, const char *name, int64_t *at, int64_t end_ms)
{
	if (!end_ms)
		return;
	otlp_add_span(writer, &(struct span){.name = name,
					     .host = gen->host,
					     .span_key = jaco_arena_printf(&writer->arena, "%s/%s",
									   parent_key, name),
					     .parent_key = parent_key,
					     .begin_ms = *at,
					     .end_ms = end_ms});
	*at = JACO_MAX(*at, end_ms);
}

static json_t *otlp_gen_attributes(struct writer *writer, const struct trace_gen *gen)
{
	json_t *out = json_pack("[o, o, o]", otlp_attribute("jaco.replica", gen->replica),
				otlp_attribute("jaco.service", gen->service),
				otlp_number_attribute(writer, "jaco.generation", gen->generation));

	if (gen->image)
		(void)json_array_append_new(out,
					    otlp_attribute("container.image.name", gen->image));
	return out;
}

static void otlp_add_gen(struct writer *writer, const struct trace_gen *gen)
{
	const char *span_key =
		jaco_arena_printf(&writer->arena, "%s/%u", gen->replica, gen->generation);
	int64_t at = gen->is_old ? gen->drained_ms : gen->placed_ms;

	if (gen->is_old && !at)
		return; /* asked to stop, but has not started draining */
	otlp_add_span(writer, &(struct span){.name = gen->is_old ? "end replica" : "replica",
					     .host = gen->host,
					     .span_key = span_key,
					     .parent_key = "",
					     .begin_ms = at,
					     .end_ms = otlp_last_step_ms(gen),
					     .problem = gen->problem,
					     .attributes = otlp_gen_attributes(writer, gen)});
	if (gen->is_old)
		return;
	otlp_add_step(writer, gen, span_key, "image", &at, gen->fetched_ms);
	otlp_add_step(writer, gen, span_key, "create", &at, gen->created_ms);
	otlp_add_step(writer, gen, span_key, "start", &at, gen->started_ms);
	otlp_add_step(writer, gen, span_key, "health", &at, gen->healthy_ms);
	otlp_add_step(writer, gen, span_key, "ingress", &at, gen->served_ms);
	at = gen->drained_ms;
	if (at)
		otlp_add_step(writer, gen, span_key, "end", &at, gen->ended_ms);
}

/* --- the whole trace --- */

/* A link to the root span of the change that was rolled back. */
static json_t *otlp_link_to(const char *trace_id)
{
	char id[SPAN_ID_BYTES];

	if (!*trace_id)
		return NULL;
	otlp_span_id(trace_id, "", id);
	return json_pack("[{s:s, s:s}]", "traceId", trace_id, "spanId", id);
}

static void otlp_add_root(struct writer *writer, const char *outcome, const char *host,
			  int64_t end_ms)
{
	const struct trace *trace = writer->trace;
	const char *problem = trace->problem;
	json_t *attributes =
		json_pack("[o, o, o]", otlp_attribute("jaco.deployment", trace->deployment),
			  otlp_number_attribute(writer, "jaco.revision", trace->revision),
			  otlp_attribute("jaco.outcome", outcome));

	if (trace->undoes)
		(void)json_array_append_new(
			attributes, otlp_number_attribute(writer, "jaco.undoes", trace->undoes));
	if (!problem && jaco_str_eq(outcome, "unfinished"))
		problem = "it has not finished; jaco explain shows why";
	if (!problem && jaco_str_eq(outcome, "failed"))
		problem = "it was rolled back";
	otlp_add_span(writer,
		      &(struct span){.name = jaco_arena_printf(&writer->arena, "deployment %s",
							       trace->deployment),
				     .host = host,
				     .span_key = "",
				     .begin_ms = trace->requested_ms,
				     .end_ms = end_ms,
				     .problem = problem,
				     .attributes = attributes,
				     .links = otlp_link_to(trace->failed_id)});
}

/* Add "accept" (until a quorum stored the change) and "place" (until the first placement). */
static void otlp_add_decisions(struct writer *writer, const char *host, int64_t first_ms)
{
	const struct trace *trace = writer->trace;
	int64_t accepted = first_ms ? JACO_MIN(trace->accepted_ms, first_ms) : trace->accepted_ms;

	otlp_add_span(writer, &(struct span){.name = "accept",
					     .host = host,
					     .span_key = "accept",
					     .parent_key = "",
					     .begin_ms = trace->requested_ms,
					     .end_ms = accepted});
	if (first_ms)
		otlp_add_span(writer,
			      &(struct span){.name = "place",
					     .host = host,
					     .span_key = "place",
					     .parent_key = "",
					     .begin_ms = JACO_MAX(accepted, trace->requested_ms),
					     .end_ms = first_ms});
}

size_t otlp_print(const struct trace *trace, const char *outcome, const char *host,
		  struct jaco_buf *out)
{
	struct writer writer = {
		.trace = trace, .arena = JACO_ARENA_INIT, .resources = json_array()};
	int64_t end = trace->requested_ms, first = 0;
	json_t *json;

	for (size_t i = 0; i < trace->n; i++) {
		const struct trace_gen *gen = &trace->gens[i];

		end = JACO_MAX(end, otlp_last_step_ms(gen));
		if (!gen->is_old && (!first || gen->placed_ms < first))
			first = gen->placed_ms;
	}
	otlp_add_root(&writer, outcome, host, JACO_MAX(end, first ? end : trace->accepted_ms));
	otlp_add_decisions(&writer, host, first);
	for (size_t i = 0; i < trace->n; i++)
		otlp_add_gen(&writer, &trace->gens[i]);
	json = json_pack("{s:o}", "resourceSpans", writer.resources);
	jaco_json_print_compact(out, json);
	json_decref(json);
	jaco_arena_fini(&writer.arena);
	return writer.n;
}
