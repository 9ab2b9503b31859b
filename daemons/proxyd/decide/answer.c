/* SPDX-License-Identifier: Apache-2.0
 *
 * answer.c - see answer.h. */
#include "daemons/proxyd/decide/answer.h"

#include <string.h>

#include "libjaco/base/str.h"

#define TEXT_BYTES     64  /* "<status> <reason>\n" */
#define OVERHEAD_BYTES 256 /* everything except the caller's reason, fields and body */

const struct answer answer_asleep = {200, "OK", "Cache-Control: no-store\r\n", "asleep\n"};

size_t answer_bound(const struct answer *a)
{
	return OVERHEAD_BYTES + strlen(a->reason) + (a->fields ? strlen(a->fields) : 0) +
	       (a->body ? strlen(a->body) : TEXT_BYTES);
}

void answer_write(struct forward_out *out, const struct answer *a, const struct answer_form *form)
{
	char text[TEXT_BYTES];
	const char *body = a->body ? a->body : text;
	size_t body_n;

	(void)jaco_str_format(text, sizeof(text), "%u %s\n", a->status, a->reason);
	body_n = strlen(body);
	FORWARD_LIT(out, "HTTP/1.1 ");
	forward_put_u64(out, a->status);
	FORWARD_LIT(out, " ");
	forward_put(out, a->reason, strlen(a->reason));
	FORWARD_LIT(out, "\r\nServer: jaco\r\nDate: ");
	forward_put(out, form->date, 29);
	if (body[0] == '<')
		FORWARD_LIT(out, "\r\nContent-Type: text/html; charset=utf-8\r\nContent-Length: ");
	else
		FORWARD_LIT(out,
			    "\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: ");
	forward_put_u64(out, body_n);
	FORWARD_LIT(out, "\r\n");
	if (a->fields)
		forward_put(out, a->fields, strlen(a->fields));
	if (!form->keep_alive)
		FORWARD_LIT(out, "Connection: close\r\n");
	else if (form->is_1_0)
		FORWARD_LIT(out, "Connection: keep-alive\r\n");
	FORWARD_LIT(out, "\r\n");
	if (!form->is_head)
		forward_put(out, body, body_n);
}

struct answer answer_refusal(int status)
{
	struct answer a = {(uint16_t)status, "Bad Request", NULL, NULL};

	switch (status) {
	case 405:
		a.reason = "Method Not Allowed";
		a.fields = "Allow: GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS, TRACE\r\n";
		break;
	case 408:
		a.reason = "Request Timeout";
		break;
	case 417:
		a.reason = "Expectation Failed";
		break;
	case 431:
		a.reason = "Request Header Fields Too Large";
		break;
	case 501:
		a.reason = "Not Implemented";
		break;
	case 503:
		a.reason = "Service Unavailable";
		a.fields = "Retry-After: 1\r\n";
		break;
	case 505:
		a.reason = "HTTP Version Not Supported";
		break;
	default:
		break;
	}
	return a;
}
