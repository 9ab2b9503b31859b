/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/base/control.h"

#include <string.h>

#include "libjaco/base/str.h"

#define PARAMETERS_MAX 64 /* bytes */

static bool control_is_code(uint32_t code)
{
	return (code > 0 && code < 0x20) || (code >= 0x7f && code < 0xa0) || code == 0x061c ||
	       code == 0x200e || code == 0x200f || (code >= 0x2028 && code <= 0x202e) ||
	       (code >= 0x2066 && code <= 0x2069) || code == 0xfffe || code == 0xffff;
}

size_t jaco_control_length(const char *text, uint32_t *out_code)
{
	const uint8_t *at = (const uint8_t *)text;
	size_t n = *at < 0x80 ? 1 : *at < 0xe0 ? 2 : 3;
	uint32_t code = n == 1 ? *at : *at & (0x7fu >> n);

	if (n > 1 && (strnlen(text, n) < n || !jaco_str_is_utf8(text, n)))
		return 0;
	for (size_t i = 1; i < n; i++)
		code = code << 6 | (at[i] & 0x3fu);
	if (out_code)
		*out_code = code;
	return control_is_code(code) ? n : 0;
}

/* The number at *@at, which then points behind its separator. */
static unsigned control_take_parameter(const char **at)
{
	unsigned value = 0;

	for (; jaco_ascii_is_digit(**at); ++*at)
		value = value < 1000 ? value * 10 + (unsigned)(**at - '0') : value;
	*at += **at == ';';
	return value;
}

/* Not blinking or concealed text, and not the fonts 10 to 20: they remap the Linux console. */
static bool control_is_color(const char *at)
{
	while (*at != 'm') {
		unsigned code = control_take_parameter(&at);

		if (code == 38 || code == 48) {
			unsigned mode = control_take_parameter(&at);

			if (mode != 2 && mode != 5)
				return false;
			for (int i = mode == 2 ? 3 : 1; i > 0; i--)
				if (*at == 'm' || control_take_parameter(&at) > 255)
					return false;
		} else if (!(code <= 4 || code == 7 || code == 9 || (code >= 21 && code <= 49) ||
			     (code >= 90 && code <= 107))) {
			return false;
		}
	}
	return true;
}

size_t jaco_control_style_length(const char *text, bool *out_is_color)
{
	size_t n;

	if (!jaco_str_starts(text, "\033["))
		return 0;
	n = strspn(text + 2, "0123456789;:");
	if (n > PARAMETERS_MAX || !(text[2 + n] == 'm' || (text[2 + n] == 'K' && n == 0)))
		return 0;
	if (out_is_color)
		*out_is_color = text[2 + n] == 'm' && !memchr(text + 2, ':', n) &&
				control_is_color(text + 2);
	return n + 3;
}
