/* SPDX-License-Identifier: Apache-2.0
 *
 * forwarded.c - see forwarded.h. */
#include "daemons/proxyd/decide/forwarded.h"

#include <string.h>

static const struct http1_span no_span = {"", 0};

#define NODES_MAX      8  /* keep the last ones: a client can forge earlier ones */
#define NODE_BYTES_MAX 64 /* a bracketed IPv6 address with a port takes 47 */

/* The client and the proxies that a request passed through, read from its forwarding fields. */
struct forwarded {
	struct http1_span nodes[NODES_MAX]; /* the hops before the proxy that connected to us */
	size_t n_nodes;
	struct http1_span host, port, prefix;
	bool is_https;
};

/* Some applications read '_' as '-'. */
bool forwarded_needs_trust(const struct http1_field *field)
{
	static const char prefix[] = "x-forwarded-";

	if (field->name_n < sizeof(prefix) || (field->name[0] | 0x20) != 'x')
		return false;
	for (size_t i = 1; i < sizeof(prefix) - 1; i++)
		if (field->name[i] != '_' ? (field->name[i] | 0x20) != prefix[i] : prefix[i] != '-')
			return false;
	return true;
}

/* --- fields of a trusted proxy --- */

static struct http1_span forwarded_trim(const char *p, const char *end)
{
	while (p < end && (*p == ' ' || *p == '\t' || *p == '"'))
		p++;
	while (end > p && (end[-1] == ' ' || end[-1] == '\t' || end[-1] == '"'))
		end--;
	return (struct http1_span){p, (uint32_t)(end - p)};
}

static bool forwarded_span_is(struct http1_span span, const char *lower)
{
	return span.n == strlen(lower) && grammar_same_nocase(span.p, lower, span.n);
}

static void forwarded_add_node(struct forwarded *f, struct http1_span node)
{
	for (size_t i = 0; i < node.n; i++)
		if (!grammar_is(node.p[i], GRAMMAR_HOST) && !strchr(":[]", node.p[i]))
			return;
	if (node.n == 0 || node.n > NODE_BYTES_MAX)
		return;
	if (f->n_nodes == NODES_MAX)
		memmove(f->nodes, f->nodes + 1, --f->n_nodes * sizeof(node));
	f->nodes[f->n_nodes++] = node;
}

static void forwarded_read_for(struct forwarded *f, const struct http1_head *head)
{
	for (size_t i = 0; i < head->n_fields; i++) {
		const char *p = head->fields[i].value, *end = p + head->fields[i].value_n;

		if (head->fields[i].id != HTTP1_F_X_FORWARDED_FOR)
			continue;
		while (p < end) {
			const char *comma = memchr(p, ',', (size_t)(end - p));

			forwarded_add_node(f, forwarded_trim(p, comma ? comma : end));
			p = comma ? comma + 1 : end;
		}
	}
}

/* Parse "for=192.0.2.1;proto=https, for=..."; used only without X-Forwarded-For and -Proto. */
static void forwarded_read_rfc7239(struct forwarded *f, const struct http1_field *field)
{
	const char *p = field->value, *end = p + field->value_n;

	while (p < end) {
		const char *equals = p, *next;
		struct http1_span name, value;
		bool is_quoted = false;

		for (next = p; next < end && (is_quoted || (*next != ';' && *next != ',')); next++)
			is_quoted ^= *next == '"';
		while (equals < next && *equals != '=')
			equals++;
		name = forwarded_trim(p, equals);
		value = forwarded_trim(equals < next ? equals + 1 : next, next);
		if (forwarded_span_is(name, "for"))
			forwarded_add_node(f, value);
		else if (forwarded_span_is(name, "proto"))
			f->is_https |= forwarded_span_is(value, "https");
		p = next + 1;
	}
}

static struct http1_span forwarded_value_of(const struct http1_head *head, enum http1_field_id id)
{
	const struct http1_field *field = http1_find(head, id);

	return field ? (struct http1_span){field->value, field->value_n}
		     : no_span;
}

/* The port in "host:port" (RFC 9110 section 7.2); empty if there is none. */
static struct http1_span forwarded_port_of(struct http1_span host)
{
	for (uint32_t i = host.n; i > 0 && host.p[i - 1] != ']'; i--)
		if (host.p[i - 1] == ':')
			return (struct http1_span){host.p + i, host.n - i};
	return no_span;
}

