/* SPDX-License-Identifier: Apache-2.0
 *
 * ingress.c - see ingress.h.
 *
 * Measured on one core of 2.5 GHz: bcrypt 14 0.9 s, a million rounds of SHA 0.3 s and 2 s for the
 * longest password, yescrypt 7 0.3 s in 64 MiB. */
#include "libjaco/model/ingress.h"

#include <string.h>

#include "libjaco/base/limits.h"
#include "libjaco/base/str.h"
#include "libjaco/base/limits.h"

#define BCRYPT_MAX     14
#define SHA_ROUNDS_MAX 1000000
#define ROUNDS_DIGITS  7

/* Each looks at what follows "$<kind>$". */
static bool is_bcrypt_bearable(const char *rest)
{
	return jaco_ascii_is_digit(rest[0]) && jaco_ascii_is_digit(rest[1]) && rest[2] == '$' &&
	       (rest[0] - '0') * 10 + rest[1] - '0' <= BCRYPT_MAX;
}

static bool is_sha_bearable(const char *rest)
{
	char digits[ROUNDS_DIGITS + 1];
	uint64_t rounds;
	size_t n;

	if (!jaco_str_starts(rest, "rounds="))
		return true;
	rest += strlen("rounds=");
	n = strcspn(rest, "$");
	if (n > ROUNDS_DIGITS)
		return false;
	memcpy(digits, rest, n);
	digits[n] = '\0';
	return jaco_str_to_u64(digits, SHA_ROUNDS_MAX, &rounds);
}

/* "j", then block count and block size as crypt_gensalt(3) writes them, and none of the parameters
 * that may follow: those multiply time. */
static bool is_yescrypt_bearable(const char *rest)
{
	return rest[0] == 'j' && rest[1] >= '.' && rest[1] <= 'B' && rest[2] >= '.' &&
	       rest[2] <= 'T' && rest[3] == '$';
}

int jaco_ingress_check_hash(const char *hash, struct jaco_err *err)
{
	bool is_bearable;

	if (jaco_str_starts(hash, "$2a$") || jaco_str_starts(hash, "$2b$") ||
	    jaco_str_starts(hash, "$2y$"))
		is_bearable = is_bcrypt_bearable(hash + 4);
	else if (jaco_str_starts(hash, "$5$") || jaco_str_starts(hash, "$6$"))
		is_bearable = is_sha_bearable(hash + 3);
	else if (jaco_str_starts(hash, "$y$"))
		is_bearable = is_yescrypt_bearable(hash + 3);
	else if (jaco_str_starts(hash, "$1$"))
		is_bearable = true;
	else
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"the password hash does not begin with $2y$, $5$, $6$, $y$ or $1$");
	if (is_bearable)
		return 0;
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "the password hash costs more than bcrypt 14, %d rounds or yescrypt 7",
			    SHA_ROUNDS_MAX);
}

bool jaco_ingress_is_framing(const char *header)
{
	static const char *const names[] = {
		"Connection", "Content-Length", "Keep-Alive",        "Proxy-Connection",
		"TE",         "Trailer",        "Transfer-Encoding", "Upgrade",
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++)
		if (jaco_str_eq_nocase(header, names[i]))
			return true;
	return false;
}

bool jaco_ingress_may_copy(const char *header)
{
	static const char *const names[] = {
		"Expect",
		"Forwarded",
		"Host",
		"Via",
		"X-Forwarded-For",
		"X-Forwarded-Host",
		"X-Forwarded-Port",
		"X-Forwarded-Prefix",
		"X-Forwarded-Proto",
		"X-Real-IP",
		"X-Request-Id",
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++)
		if (jaco_str_eq_nocase(header, names[i]))
			return false;
	return !jaco_ingress_is_framing(header);
}

bool jaco_ingress_is_sign_in(const char *text)
{
	const char *asked = strstr(text, JACO_INGRESS_ASKED_URL);

	for (const char *c = text; *c; c++) {
		if (c == asked)
			c += strlen(JACO_INGRESS_ASKED_URL) - 1;
		else if (*c <= ' ' || *c > '~' || strchr("\"<>\\^`{|}", *c))
			return false;
	}
	return strlen(text) < JACO_PATH_MAX &&
	       ((text[0] == '/' && text[1] != '/') || jaco_str_starts(text, "https://") ||
		jaco_str_starts(text, "http://"));
}

bool jaco_ingress_is_credential(const char *header)
{
	return jaco_str_eq_nocase(header, "Authorization") || jaco_str_eq_nocase(header, "Cookie");
}

/* RFC 3986 section 3.1, in lower case. */
static size_t scheme_bytes(const char *text)
{
	return jaco_ascii_is_digit(*text)
		       ? 0
		       : strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789+.-");
}

bool jaco_ingress_is_origin(const char *text)
{
	size_t n = scheme_bytes(text);
	const char *host = text + n + 3;

	if (strcmp(text, "*") == 0)
		return true;
	if (n == 0 || !jaco_str_starts(text + n, "://") || strlen(text) > JACO_INGRESS_ORIGIN_MAX)
		return false;
	if (jaco_str_ends(text, ":") || (n == 4 && jaco_str_ends(text, ":80")) ||
	    (n == 5 && jaco_str_ends(text, ":443")))
		return false;
	return *host && host[strspn(host, "abcdefghijklmnopqrstuvwxyz0123456789-._:[]")] == '\0';
}

bool jaco_ingress_login_is_domain(const char *service, uint16_t port)
{
	return strchr(service, '.') || port == 443;
}

size_t jaco_ingress_measure_prefix(const char *text)
{
	size_t n = strlen(text);

	if (*text != '/' || n > JACO_PATH_MAX || strpbrk(text, " ?#\t\r\n\\") ||
	    strstr(text, "//") || strstr(text, "/../") || strstr(text, "/./") ||
	    jaco_str_ends(text, "/..") || jaco_str_ends(text, "/."))
		return 0;
	/* "/api" and all below it: what other proxies write with a star */
	if (jaco_str_ends(text, "/*"))
		n--;
	return n > 1 && text[n - 1] == '/' ? n - 1 : n;
}
