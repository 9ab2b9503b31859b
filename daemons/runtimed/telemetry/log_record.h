/* SPDX-License-Identifier: Apache-2.0
 *
 * log_record.h - encodes container log lines as OTLP JSON (ExportLogsServiceRequest).
 *
 * Pure.  Names follow OpenTelemetry's semantic conventions.  Records are written as text, without a
 * JSON library, because there may be thousands per second. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/buf.h"

/* The container that wrote the lines. */
struct log_record_origin {
	const char *deployment, *service, *replica, *container, *host, *cluster;
};

/* Append a Resource. */
void log_record_add_origin(struct jaco_buf *out, const struct log_record_origin *origin);

/* Append a LogRecord, after a comma unless it is the first one in @out.  @text is UTF-8. */
void log_record_add(struct jaco_buf *out, uint64_t time_ns, uint64_t observed_ns, bool is_stderr,
		    const char *text);

/* Append the ResourceLogs of @resource and @records, after a comma unless it is the first one. */
void log_record_add_group(struct jaco_buf *out, const struct jaco_buf *resource,
			  const struct jaco_buf *records);

/* Nanoseconds since the epoch; 0: the first @n bytes of @text are not an RFC 3339 time. */
uint64_t log_record_time(const char *text, size_t n);
