/* SPDX-License-Identifier: Apache-2.0
 *
 * textfile.h - normalizes the encoding and line endings of text files.
 *
 * Internal to the manifest readers.  Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "libjaco/base/arena.h"

/* Convert *data, *n to UTF-8 without a byte-order mark.
 *
 * UTF-16 in either byte order, as PowerShell and Notepad write it, is detected by its mark or its
 * zero bytes.  CR-only line endings become line feeds.  Other encodings are left unchanged for the
 * reader to reject, because code pages cannot be told apart. */
void jaco_textfile_decode(struct jaco_arena *arena, const char **data, size_t *n);
