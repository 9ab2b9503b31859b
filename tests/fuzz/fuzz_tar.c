/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_tar.c - an archive from a container, as jaco cp reads it. */
#include <stdlib.h>
#include <string.h>

#include "cli/stream/tar.h"

struct input {
	const uint8_t *data;
	size_t n;
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static int take(void *ctx, void *out, size_t n, struct jaco_err *err)
{
	struct input *input = ctx;

	if (n > input->n)
		return jaco_err_set(err, JACO_UNAVAILABLE, "the end");
	memcpy(out, input->data, n);
	input->data += n;
	input->n -= n;
	return 0;
}

static int forget(void *ctx, const void *data, size_t n, struct jaco_err *err)
{
	(void)ctx;
	(void)data;
	(void)n;
	(void)err;
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct input input = {.data = data, .n = n};
	struct tar_reader *reader = calloc(1, sizeof(*reader));
	struct jaco_err err = JACO_ERR_INIT;

	reader->read = take;
	reader->ctx = &input;
	while (tar_next(reader, &err) > 0)
		(void)tar_put(forget, NULL, &reader->entry, &err);
	free(reader);
	return 0;
}
