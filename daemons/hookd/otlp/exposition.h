/* SPDX-License-Identifier: Apache-2.0
 *
 * exposition.h - converts metrics from Prometheus text (exposition format 0.0.4) to the body of an
 * OTLP/HTTP request (ExportMetricsServiceRequest in JSON).
 *
 * Pure.  Counters become sums, and all other metrics gauges.  Histograms become three sums, as in
 * the text, with the upper bound of each bucket in `le`. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/buf.h"

/* Returns the number of samples written; lines that are not valid samples are skipped. */
size_t exposition_print(const char *text, const char *host, const char *cluster, int64_t now_ms,
			struct jaco_buf *out);
