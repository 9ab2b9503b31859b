/* SPDX-License-Identifier: Apache-2.0
 *
 * auth_request.c - see auth_request.h. */
#include "daemons/proxyd/decide/auth_request.h"

#include "libjaco/base/buf.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ingress.h"

#define ASKED_MAX   2048 /* of a longer URL, the sign-in page learns only the host */
#define COOKIE      "Set-Cookie: "
#define LINES_BYTES 128 /* X-Forwarded-Method and -Uri, without the URI */

static char auth_request_fold(char c)
{
	return c == '_' ? '-' : http1_lower(c);
}

static bool auth_request_is_named(const struct http1_field *field, const char *name, size_t n)
{
	size_t i = 0;

	if (field->name_n != n)
		return false;
	while (i < n && auth_request_fold(field->name[i]) == auth_request_fold(name[i]))
		i++;
	return i == n;
}

static bool auth_request_is_listed(const struct http1_field *field, const struct route_header *list,
				   size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (auth_request_is_named(field, list[i].name, list[i].name_n))
			return true;
	return false;
}

/* Login services choose their rule by these fields.  Not even a trusted proxy may set them: many
 * pass on what the client sent, and the route was chosen by Host and path alone. */
static bool auth_request_names_target(const struct http1_field *field)
{
	static const char *const names[] = {
		"x-forwarded-host", "x-forwarded-method", "x-forwarded-prefix", "x-forwarded-uri",
		"x-original-host",  "x-original-method",  "x-original-uri",     "x-original-url",
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++)
		if (auth_request_is_named(field, names[i], strlen(names[i])))
			return true;
	return false;
}

static bool auth_request_is_removed(const struct http1_field *field, const struct route_auth *auth,
				    bool for_login)
{
	if (for_login && (field->id == HTTP1_F_AUTHORIZATION || field->id == HTTP1_F_COOKIE))
		return false;
	return auth_request_is_listed(field, auth->identity, auth->n_identity) ||
	       auth_request_is_listed(field, auth->copied, auth->n_copied) ||
	       (for_login && auth_request_names_target(field));
}

void auth_request_strip(struct http1_head *head, const struct route_auth *auth, bool for_login)
{
	uint16_t n = 0;

	for (size_t i = 0; i < head->n_fields; i++)
		if (!auth_request_is_removed(&head->fields[i], auth, for_login))
			head->fields[n++] = head->fields[i];
	head->n_fields = n;
}

/* "A.test.:8443" becomes "a.test:8443": rules of the login service match the same as routes. */
static struct http1_span auth_request_authority(struct http1_span authority,
						char out[static 2 * ROUTE_HOST_BYTES])
{
	size_t n = route_host_normalise(authority, out);
	const char *port = n ? memchr(authority.p + n, ':', authority.n - n) : NULL;
	size_t port_n = port ? (size_t)(authority.p + authority.n - port) : 0;

	if (port)
		memcpy(out + n, port, port_n);
	return (struct http1_span){out, (uint32_t)(n + port_n)};
}

void auth_request_write(struct forward_out *out, const struct http1_head *head,
			const struct forward_client *client, const struct route *route)
{
	const struct route_auth *auth = route->auth;
	struct http1_span path = {auth->path, (uint32_t)strlen(auth->path)};
	struct http1_head get = *head;
	char host[2 * ROUTE_HOST_BYTES];

	auth_request_strip(&get, auth, true);
	get.method_text = (struct http1_span){"GET", 3};
	get.query = (struct http1_span){"", 0};
	get.authority = auth_request_authority(head->authority, host);
	get.expects_continue = get.accepts_trailers = false;
	forward_request(out, &get, path, client, auth->login, HTTP1_NO_BODY, false);
	out->p -= 2; /* the empty line */
	FORWARD_LIT(out, "X-Forwarded-Method: ");
	forward_put(out, head->method_text.p, head->method_text.n);
	FORWARD_LIT(out, "\r\nX-Forwarded-Uri: ");
	forward_put(out, head->path.p, head->path.n);
	forward_put(out, head->query.p, head->query.n);
	FORWARD_LIT(out, "\r\n\r\n");
}

