/* SPDX-License-Identifier: Apache-2.0
 *
 * httpd.h - a minimal HTTP/1.1 server for JACO's own pages: metrics and the dashboard.
 *
 * It serves one request per connection: GET, HEAD, and POST if body_max is set.  All sizes are
 * bounded.  Application traffic goes through proxyd instead.  End a call with jaco_httpd_reply(),
 * or with jaco_httpd_begin() and jaco_httpd_end().  A call is freed when its connection closes;
 * jaco_httpd_on_gone() reports that, even after the call has ended.  At the connection limit, a new
 * client evicts the oldest one that has not sent its request or is slow to read a finished
 * response. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/queue.h>

#include "libjaco/base/err.h"
#include "libjaco/io/loop.h"
#include "libjaco/io/sock.h"

#define JACO_HTTPD_CONNS_MAX   32
#define JACO_HTTPD_REQUEST_MAX 16384 /* bytes of request line and headers */

struct jaco_httpd_call;
typedef void jaco_httpd_fn(struct jaco_httpd_call *call, void *ctx);

struct jaco_httpd {
	struct jaco_loop *loop;
	int fd;
	struct jaco_io io;
	struct jaco_timer rest; /* pauses accepting when descriptors run out */
	TAILQ_HEAD(, jaco_httpd_call) calls;
	size_t n_calls;
	jaco_httpd_fn *fn;
	void *ctx;
	size_t body_max; /* POST body limit, set after jaco_httpd_open(); 0: POST is refused */
};

/* Listen on @addr.  @httpd must be zeroed.  Errors: INTERNAL with sys_errno (EADDRINUSE ...). */
int jaco_httpd_open(struct jaco_httpd *httpd, struct jaco_loop *loop, const struct jaco_addr *addr,
		    jaco_httpd_fn *fn, void *ctx, struct jaco_err *err);

/* Initialize without listening.  Pass connections in with jaco_httpd_take(). */
void jaco_httpd_init(struct jaco_httpd *httpd, struct jaco_loop *loop, jaco_httpd_fn *fn,
		     void *ctx);

/* Serve the connection @take_fd, whose request has not been read yet. */
void jaco_httpd_take(struct jaco_httpd *httpd, int take_fd);

/* Safe to call if @httpd is not open.  Its calls are freed after the current pass of the loop. */
void jaco_httpd_close(struct jaco_httpd *httpd);

/* The path without the query, still percent-encoded; borrowed from the call. */
const char *jaco_httpd_path(const struct jaco_httpd_call *call);
const char *jaco_httpd_query(const struct jaco_httpd_call *call); /* "" if there is none */

/* The POST body: @out_n bytes and a '\0', borrowed from the call.  NULL for GET and HEAD. */
const char *jaco_httpd_body(const struct jaco_httpd_call *call, size_t *out_n);

/* Copy the request header @name (case-insensitive) to @out.  Returns false, with @out "", if it is
 * missing, repeated, or does not fit in @bytes. */
bool jaco_httpd_header(const struct jaco_httpd_call *call, const char *name, char *out,
		       size_t bytes);

/* All request headers as lines that end in "\r\n", and the same lookup in such lines. */
const char *jaco_httpd_fields(const struct jaco_httpd_call *call);
bool jaco_httpd_field(const char *fields, const char *name, char *out, size_t bytes);

/* @fields: extra header lines that each end in "\r\n", or "". */
void jaco_httpd_reply(struct jaco_httpd_call *call, int status, const char *fields,
		      const void *body, size_t n);

/* Stream a response body. */
void jaco_httpd_begin(struct jaco_httpd_call *call, const char *fields);
void jaco_httpd_send(struct jaco_httpd_call *call, const void *data, size_t n);
size_t jaco_httpd_queued(const struct jaco_httpd_call *call);
void jaco_httpd_end(struct jaco_httpd_call *call);

/* @fn is called once, when nothing more can be sent.  It must drop all references to @call. */
void jaco_httpd_on_gone(struct jaco_httpd_call *call, jaco_httpd_fn *fn, void *ctx);
