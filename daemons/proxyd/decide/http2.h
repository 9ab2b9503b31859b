/* SPDX-License-Identifier: Apache-2.0
 *
 * http2.h - converts HTTP/2 field lists to request heads, and HTTP/1.1 text to HTTP/2 fields.
 *
 * Pure.  Each field is validated once, on arrival.  http1.h then validates the whole request, so
 * both versions follow the same rules and a replica never receives anything that HTTP/1.1 cannot
 * express.  RFC 9113 section 8. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <nghttp2/nghttp2.h>

#include "daemons/proxyd/decide/http1.h"

/* A request head that arrives field by field, in a buffer that the caller owns and may enlarge. */
struct http2_head {
	char *data;
	uint32_t n, cap;
	struct http2_part {
		uint32_t at, n;
	} method, path, scheme, authority;
	uint32_t fields;   /* offset of the regular fields; 0: none yet */
	uint32_t cookie_n; /* bytes needed to join all cookie crumbs */
	uint16_t n_fields; /* all cookie crumbs count as one */
	uint16_t refusal;  /* HTTP error status; 0: valid so far */
	bool has_body;     /* set by the caller */
	bool is_empty;     /* it declares a content length of 0 */
};

/* The most space that a field of these sizes needs; with 0 and 0, what http2_request() needs. */
uint32_t http2_room(const struct http2_head *head, size_t name_n, size_t value_n);

/* Add a field.  Returns false if it does not fit: enlarge the buffer and call again.  An invalid
 * field sets head->refusal. */
bool http2_field(struct http2_head *head, const char *name, size_t name_n, const char *value,
		 size_t value_n);

/* Convert the complete @head to @out, which borrows from it.  Returns as http1_parse_request(). */
int http2_request(const struct http2_head *head, struct http1_head *out);

/* Write a trailer field as a text line to @out, which has room for @name_n + @value_n + 4 bytes.
 * Returns its length, or 0 if the field is invalid. */
size_t http2_trailer(char *out, const char *name, size_t name_n, const char *value, size_t value_n);

/* Split @n bytes of complete "Name: value" lines into fields, stopping at an empty line.  Returns
 * the number of fields, even if it exceeds @cap. */
size_t http2_fields_of(const char *lines, size_t n, nghttp2_nv *out, size_t cap);
