/* SPDX-License-Identifier: Apache-2.0
 *
 * name.c - which texts may name what. */
#include "libjaco/model/name.h"

#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"

#define HASH_DIGITS 6

static bool is_lower_alnum(char c)
{
	return (c >= 'a' && c <= 'z') || jaco_ascii_is_digit(c);
}

int jaco_name_check_deployment(const char *name, struct jaco_err *err)
{
	size_t n = strlen(name);
	bool ok = n > 0 && is_lower_alnum(name[0]) && is_lower_alnum(name[n - 1]);

	for (size_t i = 0; i < n && ok; i++)
		ok = is_lower_alnum(name[i]) || name[i] == '-';
	if (!ok)
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"\"%.80s\" is not a deployment name: lower-case letters, digits "
			"and inner hyphens only",
			name);
	if (n > JACO_DEPLOYMENT_MAX)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "deployment name \"%.80s\" has %zu characters, at most %d fit",
				    name, n, JACO_DEPLOYMENT_MAX);
	return 0;
}

void jaco_name_derive_deployment(const char *text, char out[static JACO_DEPLOYMENT_MAX + 1])
{
	char hash[JACO_SHA256_TEXT_BYTES];
	bool is_lossy = false;
	size_t n = 0;

	if (jaco_name_check_deployment(text, NULL) == 0) {
		(void)jaco_str_copy(out, JACO_DEPLOYMENT_MAX + 1, text);
		return;
	}
	for (const char *at = text; *at; at++) {
		is_lossy |= n == JACO_DEPLOYMENT_MAX || (unsigned char)*at > 0x7f;
		if (n < JACO_DEPLOYMENT_MAX && jaco_ascii_is_alnum(*at))
			out[n++] = jaco_ascii_lower(*at);
		else if (n < JACO_DEPLOYMENT_MAX && n > 0 && (*at == '-' || out[n - 1] != '-'))
			out[n++] = '-';
	}
	if (is_lossy)
		n = JACO_MIN(n, (size_t)JACO_DEPLOYMENT_MAX - HASH_DIGITS - 1);
	while (n > 0 && out[n - 1] == '-')
		n--;
	out[n] = '\0';
	if (!is_lossy)
		return;
	jaco_sha256_text(text, strlen(text), hash);
	(void)jaco_str_format(out + n, JACO_DEPLOYMENT_MAX + 1 - n, "%s%.*s", n ? "-" : "",
			      HASH_DIGITS, hash);
}

bool jaco_name_is_in_scope(const char *const *scope, size_t n, const char *deployment)
{
	for (size_t i = 0; i < n; i++) {
		size_t fixed = strcspn(scope[i], "*");

		if (strncmp(scope[i], deployment, fixed) == 0 &&
		    !scope[i][fixed] == !deployment[fixed])
			return true;
	}
	return false;
}

static int check_word(const char *name, const char *kind, struct jaco_err *err)
{
	size_t n = strlen(name);
	bool ok = n > 0 && (jaco_ascii_is_alnum(name[0]) || name[0] == '_');

	for (size_t i = 0; i < n && ok; i++)
		ok = jaco_ascii_is_alnum(name[i]) || strchr("._-", name[i]);
	if (!ok)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "\"%.80s\" is not a %s name: letters, digits, \".\", \"_\" and "
				    "\"-\" only, not beginning with \".\" or \"-\"",
				    name, kind);
	if (n > JACO_NAME_MAX)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s name \"%.80s\" has %zu characters, at most %d fit", kind,
				    name, n, JACO_NAME_MAX);
	return 0;
}

int jaco_name_check_service(const char *name, struct jaco_err *err)
{
	return check_word(name, "service", err);
}

int jaco_name_check_network(const char *name, struct jaco_err *err)
{
	return check_word(name, "network", err);
}

int jaco_name_check_shared_network(const char *name, struct jaco_err *err)
{
	static const char *const engines[] = {"bridge", "host", "none"};

	if (jaco_str_is_in(name, engines, JACO_ARRAY_SIZE(engines)))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "\"%s\" is a network of the container engine", name);
	return jaco_name_check_network(name, err);
}

int jaco_name_check_volume(const char *name, struct jaco_err *err)
{
	return check_word(name, "volume", err);
}