size_t auth_request_bound(size_t head_bytes, const struct route *route)
{
	return forward_bound(head_bytes, route->auth->login) + strlen(route->auth->path) +
	       LINES_BYTES;
}

static void auth_request_add_escaped(struct jaco_buf *out, struct http1_span text)
{
	for (uint32_t i = 0; i < text.n; i++) {
		char c = http1_lower(text.p[i]);

		if ((c >= 'a' && c <= 'z') || jaco_ascii_is_digit(c) || (c && strchr("-._~", c)))
			jaco_buf_add(out, &text.p[i], 1);
		else
			jaco_buf_printf(out, "%%%02X", (unsigned char)c);
	}
}

char *auth_request_sign_in(const struct http1_head *head, bool is_tls,
			   const struct route_auth *auth)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	const struct http1_field *accept = auth->sign_in ? http1_find_named(head, "accept") : NULL;
	const char *page = auth->sign_in, *asked;

	if (!accept || head->method != HTTP1_M_GET ||
	    !memmem(accept->value, accept->value_n, "text/html", strlen("text/html")))
		return NULL;
	/* the page itself needs a login by mistake: a redirect would never end */
	if (strcspn(page, "?") == head->path.n && memcmp(page, head->path.p, head->path.n) == 0)
		return NULL;
	asked = strstr(page, JACO_INGRESS_ASKED_URL);
	if (!asked)
		return jaco_strdup(page);
	jaco_buf_printf(&out, "%.*shttp%s%%3A%%2F%%2F", (int)(asked - page), page,
			is_tls ? "s" : "");
	auth_request_add_escaped(&out, head->authority);
	if (head->path.n + head->query.n <= ASKED_MAX) {
		auth_request_add_escaped(&out, head->path);
		auth_request_add_escaped(&out, head->query);
	}
	jaco_buf_add_str(&out, asked + strlen(JACO_INGRESS_ASKED_URL));
	return jaco_strdup(jaco_buf_str(&out));
}

void auth_request_redirect(struct http1_head *response, const char *location)
{
	if (response->status != 401 || response->n_fields == HTTP1_FIELDS_MAX ||
	    http1_find_named(response, "www-authenticate") ||
	    http1_find_named(response, "location"))
		return;
	response->status = 302;
	response->reason = (struct http1_span){"Found", 5};
	response->fields[response->n_fields++] =
		(struct http1_field){.name = "Location",
				     .name_n = sizeof("Location") - 1,
				     .value = location,
				     .value_n = (uint16_t)strlen(location),
				     .id = HTTP1_F_OTHER};
}

void auth_request_put_copied(struct forward_out *out, const struct http1_head *response,
			     const struct route *route)
{
	for (size_t i = 0; i < response->n_fields; i++) {
		const struct http1_field *f = &response->fields[i];

		if (!route_headers_have(route->auth->copied, route->auth->n_copied, f->name,
					f->name_n) ||
		    route_headers_have(route->request.set, route->request.n_set, f->name,
				       f->name_n))
			continue;
		forward_put(out, f->name, f->name_n);
		FORWARD_LIT(out, ": ");
		forward_put(out, f->value, f->value_n);
		FORWARD_LIT(out, "\r\n");
	}
}

void auth_request_put_cookies(struct forward_out *out, const struct http1_head *response)
{
	for (size_t i = 0; i < response->n_fields; i++) {
		const struct http1_field *f = &response->fields[i];

		if (!http1_is_named(f, "set-cookie"))
			continue;
		FORWARD_LIT(out, COOKIE);
		forward_put(out, f->value, f->value_n);
		FORWARD_LIT(out, "\r\n");
	}
}

void auth_request_add_cookies(struct http1_head *response, const char *lines)
{
	while (*lines && response->n_fields < HTTP1_FIELDS_MAX) {
		const char *value = lines + strlen(COOKIE);
		size_t n = strcspn(value, "\r");

		response->fields[response->n_fields++] =
			(struct http1_field){.name = lines,
					     .name_n = sizeof("Set-Cookie") - 1,
					     .value = value,
					     .value_n = (uint16_t)n,
					     .id = HTTP1_F_OTHER};
		lines = value + n + 2;
	}
}
