/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_top.c - any text as the metrics of two nodes, and as what a machine says of its node. */
#include <string.h>

#include "cli/fleet/member.h"
#include "cli/inspect/top.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct top_scrape before = {.at_ms = 0}, now = {.at_ms = 5000};
	char *text = jaco_strndup((const char *)data, size), *later = strchr(text, '\1');
	struct jaco_err err = JACO_ERR_INIT;
	struct member member;

	if (later)
		*later++ = '\0';
	top_parse(&before, "n1", text);
	top_parse(&now, "n1", later ? later : text);
	top_parse(&now, "n2", text);
	(void)top_report(&before, &now, &arena);
	top_scrape_fini(&before);
	top_scrape_fini(&now);
	(void)member_read(text, &arena, &member, &err);
	jaco_free(text);
	return 0;
}
