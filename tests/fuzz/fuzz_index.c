/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_index.c - any bytes as the image index that a registry returns. */
#include <stdint.h>

#include "daemons/imaged/registry/index.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct index_document single = {"sha256:a", "{}", 2};
	const struct index_document any = {"sha256:b", size ? (const char *)data : "", size};

	(void)index_is_update(&single, &any, "linux/amd64 linux/arm/v7");
	(void)index_is_update(&any, &single, "linux/amd64 linux/arm/v7");
	return 0;
}
