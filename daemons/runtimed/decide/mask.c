/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/decide/mask.h"

#include <string.h>
#include <strings.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define PASSWORD_MIN 4
#define VALUE_MIN    6 /* of a value that need not be a password, such as "debug" */
#define ANYWHERE_MIN 8 /* a shorter one counts only as a whole word */
#define STARS        3
#define BLANKS       " \t\r"

/* --- URLs --- */

/* The password of the URL whose "://" is at @at, with its length in @out_n; or NULL.  People put
 * any character there without encoding it, so only the last @ ends it. */
static const char *mask_find_login(const char *at, size_t *out_n)
{
	const char *user = at + strlen("://"), *password = user + strcspn(user, ":/ \t\r\n") + 1;
	const char *next, *end;
	size_t n;

	if (password[-1] != ':' || *user == '[' ||
	    (jaco_ascii_is_digit(*password) && password[strspn(password, "0123456789")] == '/'))
		return NULL;
	n = strcspn(password, " \t\r\n\"");
	next = memmem(password, n, "://", strlen("://"));
	end = memrchr(password, '@', next ? (size_t)(next - password) : n);
	*out_n = end ? (size_t)(end - password) : 0;
	return *out_n ? password : NULL;
}

static const char *mask_decode(struct jaco_arena *arena, const char *text)
{
	char *out = jaco_arena_strdup(arena, text), *to = out;

	for (const char *at = text; *at; to++) {
		char hex[3] = {*at == '%' ? at[1] : '\0', *at == '%' && at[1] ? at[2] : '\0'};
		bool is_escape = hex[1] && jaco_hex_decode(hex, (uint8_t *)to, 1);

		if (!is_escape)
			*to = *at;
		at += is_escape ? 3 : 1;
	}
	*to = '\0';
	return out;
}

/* With @plain, percent-encode all other punctuation.  Else put a backslash before @escaped. */
static const char *mask_encode(struct jaco_arena *arena, const char *text, const char *plain,
			       const char *escaped)
{
	char *out = jaco_arena_alloc_n(arena, strlen(text) + 1, 3), *to = out;

	for (; *text; text++) {
		if (plain && !jaco_ascii_is_alnum(*text) && !strchr(plain, *text)) {
			(void)jaco_str_format(to, 4, "%%%02X", (unsigned char)*text);
			to += 3;
			continue;
		}
		if (escaped && strchr(escaped, *text))
			*to++ = '\\';
		*to++ = *text;
	}
	return out;
}

/* --- collecting --- */

struct collector {
	struct mask *mask;
	const struct jaco_manifest *manifest; /* may be NULL */
	struct jaco_arena scratch;
};

static bool mask_is_public(const struct jaco_manifest *manifest, const char *value)
{
	bool is_public = jaco_str_eq(value, "true") || jaco_str_eq(value, "false") ||
			 (manifest && strstr(manifest->deployment, value));

	for (size_t i = 0; manifest && i < manifest->n_services; i++)
		is_public |= jaco_str_eq(manifest->services[i].name, value) ||
			     strstr(manifest->services[i].image ?: "", value);
	for (size_t i = 0; manifest && i < manifest->n_routes; i++)
		is_public |= strstr(manifest->routes[i].domain, value) != NULL;
	return is_public;
}

static void mask_keep(struct mask *mask, const char *value)
{
	char *own;

	if (strlen(value) < PASSWORD_MIN || jaco_strmap_find(&mask->known, value))
		return;
	own = jaco_arena_strdup(&mask->arena, value);
	jaco_strmap_put(&mask->known, own, own);
	*JACO_ARENA_APPEND(&mask->arena, mask->values.items, mask->values.n) = own;
}

static void mask_add_line(struct collector *c, const char *line, size_t n, size_t least)
{
	const char *value;

	for (; n > 0 && strchr(BLANKS, *line); n--)
		line++;
	while (n > 0 && strchr(BLANKS, line[n - 1]))
		n--;
	value = jaco_arena_strndup(&c->scratch, line, n);
	if (n < least || jaco_strmap_find(&c->mask->known, value) ||
	    mask_is_public(c->manifest, value))
		return;
	mask_keep(c->mask, value);
	mask_keep(c->mask, mask_decode(&c->scratch, value));
	mask_keep(c->mask, mask_encode(&c->scratch, value, "-._~", NULL));
	mask_keep(c->mask, mask_encode(&c->scratch, value, NULL, "\"\\"));
	mask_keep(c->mask, mask_encode(&c->scratch, value, NULL, "\"\\/"));
}

static void mask_add_lines(struct collector *c, const char *text, size_t least)
{
	for (size_t n; *text; text += n + (text[n] != '\0')) {
		n = strcspn(text, "\n");
		mask_add_line(c, text, n, least);
	}
}

/* A program that rejects a URL may quote its password alone. */
static void mask_add_logins(struct collector *c, const char *text)
{
	for (const char *at = text; (at = strstr(at, "://")); at++) {
		size_t n;
		const char *password = mask_find_login(at, &n);

		if (password)
			mask_add_line(c, password, n, PASSWORD_MIN);
	}
}

static bool mask_is_password(const char *name)
{
	static const char *const parts[] = {"passw", "passphrase", "secret",  "token",
					    "dsn",   "credential", "key_base"};
	static const char *const ends[] = {"pass", "_pwd", "key", "salt"};
	size_t n = strlen(name);
	bool is_password = false;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(parts); i++)
		is_password |= strcasestr(name, parts[i]) != NULL;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(ends); i++)
		is_password |= n >= strlen(ends[i]) &&
			       strcasecmp(name + n - strlen(ends[i]), ends[i]) == 0;
	return is_password && !(n > 4 && strcasecmp(name + n - 4, "file") == 0);
}

