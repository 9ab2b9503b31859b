/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/stream.h"

#include <unistd.h>

#define READ_BYTES (256U << 10)

/* Pass on and consume the complete records of @input. */
static int stream_consume(struct jaco_buf *input, stream_record_fn *each, void *ctx,
			  struct jaco_err *err)
{
	struct record record;
	size_t used = 0;
	int n;

	while ((n = record_parse(input->data + used, input->n - used, &record, err)) > 0) {
		int rc = each(ctx, &record, input->data + used, (size_t)n, err);

		if (rc < 0 && *record.path)
			return jaco_err_wrap(err, "%.200s", record.path);
		if (rc != 0)
			return rc;
		used += (size_t)n;
	}
	jaco_buf_consume(input, used);
	return n;
}

int stream_read(int in, stream_record_fn *each, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf input = JACO_BUF_INIT;
	ssize_t n;
	int rc = 0;

	while (rc == 0 && (n = read(in, jaco_buf_reserve(&input, READ_BYTES), READ_BYTES)) != 0) {
		if (n < 0)
			return jaco_err_errno(err, "cannot receive");
		input.n += (size_t)n;
		rc = stream_consume(&input, each, ctx, err);
	}
	return rc;
}

int stream_write(int out, const void *data, size_t n)
{
	for (size_t done = 0; done < n;) {
		ssize_t written = write(out, (const char *)data + done, n - done);

		if (written < 0)
			return -1;
		done += (size_t)written;
	}
	return 0;
}
