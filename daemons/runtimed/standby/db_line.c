/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/db_line.h"

#include <string.h>

#include "libjaco/base/str.h"

bool db_line_take_word(const char **at, char separator, char out[static DB_WORD_BYTES])
{
	size_t n = strcspn(*at, (const char[]){separator, '\0'});

	if (n == 0 || n >= DB_WORD_BYTES)
		return false;
	memcpy(out, *at, n);
	out[n] = '\0';
	*at += n + ((*at)[n] != '\0');
	return true;
}

bool db_line_take_number(const char **at, char separator, uint64_t max, uint64_t *out)
{
	char word[DB_WORD_BYTES];

	return db_line_take_word(at, separator, word) && jaco_str_to_u64(word, max, out);
}

bool db_line_take_flag(const char **at, bool *out)
{
	uint64_t value = 0;
	bool is_valid = db_line_take_number(at, ' ', 1, &value);

	*out = value != 0;
	return is_valid;
}

bool db_line_take_keyword(const char **at, const char *keyword)
{
	char word[DB_WORD_BYTES];

	return db_line_take_word(at, ' ', word) && jaco_str_eq(word, keyword);
}

/* SQL prints the identifier as a signed number, and pg_controldata as an unsigned one. */
bool db_line_take_system(const char **at, char out[static DB_WORD_BYTES])
{
	bool is_negative = **at == '-';
	uint64_t value;

	*at += is_negative;
	return db_line_take_number(at, ' ', UINT64_MAX, &value) &&
	       jaco_str_format(out, DB_WORD_BYTES, "%llu",
			       (unsigned long long)(is_negative ? ~value + 1 : value));
}
