/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_exposition.c - converts arbitrary text as the metrics of a node. */
#include "daemons/hookd/otlp/exposition.h"
#include "libjaco/base/mem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	char *text = jaco_strndup((const char *)data, size);

	(void)exposition_print(text, "n1", "prod", 0, &out);
	jaco_free(text);
	return 0;
}
