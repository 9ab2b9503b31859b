/* SPDX-License-Identifier: Apache-2.0
 *
 * answer.h - parses the JSON responses of an ACME server into bounded fields (RFC 8555 section
 * 7.1).
 *
 * Pure.  Responses are untrusted: URLs must be short and https, tokens must be safe in a path, and
 * human-readable text is truncated and made printable. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/err.h"
#include "libjaco/base/limits.h"

#define ANSWER_URL_BYTES    512
#define ANSWER_TOKEN_BYTES  129
#define ANSWER_TEXT_BYTES   400
#define ANSWER_DETAIL_BYTES 492 /* fits in an error after "the authority says: " */

struct answer_directory {
	char new_nonce[ANSWER_URL_BYTES];
	char new_account[ANSWER_URL_BYTES];
	char new_order[ANSWER_URL_BYTES];
	char terms[ANSWER_URL_BYTES];          /* "": none */
	bool wants_binding;                    /* externalAccountRequired */
	char account_prefix[ANSWER_URL_BYTES]; /* accountHashPrefix; "": none */
	char issuer[JACO_DOMAIN_MAX + 1];      /* issuer name in TXT or CAA records */
	char renewal_info[ANSWER_URL_BYTES];   /* "": no RFC 9773 support */
	char profiles[ANSWER_TEXT_BYTES];      /* "classic, shortlived"; "": none */
};

/* The status of an order, authorization or challenge (RFC 8555 section 7.1.6). */
enum answer_state {
	ANSWER_PENDING,    /* waiting for the client */
	ANSWER_READY,      /* orders only: authorized, ready to finalize */
	ANSWER_PROCESSING, /* waiting for the authority */
	ANSWER_VALID,
	ANSWER_INVALID, /* final; includes deactivated, expired and revoked */
};

struct answer_problem {
	char type[64];                  /* the part after the last colon: "rateLimited" */
	char text[ANSWER_DETAIL_BYTES]; /* the authority's "detail" */
};

struct answer_order {
	enum answer_state state;
	char authorization[ANSWER_URL_BYTES]; /* an order has exactly one name */
	char finalize[ANSWER_URL_BYTES];
	char certificate[ANSWER_URL_BYTES]; /* "" until valid */
	struct answer_problem problem;      /* set if INVALID */
};

struct answer_authorization {
	enum answer_state state;
	char domain[JACO_DOMAIN_MAX + 1];
	char txt_url[ANSWER_URL_BYTES];       /* dns-persist-01 challenge; "": not offered */
	char txt_account[ANSWER_URL_BYTES];   /* account URI for the record; "": account URL */
	char txt_issuer[JACO_DOMAIN_MAX + 1]; /* issuer name for the record; "": not given */
	char url[ANSWER_URL_BYTES];           /* http-01 challenge */
	char token[ANSWER_TOKEN_BYTES];
	char dns_url[ANSWER_URL_BYTES]; /* dns-01 challenge; "": not offered */
	char dns_token[ANSWER_TOKEN_BYTES];
	struct answer_problem problem;
};

/* The suggested renewal window (RFC 9773 section 4.2); all zero if there is none. */
struct answer_renewal {
	int64_t start_ms, end_ms;
	char why[ANSWER_URL_BYTES]; /* explanationURL; "": none */
};

/* Errors: PARSE_FAILED - not JSON, or a required member is missing or invalid. */
int answer_read_directory(const char *data, size_t n, struct answer_directory *out,
			  struct jaco_err *err);
int answer_read_order(const char *data, size_t n, struct answer_order *out, struct jaco_err *err);
int answer_read_authorization(const char *data, size_t n, struct answer_authorization *out,
			      struct jaco_err *err);

int answer_read_renewal(const char *data, size_t n, struct answer_renewal *out,
			struct jaco_err *err);

/* Is @name one of directory->profiles? */
bool answer_has_profile(const struct answer_directory *directory, const char *name);

/* Parse a problem document (RFC 7807).  Never fails: unreadable members are left empty. */
void answer_read_problem(const char *data, size_t n, struct answer_problem *out);

/* Is @url an https URL that is safe to request? */
bool answer_is_url(const char *url);
