/* SPDX-License-Identifier: Apache-2.0
 *
 * image_archives.h - makes image archives from a short notation, and passes them through splice.c.
 *
 * In names and contents, a capital letter after "$" stands for the digits of a digest.  $A, $B and
 * $C are layers, $Z is layer A in another compression, and define() gives the other letters their
 * files.  A content that is just such a letter is that file. */
#pragma once

#include <string.h>
#include <zstd.h>

#include "daemons/imaged/archive/splice.h"
#include "libjaco/base/str.h"
#include "tests/lib/test.h"

/* Names and contents in turn.  A name can start with a type of entry, as in "2:link". */
#define FILES(...) ((const char *const[]){__VA_ARGS__, NULL})

#define BLOB(letter)            "blobs/sha256/$" letter, letter
#define LAYER(letter)           "\"sha256:$" letter "\""
#define PATH(letter)            "\"blobs/sha256/$" letter "\""
#define CONFIG(layers)          "{\"rootfs\":{\"diff_ids\":[" layers "]}}"
#define IMAGE(config, paths)    "{\"Config\":" PATH(config) ",\"Layers\":[" paths "]}"
#define MANIFEST(config, paths) "manifest.json", "[" IMAGE(config, paths) "]"

static struct known_file {
	char data[2 * JACO_TAR_BLOCK], digits[JACO_SHA256_TEXT_BYTES];
	size_t n;
} known['Z' + 1];

static const char zeros[2 * JACO_TAR_BLOCK];

static inline void add_entry(struct jaco_buf *tar, char type, const char *name, const void *data,
			     size_t n)
{
	struct jaco_tar_head head = jaco_tar_head(type, 0644, 0, 0, n, 0);

	(void)jaco_str_copy(head.name, sizeof(head.name), name);
	jaco_tar_seal(&head);
	jaco_buf_add(tar, &head, sizeof(head));
	jaco_buf_add(tar, data, n);
	jaco_buf_add(tar, zeros, -n % JACO_TAR_BLOCK);
}

static inline void expand(const char *text, struct jaco_buf *out)
{
	for (; *text; text++)
		if (*text == '$')
			jaco_buf_add_str(out, known[(uint8_t)*++text].digits);
		else
			jaco_buf_add_char(out, *text);
}

static inline void define_bytes(char letter, const void *data, size_t n)
{
	struct known_file *file = &known[(uint8_t)letter];

	memcpy(file->data, data, n);
	file->n = n;
	jaco_sha256_text(data, n, file->digits);
}

static inline void define(char letter, const char *text)
{
	jaco_auto(jaco_buf) struct jaco_buf expanded = JACO_BUF_INIT;
	char data[JACO_TAR_BLOCK];

	for (const char *layer = "ABC"; *layer; layer++)
		define_bytes(*layer, memset(data, *layer, sizeof(data)), sizeof(data));
	define_bytes('Z', data,
		     ZSTD_compress(data, sizeof(data), known['A'].data, known['A'].n, 1));
	expand(text, &expanded);
	define_bytes(letter, expanded.data, expanded.n);
}

static inline void make_archive(const char *const *files, struct jaco_buf *tar)
{
	for (; *files; files += 2) {
		jaco_auto(jaco_buf) struct jaco_buf name = JACO_BUF_INIT, data = JACO_BUF_INIT;
		const struct known_file *file =
			&known[strlen(files[1]) == 1 && files[1][0] <= 'Z' ? files[1][0] : 0];
		bool has_type = files[0][1] == ':';

		expand(files[0] + (has_type ? 2 : 0), &name);
		if (file->n)
			jaco_buf_add(&data, file->data, file->n);
		else
			expand(files[1], &data);
		add_entry(tar, has_type ? files[0][0] : '0', jaco_buf_str(&name),
			  jaco_buf_str(&data), data.n);
	}
	jaco_buf_add(tar, zeros, sizeof(zeros));
}

struct load {
	char only;           /* the letter of a confined sender's id */
	const char *offered; /* the letters of the layers that the engine needs no files for */
	const char *const *received, *const *local;
	const char *const *expected; /* what the engine gets; NULL: it is not compared */
};

static inline enum jaco_code feed_archive(struct splice *splice, const char *const *files,
					  size_t step, struct jaco_buf *out)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	make_archive(files, &tar);
	for (size_t at = 0; at < tar.n && !err.code; at += step)
		(void)splice_feed(splice, tar.data + at, JACO_MIN(step, tar.n - at), out, &err);
	if (!err.code)
		(void)splice_end(splice, out, &err);
	return err.code;
}

static inline enum jaco_code load_in_steps(const struct load *load, size_t step)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT, expected = JACO_BUF_INIT;
	struct splice splice = {.is_local = false};
	struct verify *verify = &splice.verify;
	const char *offered[3];
	enum jaco_code code;

	if (load->only)
		verify->only_id = jaco_arena_printf(&verify->arena, "sha256:%s",
						    known[(uint8_t)load->only].digits);
	for (const char *c = load->offered; c && *c; c++)
		offered[verify->n_offered++] =
			jaco_arena_printf(&verify->arena, "sha256:%s", known[(uint8_t)*c].digits);
	verify->offered = offered;
	code = feed_archive(&splice, load->received, step, &out);
	if (load->local) {
		JT_EQ(code, JACO_IMAGE_NOT_FOUND);
		code = feed_archive(&splice, load->local, step, &out);
	}
	splice_fini(&splice);
	if (code && out.n) /* nothing tells the engine to load an image */
		JT_TRUE(!memmem(out.data, out.n, "manifest.json", 13) &&
			!memmem(out.data, out.n, "index.json", 10));
	if (load->expected) {
		make_archive(load->expected, &expected);
		JT_EQ(out.n, expected.n);
		JT_MEM(out.data, expected.data, out.n);
	}
	return code;
}

/* The result is the same for pieces of every size. */
static inline enum jaco_code load_result(const struct load *load)
{
	enum jaco_code code = load_in_steps(load, 1u << 20);

	JT_EQ(load_in_steps(load, 1), code);
	JT_EQ(load_in_steps(load, 511), code);
	JT_EQ(load_in_steps(load, 513), code);
	return code;
}

#define LOAD(...) load_result(&(struct load){__VA_ARGS__})
