/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_sshd.c - any bytes as sshd_config. */
#include "libjaco/base/buf.h"
#include "libjaco/daemon/sshd.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_addr addr = jaco_addr_ipv4(0, 22);
	struct jaco_sshd sshd = {.n = 0};

	jaco_buf_add(&text, data, size);
	jaco_sshd_parse("/dev/null/", text.data, &sshd); /* nothing can be included from there */
	(void)jaco_sshd_conflicts(&sshd, &addr);
	return 0;
}
