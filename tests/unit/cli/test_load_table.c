/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/load_table.h"

#include "tests/lib/test.h"

static void add(struct load_table *table, const char *node, struct wire_load_point point)
{
	load_table_add(table, &(struct wire_load_series){.node = node,
							 .deployment = "shop",
							 .service = "web",
							 .points = {&point, 1}});
}

JT_CASE(rates_of_nodes_are_summed_and_what_is_unknown_is_null)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct load_table table = {.start_ms = 60000, .step_ms = 60000, .n = 3, .by_service = true};
	struct wire_load_point busy = {.time = 60000,
				       .ms = 60000,
				       .cpu_us = 30000000,
				       .memory_bytes = 100,
				       .requests = 180,
				       .errors = 60,
				       .median_us = 1000,
				       .slow_us = 10000};
	struct wire_load_point ingress = {
		.time = 60000, .ms = 30000, .requests = 30, .median_us = 5000, .slow_us = 50000};

	add(&table, "n1", busy);
	add(&table, "n2", ingress);
	ingress.time = 120000;
	add(&table, "n2", ingress);
	busy.time = 240000; /* after the last step */
	add(&table, "n1", busy);
	load_table_add(&table, &(struct wire_load_series){.node = "n3", .problem = "is down"});
	load_table_print(&table, &text);
	JT_STR(jaco_buf_str(&text),
	       "{\"series\":{\"web\":{\"cpu\":[50,null,null],\"memory\":[100,null,null],"
	       "\"requests\":[4,1,null],\"errors\":[1,0,null],\"median\":[2,5,null],"
	       "\"slow\":[20,50,null]}},\"nodes\":{},\"problems\":{\"n3\":\"is down\"}}");
	load_table_fini(&table);
}

JT_MAIN(JT_RUN(rates_of_nodes_are_summed_and_what_is_unknown_is_null))