static void forwarded_read_trusted(struct forwarded *f, const struct http1_head *head)
{
	struct http1_span proto = forwarded_value_of(head, HTTP1_F_X_FORWARDED_PROTO);
	struct http1_span host = forwarded_value_of(head, HTTP1_F_X_FORWARDED_HOST);
	bool has_x_forwarded;

	forwarded_read_for(f, head);
	has_x_forwarded = f->n_nodes > 0 || proto.n > 0;
	for (size_t i = 0; i < head->n_fields && !has_x_forwarded; i++)
		if (head->fields[i].id == HTTP1_F_FORWARDED)
			forwarded_read_rfc7239(f, &head->fields[i]);
	/* "https", "https, http", or "wss", which some proxies send for WebSockets */
	if (proto.n)
		f->is_https = (proto.n >= 5 && grammar_same_nocase(proto.p, "https", 5)) ||
			      (proto.n >= 3 && grammar_same_nocase(proto.p, "wss", 3));
	if (host.n && host.n <= GRAMMAR_HOST_MAX && grammar_is_authority(host.p, host.n))
		f->host = host;
	f->port = forwarded_value_of(head, HTTP1_F_X_FORWARDED_PORT);
	f->prefix = forwarded_value_of(head, HTTP1_F_X_FORWARDED_PREFIX);
}

/* --- fields for the replica --- */

static void forwarded_put_span(struct forward_out *out, struct http1_span span)
{
	forward_put(out, span.p, span.n);
}

/* RFC 7239 section 6: IPv6 in brackets, and in quotes if there is a colon. */
static void forwarded_put_node(struct forward_out *out, struct http1_span node)
{
	const char *colon = memchr(node.p, ':', node.n);
	bool is_bare_v6 = colon && node.p[0] != '[' &&
			  memchr(colon + 1, ':', node.n - (size_t)(colon + 1 - node.p));

	FORWARD_LIT(out, "for=");
	if (colon)
		FORWARD_LIT(out, "\"");
	if (is_bare_v6)
		FORWARD_LIT(out, "[");
	forwarded_put_span(out, node);
	if (is_bare_v6)
		FORWARD_LIT(out, "]");
	if (colon)
		FORWARD_LIT(out, "\"");
}

static void forwarded_put_for(struct forward_out *out, const struct forwarded *f,
			      struct http1_span peer)
{
	FORWARD_LIT(out, "X-Forwarded-For: ");
	for (size_t i = 0; i < f->n_nodes; i++) {
		forwarded_put_span(out, f->nodes[i]);
		FORWARD_LIT(out, ", ");
	}
	forwarded_put_span(out, peer);
	FORWARD_LIT(out, "\r\n");
}

static bool forwarded_needs_quotes(struct http1_span host)
{
	for (uint32_t i = 0; i < host.n; i++)
		if (!grammar_is(host.p[i], GRAMMAR_TOKEN))
			return true;
	return false;
}

/* The first element describes the client, with the host and protocol that it requested. */
static void forwarded_put_rfc7239(struct forward_out *out, const struct forwarded *f,
				  struct http1_span peer)
{
	bool is_quoted = forwarded_needs_quotes(f->host);

	FORWARD_LIT(out, "Forwarded: ");
	forwarded_put_node(out, f->n_nodes ? f->nodes[0] : peer);
	if (f->host.n) {
		FORWARD_LIT(out, ";host=");
		if (is_quoted)
			FORWARD_LIT(out, "\"");
		forwarded_put_span(out, f->host);
		if (is_quoted)
			FORWARD_LIT(out, "\"");
	}
	if (f->is_https)
		FORWARD_LIT(out, ";proto=https");
	else
		FORWARD_LIT(out, ";proto=http");
	for (size_t i = 1; i < f->n_nodes; i++) {
		FORWARD_LIT(out, ", ");
		forwarded_put_node(out, f->nodes[i]);
	}
	if (f->n_nodes) {
		FORWARD_LIT(out, ", ");
		forwarded_put_node(out, peer);
	}
	FORWARD_LIT(out, "\r\n");
}

static void forwarded_put_port(struct forward_out *out, const struct forwarded *f)
{
	struct http1_span port = f->port.n ? f->port : forwarded_port_of(f->host);

	FORWARD_LIT(out, "X-Forwarded-Port: ");
	if (port.n)
		forwarded_put_span(out, port);
	else if (f->is_https)
		FORWARD_LIT(out, "443");
	else
		FORWARD_LIT(out, "80");
	FORWARD_LIT(out, "\r\n");
}

/* The path at which the client sees the replica's root. */
static void forwarded_put_prefix(struct forward_out *out, const struct forwarded *f,
				 const struct route *route)
{
	struct http1_span before = f->prefix;
	size_t n = route_stripped_n(route);

	while (n && before.n && before.p[before.n - 1] == '/')
		before.n--;
	if (before.n + n == 0)
		return;
	FORWARD_LIT(out, "X-Forwarded-Prefix: ");
	forwarded_put_span(out, before);
	forward_put(out, route->path, n);
	FORWARD_LIT(out, "\r\n");
}

