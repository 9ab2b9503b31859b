/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/otlp.h"

#include <string.h>

#include "tests/lib/test.h"

JT_CASE(otlp_partial_success_is_an_error)
{
	static const char some[] = "{\"partialSuccess\":{\"rejectedSpans\":\"2\","
				   "\"errorMessage\":\"too old\"}}",
			  none[] = "{\"partialSuccess\":{}}";
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	uint64_t n;

	JT_STR(jaco_otlp_refusal(some, strlen(some), &n, &arena), "it rejected 2 records: too old");
	JT_EQ(n, 2);
	JT_NULL(jaco_otlp_refusal(none, strlen(none), &n, &arena));
	JT_EQ(n, 0);
	JT_NULL(jaco_otlp_refusal("", 0, NULL, &arena));
	JT_NULL(jaco_otlp_refusal("<html>", 6, NULL, &arena));
}

JT_MAIN(JT_RUN(otlp_partial_success_is_an_error))