bool jaco_name_is_engine_volume(const char *name)
{
	return jaco_ascii_is_alnum(*name) && strlen(name) < 256 &&
	       !name[strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				  "0123456789_.-")];
}

int jaco_name_check_host(const char *name, struct jaco_err *err)
{
	size_t n = strlen(name);
	bool ok = n > 0 && n <= JACO_HOST_MAX && jaco_ascii_is_alnum(name[0]) &&
		  jaco_ascii_is_alnum(name[n - 1]);

	for (size_t i = 0; i < n && ok; i++)
		ok = jaco_ascii_is_alnum(name[i]) || strchr("._-", name[i]);
	if (!ok)
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"\"%.80s\" is not a host name: letters, digits and inner \".\", "
			"\"_\", \"-\", at most %d characters",
			name, JACO_HOST_MAX);
	return 0;
}

/* One label at @text; its length, 0 when it is not one. */
static size_t label_length(const char *text, bool allow_underscore)
{
	size_t n = 0;

	while (jaco_ascii_is_alnum(text[n]) || text[n] == '-' ||
	       (allow_underscore && text[n] == '_'))
		n++;
	if (n == 0 || n > 63 || text[0] == '-' || text[n - 1] == '-')
		return 0;
	return n;
}

static bool is_labels(const char *name, bool allow_underscore, unsigned *out_labels)
{
	unsigned labels = 0;

	if (strlen(name) > JACO_DOMAIN_MAX)
		return false;
	for (;;) {
		size_t n = label_length(name, allow_underscore);

		if (n == 0)
			return false;
		labels++;
		name += n;
		if (!*name)
			break;
		if (*name++ != '.')
			return false;
	}
	*out_labels = labels;
	return true;
}

int jaco_name_check_domain(const char *name, bool allow_wildcard, struct jaco_err *err)
{
	bool is_wildcard = allow_wildcard && jaco_str_starts(name, "*.");
	unsigned labels;
	uint64_t number;

	if (!is_labels(is_wildcard ? name + 2 : name, false, &labels) || labels < 2 ||
	    jaco_str_to_u64(strrchr(name, '.') + 1, UINT64_MAX, &number))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "\"%.120s\" is not a fully qualified domain name such as "
				    "shop.example.com",
				    name);
	return 0;
}

static bool is_under(const char *name, const char *wildcard)
{
	const char *rest = strchr(name, '.');

	return jaco_str_starts(wildcard, "*.") && rest && strcmp(rest, wildcard + 1) == 0;
}

bool jaco_name_domains_overlap(const char *a, const char *b)
{
	return strcmp(a, b) == 0 || is_under(a, b) || is_under(b, a);
}

bool jaco_name_is_public(const char *domain)
{
	static const char *const private[] = {".localhost", ".local",     ".test",     ".invalid",
					      ".example",   ".home.arpa", ".internal", ".lan"};

	static const char *const documented[] = {"example.com", "example.net", "example.org"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(private); i++)
		if (jaco_str_ends(domain, private[i]))
			return false;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(documented); i++) {
		size_t n = strlen(documented[i]), has = strlen(domain);

		if (jaco_str_ends(domain, documented[i]) &&
		    (has == n || domain[has - n - 1] == '.'))
			return false;
	}
	return true;
}

bool jaco_name_is_dns(const char *name)
{
	unsigned labels;

	return is_labels(name, true, &labels);
}

void jaco_name_fold_domain(char *name)
{
	size_t n = strlen(name);

	for (size_t i = 0; i < n; i++)
		name[i] = jaco_ascii_lower(name[i]);
	if (n > 1 && name[n - 1] == '.')
		name[n - 1] = '\0';
}

static bool name_has_word(const char *name, const char *word)
{
	for (const char *at = name; (at = strstr(at, word)); at++)
		if ((at == name || strchr("-_", at[-1])) &&
		    strchr("-_0123456789", at[strlen(word)]))
			return true;
	return false;
}

bool jaco_name_is_staging(const char *name, const char *original)
{
	static const char *const words[] = {"staging", "stage", "stg",  "test",
					    "testing", "dev",   "qa",   "preprod",
					    "sandbox", "uat",   "copy", "lost"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(words); i++)
		if (name_has_word(name, words[i]) && !name_has_word(original, words[i]))
			return true;
	return false;
}
