/* SPDX-License-Identifier: Apache-2.0
 *
 * db_line.h - reads the words of a line from the scripts next to this file.  Pure.
 *
 * The scripts run in the service's image, so their lines are untrusted.  Each function skips a word
 * and its separator.  It returns false if the word is empty, too long or invalid. */
#pragma once

#include <stdint.h>

#define DB_WORD_BYTES 24

bool db_line_take_word(const char **at, char separator, char out[static DB_WORD_BYTES]);
bool db_line_take_number(const char **at, char separator, uint64_t max, uint64_t *out);
bool db_line_take_flag(const char **at, bool *out);
bool db_line_take_keyword(const char **at, const char *keyword);
bool db_line_take_system(const char **at, char out[static DB_WORD_BYTES]);
