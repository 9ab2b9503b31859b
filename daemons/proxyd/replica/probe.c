/* SPDX-License-Identifier: Apache-2.0
 *
 * probe.c - see probe.h. */
#include "daemons/proxyd/replica/probe.h"

#include <string.h>

#include "daemons/proxyd/decide/forward.h"
#include "daemons/proxyd/replica/upstream.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/model/ingress.h"

static bool probe_send(struct probe *p)
{
	char text[HTTP1_LINE_MAX + 512];
	struct forward_out out = {text, text + sizeof(text), false};
	struct iovec iov = {text, 0};

	FORWARD_LIT(&out, "GET ");
	forward_put(&out, p->path, strlen(p->path));
	FORWARD_LIT(&out, " HTTP/1.1\r\nHost: ");
	forward_put(&out, p->host, strlen(p->host));
	FORWARD_LIT(&out, "\r\nUser-Agent: jaco\r\nConnection: close\r\n\r\n");
	iov.iov_len = (size_t)(out.p - text);
	return !out.overflow && uconn_send(p->uconn, &iov, 1) == (ssize_t)iov.iov_len;
}

/* Returns the final status, 0 if it has not arrived yet, or -1 on failure. */
static int probe_read_status(struct probe *p)
{
	struct uconn *u = p->uconn;
	struct worker *w = u->part.worker;
	struct http1_head *head = &w->head;

	for (;;) {
		int n = u->in && u->in->n ? http1_scan(&p->scan, iobuf_head(u->in), u->in->n) : 0;

		if (n < 0 || (n > 0 && http1_parse_response(head, iobuf_head(u->in), (size_t)n,
							    HTTP1_M_GET) != 0))
			return -1;
		if (n > 0 && head->status >= 200)
			return head->status;
		if (n > 0) {
			iobuf_consume(u->in, (size_t)n);
			p->scan = (struct http1_scan){.takes_lf = true};
			continue;
		}
		if (u->in && iobuf_room(u->in) == 0 && u->in->cap > IOBUF_SMALL_BYTES)
			return -1;
		if (u->in && iobuf_room(u->in) == 0)
			iobuf_enlarge(&w->bufs, &u->in, IOBUF_LARGE_BYTES);
		n = uconn_fill(u);
		if (n <= 0)
			return n < 0 || u->eof ? -1 : 0;
	}
}

static void probe_end(struct probe *p, int status)
{
	probe_cancel(p);
	p->on_status(p, status);
}

static void probe_on_uconn(struct uconn *u, void *user)
{
	struct probe *p = user;
	int status;

	if (u->is_connecting) {
		if (uconn_connect_error(u) != 0) {
			probe_end(p, 0);
			return;
		}
		if (!u->writable)
			return;
		u->is_connecting = false;
		if (!probe_send(p)) {
			probe_end(p, 0);
			return;
		}
	}
	status = probe_read_status(p);
	if (status != 0)
		probe_end(p, status > 0 ? status : 0);
}

void probe_start(struct probe *p, struct upstream *upstream)
{
	struct uconn_options opts = {.fn = probe_on_uconn,
				     .user = p,
				     .only_new = true,
				     .h2c = p->h2c,
				     .server_name = p->server_name,
				     .preface = p->send_proxy ? JACO_INGRESS_LOCAL : NULL,
				     .preface_n = JACO_INGRESS_LOCAL_BYTES};

	p->scan = (struct http1_scan){.takes_lf = true};
	p->uconn = uconn_take(upstream, &opts);
	if (!p->uconn || (!p->uconn->is_connecting && !probe_send(p)))
		probe_end(p, 0);
}

void probe_cancel(struct probe *p)
{
	if (p->uconn)
		uconn_end(p->uconn);
	p->uconn = NULL;
}
