/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/pass/encoder.h"

#include <zlib.h>
#include <zstd.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#include "tests/lib/test.h"

#define TEXT_BYTES 200000
#define ROOM       700 /* of the output, so that everything takes several steps */

static char text[TEXT_BYTES];
static char packed[2 * TEXT_BYTES], unpacked[TEXT_BYTES + 1];
static size_t packed_n;

/* Run @step to its end over the text from @from to @to. */
static void run(struct encoder *encoder, enum encoder_step step, size_t from, size_t to)
{
	struct iobuf_pool pool = {0};
	struct iobuf *out = iobuf_get(&pool, ROOM);
	bool is_complete;

	do {
		size_t n = to - from;

		is_complete = encoder_run(encoder, step, text + from, &n, out);
		from += n;
		memcpy(packed + packed_n, iobuf_head(out), out->n);
		packed_n += out->n;
		iobuf_consume(out, out->n);
	} while (step == ENCODER_CONTINUE ? from < to : !is_complete);
	JT_EQ(from, to);
	iobuf_put(&pool, &out);
	iobuf_pool_fini(&pool);
}

/* What a client has read by now. */
static size_t unpack(enum encoding encoding)
{
	z_stream z = {.next_in = (Bytef *)packed, .avail_in = (uInt)packed_n,
		      .next_out = (Bytef *)unpacked, .avail_out = sizeof(unpacked)};
	ZSTD_inBuffer in = {packed, packed_n, 0};
	ZSTD_outBuffer out = {unpacked, sizeof(unpacked), 0};
	ZSTD_DCtx *zstd;

	if (encoding == ENCODING_GZIP) {
		JT_EQ(inflateInit2(&z, 15 + 16), Z_OK);
		JT_TRUE(inflate(&z, Z_SYNC_FLUSH) >= Z_OK);
		(void)inflateEnd(&z);
		return z.total_out;
	}
	zstd = ZSTD_createDCtx();
	while (in.pos < in.size)
		JT_FALSE(ZSTD_isError(ZSTD_decompressStream(zstd, &out, &in)));
	ZSTD_freeDCtx(zstd);
	return out.pos;
}

static void check(enum encoding encoding)
{
	struct encoder *encoder = encoder_new(encoding);

	for (int again = 0; again < 2; again++) {
		packed_n = 0;
		run(encoder, ENCODER_CONTINUE, 0, 90000);
		run(encoder, ENCODER_FLUSH, 90000, 100000);
		JT_EQ(unpack(encoding), 100000);
		run(encoder, ENCODER_CONTINUE, 100000, TEXT_BYTES);
		run(encoder, ENCODER_END, TEXT_BYTES, TEXT_BYTES);
		JT_EQ(unpack(encoding), TEXT_BYTES);
		JT_MEM(unpacked, text, TEXT_BYTES);
		JT_TRUE(packed_n < TEXT_BYTES / 2);
		encoder_restart(encoder);
	}
	encoder_free(encoder);
}

JT_CASE(flushed_output_can_be_decompressed)
{
	for (size_t i = 0; i + 8 < TEXT_BYTES; i += 8)
		(void)jaco_str_format(text + i, 9, "%7zu\n", i * i % 99991);
	check(ENCODING_GZIP);
	check(ENCODING_ZSTD);
}

JT_CASE(gzip_finds_the_repetitions_of_a_short_response)
{
	struct encoder *encoder = encoder_new(ENCODING_GZIP);

	for (size_t i = 0; i < 8000; i += 8)
		(void)jaco_str_format(text + i, 9, "%7zu\n", i % 400 * 7919);
	packed_n = 0;
	run(encoder, ENCODER_CONTINUE, 0, 8000);
	run(encoder, ENCODER_END, 8000, 8000);
	JT_EQ(unpack(ENCODING_GZIP), 8000);
	JT_TRUE(packed_n < 500);
	encoder_free(encoder);
}

static size_t roll(size_t bits)
{
	static uint64_t state = 1;

	state = state * 6364136223846793005u + 1442695040888963407u;
	return (state >> 32) & (((size_t)1 << bits) - 1);
}

/* One call with little or much room.  The input is gone afterwards, as a connection's buffer is. */
static bool run_once(struct encoder *encoder, enum encoder_step step, size_t *at, size_t n)
{
	size_t room = 1 + roll(roll(4));
	struct iobuf *out = jaco_alloc(sizeof(*out) + room);
	char *input = memcpy(jaco_alloc(n + 1), text + *at, n);
	bool is_complete;

	out->cap = (uint32_t)room;
	is_complete = encoder_run(encoder, step, n ? input : NULL, &n, out);
	/* compress.c waits for the replica after a flush without output */
	JT_TRUE(is_complete || out->n > 0 || n > 0);
	memcpy(packed + packed_n, iobuf_head(out), out->n);
	packed_n += out->n;
	*at += n;
	explicit_bzero(input, n);
	jaco_free(input);
	jaco_free(out);
	return is_complete;
}

JT_CASE(gzip_survives_any_pieces_and_interrupted_flushes)
{
	struct encoder *encoder = encoder_new(ENCODING_GZIP);

	for (int round = 0; round < 200; round++) {
		size_t total = roll(2 + roll(4)), bits = 1 + roll(3), at = 0;

		for (size_t i = 0; i < total; i++)
			text[i] = (char)roll(bits);
		packed_n = 0;
		while (at < total) {
			size_t n = 1 + roll(1 + roll(4));

			(void)run_once(encoder, ENCODER_CONTINUE, &at, JACO_MIN(n, total - at));
			while (roll(1))
				if (run_once(encoder, ENCODER_FLUSH, &at, 0))
					JT_EQ(unpack(ENCODING_GZIP), at);
		}
		while (!run_once(encoder, ENCODER_END, &at, 0))
			continue;
		JT_EQ(unpack(ENCODING_GZIP), total);
		JT_MEM(unpacked, text, total);
		encoder_restart(encoder);
	}
	encoder_free(encoder);
}

JT_MAIN(JT_RUN(flushed_output_can_be_decompressed),
	JT_RUN(gzip_finds_the_repetitions_of_a_short_response),
	JT_RUN(gzip_survives_any_pieces_and_interrupted_flushes))
