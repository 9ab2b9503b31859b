/* SPDX-License-Identifier: Apache-2.0
 *
 * ingress.h - what a route may ask of the ingress, whoever wrote it.
 *
 * Pure.  A manifest is held to it when it is read, jaco-proxyd holds every table to it again: what
 * is in the store may come from another version. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/base/err.h"

#define JACO_INGRESS_RESPONSE_MS 60000 /* the least wait for a replica that hangs */

/* Is @hash, a crypt(5) text, worked out within about two seconds?  The cost is the choice of
 * whoever wrote the route, and the threads that bear it serve all routes.
 * Errors: VALIDATION_FAILED - of a kind we do not take, or too expensive; never quotes @hash. */
int jaco_ingress_check_hash(const char *hash, struct jaco_err *err);

/* The length of the path prefix @text, without a final slash or star.  0: it is no prefix. */
size_t jaco_ingress_measure_prefix(const char *text);

#define JACO_INGRESS_ORIGIN_MAX 300

/* Is that a page's origin in the very form that browsers send: https://app.example.com, in lower
 * case, with a port that is not the default one?  "*" is any. */
bool jaco_ingress_is_origin(const char *text);

/* PROXY header, version 2, of a connection that JACO makes in nobody's name: LOCAL in section 2.2
 * of "The PROXY protocol", HAProxy Technologies, 2020-03-05. */
#define JACO_INGRESS_LOCAL       "\r\n\r\n\0\r\nQUIT\n\x20\0\0\0"
#define JACO_INGRESS_LOCAL_BYTES 16

/* Does that header say how messages are framed and connections used (RFC 9112 section 6, RFC 9110
 * section 7.6.1)?  No route may set it: two that contradict each other are read differently by
 * different peers. */
bool jaco_ingress_is_framing(const char *header);

/* May a login service set @header for the application?  Not if the ingress writes it itself. */
bool jaco_ingress_may_copy(const char *header);

/* forward_auth reads "login.example.com" as the service login.example of the deployment com.  True
 * if a login @service that does not exist was probably meant as a domain. */
bool jaco_ingress_login_is_domain(const char *service, uint16_t port);
#define JACO_INGRESS_LOGIN_FORM "write forward_auth: http://SERVICE.DEPLOYMENT:PORT/PATH"

/* In the address of a sign-in page, this stands for the URL that the client asked for. */
#define JACO_INGRESS_ASKED_URL "{url}"

/* Is @text an absolute path or a URL for Location, with JACO_INGRESS_ASKED_URL at most once? */
bool jaco_ingress_is_sign_in(const char *text);

/* Do clients log in with @header?  Then the login service must receive it. */
bool jaco_ingress_is_credential(const char *header);

#define JACO_INGRESS_COPIED_MAX 64 /* such headers in one deployment */
