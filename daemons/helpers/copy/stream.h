/* SPDX-License-Identifier: Apache-2.0
 *
 * stream.h - reads records from a descriptor, and writes bytes to one. */
#pragma once

#include "daemons/helpers/copy/record.h"

/* @raw: the @n bytes that encode @record.  Return 0 for the next record, or 1 to stop. */
typedef int stream_record_fn(void *ctx, const struct record *record, const void *raw, size_t n,
			     struct jaco_err *err);

/* Call @each for the records of @in.  Returns 1 if it has asked to stop, or 0 if @in has ended.
 * Input after the last record is lost. */
int stream_read(int in, stream_record_fn *each, void *ctx, struct jaco_err *err);

/* Write all of @data.  Returns -1 with errno. */
int stream_write(int out, const void *data, size_t n);
