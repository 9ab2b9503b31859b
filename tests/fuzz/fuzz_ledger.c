/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_ledger.c - any bytes as the saved ledger of flushed images.  Saving it loses no image. */
#include "daemons/imaged/store/ledger.h"
#include "libjaco/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT, saved = JACO_BUF_INIT;
	struct ledger first = {.n = 0}, second = {.n = 0};

	jaco_buf_add(&text, data, size);
	ledger_parse(&first, jaco_buf_str(&text));
	ledger_render(&first, &saved);
	ledger_parse(&second, jaco_buf_str(&saved));
	JACO_ASSERT(second.n == first.n && second.doubt_ms == first.doubt_ms);
	ledger_fini(&first);
	ledger_fini(&second);
	return 0;
}
