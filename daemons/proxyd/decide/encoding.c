/* SPDX-License-Identifier: Apache-2.0
 *
 * encoding.c - see encoding.h. */
#include "daemons/proxyd/decide/encoding.h"

#include <string.h>

#include "daemons/proxyd/decide/accept.h"
#include "daemons/proxyd/decide/grammar.h"
#include "libjaco/base/str.h"

/* Case-insensitive substring search in the value; @field may be NULL. */
static bool encoding_field_contains(const struct http1_field *field, const char *word)
{
	size_t n = strlen(word);

	for (size_t i = 0; field && i + n <= field->value_n; i++)
		if (grammar_same_nocase(field->value + i, word, n))
			return true;
	return false;
}

enum encoding encoding_of(const struct http1_head *request)
{
	if (accept_find(request, "accept-encoding", "zstd") == ACCEPT_YES)
		return ENCODING_ZSTD;
	return accept_find(request, "accept-encoding", "gzip") == ACCEPT_YES ? ENCODING_GZIP
									     : ENCODING_NONE;
}

static bool encoding_is_text(const struct http1_field *type)
{
	static const char *const words[] = {"json", "javascript", "xml", "wasm"};

	if (!type || encoding_field_contains(type, "text/event-stream") ||
	    encoding_field_contains(type, "grpc"))
		return false;
	if (type->value_n > 5 && grammar_same_nocase(type->value, "text/", 5))
		return true;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(words); i++)
		if (encoding_field_contains(type, words[i]))
			return !encoding_field_contains(type, "openxml"); /* ZIP archives */
	return false;
}

bool encoding_suits(const struct http1_head *response)
{
	return response->status != 206 &&
	       encoding_is_text(http1_find_named(response, "content-type")) &&
	       !http1_find_named(response, "content-encoding") &&
	       !http1_find_named(response, "content-range") &&
	       !encoding_field_contains(http1_find_named(response, "cache-control"),
					"no-transform");
}

static void encoding_drop_field(struct http1_head *head, const char *lower)
{
	size_t n = 0;

	for (size_t i = 0; i < head->n_fields; i++)
		if (!http1_is_named(&head->fields[i], lower))
			head->fields[n++] = head->fields[i];
	head->n_fields = (uint16_t)n;
}

static void encoding_add_field(struct http1_head *head, const char *name, const char *value)
{
	head->fields[head->n_fields++] = (struct http1_field){.name = name,
							      .value = value,
							      .name_n = (uint16_t)strlen(name),
							      .value_n = (uint16_t)strlen(value),
							      .id = HTTP1_F_OTHER};
}

/* A strong ETag identifies the application's exact bytes, and compression changes them. */
static void encoding_weaken_etag(struct http1_head *head, char etag[static ENCODING_ETAG_BYTES])
{
	struct http1_field *field = (struct http1_field *)http1_find_named(head, "etag");

	if (!field || (field->value_n && field->value[0] == 'W'))
		return;
	if (!jaco_str_format(etag, ENCODING_ETAG_BYTES, "W/%.*s", field->value_n, field->value)) {
		encoding_drop_field(head, "etag");
		return;
	}
	field->value = etag;
	field->value_n = (uint16_t)strlen(etag);
}

bool encoding_apply(struct http1_head *response, enum encoding encoding,
		    char etag[static ENCODING_ETAG_BYTES])
{
	if (response->n_fields >= HTTP1_FIELDS_MAX)
		return false;
	encoding_add_field(response, "Content-Encoding",
			   encoding == ENCODING_ZSTD ? "zstd" : "gzip");
	encoding_drop_field(response, "accept-ranges");
	encoding_weaken_etag(response, etag);
	return true;
}

void encoding_vary(struct http1_head *response)
{
	if (response->n_fields < HTTP1_FIELDS_MAX)
		encoding_add_field(response, "Vary", "Accept-Encoding");
}
