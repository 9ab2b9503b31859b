/* SPDX-License-Identifier: Apache-2.0
 *
 * guard.h - defines the security headers of all responses, checks a request's origin, and serves
 * the page's static files. */
#pragma once

#include "libjaco/daemon/httpd.h"

#define GUARD_FIELDS                                                                               \
	"Cache-Control: no-store\r\nReferrer-Policy: no-referrer\r\n"                              \
	"X-Content-Type-Options: nosniff\r\nCross-Origin-Resource-Policy: same-origin\r\n"         \
	"Cross-Origin-Opener-Policy: same-origin\r\n"                                              \
	"Content-Security-Policy: default-src 'none'; style-src 'self'; "                          \
	"script-src 'self' 'sha256-vi0wglIrpy2Zse4UTIT6tOMpXXNfVzvlAxFGk/hre8s='; "                \
	"img-src data:; connect-src 'self'; base-uri 'none'; form-action 'none'; "                 \
	"frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'\r\n"     \
	"Strict-Transport-Security: max-age=31536000\r\n" /* no effect on loopback */

/* True if the request comes from our own page (origin @scheme plus Host) or from the address bar.
 * Other sites may link to "/". */
bool guard_is_own_page(const struct jaco_httpd_call *http, const char *scheme);

/* Reply with the static file @name ("" is the main page); false if there is no such file. */
bool guard_send_page(struct jaco_httpd_call *http, const char *name);
