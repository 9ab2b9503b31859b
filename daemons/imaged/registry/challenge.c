/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/registry/challenge.h"

#include <string.h>
#include <strings.h>

#define CHALLENGE_BLANKS " \t,"

/* Copy the value after "=", quoted or not, to @out unless that is NULL.  Returns its end; NULL if
 * it is malformed or too long. */
static const char *challenge_value(const char *text, char *out, size_t bytes)
{
	bool is_quoted = *text == '"';
	size_t n = 0;

	for (text += is_quoted; *text && !strchr(is_quoted ? "\"" : CHALLENGE_BLANKS, *text);
	     text++) {
		if (is_quoted && *text == '\\' && !*++text)
			return NULL;
		if (out && (n + 1 >= bytes || (unsigned char)*text < ' ' || *text == 0x7f))
			return NULL;
		if (out)
			out[n++] = *text;
	}
	if (out)
		out[n] = '\0';
	if (is_quoted && *text != '"')
		return NULL;
	return text + is_quoted;
}

bool challenge_read(const char *header, struct challenge *out)
{
	*out = (struct challenge){.is_basic = strncasecmp(header, "Basic", 5) == 0};
	if (out->is_basic)
		return true;
	if (strncasecmp(header, "Bearer ", 7) != 0)
		return false;
	for (header += 7; header && *(header += strspn(header, CHALLENGE_BLANKS));) {
		size_t n = strcspn(header, "=" CHALLENGE_BLANKS);
		const char *value = header + n + 1;

		if (header[n] != '=')
			return false;
		if (n == 5 && strncasecmp(header, "realm", n) == 0)
			header = challenge_value(value, out->realm, sizeof(out->realm));
		else if (n == 7 && strncasecmp(header, "service", n) == 0)
			header = challenge_value(value, out->service, sizeof(out->service));
		else
			header = challenge_value(value, NULL, 0);
	}
	return header && out->realm[0] && !strchr(out->realm, ' '); /* it is a URL */
}
