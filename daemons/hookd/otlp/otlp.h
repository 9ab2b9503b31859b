/* SPDX-License-Identifier: Apache-2.0
 *
 * otlp.h - encodes a trace as an OTLP/HTTP request body (ExportTraceServiceRequest in JSON).
 *
 * It follows "JSON Protobuf Encoding" in OpenTelemetry Protocol 1: ids are hex, 64-bit numbers are
 * strings, enums are numbers. */
#pragma once

#include <jansson.h>

#include "daemons/hookd/otlp/trace.h"
#include "libjaco/base/buf.h"

/* @outcome: "done", "failed", "replaced", "removed" or "unfinished".  @host: the sending node.
 * Returns the number of spans. */
size_t otlp_print(const struct trace *trace, const char *outcome, const char *host,
		  struct jaco_buf *out);

/* --- shared with metrics --- */

/* Build an attribute, or the resource that describes a node.  The caller owns the result. */
json_t *otlp_attribute(const char *key, const char *value);
json_t *otlp_resource(const char *host, const char *cluster);
