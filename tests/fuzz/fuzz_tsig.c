/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_tsig.c - any text as a key file of a DNS server. */
#include "daemons/certd/dns/tsig.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = jaco_strndup((const char *)data, size);
	struct jaco_err err = JACO_ERR_INIT;
	struct tsig_key key;

	(void)tsig_parse(text, &key, &err);
	jaco_free(text);
	return 0;
}
