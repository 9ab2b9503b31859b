/* SPDX-License-Identifier: Apache-2.0
 *
 * encoder.c - see encoder.h. */
#include "daemons/proxyd/pass/encoder.h"

#include <isa-l/igzip_lib.h>
#include <zstd.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

/* ISA-L's best level makes the output of zlib's level 3 in a third of the time.  libdeflate cannot
 * compress a stream. */
#define GZIP_LEVEL  3
#define WINDOW_BITS 15 /* 32 KiB for zstd, as for gzip */

/* Tables of 2^13 entries need 312 kB in total; the level 3 defaults need 1 MB to save 1 % more. */
#define ZSTD_LEVEL      3
#define ZSTD_TABLE_BITS 13

struct encoder_gzip {
	struct isal_zstream stream;
	uint8_t tables[ISAL_DEF_LVL3_MEDIUM];
};

struct encoder {
	enum encoding encoding;
	struct encoder_gzip *gzip;
	ZSTD_CCtx *zstd;
};

static void encoder_set_zstd(struct encoder *e, ZSTD_cParameter parameter, int value)
{
	JACO_ASSERT(!ZSTD_isError(ZSTD_CCtx_setParameter(e->zstd, parameter, value)));
}

static void encoder_start_gzip(struct encoder_gzip *gzip)
{
	isal_deflate_init(&gzip->stream);
	gzip->stream.gzip_flag = IGZIP_GZIP;
	gzip->stream.level = GZIP_LEVEL;
	gzip->stream.level_buf = gzip->tables;
	gzip->stream.level_buf_size = sizeof(gzip->tables);
}

struct encoder *encoder_new(enum encoding encoding)
{
	struct encoder *e = jaco_alloc(sizeof(*e));

	e->encoding = encoding;
	if (encoding == ENCODING_GZIP) {
		e->gzip = jaco_alloc(sizeof(*e->gzip));
		encoder_start_gzip(e->gzip);
		return e;
	}
	e->zstd = ZSTD_createCCtx();
	JACO_ASSERT(e->zstd);
	encoder_set_zstd(e, ZSTD_c_compressionLevel, ZSTD_LEVEL);
	encoder_set_zstd(e, ZSTD_c_windowLog, WINDOW_BITS);
	encoder_set_zstd(e, ZSTD_c_hashLog, ZSTD_TABLE_BITS);
	encoder_set_zstd(e, ZSTD_c_chainLog, ZSTD_TABLE_BITS);
	return e;
}

void encoder_free(struct encoder *take_encoder)
{
	if (!take_encoder)
		return;
	jaco_free(take_encoder->gzip);
	ZSTD_freeCCtx(take_encoder->zstd);
	jaco_free(take_encoder);
}

enum encoding encoder_encoding(const struct encoder *encoder)
{
	return encoder->encoding;
}

void encoder_restart(struct encoder *e)
{
	if (e->encoding == ENCODING_GZIP)
		encoder_start_gzip(e->gzip);
	else
		(void)ZSTD_CCtx_reset(e->zstd, ZSTD_reset_session_only);
}

/* A flush precedes the end.  Otherwise, ISA-L sizes its hash table for the last piece of input
 * instead of what it has buffered, and barely compresses a short stream. */
static bool encoder_deflate(struct isal_zstream *z, enum encoder_step step)
{
	const struct isal_zstate *state = &z->internal_state;
	bool is_flushed;

	JACO_ASSERT(isal_deflate(z) == COMP_OK);
	/* it also stops after an earlier flush that had run out of room */
	is_flushed = state->state == ZSTATE_NEW_HDR && z->avail_in == 0 &&
		     state->b_bytes_processed == state->b_bytes_valid;
	if (step == ENCODER_END && is_flushed)
		z->end_of_stream = 1;
	return step == ENCODER_FLUSH ? is_flushed : state->state == ZSTATE_END;
}

static bool encoder_run_gzip(struct encoder *e, enum encoder_step step, const char *data,
			     size_t *io_n, struct iobuf *out)
{
	struct isal_zstream *z = &e->gzip->stream;
	bool is_complete;

	z->next_in = (uint8_t *)(data ? data : "");
	z->avail_in = (uint32_t)*io_n;
	z->next_out = (uint8_t *)iobuf_head(out) + out->n;
	z->avail_out = (uint32_t)iobuf_room(out);
	z->flush = step == ENCODER_CONTINUE ? NO_FLUSH : SYNC_FLUSH;
	do
		is_complete = encoder_deflate(z, step);
	while (!is_complete && step != ENCODER_CONTINUE && z->avail_out > 0);
	out->n = out->cap - out->off - z->avail_out;
	*io_n -= z->avail_in;
	return is_complete;
}

static bool encoder_run_zstd(struct encoder *e, enum encoder_step step, const char *data,
			     size_t *io_n, struct iobuf *out)
{
	static const ZSTD_EndDirective flush[] = {ZSTD_e_continue, ZSTD_e_flush, ZSTD_e_end};
	ZSTD_inBuffer from = {data, *io_n, 0};
	ZSTD_outBuffer to = {iobuf_head(out) + out->n, iobuf_room(out), 0};
	size_t left = ZSTD_compressStream2(e->zstd, &to, &from, flush[step]);

	JACO_ASSERT(!ZSTD_isError(left)); /* only when out of memory */
	out->n += (uint32_t)to.pos;
	*io_n = from.pos;
	return step != ENCODER_CONTINUE && left == 0;
}

bool encoder_run(struct encoder *e, enum encoder_step step, const char *data, size_t *io_n,
		 struct iobuf *out)
{
	return e->encoding == ENCODING_GZIP ? encoder_run_gzip(e, step, data, io_n, out)
					    : encoder_run_zstd(e, step, data, io_n, out);
}
