/* SPDX-License-Identifier: Apache-2.0
 *
 * label_rule.c - a recursive descent parser from Traefik rules to (domain, path) alternatives. */
#include "libjaco/model/manifest/labels/label_rule.h"

#include <string.h>
#include <strings.h>

#include "libjaco/base/str.h"

#define RULE_DEPTH_MAX 8

struct rule_text {
	const char *at;
	struct jaco_arena *arena;
	unsigned depth;
};

static const struct label_rule rule_unknown = {.parts = {{.is_narrower = true}}, .n = 1};

static bool rule_read_or(struct rule_text *text, struct label_rule *out);

static bool rule_accept(struct rule_text *text, const char *word)
{
	while (jaco_ascii_is_space(*text->at))
		text->at++;
	if (!jaco_str_starts(text->at, word))
		return false;
	text->at += strlen(word);
	return true;
}

/* Read a string in backticks or quotes. */
static const char *rule_read_text(struct rule_text *text)
{
	const char *begin, *end;

	while (jaco_ascii_is_space(*text->at))
		text->at++;
	begin = text->at;
	if (!*begin || !strchr("`\"", *begin) || !(end = strchr(begin + 1, *begin)))
		return NULL;
	text->at = end + 1;
	return jaco_arena_strndup(text->arena, begin + 1, (size_t)(end - begin - 1));
}

/* Host(`a`, `b`) matches either host. */
static bool rule_read_matcher(struct rule_text *text, struct label_rule *out)
{
	size_t n;
	bool is_host, is_prefix, is_path, is_client;

	while (jaco_ascii_is_space(*text->at))
		text->at++;
	n = strcspn(text->at, "( \t");
	is_host = n == 4 && strncasecmp(text->at, "host", n) == 0;
	is_path = n == 4 && strncasecmp(text->at, "path", n) == 0;
	is_prefix = n == 10 && strncasecmp(text->at, "pathprefix", n) == 0;
	is_client = n == 8 && strncasecmp(text->at, "clientip", n) == 0;
	text->at += n;
	if (!rule_accept(text, "("))
		return false;
	do {
		const char *value = rule_read_text(text);
		bool is_literal = value && *value && !strpbrk(value, "{*");
		bool has_path = is_literal && (is_prefix || is_path) && *value == '/';

		if (!value || out->n == LABEL_RULE_PARTS_MAX)
			return false;
		out->parts[out->n++] = (struct label_rule_part){
			.host = is_literal && is_host ? value : NULL,
			.path = has_path ? value : NULL,
			.client = is_client ? value : NULL,
			.is_narrower =
				!is_client && !(is_literal && is_host) && !(has_path && is_prefix),
		};
	} while (rule_accept(text, ","));
	return rule_accept(text, ")");
}

static bool rule_read_term(struct rule_text *text, struct label_rule *out)
{
	bool is_negated = rule_accept(text, "!"), is_good;

	if (text->depth == RULE_DEPTH_MAX)
		return false;
	text->depth++;
	is_good = rule_accept(text, "(") ? rule_read_or(text, out) && rule_accept(text, ")")
					 : rule_read_matcher(text, out);
	text->depth--;
	if (is_negated)
		*out = rule_unknown;
	return is_good;
}

/* Implement &&: combine each part of @out with each part of @with. */
static bool rule_join(struct label_rule *out, const struct label_rule *with)
{
	struct label_rule both = {.n = 0};

	for (size_t i = 0; i < out->n; i++)
		for (size_t k = 0; k < with->n; k++) {
			const struct label_rule_part *a = &out->parts[i], *b = &with->parts[k];

			if (both.n == LABEL_RULE_PARTS_MAX)
				return false;
			both.parts[both.n++] = (struct label_rule_part){
				.host = a->host ? a->host : b->host,
				.path = a->path ? a->path : b->path,
				.client = a->client ? a->client : b->client,
				.is_narrower = a->is_narrower || b->is_narrower ||
					       (a->client && b->client) || (a->host && b->host) ||
					       (a->path && b->path),
			};
		}
	*out = both;
	return true;
}

static bool rule_read_and(struct rule_text *text, struct label_rule *out)
{
	if (!rule_read_term(text, out))
		return false;
	while (rule_accept(text, "&&")) {
		struct label_rule with = {.n = 0};

		if (!rule_read_term(text, &with) || !rule_join(out, &with))
			return false;
	}
	return true;
}

static bool rule_read_or(struct rule_text *text, struct label_rule *out)
{
	do {
		struct label_rule more = {.n = 0};

		if (!rule_read_and(text, &more) || out->n + more.n > LABEL_RULE_PARTS_MAX)
			return false;
		memcpy(&out->parts[out->n], more.parts, more.n * sizeof(*more.parts));
		out->n += more.n;
	} while (rule_accept(text, "||"));
	return true;
}

void label_rule_parse(const char *text, struct jaco_arena *arena, struct label_rule *out)
{
	struct rule_text rest = {.at = text, .arena = arena};

	out->n = 0;
	if (!rule_read_or(&rest, out) || !(rule_accept(&rest, ""), *rest.at == '\0'))
		*out = rule_unknown;
}