static void forwarded_put_via(struct forward_out *out, const struct http1_head *head,
			      const struct forward_client *client)
{
	FORWARD_LIT(out, "Via: ");
	for (size_t i = 0; i < head->n_fields; i++)
		if (head->fields[i].id == HTTP1_F_VIA && head->fields[i].value_n) {
			forward_put(out, head->fields[i].value, head->fields[i].value_n);
			FORWARD_LIT(out, ", ");
		}
	if (client->is_h2)
		FORWARD_LIT(out, "2.0 jaco\r\n");
	else if (head->minor)
		FORWARD_LIT(out, "1.1 jaco\r\n");
	else
		FORWARD_LIT(out, "1.0 jaco\r\n");
}

static void forwarded_put_id(struct forward_out *out, const struct http1_head *head,
			     const struct forward_client *client)
{
	struct http1_span trusted =
		client->is_trusted ? forwarded_value_of(head, HTTP1_F_X_REQUEST_ID) : no_span;

	FORWARD_LIT(out, "X-Request-Id: ");
	if (trusted.n)
		forwarded_put_span(out, trusted);
	else
		forward_put(out, client->request_id, FORWARD_ID_BYTES);
	FORWARD_LIT(out, "\r\n");
}

/* Strip the brackets and the port. */
static struct http1_span forwarded_address_of(struct http1_span node)
{
	const char *colon = memchr(node.p, ':', node.n);
	const char *closing = memchr(node.p, ']', node.n);

	if (node.p[0] == '[' && closing)
		return (struct http1_span){node.p + 1, (uint32_t)(closing - node.p - 1)};
	if (colon && !memchr(colon + 1, ':', node.n - (size_t)(colon + 1 - node.p)))
		node.n = (uint32_t)(colon - node.p);
	return node;
}

/* One address, never a list: applications use it to count and block clients. */
static void forwarded_put_real_ip(struct forward_out *out, const struct http1_head *head,
				  const struct forward_client *client, const struct forwarded *f,
				  struct http1_span peer)
{
	struct http1_span trusted =
		client->is_trusted ? forwarded_value_of(head, HTTP1_F_X_REAL_IP) : no_span;

	FORWARD_LIT(out, "X-Real-IP: ");
	forwarded_put_span(out, f->n_nodes  ? forwarded_address_of(f->nodes[f->n_nodes - 1])
				: trusted.n ? trusted
					    : peer);
	FORWARD_LIT(out, "\r\n");
}

/* True unless the route's header rules set or remove this field.  @ops is NULL without rules. */
static bool forwarded_has_no_rule(const struct route_header_ops *ops, const char *name)
{
	return !ops || !route_has_rule(ops, name, strlen(name));
}

void forwarded_put(struct forward_out *out, const struct http1_head *head,
		   const struct forward_client *client, const struct route *route)
{
	const struct route_header_ops *ops =
		route->request.n_set + route->request.n_remove ? &route->request : NULL;
	const struct http1_span peer = {client->ip, (uint32_t)client->ip_n};
	struct forwarded f = {.host = head->authority, .port = no_span, .prefix = no_span,
			      .is_https = client->is_tls};

	if (client->is_trusted)
		forwarded_read_trusted(&f, head);
	if (forwarded_has_no_rule(ops, "x-forwarded-for"))
		forwarded_put_for(out, &f, peer);
	if (forwarded_has_no_rule(ops, "x-real-ip"))
		forwarded_put_real_ip(out, head, client, &f, peer);
	if (forwarded_has_no_rule(ops, "x-forwarded-proto")) {
		if (f.is_https)
			FORWARD_LIT(out, "X-Forwarded-Proto: https\r\n");
		else
			FORWARD_LIT(out, "X-Forwarded-Proto: http\r\n");
	}
	if (f.host.n && forwarded_has_no_rule(ops, "x-forwarded-host")) {
		FORWARD_LIT(out, "X-Forwarded-Host: ");
		forwarded_put_span(out, f.host);
		FORWARD_LIT(out, "\r\n");
	}
	if (forwarded_has_no_rule(ops, "x-forwarded-port"))
		forwarded_put_port(out, &f);
	if (forwarded_has_no_rule(ops, "x-forwarded-prefix"))
		forwarded_put_prefix(out, &f, route);
	if (forwarded_has_no_rule(ops, "forwarded"))
		forwarded_put_rfc7239(out, &f, peer);
	if (forwarded_has_no_rule(ops, "x-request-id"))
		forwarded_put_id(out, head, client);
	if (forwarded_has_no_rule(ops, "via"))
		forwarded_put_via(out, head, client);
}
