/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/archive/blob.h"

#include <string.h>

#define ZLIB_CONST
#include <zlib.h>
#include <zstd.h>

#include "libjaco/base/buf.h"
#include "tests/lib/test.h"

#define LAYER_BYTES (96u << 10) /* a multiple of the output buffer */

static char layer[LAYER_BYTES];
static char packed[2 * LAYER_BYTES];

static void fill_layer(void)
{
	for (size_t i = 0; i < sizeof(layer); i++)
		layer[i] = (char)(i < sizeof(layer) / 2 ? i * i >> 5 : 0);
}

static void add_gzip(struct jaco_buf *out, const char *data, size_t n)
{
	z_stream gzip = {.next_in = (const Bytef *)data,
			 .avail_in = (uInt)n,
			 .next_out = (Bytef *)packed,
			 .avail_out = sizeof(packed)};

	JT_EQ(deflateInit2(&gzip, 6, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY), Z_OK);
	JT_EQ(deflate(&gzip, Z_FINISH), Z_STREAM_END);
	jaco_buf_add(out, packed, gzip.total_out);
	(void)deflateEnd(&gzip);
}

static void add_zstd(struct jaco_buf *out, const char *data, size_t n)
{
	jaco_buf_add(out, packed, ZSTD_compress(packed, sizeof(packed), data, n, 3));
}

/* @file unpacks to the @n bytes of @content, in pieces of every size; NULL: it is no layer. */
static void check(const char *file, size_t bytes, const char *content, size_t n)
{
	static const size_t steps[] = {1, 3, 4096, 1u << 20};
	char stored[JACO_SHA256_TEXT_BYTES], expected[JACO_SHA256_TEXT_BYTES] = "";

	jaco_sha256_text(file, bytes, stored);
	if (content)
		jaco_sha256_text(content, n, expected);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(steps); i++) {
		struct jaco_err err = JACO_ERR_INIT;
		struct blob *blob = blob_new();
		struct blob_digests digests;
		int64_t work = 0;

		for (size_t at = 0; at < bytes; at += steps[i])
			work += blob_feed(blob, file + at, JACO_MIN(steps[i], bytes - at), &err);
		digests = blob_get_digests(blob);
		blob_free(blob);
		JT_STR(digests.stored, stored);
		JT_STR(digests.layer, expected);
		JT_TRUE(!content || work == (int64_t)n);
	}
}

JT_CASE(plain_file_is_its_own_layer)
{
	fill_layer();
	check(layer, sizeof(layer), layer, sizeof(layer));
	check("", 0, "", 0);
}

JT_CASE(compressed_layer_has_the_digest_of_its_content)
{
	void (*const packers[])(struct jaco_buf *, const char *, size_t) = {add_gzip, add_zstd};

	fill_layer();
	for (size_t i = 0; i < JACO_ARRAY_SIZE(packers); i++) {
		jaco_auto(jaco_buf) struct jaco_buf one = JACO_BUF_INIT, two = JACO_BUF_INIT;

		packers[i](&one, layer, sizeof(layer));
		check(one.data, one.n, layer, sizeof(layer));
		packers[i](&two, layer, 1000);
		packers[i](&two, layer + 1000, sizeof(layer) - 1000);
		check(two.data, two.n, layer, sizeof(layer));
	}
}

JT_CASE(skippable_frame_of_zstd_is_no_content)
{
	jaco_auto(jaco_buf) struct jaco_buf file = JACO_BUF_INIT;

	fill_layer();
	jaco_buf_add(&file, "\x5a\x2a\x4d\x18\x02\x00\x00\x00hi", 10);
	add_zstd(&file, layer, sizeof(layer));
	check(file.data, file.n, layer, sizeof(layer));
}

JT_CASE(damaged_or_truncated_stream_is_no_layer)
{
	void (*const packers[])(struct jaco_buf *, const char *, size_t) = {add_gzip, add_zstd};

	fill_layer();
	for (size_t i = 0; i < JACO_ARRAY_SIZE(packers); i++) {
		jaco_auto(jaco_buf) struct jaco_buf file = JACO_BUF_INIT;

		packers[i](&file, layer, sizeof(layer));
		check(file.data, file.n - 1, NULL, 0);
		jaco_buf_add_str(&file, "bytes after the end");
		check(file.data, file.n, NULL, 0);
	}
}

JT_CASE(text_of_a_chain_id_is_no_layer)
{
	static const char chain[] =
		"sha256:1111111111111111111111111111111111111111111111111111111111111111 "
		"sha256:2222222222222222222222222222222222222222222222222222222222222222";
	jaco_auto(jaco_buf) struct jaco_buf file = JACO_BUF_INIT;

	check(chain, strlen(chain), NULL, 0);
	check("{}", 2, NULL, 0);
	add_gzip(&file, chain, strlen(chain));
	check(file.data, file.n, NULL, 0);
}

JT_MAIN(JT_RUN(plain_file_is_its_own_layer), JT_RUN(compressed_layer_has_the_digest_of_its_content),
	JT_RUN(skippable_frame_of_zstd_is_no_content),
	JT_RUN(damaged_or_truncated_stream_is_no_layer), JT_RUN(text_of_a_chain_id_is_no_layer))
