/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_ports.c - ports: and expose: in all their spellings, expanded to single ports while there
 * is room for them. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compose/compose.h"

#define PORT_REMEDY "write \"8080:80\", \"8080:80/udp\", \"127.0.0.1:8080:80\" or \"80\""

struct port_range {
	uint16_t first;
	uint16_t last; /* both 0: none written, or 0 = any */
};

static bool parse_range(const char *text, size_t n, struct port_range *out)
{
	char part[16];
	char *dash;
	uint64_t first;
	uint64_t last;

	if (n == 0) {
		*out = (struct port_range){0, 0};
		return true;
	}
	if (n >= sizeof(part))
		return false;
	memcpy(part, text, n);
	part[n] = '\0';
	dash = strchr(part, '-');
	if (dash)
		*dash = '\0';
	if (!jaco_str_to_u64(part, 65535, &first) ||
	    !jaco_str_to_u64(dash ? dash + 1 : part, 65535, &last) || last < first)
		return false;
	*out = (struct port_range){(uint16_t)first, (uint16_t)last};
	return true;
}

static bool parse_proto(const char *text, enum jaco_proto *out)
{
	if (jaco_str_eq_nocase(text, "tcp") || !*text)
		*out = JACO_PROTO_TCP;
	else if (jaco_str_eq_nocase(text, "udp"))
		*out = JACO_PROTO_UDP;
	else
		return false;
	return true;
}

/* A place for @port in a full list: what is only exposed is a hint, and makes room. */
static struct jaco_port *make_room(struct jaco_service *service, const struct jaco_port *port)
{
	for (size_t i = service->n_ports; port->mode != JACO_PORT_EXPOSED && i-- > 0;)
		if (service->ports[i].mode == JACO_PORT_EXPOSED)
			return &service->ports[i];
	return NULL;
}

/* On a host's own network nothing is published: whether there are too many is decided when that is
 * known. */
static bool add_port(struct jaco_read *read, struct jaco_service *service, struct jaco_port port)
{
	struct compose_service *of = JACO_CONTAINER_OF(service, struct compose_service, s);
	struct jaco_port *place;

	if (service->n_ports < JACO_PORTS_PER_SERVICE) {
		place = JACO_ARENA_APPEND(read->arena, service->ports, service->n_ports);
	} else {
		place = make_room(service, &port);
	}
	if (place)
		*place = port;
	else if (port.mode != JACO_PORT_EXPOSED && !of->ports_full_pos.line)
		of->ports_full_pos = port.pos;
	return place != NULL;
}

/* Each port of a range by itself, as far as there is room. */
static void add_each(struct jaco_read *read, struct jaco_service *service, struct jaco_port port)
{
	unsigned n = port.more + 1u;

	port.more = 0;
	while (n-- > 0 && add_port(read, service, port)) {
		port.target++;
		port.published += port.mode != JACO_PORT_EXPOSED;
	}
}

/* In one piece, but for the ports that the ingress has: what becomes of them is judged one by
 * one. */
static void add_range(struct jaco_read *read, struct jaco_service *service, struct jaco_port port)
{
	static const uint16_t ingress[] = {80, 443};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(ingress); i++) {
		unsigned before = (unsigned)ingress[i] - port.published;
		struct jaco_port part = port;

		if (ingress[i] < port.published || before > port.more)
			continue;
		part.more = (uint16_t)(before - 1);
		if (before > 0)
			(void)add_port(read, service, part);
		part.published = ingress[i];
		part.target = (uint16_t)(port.target + before);
		part.more = 0;
		(void)add_port(read, service, part);
		if (before == port.more)
			return;
		port.published = (uint16_t)(part.published + 1);
		port.target = (uint16_t)(part.target + 1);
		port.more -= (uint16_t)(before + 1);
	}
	(void)add_port(read, service, port);
}

void jaco_compose_join_ports(struct jaco_read *read, struct compose_service *service)
{
	service->s.n_ports = 0;
	service->ports_full_pos = (struct jaco_pos){0};
	for (size_t i = 0; i < service->n_written; i++) {
		const struct jaco_port *port = &service->written[i];

		(port->mode == JACO_PORT_EXPOSED ? add_each : add_range)(read, &service->s, *port);
	}
}

