/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/archive/blob.h"

#include <string.h>

#define ZLIB_CONST
#include <zlib.h>
#include <zstd.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/auto.h"
#include "libjaco/base/digest_run.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/tar.h"

#define MAGIC_BYTES  4
#define OUTPUT_BYTES (32u << 10)
#define GZIP_WINDOW  (16 + MAX_WBITS)

struct blob {
	enum { BLOB_UNKNOWN, BLOB_PLAIN, BLOB_GZIP, BLOB_ZSTD, BLOB_DAMAGED } format;
	uint8_t magic[MAGIC_BYTES];
	size_t n_magic;
	struct jaco_sha256_run *stored, *unpacked; /* @unpacked only for compressed content */
	uint64_t unpacked_bytes;
	bool is_inside_frame; /* the compressed stream cannot end here */
	z_stream gzip;
	ZSTD_DStream *zstd;
	void (*on_data)(void *ctx, const void *data, size_t n);
	void *ctx;
};

struct blob *blob_new(void)
{
	struct blob *blob = jaco_alloc(sizeof(*blob));

	blob->stored = jaco_sha256_begin();
	return blob;
}

void blob_free(struct blob *blob)
{
	if (!blob)
		return;
	if (blob->gzip.state)
		(void)inflateEnd(&blob->gzip);
	(void)ZSTD_freeDStream(blob->zstd);
	jaco_sha256_discard(&blob->stored);
	jaco_sha256_discard(&blob->unpacked);
	jaco_free(blob);
}

void blob_set_reader(struct blob *blob, void (*on_data)(void *ctx, const void *data, size_t n),
		     void *ctx)
{
	blob->on_data = on_data;
	blob->ctx = ctx;
}

/* RFC 8878 section 3.1: a frame of data, or a skippable one. */
static bool blob_is_zstd(const uint8_t magic[static MAGIC_BYTES])
{
	return memcmp(magic, "\x28\xb5\x2f\xfd", MAGIC_BYTES) == 0 ||
	       ((magic[0] & 0xf0) == 0x50 && memcmp(magic + 1, "\x2a\x4d\x18", 3) == 0);
}

static void blob_choose_format(struct blob *blob)
{
	blob->format = BLOB_PLAIN;
	if (memcmp(blob->magic, "\x1f\x8b\x08", 3) == 0) {
		int rc = inflateInit2(&blob->gzip, GZIP_WINDOW);

		JACO_ASSERT(rc == Z_OK);
		blob->format = BLOB_GZIP;
	} else if (blob_is_zstd(blob->magic)) {
		blob->zstd = ZSTD_createDStream();
		JACO_ASSERT(blob->zstd);
		blob->format = BLOB_ZSTD;
	}
	if (blob->format != BLOB_PLAIN)
		blob->unpacked = jaco_sha256_begin();
}

static void blob_add_unpacked(struct blob *blob, const void *data, size_t n)
{
	if (blob->unpacked)
		jaco_sha256_add(blob->unpacked, data, n);
	if (blob->on_data)
		blob->on_data(blob->ctx, data, n);
	blob->unpacked_bytes += n;
}

/* A file may have several members, as those of eStargz do (RFC 1952 section 2.2). */
static bool blob_unpack_gzip(struct blob *blob, const uint8_t *data, size_t n)
{
	uint8_t output[OUTPUT_BYTES];
	z_stream *gzip = &blob->gzip;

	gzip->next_in = data;
	gzip->avail_in = (uInt)n;
	do {
		int rc;

		gzip->next_out = output;
		gzip->avail_out = sizeof(output);
		rc = inflate(gzip, Z_NO_FLUSH);
		if (rc != Z_OK && rc != Z_STREAM_END && rc != Z_BUF_ERROR)
			return false;
		blob_add_unpacked(blob, output, sizeof(output) - gzip->avail_out);
		blob->is_inside_frame = rc != Z_STREAM_END;
		if (rc == Z_STREAM_END)
			(void)inflateReset(gzip);
	} while (gzip->avail_in || (blob->is_inside_frame && !gzip->avail_out));
	return true;
}

static bool blob_unpack_zstd(struct blob *blob, const uint8_t *data, size_t n)
{
	uint8_t output[OUTPUT_BYTES];
	ZSTD_inBuffer in = {.src = data, .size = n};
	ZSTD_outBuffer out;

	do {
		size_t rc;

		out = (ZSTD_outBuffer){.dst = output, .size = sizeof(output)};
		rc = ZSTD_decompressStream(blob->zstd, &out, &in);
		if (ZSTD_isError(rc))
			return false;
		blob_add_unpacked(blob, output, out.pos);
		blob->is_inside_frame = rc != 0;
	} while (in.pos < in.size || (blob->is_inside_frame && out.pos == out.size));
	return true;
}

static void blob_unpack(struct blob *blob, const uint8_t *data, size_t n)
{
	if (n == 0)
		return;
	if (blob->format == BLOB_PLAIN)
		blob_add_unpacked(blob, data, n);
	else if ((blob->format == BLOB_GZIP && !blob_unpack_gzip(blob, data, n)) ||
		 (blob->format == BLOB_ZSTD && !blob_unpack_zstd(blob, data, n)))
		blob->format = BLOB_DAMAGED;
}

int64_t blob_feed(struct blob *blob, const void *data, size_t n, struct jaco_err *err)
{
	size_t n_magic = JACO_MIN(n, MAGIC_BYTES - blob->n_magic);
	uint64_t before = blob->unpacked_bytes;

	jaco_sha256_add(blob->stored, data, n);
	memcpy(blob->magic + blob->n_magic, data, n_magic);
	blob->n_magic += n_magic;
	if (blob->format == BLOB_UNKNOWN && blob->n_magic == MAGIC_BYTES) {
		blob_choose_format(blob);
		blob_unpack(blob, blob->magic, MAGIC_BYTES);
	}
	blob_unpack(blob, (const uint8_t *)data + n_magic, n - n_magic);
	if (blob->unpacked_bytes > BLOB_UNPACKED_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "a layer of the image is larger than %llu GiB",
				    BLOB_UNPACKED_MAX >> 30);
	return (int64_t)(blob->unpacked_bytes - before);
}

/* A layer is empty or a tar archive.  This matters: engines identify a stack of layers by the
 * digest of a short text ("Layer ChainID"), and a single layer by its own digest.  A layer with
 * that text as its content would stand for the stack of another image. */
static bool blob_can_be_layer(const struct blob *blob)
{
	if (blob->format == BLOB_UNKNOWN)
		return blob->n_magic == 0;
	return blob->format != BLOB_DAMAGED && !blob->is_inside_frame &&
	       (blob->unpacked_bytes == 0 || blob->unpacked_bytes >= JACO_TAR_BLOCK);
}

struct blob_digests blob_get_digests(const struct blob *blob)
{
	struct blob_digests digests = {.layer = ""};

	jaco_sha256_so_far(blob->stored, digests.stored);
	if (blob_can_be_layer(blob))
		jaco_sha256_so_far(blob->unpacked ? blob->unpacked : blob->stored, digests.layer);
	return digests;
}
