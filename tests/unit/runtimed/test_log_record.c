/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/telemetry/log_record.h"

#include <string.h>

#include "tests/lib/test.h"

JT_CASE(lines_are_grouped_by_their_container)
{
	static const struct log_record_origin web = {.deployment = "shop",
						     .service = "web",
						     .replica = "shop-web-1",
						     .container = "c0ffee",
						     .host = "n1",
						     .cluster = "prod"};
	jaco_auto(jaco_buf) struct jaco_buf resource = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf records = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	log_record_add_origin(&resource, &web);
	JT_STR(jaco_buf_str(&resource),
	       "{\"attributes\":["
	       "{\"key\":\"host.name\",\"value\":{\"stringValue\":\"n1\"}},"
	       "{\"key\":\"service.name\",\"value\":{\"stringValue\":\"web\"}},"
	       "{\"key\":\"service.namespace\",\"value\":{\"stringValue\":\"shop\"}},"
	       "{\"key\":\"service.instance.id\",\"value\":{\"stringValue\":\"shop-web-1\"}},"
	       "{\"key\":\"container.id\",\"value\":{\"stringValue\":\"c0ffee\"}},"
	       "{\"key\":\"jaco.cluster\",\"value\":{\"stringValue\":\"prod\"}}]}");
	log_record_add(&records, 1, 2, false, "say \"hi\"");
	log_record_add(&records, UINT64_MAX, 4, true, "");
	JT_STR(jaco_buf_str(&records),
	       "{\"timeUnixNano\":\"1\",\"observedTimeUnixNano\":\"2\",\"attributes\":["
	       "{\"key\":\"log.iostream\",\"value\":{\"stringValue\":\"stdout\"}}],"
	       "\"body\":{\"stringValue\":\"say \\\"hi\\\"\"}},"
	       "{\"timeUnixNano\":\"18446744073709551615\",\"observedTimeUnixNano\":\"4\","
	       "\"attributes\":["
	       "{\"key\":\"log.iostream\",\"value\":{\"stringValue\":\"stderr\"}}],"
	       "\"body\":{\"stringValue\":\"\"}}");
	jaco_buf_reset(&resource);
	jaco_buf_add_str(&resource, "1");
	jaco_buf_reset(&records);
	jaco_buf_add_str(&records, "2");
	log_record_add_group(&out, &resource, &records);
	log_record_add_group(&out, &resource, &records);
	JT_STR(jaco_buf_str(&out),
	       "{\"resource\":1,\"scopeLogs\":[{\"scope\":{\"name\":\"jaco\",\"version\":"
	       "\"" JACO_VERSION "\"},\"logRecords\":[2]}]},"
	       "{\"resource\":1,\"scopeLogs\":[{\"scope\":{\"name\":\"jaco\",\"version\":"
	       "\"" JACO_VERSION "\"},\"logRecords\":[2]}]}");
}

JT_CASE(times_are_exact_to_the_nanosecond)
{
	static const struct {
		const char *text;
		uint64_t ns;
	} rows[] = {
		{"2023-11-14T22:13:20.123456789Z", UINT64_C(1700000000123456789)},
		{"2023-11-14T22:13:20Z", UINT64_C(1700000000000000000)},
		{"2023-11-15T00:13:20.5+02:00", UINT64_C(1700000000500000000)},
		{"2023-11-14T22:13:20.1234567899999Z", UINT64_C(1700000000123456789)},
		{"9999-11-14T22:13:20Z", 0},
		{"1969-11-14T22:13:20Z", 0},
		{"yesterday", 0},
		{"", 0},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		JT_EQ(log_record_time(rows[i].text, strlen(rows[i].text)), rows[i].ns);
	JT_EQ(log_record_time("2023-11-14T22:13:20Z text", 20), UINT64_C(1700000000000000000));
}

JT_MAIN(JT_RUN(lines_are_grouped_by_their_container), JT_RUN(times_are_exact_to_the_nanosecond))
