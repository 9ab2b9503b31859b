/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/files/protocol.h"

#include <sha1.h>
#include <sha2.h>
#include <string.h>

#include "daemons/helpers/files/binlog.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/le.h"
#include "libjaco/base/str.h"

#define HEADER_BYTES 4
#define PACKET_MAX   0xffffffU
#define KEPT_BYTES   (1U << 20) /* of an empty buffer */

enum { MARK_OK = 0, MARK_MORE = 1, MARK_SEMISYNC = 0xef, MARK_SWITCH = 0xfe, MARK_ERROR = 0xff };
enum { COMMAND_QUERY = 3, COMMAND_DUMP = 0x12, COMMAND_REGISTER = 0x15 };

#define GREETING_VERSION 10
/* LONG_PASSWORD, PROTOCOL_41, SECURE_CONNECTION and PLUGIN_AUTH */
#define CAPABILITIES 0x88201
#define CHARSET_UTF8 33
#define SALT_BYTES   20
#define SALT_FIRST   8 /* of them come early in a greeting */
#define NATIVE       "mysql_native_password"
#define CACHING      "caching_sha2_password"
#define CACHE_HIT    3

#define DUMP_ANNOTATIONS                                                                           \
	2 /* MariaDB would leave those out.  For MySQL, it means BINLOG_HEARTBEAT_2 */
#define ACK_WANTED       1
#define FLAG_ARTIFICIAL  0x20

/* --- packets --- */

static void protocol_compact(struct jaco_buf *buf, size_t used)
{
	jaco_buf_consume(buf, used);
	if (buf->n == 0 && buf->cap > KEPT_BYTES)
		jaco_buf_fini(buf);
}

int protocol_read(struct protocol_reader *reader, struct protocol_message *out,
		  struct jaco_err *err)
{
	struct jaco_buf *input = &reader->input, *joined = &reader->joined;

	if (!reader->is_joining && joined->n > 0)
		protocol_compact(joined, joined->n);
	while (input->n - reader->at >= HEADER_BYTES) {
		const uint8_t *header = (const uint8_t *)input->data + reader->at;
		size_t n = jaco_le_get(header, 3);

		if (n > input->n - reader->at - HEADER_BYTES)
			break;
		reader->at += HEADER_BYTES + n;
		*out = (struct protocol_message){header + HEADER_BYTES, n, header[3]};
		if (n < PACKET_MAX && !reader->is_joining)
			return 1;
		if (joined->n + n > PROTOCOL_MESSAGE_MAX)
			return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
					    "an event has more than 1 GB");
		jaco_buf_add(joined, out->data, n);
		reader->is_joining = n == PACKET_MAX;
		*out = (struct protocol_message){(const uint8_t *)joined->data, joined->n,
						 header[3]};
		if (!reader->is_joining)
			return 1;
	}
	if (reader->at > 0)
		protocol_compact(input, reader->at);
	reader->at = 0;
	return 0;
}

void protocol_fini(struct protocol_reader *reader)
{
	jaco_buf_fini(&reader->input);
	jaco_buf_fini(&reader->joined);
	*reader = (struct protocol_reader){.at = 0};
}

static void protocol_add_number(struct jaco_buf *out, uint64_t value, size_t n)
{
	uint8_t bytes[8];

	jaco_le_put(bytes, value, n);
	jaco_buf_add(out, bytes, n);
}

/* Returns the argument for protocol_end(). */
static size_t protocol_begin(struct jaco_buf *out, uint8_t sequence)
{
	protocol_add_number(out, (uint64_t)sequence << 24, HEADER_BYTES);
	return out->n;
}

static void protocol_end(struct jaco_buf *out, size_t begun)
{
	JACO_ASSERT(out->n - begun < PACKET_MAX);
	jaco_le_put((uint8_t *)out->data + begun - HEADER_BYTES, out->n - begun, 3);
}

static int protocol_fail(const char *what, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_PARSE_FAILED, "the server sent an invalid %s", what);
}

/* An error has a number, and after the login also "#" and a state of five characters. */
int protocol_check(const struct protocol_message *message, struct jaco_err *err)
{
	const uint8_t *data = message->data;
	size_t at = message->n >= 9 && data[3] == '#' ? 9 : 3;

	if (message->n > 0 && data[0] == MARK_OK)
		return 0;
	if (message->n < 3 || data[0] != MARK_ERROR)
		return protocol_fail("reply", err);
	return jaco_err_set(err, JACO_UNAVAILABLE, "error %u: %.*s",
			    (unsigned)jaco_le_get(data + 1, 2),
			    (int)JACO_MIN(message->n - at, (size_t)300), (const char *)data + at);
}

