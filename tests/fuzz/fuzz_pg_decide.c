/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_pg_decide.c - any text as a line from the scripts of a PostgreSQL standby. */
#include <stdint.h>
#include <string.h>

#include "daemons/runtimed/standby/db_watch.h"
#include "daemons/runtimed/standby/pg_decide.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *line = jaco_alloc(size + 1);
	struct db_sample sample;
	struct pg_copy copy;
	uint64_t done, total;

	memcpy(line, data, size);
	if (db_sample_parse(line, &sample))
		JACO_ASSERT(strspn(sample.system, "0123456789") == strlen(sample.system));
	if (pg_copy_parse(line, &copy))
		JACO_ASSERT(strspn(copy.owner, "0123456789:") == strlen(copy.owner));
	(void)pg_progress_parse(line, &done, &total);
	jaco_free(line);
	return 0;
}