/* Pair the ranges and add their ports; @base carries mode, protocol, address, place.  @target is
 * not 0. */
static bool expand(struct jaco_read *read, struct jaco_service *service, struct jaco_port base,
		   struct port_range published, struct port_range target)
{
	struct compose_service *of = JACO_CONTAINER_OF(service, struct compose_service, s);

	if (published.first == 0 || base.mode == JACO_PORT_EXPOSED) {
		base.is_unpublished = base.mode != JACO_PORT_EXPOSED;
		base.mode = JACO_PORT_EXPOSED;
		base.host_ip = NULL;
	} else if (published.last - published.first != target.last - target.first) {
		if (target.first != target.last)
			return jaco_read_error(read, base.pos, "give both ranges the same length",
					       "the ranges %u-%u and %u-%u differ in length",
					       published.first, published.last, target.first,
					       target.last);
		base.last = published.last;
	}
	base.target = target.first;
	base.more = (uint16_t)(target.last - target.first);
	base.published = base.mode == JACO_PORT_EXPOSED ? 0 : published.first;
	*JACO_ARENA_APPEND(read->arena, of->written, of->n_written) = base;
	add_each(read, service, base);
	return true;
}

static bool is_any_address(const char *ip)
{
	return strcmp(ip, "0.0.0.0") == 0 || strcmp(ip, "::") == 0;
}

static bool check_host_ip(struct jaco_read *read, struct jaco_pos pos, const char *ip)
{
	uint32_t addr;

	return jaco_ipv4_parse(ip, &addr) || jaco_ipv6_is(ip) ||
	       jaco_read_error(read, pos, PORT_REMEDY, "\"%.60s\" is not an IP address", ip);
}

/* [[IP:]HOST:]CONTAINER[/PROTO]; the address may be [v6]. */
static void read_short(struct jaco_read *read, struct jaco_service *service,
		       const struct jaco_yaml_node *node)
{
	struct jaco_port port = {.mode = JACO_PORT_CLUSTER, .pos = node->pos};
	const char *slash = strchr(node->text, '/');
	size_t n = slash ? (size_t)(slash - node->text) : strlen(node->text);
	char *text = jaco_arena_strndup(read->arena, node->text, n);
	struct port_range target;
	struct port_range published = {0, 0};
	char *last = strrchr(text, ':');
	char *middle = NULL;

	if (!parse_proto(slash ? slash + 1 : "", &port.proto)) {
		jaco_read_error(read, node->pos, "only tcp and udp are published",
				"protocol \"%.20s\" is not supported", slash + 1);
		return;
	}
	if (last) {
		*last++ = '\0';
		middle = strrchr(text, ':');
		if (middle && text[0] == '[' && text[strlen(text) - 1] == ']')
			middle = NULL;
	}
	if (last && middle) {
		*middle++ = '\0';
		port.mode = JACO_PORT_HOST;
		if (*text == '[' && text[strlen(text) - 1] == ']') {
			text[strlen(text) - 1] = '\0';
			text++;
		}
		if (*text && !check_host_ip(read, node->pos, text))
			return;
		/* "0.0.0.0:8080:80" means every IPv4 address, here of every node */
		port.is_ipv4_only = strcmp(text, "0.0.0.0") == 0;
		if (!*text || is_any_address(text))
			port.mode = JACO_PORT_CLUSTER;
		else
			port.host_ip = text;
	}
	if (!parse_range(last ? last : text, strlen(last ? last : text), &target) ||
	    (last &&
	     !parse_range(middle ? middle : text, strlen(middle ? middle : text), &published)) ||
	    target.first == 0) {
		jaco_read_error(read, node->pos, PORT_REMEDY, "\"%.60s\" is not a port",
				node->text);
		return;
	}
	(void)expand(read, service, port, published, target);
}

struct long_port {
	struct jaco_opt_i64 target;
	const char *published, *host_ip, *protocol, *mode, *name;
};

