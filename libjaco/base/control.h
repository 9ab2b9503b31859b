/* SPDX-License-Identifier: Apache-2.0
 *
 * control.h - recognizes the characters with which untrusted text could change the text around it,
 * and the escape sequences that only set colors. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The length in bytes of the control character at @text, or 0 for any other character and for the
 * final NUL.  These count: C0, DEL, C1, the bidirectional controls of UAX #9, the line and
 * paragraph separators, and U+FFFE and U+FFFF, which YAML forbids.
 *
 * @out_code  its code point; may be NULL */
size_t jaco_control_length(const char *text, uint32_t *out_code);

/* The length of the SGR sequence (ECMA-48 section 8.3.117) at @text, or of the "erase to the end of
 * the line" that programs send with it; else 0.
 *
 * @out_is_color  it only sets colors and emphasis, which "\033[0m" resets; may be NULL */
size_t jaco_control_style_length(const char *text, bool *out_is_color);