/* --- the login --- */

static void protocol_hash(bool is_caching, const void *data, size_t n, uint8_t *out)
{
	SHA1_CTX sha1;
	SHA2_CTX sha2;

	if (is_caching) {
		SHA256Init(&sha2);
		SHA256Update(&sha2, data, n);
		SHA256Final(out, &sha2);
	} else {
		SHA1Init(&sha1);
		SHA1Update(&sha1, data, n);
		SHA1Final(out, &sha1);
	}
}

/* The hash of the password, masked with a hash of the salt and of its own hash. */
static void protocol_add_proof(struct jaco_buf *out, bool is_caching, const char *password,
			       const uint8_t salt[static SALT_BYTES])
{
	size_t n = is_caching ? SHA256_DIGEST_LENGTH : SHA1_DIGEST_LENGTH;
	uint8_t first[SHA256_DIGEST_LENGTH], mask[SHA256_DIGEST_LENGTH];
	uint8_t salted[SHA256_DIGEST_LENGTH + SALT_BYTES];

	protocol_hash(is_caching, password, strlen(password), first);
	protocol_hash(is_caching, first, n, salted + (is_caching ? 0 : SALT_BYTES));
	memcpy(salted + (is_caching ? n : 0), salt, SALT_BYTES);
	protocol_hash(is_caching, salted, n + SALT_BYTES, mask);
	for (size_t i = 0; i < n; i++)
		protocol_add_number(out, first[i] ^ mask[i], 1);
}

/* The offset after the string that begins at @at; 0 if it has no end. */
static size_t protocol_skip_string(const struct protocol_message *message, size_t at)
{
	const uint8_t *end =
		at < message->n ? memchr(message->data + at, 0, message->n - at) : NULL;

	return end ? (size_t)(end - message->data) + 1 : 0;
}

/* After its version, it has an id, a part of the salt, 19 other bytes, the rest, and the method. */
static int protocol_answer_greeting(const struct protocol_message *message, const char *user,
				    const char *password, struct jaco_buf *out,
				    struct jaco_err *err)
{
	size_t first = protocol_skip_string(message, 1) + 4, rest = first + SALT_FIRST + 19;
	size_t method = rest + SALT_BYTES - SALT_FIRST + 1, begun;
	uint8_t salt[SALT_BYTES];
	bool is_caching;

	if (first == 4 || !protocol_skip_string(message, method))
		return protocol_fail("greeting", err);
	is_caching = jaco_str_eq((const char *)message->data + method, CACHING);
	memcpy(salt, message->data + first, SALT_FIRST);
	memcpy(salt + SALT_FIRST, message->data + rest, SALT_BYTES - SALT_FIRST);
	begun = protocol_begin(out, (uint8_t)(message->sequence + 1));
	protocol_add_number(out, CAPABILITIES, 4);
	protocol_add_number(out, 1U << 30, 4);
	jaco_buf_add(out, (const char[24]){CHARSET_UTF8}, 24);
	jaco_buf_add(out, user, strlen(user) + 1);
	protocol_add_number(out, is_caching ? SHA256_DIGEST_LENGTH : SHA1_DIGEST_LENGTH, 1);
	protocol_add_proof(out, is_caching, password, salt);
	jaco_buf_add(out, is_caching ? CACHING : NATIVE, sizeof(NATIVE));
	protocol_end(out, begun);
	return 0;
}

static int protocol_answer_switch(const struct protocol_message *message, const char *password,
				  struct jaco_buf *out, struct jaco_err *err)
{
	const char *method = (const char *)message->data + 1;
	size_t salt = protocol_skip_string(message, 1), begun;

	if (!salt || message->n - salt < SALT_BYTES ||
	    (!jaco_str_eq(method, CACHING) && !jaco_str_eq(method, NATIVE)))
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "the server asks for an unsupported method of login");
	begun = protocol_begin(out, (uint8_t)(message->sequence + 1));
	protocol_add_proof(out, jaco_str_eq(method, CACHING), password, message->data + salt);
	protocol_end(out, begun);
	return 0;
}

/* Without TLS, MySQL accepts only a password that it has cached: mysql_standby.sh sees to that. */
int protocol_log_in(const struct protocol_message *message, const char *user, const char *password,
		    struct jaco_buf *out, struct jaco_err *err)
{
	static_assert(sizeof(NATIVE) == sizeof(CACHING));