static void mask_add_named(struct collector *c, const char *name, const char *value)
{
	if (value && mask_is_password(name))
		mask_add_lines(c, value, PASSWORD_MIN);
	if (value)
		mask_add_logins(c, value);
}

/* @text has settings such as NAME=VALUE or "name": "value", each ended by one of @ends. */
static void mask_add_settings(struct collector *c, const char *text, const char *ends)
{
	static const char around[] = BLANKS "\"',";
	char *rest = jaco_arena_strdup(&c->scratch, text), *item;

	mask_add_logins(c, text);
	while ((item = strsep(&rest, ends))) {
		char *name = strsep(&item, "=:"), *end;

		if (!item)
			continue;
		for (end = name + strlen(name); end > name && strchr(around, end[-1]);)
			*--end = '\0';
		for (end = item + strlen(item); end > item && strchr(around, end[-1]);)
			*--end = '\0';
		mask_add_named(c, name, item + strspn(item, around));
	}
}

static void mask_add_command(struct collector *c, const struct jaco_argv *words)
{
	for (size_t i = 0; i < words->n; i++) {
		mask_add_settings(c, words->items[i], " \n");
		if (i + 1 < words->n && *words->items[i] == '-' && *words->items[i + 1] != '-' &&
		    !strchr(words->items[i], '='))
			mask_add_named(c, words->items[i], words->items[i + 1]);
	}
}

static void mask_collect_secret(struct collector *c, const void *content, size_t n)
{
	const char *text = jaco_arena_strndup(&c->scratch, content, n);
	size_t first = strcspn(text, "\n");
	bool is_one_line = !text[first + strspn(text + first, "\n")];

	mask_add_lines(c, text, is_one_line ? PASSWORD_MIN : ANYWHERE_MIN);
	mask_add_settings(c, text, "\n,");
}

void mask_add_secret(struct mask *mask, const void *content, size_t n)
{
	struct collector c = {mask};

	if (n > 0)
		mask_collect_secret(&c, content, n);
	jaco_arena_fini(&c.scratch);
}

static void mask_add_service(struct collector *c, const struct jaco_service *service)
{
	for (size_t i = 0; i < service->environment.n; i++) {
		const struct jaco_pair *variable = &service->environment.items[i];

		mask_add_named(c, variable->key, variable->value);
		if (variable->value && strchr(variable->value, '='))
			mask_add_settings(c, variable->value, " ;&?\n");
	}
	mask_add_command(c, &service->command);
	mask_add_command(c, &service->entrypoint);
	for (size_t i = 0; i < service->n_files; i++)
		if (service->files[i].is_secret && service->files[i].content_bytes > 0)
			mask_collect_secret(c, service->files[i].content,
					    service->files[i].content_bytes);
}

void mask_add_manifest(struct mask *mask, const struct jaco_manifest *manifest,
		       const char *const *set, size_t n_set)
{
	struct collector c = {mask, manifest};

	for (size_t i = 0; i < n_set; i++)
		mask_add_lines(&c, set[i], VALUE_MIN);
	for (size_t i = 0; i < manifest->n_services; i++)
		mask_add_service(&c, &manifest->services[i]);
	for (size_t i = 0; i < manifest->n_volumes; i++)
		for (size_t k = 0; k < manifest->volumes[i].driver_opts.n; k++) {
			const struct jaco_pair *option = &manifest->volumes[i].driver_opts.items[k];

			mask_add_named(&c, option->key, option->value);
			mask_add_settings(&c, option->value ?: "", ",");
		}
	jaco_arena_fini(&c.scratch);
}

void mask_fini(struct mask *mask)
{
	for (size_t i = 0; i < mask->values.n; i++)
		jaco_wipe((char *)mask->values.items[i], strlen(mask->values.items[i]));
	jaco_strmap_fini(&mask->known);
	jaco_arena_fini(&mask->arena);
	*mask = (struct mask){.values.n = 0};
}

/* --- masking --- */

static void mask_mark(const char *value, const char *text, bool *is_hidden)
{
	size_t n = strlen(value);

	for (const char *at = text; (at = strstr(at, value));) {
		bool is_inside =
			(at > text && jaco_ascii_is_alnum(at[-1])) || jaco_ascii_is_alnum(at[n]);

		if (n < ANYWHERE_MIN && is_inside) {
			at++;
			continue;
		}
		memset(is_hidden + (at - text), true, n);
		at += n;
	}
}

/* All are found first, since one value may contain another. */
void mask_apply(const struct mask *const *masks, size_t n, char *text)
{
	bool *is_hidden = jaco_alloc_n(strlen(text) + 1, sizeof(*is_hidden));
	size_t kept = 0, run = 0, length;

	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < masks[i]->values.n; k++)
			mask_mark(masks[i]->values.items[k], text, is_hidden);
	for (const char *at = text, *password; (at = strstr(at, "://")); at++)
		if ((password = mask_find_login(at, &length)))
			memset(is_hidden + (password - text), true, length);
	for (size_t i = 0; text[i]; i++) {
		run = is_hidden[i] ? run + 1 : 0;
		if (run <= STARS)
			text[kept++] = run ? '*' : text[i];
	}
	text[kept] = '\0';
	jaco_free(is_hidden);
}
