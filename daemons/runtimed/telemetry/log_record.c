/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/telemetry/log_record.h"

#include <inttypes.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define TIME_BYTES 48

static void record_attribute(struct jaco_buf *out, const char *key, const char *value)
{
	if (out->n && out->data[out->n - 1] == '}')
		jaco_buf_add_char(out, ',');
	jaco_buf_printf(out, "{\"key\":\"%s\",\"value\":{\"stringValue\":", key);
	jaco_buf_add_json(out, value);
	jaco_buf_add_str(out, "}}");
}

void log_record_add_origin(struct jaco_buf *out, const struct log_record_origin *origin)
{
	jaco_buf_add_str(out, "{\"attributes\":[");
	record_attribute(out, "host.name", origin->host);
	record_attribute(out, "service.name", origin->service);
	record_attribute(out, "service.namespace", origin->deployment);
	record_attribute(out, "service.instance.id", origin->replica);
	record_attribute(out, "container.id", origin->container);
	record_attribute(out, "jaco.cluster", origin->cluster);
	jaco_buf_add_str(out, "]}");
}

void log_record_add(struct jaco_buf *out, uint64_t time_ns, uint64_t observed_ns, bool is_stderr,
		    const char *text)
{
	jaco_buf_printf(out,
			"%s{\"timeUnixNano\":\"%" PRIu64 "\",\"observedTimeUnixNano\":\"%" PRIu64
			"\",\"attributes\":[{\"key\":\"log.iostream\",\"value\":{\"stringValue\":"
			"\"%s\"}}],\"body\":{\"stringValue\":",
			out->n ? "," : "", time_ns, observed_ns, is_stderr ? "stderr" : "stdout");
	jaco_buf_add_json(out, text);
	jaco_buf_add_str(out, "}}");
}

void log_record_add_group(struct jaco_buf *out, const struct jaco_buf *resource,
			  const struct jaco_buf *records)
{
	if (out->n && out->data[out->n - 1] == '}')
		jaco_buf_add_char(out, ',');
	jaco_buf_add_str(out, "{\"resource\":");
	jaco_buf_add(out, resource->data, resource->n);
	jaco_buf_add_str(out, ",\"scopeLogs\":[{\"scope\":{\"name\":\"jaco\",\"version\":"
			      "\"" JACO_VERSION "\"},\"logRecords\":[");
	jaco_buf_add(out, records->data, records->n);
	jaco_buf_add_str(out, "]}]}");
}

uint64_t log_record_time(const char *text, size_t n)
{
	const uint64_t second = JACO_S;
	char time[TIME_BYTES] = "";
	const char *digit;
	uint64_t ns = 0, unit = second / 10;
	int64_t ms;

	if (n >= sizeof(time))
		return 0;
	memcpy(time, text, n);
	if (!jaco_rfc3339_parse(time, &ms) || ms < 0 || ms > INT64_MAX / JACO_MS)
		return 0;
	digit = strchr(time, '.');
	for (; digit && jaco_ascii_is_digit(*++digit); unit /= 10)
		ns += (uint64_t)(*digit - '0') * unit;
	return (uint64_t)ms / 1000 * second + ns;
}
