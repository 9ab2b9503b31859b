/* SPDX-License-Identifier: Apache-2.0
 *
 * The files have what MariaDB 10.11 and MySQL 8.4 sent to a receiver: the login, the reply to its
 * settings, the first file of the log, a commit that waited in the second, and a sign of life. */
#include "daemons/helpers/files/protocol.h"

#include <string.h>

#include "libjaco/io/fs.h"
#include "tests/lib/test.h"

static const char *const paths[] = {CORPUS "/mariadb", CORPUS "/mysql"};

struct session {
	bool is_in, is_set_up;
	uint32_t number;
	uint64_t offset;
	size_t n_acks, n_signs;
};

static void take(struct session *session, const struct protocol_message *message)
{
	jaco_auto(jaco_buf) struct jaco_buf reply = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct protocol_event event = {.n = 0};

	if (!session->is_in) {
		int rc = protocol_log_in(message, "user", "password", &reply, &err);

		JT_OK(rc, &err);
		JT_TRUE(reply.n == 0 || (uint8_t)reply.data[3] == message->sequence + 1);
		session->is_in = rc > 0;
	} else if (!session->is_set_up) {
		JT_OK(protocol_check(message, &err), &err);
		session->is_set_up = true;
	} else {
		JT_OK(protocol_read_event(message, &event, &err), &err);
		session->n_acks += event.wants_ack;
		session->n_signs += event.kind == PROTOCOL_SIGN;
		if (event.kind == PROTOCOL_FILE) {
			JT_EQ(event.number, ++session->number);
			session->offset = event.offset;
		} else if (event.kind != PROTOCOL_SIGN) {
			JT_EQ(event.end, session->offset += event.n);
		}
	}
}

static void stream_has_no_gap_however_it_is_divided(void **state)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(paths) * 40; i++) {
		jaco_auto(jaco_buf) struct jaco_buf file = JACO_BUF_INIT;
		struct protocol_reader reader = {.at = 0};
		struct jaco_err err = JACO_ERR_INIT;
		struct session session = {.number = 0};
		struct protocol_message message;
		size_t step = 1 + i / 2 * 7;

		JT_OK(jaco_fs_read(paths[i % 2], 1 << 20, &file, &err), &err);
		for (size_t at = 0; at < file.n; at += step) {
			jaco_buf_add(&reader.input, file.data + at, JACO_MIN(step, file.n - at));
			while (protocol_read(&reader, &message, &err) > 0)
				take(&session, &message);
		}
		JT_TRUE(session.number == 2 && session.n_acks == 1 && session.n_signs > 0);
		protocol_fini(&reader);
	}
}

static void message_of_a_whole_packet_ends_with_an_empty_one(void **state)
{
	struct protocol_reader reader = {.at = 0};
	struct protocol_message message = {.n = 0};
	size_t n = 0xffffff;

	jaco_buf_add(&reader.input, "\xff\xff\xff\x01", 4);
	memset(jaco_buf_reserve(&reader.input, n), 'x', n);
	reader.input.n += n;
	JT_EQ(protocol_read(&reader, &message, NULL), 0);
	jaco_buf_add(&reader.input, "\0\0\0\x02\x01\0\0\x03y", 9);
	JT_EQ(protocol_read(&reader, &message, NULL), 1);
	JT_TRUE(message.n == n && message.data[n - 1] == 'x' && message.sequence == 2);
	JT_EQ(protocol_read(&reader, &message, NULL), 1);
	JT_TRUE(message.n == 1 && message.data[0] == 'y');
	JT_EQ(reader.joined.cap, 0);
	protocol_fini(&reader);
}

#define MESSAGE(text) (&(struct protocol_message){(const uint8_t *)(text), sizeof(text) - 1})

static void refusals_have_their_reasons(void **state)
{
	jaco_auto(jaco_buf) struct jaco_buf reply = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct protocol_event event;

	JT_FAILS_WITH(protocol_read_event(MESSAGE("\xff\xd4\x04#HY000no such file"), &event, &err),
		      UNAVAILABLE, "error 1236: no such file", &err);
	JT_FAILS_WITH(protocol_log_in(MESSAGE("\xff\x10\x04Too many"), "u", "p", &reply, &err),
		      UNAVAILABLE, "error 1040: Too many", &err);
	JT_FAILS_WITH(protocol_log_in(MESSAGE("\x01\x04"), "u", "p", &reply, &err),
		      PERMISSION_DENIED, "not cached", &err);
	/* it must never send the password itself */
	JT_FAILS_WITH(protocol_log_in(MESSAGE("\xfemysql_clear_password\0abcdefghijklmnopqrst"),
				      "u", "p", &reply, &err),
		      PERMISSION_DENIED, "unsupported", &err);
	JT_EQ(reply.n, 0);
}

JT_MAIN(JT_RUN(stream_has_no_gap_however_it_is_divided),
	JT_RUN(message_of_a_whole_packet_ends_with_an_empty_one),
	JT_RUN(refusals_have_their_reasons))
