/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_log_record.c - any output of a container becomes valid JSON. */
#include <jansson.h>

#include "daemons/runtimed/telemetry/log_record.h"
#include "libjaco/base/assert.h"
#include "libjaco/engine/demux.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(jaco_buf) struct jaco_buf scratch = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf line = JACO_BUF_INIT;
	const char *text;
	json_t *json;

	jaco_buf_add(&line, data, size);
	text = jaco_buf_str(&line);
	log_record_add(&out, log_record_time(text, demux_time_prefix(text)), 0, false,
		       demux_as_utf8(&scratch, text, size));
	json = json_loadb(out.data, out.n, 0, NULL);
	JACO_ASSERT(json);
	json_decref(json);
	return 0;
}