static const struct jaco_key_row long_rows[] = {
	{"app_protocol", JACO_SILENT, NULL},
	{"host_ip", JACO_HONOURED, jaco_fill_text, offsetof(struct long_port, host_ip)},
	{"mode", JACO_HONOURED, jaco_fill_text, offsetof(struct long_port, mode)},
	{"name", JACO_SILENT, NULL},
	{"protocol", JACO_HONOURED, jaco_fill_text, offsetof(struct long_port, protocol)},
	{"published", JACO_HONOURED, jaco_fill_text, offsetof(struct long_port, published)},
	{"target", JACO_HONOURED, jaco_fill_i64, offsetof(struct long_port, target)},
	{NULL},
};

static void read_long(struct jaco_read *read, struct jaco_service *service,
		      const struct jaco_yaml_node *node)
{
	struct long_port form = {.protocol = "tcp", .mode = "ingress"};
	struct jaco_port port = {.pos = node->pos};
	struct port_range published = {0, 0};
	struct port_range target;

	jaco_read_rows(read, node, long_rows, &form, "a port");
	if (!form.target.is_set || form.target.value < 1 || form.target.value > 65535) {
		jaco_read_error(read, node->pos, "add target: with the container's port",
				"a port in long form needs a target from 1 to 65535");
		return;
	}
	if (!parse_proto(form.protocol ? form.protocol : "", &port.proto)) {
		jaco_read_error(read, node->pos, "only tcp and udp are published",
				"protocol \"%.20s\" is not supported", form.protocol);
		return;
	}
	if (form.published && !parse_range(form.published, strlen(form.published), &published)) {
		jaco_read_error(read, node->pos, "write a port such as 8080",
				"\"%.60s\" is not a port", form.published);
		return;
	}
	if (form.host_ip && !check_host_ip(read, node->pos, form.host_ip))
		return;
	if (form.mode && strcmp(form.mode, "host") != 0 && strcmp(form.mode, "ingress") != 0) {
		jaco_read_error(read, node->pos, "write ingress or host",
				"\"%.40s\" is not a port mode", form.mode);
		return;
	}
	port.is_ipv4_only = jaco_str_eq(form.host_ip, "0.0.0.0");
	port.host_ip = form.host_ip && !is_any_address(form.host_ip) ? form.host_ip : NULL;
	port.mode = (form.mode && strcmp(form.mode, "host") == 0) || port.host_ip
			    ? JACO_PORT_HOST
			    : JACO_PORT_CLUSTER;
	target.first = target.last = (uint16_t)form.target.value;
	(void)expand(read, service, port, published, target);
}

void jaco_compose_fill_ports(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_service *service = out;

	if (jaco_read_is_unset(node) || !jaco_read_is_seq(read, node))
		return;
	jaco_compose_read_forms(read, node, &service->s, read_short, read_long);
}

void jaco_compose_fill_expose(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_service *service = out;
	struct jaco_strings items;

	if (!jaco_read_strings(read, node, &items))
		return;
	for (size_t i = 0; i < items.n; i++) {
		struct jaco_port port = {.mode = JACO_PORT_EXPOSED, .pos = node->pos};
		const char *slash = strchr(items.items[i], '/');
		size_t n = slash ? (size_t)(slash - items.items[i]) : strlen(items.items[i]);
		const char *colon = memchr(items.items[i], ':', n);
		const char *text = colon ? colon + 1 : items.items[i];
		struct port_range target;

		if (node->kind == JACO_YAML_SEQ)
			port.pos = node->entries[i].value->pos;
		jaco_read_push_item(read, node, i);
		if (!parse_range(text, n - (size_t)(text - items.items[i]), &target) ||
		    !parse_proto(slash ? slash + 1 : "", &port.proto) || target.first == 0)
			jaco_read_error(read, port.pos, "write a container port such as 8080",
					"\"%.60s\" is not a port", items.items[i]);
		else
			(void)expand(read, &service->s, port, (struct port_range){0, 0}, target);
		jaco_read_pop(read);
	}
}
