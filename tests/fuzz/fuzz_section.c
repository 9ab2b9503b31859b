/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_section.c - any dump gives the same section, and the same input for its load aside, however
 * it is cut into chunks. */
#include <stdint.h>
#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/model/recipe/aside.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int extract(bool is_postgres, const char *data, size_t size, size_t chunk,
		   struct jaco_buf *out)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_section section;
	int rc;

	jaco_section_init(&section, is_postgres, "a");
	for (size_t at = 0; at < size; at += chunk)
		jaco_section_feed(&section, data + at, size - at < chunk ? size - at : chunk, out);
	rc = jaco_section_finish(&section, out, &err);
	jaco_section_fini(&section);
	return rc;
}

static int convert(bool is_postgres, const char *data, size_t size, size_t chunk,
		   struct jaco_buf *out)
{
	jaco_auto(jaco_aside) struct jaco_aside aside = {};

	jaco_aside_init(&aside, is_postgres, "a", "b");
	for (size_t at = 0; at < size; at += chunk)
		jaco_aside_feed(&aside, data + at, size - at < chunk ? size - at : chunk, out);
	return jaco_aside_finish(&aside, out, &JACO_ERR_INIT);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	for (int way = 0; way < 4; way++) {
		auto run = way < 2 ? extract : convert;
		jaco_auto(jaco_buf) struct jaco_buf whole = JACO_BUF_INIT;
		jaco_auto(jaco_buf) struct jaco_buf cut = JACO_BUF_INIT;
		int rc_whole = run(way % 2, (const char *)data, size, size, &whole);
		int rc_cut = run(way % 2, (const char *)data, size, 3, &cut);

		JACO_ASSERT(rc_whole == rc_cut && whole.n == cut.n);
		JACO_ASSERT(memcmp(jaco_buf_str(&whole), jaco_buf_str(&cut), cut.n) == 0);
	}
	return 0;
}
