/* SPDX-License-Identifier: Apache-2.0
 *
 * challenge.h - parses the WWW-Authenticate header of a registry (RFC 9110 section 11.6.1;
 * distribution specification, token authentication).
 *
 * Pure. */
#pragma once

#include <stdbool.h>

struct challenge {
	bool is_basic;     /* send name and password to the registry itself */
	char realm[512];   /* Bearer: URL that issues tokens */
	char service[256]; /* Bearer: "" if not given */
};

/* False if @header is neither Basic nor Bearer, lacks the realm of Bearer, or is too long. */
bool challenge_read(const char *header, struct challenge *out);
