/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_protocol.c - any bytes from MariaDB or MySQL, in two reads, as a login and as a dump. */
#include "daemons/helpers/files/binlog.h"
#include "daemons/helpers/files/protocol.h"
#include "libjaco/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_messages(struct protocol_reader *reader, const uint8_t *data, size_t n)
{
	struct protocol_message message;

	jaco_buf_add(&reader->input, data, n);
	while (protocol_read(reader, &message, NULL) > 0) {
		jaco_auto(jaco_buf) struct jaco_buf reply = JACO_BUF_INIT;
		struct jaco_err err = JACO_ERR_INIT;
		struct protocol_event event;

		(void)protocol_log_in(&message, "user", "password", &reply, &err);
		JACO_ASSERT(reply.n < 256);
		if (protocol_read_event(&message, &event, &err) >= 0)
			JACO_ASSERT(event.n >= BINLOG_HEADER_BYTES &&
				    event.data + event.n == message.data + message.n &&
				    event.number <= BINLOG_NUMBER_MAX);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct protocol_reader reader = {.at = 0};

	check_messages(&reader, data, size / 2);
	check_messages(&reader, data + size / 2, size - size / 2);
	protocol_fini(&reader);
	return 0;
}