	switch (message->n > 0 ? message->data[0] : MARK_ERROR) {
	case GREETING_VERSION:
		return protocol_answer_greeting(message, user, password, out, err);
	case MARK_SWITCH:
		return protocol_answer_switch(message, password, out, err);
	case MARK_MORE:
		return message->n == 2 && message->data[1] == CACHE_HIT
			       ? 0
			       : jaco_err_set(err, JACO_PERMISSION_DENIED,
					      "the server has not cached the password");
	default:
		return protocol_check(message, err) < 0 ? jaco_err_pass(err) : 1;
	}
}

/* --- commands --- */

void protocol_write_query(struct jaco_buf *out, const char *text)
{
	size_t begun = protocol_begin(out, 0);

	protocol_add_number(out, COMMAND_QUERY, 1);
	jaco_buf_add_str(out, text);
	protocol_end(out, begun);
}

/* The user, the password, the port, the rank and the id of the source stay empty. */
void protocol_write_register(struct jaco_buf *out, uint32_t server_id, const char *host)
{
	size_t begun = protocol_begin(out, 0);

	JACO_ASSERT(strlen(host) <= 60);
	protocol_add_number(out, COMMAND_REGISTER, 1);
	protocol_add_number(out, server_id, 4);
	protocol_add_number(out, strlen(host), 1);
	jaco_buf_add_str(out, host);
	jaco_buf_add(out, (const char[12]){0}, 12);
	protocol_end(out, begun);
}

void protocol_write_dump(struct jaco_buf *out, uint32_t server_id, const char *file,
			 uint32_t offset)
{
	size_t begun = protocol_begin(out, 0);

	protocol_add_number(out, COMMAND_DUMP, 1);
	protocol_add_number(out, offset, 4);
	protocol_add_number(out, DUMP_ANNOTATIONS, 2);
	protocol_add_number(out, server_id, 4);
	jaco_buf_add_str(out, file);
	protocol_end(out, begun);
}

void protocol_write_ack(struct jaco_buf *out, const char *file, uint64_t offset)
{
	size_t begun = protocol_begin(out, 0);

	protocol_add_number(out, MARK_SEMISYNC, 1);
	protocol_add_number(out, offset, 8);
	jaco_buf_add_str(out, file);
	protocol_end(out, begun);
}

/* --- the dump --- */

/* It has an offset and a name.  Whether a checksum follows depends on the previous file. */
static int protocol_read_file(struct protocol_event *event, struct jaco_err *err)
{
	size_t at = BINLOG_HEADER_BYTES + 8;
	size_t n =
		event->n - (binlog_has_checksum(event->data, event->n) ? BINLOG_CHECKSUM_BYTES : 0);
	char name[256];

	if (n <= at ||
	    !jaco_str_format(name, sizeof(name), "%.*s", (int)(n - at),
			     (const char *)event->data + at) ||
	    !binlog_parse_name(name, &event->number))
		return protocol_fail("name of a file", err);
	event->kind = PROTOCOL_FILE;
	event->offset = jaco_le_get(event->data + BINLOG_HEADER_BYTES, 8);
	return 0;
}

int protocol_read_event(const struct protocol_message *message, struct protocol_event *out,
			struct jaco_err *err)
{
	const uint8_t *data = message->data;
	bool is_artificial;

	if (message->n > 0 && data[0] == MARK_SWITCH)
		return jaco_err_set(err, JACO_UNAVAILABLE, "the server has ended the stream");
	if (protocol_check(message, err) < 0)
		return jaco_err_pass(err);
	if (message->n < 3 + BINLOG_HEADER_BYTES || data[1] != MARK_SEMISYNC ||
	    jaco_le_get(data + 3 + BINLOG_SIZE_AT, 4) != message->n - 3)
		return protocol_fail("event", err);
	*out = (struct protocol_event){.data = data + 3,
				       .n = message->n - 3,
				       .end = (uint32_t)jaco_le_get(data + 3 + BINLOG_END_AT, 4),
				       .wants_ack = data[2] & ACK_WANTED};
	is_artificial = out->data[BINLOG_FLAGS_AT] & FLAG_ARTIFICIAL;
	if (out->data[BINLOG_TYPE_AT] == BINLOG_ROTATE && is_artificial)
		return protocol_read_file(out, err);
	if (out->data[BINLOG_TYPE_AT] == BINLOG_HEARTBEAT ||
	    out->data[BINLOG_TYPE_AT] == BINLOG_HEARTBEAT_2 || is_artificial)
		out->kind = PROTOCOL_SIGN;
	else if (out->data[BINLOG_TYPE_AT] == BINLOG_FORMAT)
		out->kind = PROTOCOL_FORMAT;
	return 0;
}
