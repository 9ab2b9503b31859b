/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_standalone.c - any bytes as the file of jaco-dnsd --standalone. */
#include "daemons/dnsd/standalone/standalone.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(standalone) struct standalone out = STANDALONE_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	(void)standalone_parse((const char *)data, size, 1, &out, &err);
	return 0;
}
