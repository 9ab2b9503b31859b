/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/decide/credentials.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

bool credentials_read(const struct http1_field *field, char out[static CREDENTIALS_MAX])
{
	char text[CREDENTIALS_MAX];
	size_t skip = 6;
	long n;

	if (!field || field->value_n < 7 || field->value_n >= sizeof(text))
		return false;
	memcpy(text, field->value, field->value_n);
	text[field->value_n] = '\0';
	for (int i = 0; i < 6; i++)
		if (jaco_ascii_lower(text[i]) != "basic "[i])
			return false;
	while (text[skip] == ' ')
		skip++;
	n = jaco_base64_decode(text + skip, (uint8_t *)out, CREDENTIALS_MAX - 1);
	jaco_wipe(text, sizeof(text));
	if (n < 0)
		return false;
	out[n] = '\0';
	return !memchr(out, '\0', (size_t)n) && strchr(out, ':');
}
