/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_binlog.c - any bytes as a file of a binary log: its transactions are inside it, in order.
 * It is also read without checksums, which would stop most inputs at their first change. */
#include "daemons/helpers/files/binlog.h"
#include "libjaco/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_transactions(struct binlog log)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct binlog_transaction one;

	for (size_t end = log.at; binlog_next(&log, &one, &err) > 0; end = log.at)
		JACO_ASSERT(one.at >= end && one.n > 0 && one.at + one.n == log.at &&
			    log.at <= log.n);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct binlog log;

	if (binlog_open(&log, data, size, &err) < 0)
		return 0;
	check_transactions(log);
	log.has_checksums = false;
	check_transactions(log);
	return 0;
}
