/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_proxy_config.c - any bytes as the file of jaco-proxyd --standalone. */
#include "daemons/proxyd/control/config.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint64_t name_listener(enum config_kind kind, const char *address)
{
	(void)address;
	return kind;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct config config = CONFIG_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	(void)config_parse((const char *)data, size, 1, name_listener, &config, &err);
	config_fini(&config);
	return 0;
}
