/* SPDX-License-Identifier: Apache-2.0
 *
 * textfile.c - handles byte-order marks, UTF-16 and CR-only line endings. */
#include "libjaco/model/manifest/yaml/textfile.h"

#include <stdint.h>
#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/limits.h"

enum order { ORDER_NONE, ORDER_LITTLE, ORDER_BIG };

/* Detect UTF-16 by its byte-order mark, or by a zero byte beside a leading ASCII character. */
static enum order utf16_byte_order(const char *data, size_t n)
{
	if (n < 2 || n % 2 != 0)
		return ORDER_NONE;
	if (memcmp(data, "\xff\xfe", 2) == 0 || (data[0] > 0 && data[1] == 0))
		return ORDER_LITTLE;
	if (memcmp(data, "\xfe\xff", 2) == 0 || (data[0] == 0 && data[1] > 0))
		return ORDER_BIG;
	return ORDER_NONE;
}

static uint32_t utf16_code_unit(const char *data, size_t at, enum order order)
{
	uint8_t first = (uint8_t)data[at];
	uint8_t second = (uint8_t)data[at + 1];

	return order == ORDER_BIG ? (uint32_t)first << 8 | second : (uint32_t)second << 8 | first;
}

/* RFC 3629 section 3. */
static void textfile_add_utf8(struct jaco_buf *out, uint32_t c)
{
	if (c < 0x80) {
		jaco_buf_add_char(out, (char)c);
		return;
	}
	if (c < 0x800) {
		jaco_buf_add_char(out, (char)(0xc0 | c >> 6));
	} else {
		if (c < 0x10000) {
			jaco_buf_add_char(out, (char)(0xe0 | c >> 12));
		} else {
			jaco_buf_add_char(out, (char)(0xf0 | c >> 18));
			jaco_buf_add_char(out, (char)(0x80 | (c >> 12 & 0x3f)));
		}
		jaco_buf_add_char(out, (char)(0x80 | (c >> 6 & 0x3f)));
	}
	jaco_buf_add_char(out, (char)(0x80 | (c & 0x3f)));
}

/* RFC 2781 section 2.2.  False on an unpaired surrogate or a NUL. */
static bool utf16_decode(struct jaco_buf *out, const char *data, size_t n, enum order order)
{
	for (size_t i = 0; i < n; i += 2) {
		uint32_t c = utf16_code_unit(data, i, order);

		if (c == 0xfeff && i == 0)
			continue;
		if (c >= 0xd800 && c < 0xdc00 && i + 3 < n) {
			uint32_t low = utf16_code_unit(data, i + 2, order);

			if (low < 0xdc00 || low > 0xdfff)
				return false;
			c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
			i += 2;
		}
		if (c == 0 || (c >= 0xd800 && c < 0xe000))
			return false;
		textfile_add_utf8(out, c);
	}
	return true;
}

static void textfile_fix_line_ends(struct jaco_arena *arena, const char **data, size_t n)
{
	char *copy;

	if (!memchr(*data, '\r', n) || memchr(*data, '\n', n))
		return;
	copy = memcpy(jaco_arena_alloc(arena, n + 1), *data, n); /* it may contain a NUL */
	for (char *at = copy; (at = memchr(at, '\r', n - (size_t)(at - copy))) != NULL;)
		*at = '\n';
	*data = copy;
}

void jaco_textfile_decode(struct jaco_arena *arena, const char **data, size_t *n)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	enum order order = *n <= 2 * JACO_YAML_BYTES_MAX ? utf16_byte_order(*data, *n) : ORDER_NONE;

	if (order != ORDER_NONE && utf16_decode(&out, *data, *n, order)) {
		*data = jaco_arena_memdup(arena, jaco_buf_str(&out), out.n + 1);
		*n = out.n;
	}
	if (*n >= 3 && memcmp(*data, "\xef\xbb\xbf", 3) == 0) {
		*data += 3;
		*n -= 3;
	}
	textfile_fix_line_ends(arena, data, *n);
}
