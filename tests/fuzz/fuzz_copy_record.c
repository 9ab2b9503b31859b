/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_copy_record.c - any bytes as the stream of a copy: no accepted path leaves its directory.
 * They are also loaded as the description of a standby's copy. */
#include <string.h>

#include "daemons/helpers/copy/tree.h"
#include "libjaco/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_path(const char *path)
{
	jaco_auto(jaco_buf) struct jaco_buf framed = JACO_BUF_INIT;

	jaco_buf_printf(&framed, "/%s/", path);
	JACO_ASSERT(!strstr(framed.data, "/../") && !strstr(framed.data, "//"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct jaco_err err = JACO_ERR_INIT;
	static struct tree tree;
	struct record record;

	tree_init(&tree);
	for (int n; (n = record_parse(data, size, &record, &err)) > 0; data += n, size -= n) {
		jaco_auto(jaco_buf) struct jaco_buf again = JACO_BUF_INIT;

		if (record.type != RECORD_TOTAL && record.type != RECORD_END &&
		    record.type != RECORD_KEY && record.type != RECORD_NOTE)
			check_path(record.path);
		if (record.type == RECORD_LINK)
			check_path(record.data);
		record_write(&again, &record);
		JACO_ASSERT(again.n == (size_t)n && memcmp(again.data, data, again.n) == 0);
		(void)tree_load(&tree, &record, &err);
	}
	tree_fini(&tree);
	return 0;
}
