/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/variables/rollback_url.h"

#include <string.h>

#include "libjaco/base/str.h"

static char *rollback_url_decode(const char *text, size_t n, struct jaco_arena *arena)
{
	char *out = jaco_arena_strndup(arena, text, n), *to = out;

	for (const char *at = out; *at; at++) {
		uint8_t byte;

		if (*at == '%' && at[1] &&
		    jaco_hex_decode((char[]){at[1], at[2], '\0'}, &byte, 1) && byte) {
			*to++ = (char)byte;
			at += 2;
		} else {
			*to++ = *at;
		}
	}
	*to = '\0';
	return out;
}

/* A password may be as short as "db". */
static bool rollback_url_has_word(const char *text, const char *word)
{
	size_t n = strlen(word);

	for (const char *at = text; n && (at = strstr(at, word)); at++)
		if ((at == text || !jaco_ascii_is_alnum(at[-1])) && !jaco_ascii_is_alnum(at[n]))
			return true;
	return false;
}

bool rollback_url_has_password(const char *text, const char *password, struct jaco_arena *arena)
{
	return text &&
	       (rollback_url_has_word(text, password) ||
		(strchr(text, '%') &&
		 rollback_url_has_word(rollback_url_decode(text, strlen(text), arena), password)));
}

/* Of the first SCHEME://USER:PASSWORD@HOST in @text; the password is in after. */
static struct jaco_initial_login rollback_url_read(const char *host, const char *text,
						   struct jaco_arena *arena)
{
	while ((text = strstr(text, "://"))) {
		const char *user = text + strlen("://"), *at, *colon;

		text = user + strcspn(user, "/?# \t\r\n\"'");
		at = memrchr(user, '@', (size_t)(text - user));
		colon = at ? memchr(user, ':', (size_t)(at - user)) : NULL;
		if (colon && jaco_str_starts(at + 1, host) &&
		    (at + 1 + strlen(host) == text || at[1 + strlen(host)] == ':'))
			return (struct jaco_initial_login){
				rollback_url_decode(user, (size_t)(colon - user), arena),
				.after = rollback_url_decode(colon + 1, (size_t)(at - colon - 1),
							     arena)};
	}
	return (struct jaco_initial_login){.user = NULL};
}

struct jaco_initial_login rollback_url_compare(const char *host, const char *before,
					       const char *after, struct jaco_arena *arena)
{
	struct jaco_initial_login old = rollback_url_read(host, before, arena);
	struct jaco_initial_login login = rollback_url_read(host, after, arena);

	if (!old.user || !jaco_str_eq(old.user, login.user) || jaco_str_eq(old.after, login.after))
		return (struct jaco_initial_login){.user = NULL};
	login.before = old.after;
	return login;
}
