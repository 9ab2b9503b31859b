/* SPDX-License-Identifier: Apache-2.0
 *
 * route.h - the immutable route table, which maps a request to its route.
 *
 * Pure except for the reference count.  A table is built once (route_table_new, _endpoint, _add,
 * _seal) and never changes; a request holds the table that it began with.  Lookup matches the host
 * (exact, then wildcard, then "*"), then the longest path prefix of whole segments.  Both steps are
 * hash lookups, so their cost does not depend on the number of routes. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/proxyd/decide/balance.h"
#include "daemons/proxyd/decide/bucket.h"
#include "daemons/proxyd/decide/http1.h"
#include "daemons/proxyd/decide/readings.h"
#include "daemons/proxyd/decide/slots.h"
#include "libjaco/model/ingress.h"
#include "libjaco/model/netmatch.h"
#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"

#define ROUTE_HOST_BYTES  264
#define ROUTE_DEPTH_MAX   64 /* path segments considered for matching */

/* Defaults. */
#define ROUTE_CONNECT_MS   5000
#define ROUTE_PAUSE_MS           15000   /* for a planned switch of the deployment's data */
#define ROUTE_HOLD_MS            30000   /* from the loss of the last replica */
#define ROUTE_IDLE_MS            300000  /* silence within a response */
#define ROUTE_STREAM_MS          UINT32_MAX /* replaces both for streaming responses: seven weeks */
#define ROUTE_L4_IDLE_MS   3600000 /* of a published TCP port */
#define ROUTE_AUTH_MS            10000   /* for the response of a login service */
#define ROUTE_STICKY_TTL_S 3600
#define ROUTE_HEALTH_INTERVAL_MS 5000
#define ROUTE_HEALTH_TIMEOUT_MS  2000

#define ROUTE_PORT_UNIX 0 /* endpoint->name is the path of a local unix socket */

struct outcome;

/* One replica's address and port; index in table->endpoints. */
struct route_endpoint {
	struct jaco_netmatch_ip ip;
	/* For transparent connections, in the network of its default route.  Without an IPv6
	 * address, ip6 equals ip4. */
	struct jaco_netmatch_ip ip4, ip6;
	uint16_t port;
	const char *name;  /* replica id */
	uint64_t id;       /* stable across tables and nodes; used in sticky cookies */
	bool sees_clients; /* supports transparent connections (transparent.h) */
	bool sees_substitutes; /* the same from a substitute for the client's address */
	bool is_near;      /* on this node */
	bool is_tried; /* it gets connect checks, even if no route leads to it yet */
	bool is_healthy;
	uint64_t host_service; /* on the host's network: identifies its service; else 0 */
	const char *service; /* "deployment/service"; NULL without a cluster */
	uint32_t generation;
	uint64_t revision;
	struct outcome *outcome; /* borrowed from the daemon; may be NULL */
};

/* The address to connect to: loopback for a replica on the network of this host, else its `ip`. */
struct jaco_netmatch_ip route_endpoint_ip(const struct route_endpoint *endpoint);

enum route_tls { ROUTE_TLS_OFF, ROUTE_TLS_AUTO, ROUTE_TLS_CERT };

struct route_header {
	const char *name;
	const char *value;
	uint16_t name_n, value_n;
};

struct route_header_ops {
	const struct route_header *set;    /* replaces every field of that name */
	const struct route_header *remove; /* value unused */
	uint16_t n_set, n_remove;
};

bool route_headers_have(const struct route_header *list, size_t n, const char *name, size_t name_n);

/* Do @ops set or remove the field @name? */
bool route_has_rule(const struct route_header_ops *ops, const char *name, size_t name_n);

struct route_user {
	const char *name;
	const char *hash; /* crypt(5); NULL: cannot log in */
};

/* An active health check; disabled if path is NULL. */
struct route_health {
	const char *path;
	uint32_t interval_ms, timeout_ms;
	uint16_t expect_min, expect_max; /* range of healthy statuses */
};

/* The state of a service that is stopped when idle; ROUTE_STAYS_UP for other services. */
enum route_sleep { ROUTE_STAYS_UP, ROUTE_AWAKE, ROUTE_ASLEEP };

struct pages;
struct queue;
struct route_stats;

/* What forward_auth does to the requests of a route. */
struct route_auth {
	/* The route to the login service: it is in no lookup.  NULL: this route has no login, but
	 * another one to its service has. */
	struct route *login;
	const char *host;                    /* for the Host field */
	const char *path;                    /* with its query */
	const struct route_header *copied;   /* from the login service's response; values unused */
	const struct route_header *identity; /* removed from what clients send; values unused */
	const struct jaco_netmatch *exempt;  /* clients that need no login */
	const char *sign_in;                 /* jaco_ingress_is_sign_in(); NULL: none */
	uint16_t n_copied, n_identity, n_exempt;
	uint64_t id; /* equal in two tables if all of this is; set by route_table_add() */
};

struct route {
	uint32_t index;      /* in table->routes */
	const char *domain;  /* lower case */
	const char *path;    /* normalised, no trailing '/'; "" matches everything */
	uint16_t path_n;
	/* For a path with rules of its own (rules/ways.h): the route that it is a part of, under
	 * whose name it is counted and checked.  Else NULL. */
	const struct route *base;
	const char *deployment; /* NULL without a cluster */
	const char *service; /* "deployment/service"; NULL for a pure redirect */
	uint16_t port;
	bool strip_path;
	bool h2c;        /* use HTTP/2 to the replicas */
	bool https;      /* use TLS to the replicas */
	bool is_passive; /* its requests neither wake the service nor keep it awake */
	bool compress;   /* compress responses if the client accepts it */
	bool send_proxy; /* send a PROXY header on each replica connection */
	enum route_tls tls;
	const char *redirect_to; /* NULL: none */
	uint16_t redirect_code;
	struct route_header_ops request, response;
	const struct route_user *users;
	uint16_t n_users;
	struct route_user password; /* of jaco password, which replicas never get; or NULLs */
	const struct jaco_netmatch *allow;
	uint16_t n_allow;
	const char *const *cors; /* allowed origins; "*": any */
	uint16_t n_cors;
	uint64_t max_body;       /* 0: unlimited */
	struct bucket_rule rate; /* per client; burst 0: unlimited */
	const char *rate_name;   /* routes with the same one count together */
	uint32_t connect_ms;
	uint32_t hold_ms;              /* how long requests may wait for a replica; 0: not at all */
	int64_t paused_until_ms;       /* requests wait until then, even if there are replicas */
	uint32_t response_ms, idle_ms; /* 0: default; see route_response_ms(), route_idle_ms() */
	enum balance_kind balance;
	const char *hash_header;   /* NULL: by client address */
	const char *sticky_cookie; /* NULL: off */
	uint32_t sticky_ttl_s;
	const char *sticky_same_site; /* NULL: Lax */
	bool sticky_secure;
	bool is_probed;            /* its ports are tested despite @maintenance */
	const char *maintenance;   /* page text, "": the default one; NULL: off */
	const uint32_t *targets;   /* eligible endpoints */
	uint32_t n_targets;
	uint32_t n_canaries;         /* how many of the last targets are canaries */
	uint32_t canary_weight;      /* percentage of clients */
	const char *ask_path;        /* endpoint that approves on-demand certificates; NULL: off */
	const uint32_t *ask_targets; /* the replicas that serve ask_path */
	uint32_t n_ask_targets;
	const char *ask_service;      /* "deployment/service" */
	bool ask_h2c, ask_https, ask_send_proxy; /* like h2c, https and send_proxy */
	struct route_health health;
	atomic_bool *unhealthy; /* check results by target; NULL without health */
	bool has_healthy;       /* the service has a healthy replica */
	bool is_stopped;        /* it is meant to have no replica */
	bool is_compared;       /* two containers of one replica serve */
	bool is_reported;       /* the cluster learns of its failures */
	enum route_sleep sleep;
	struct route_stats *stats; /* borrowed from the daemon; may be NULL */
	struct outcome *outcome;   /* the same */
	struct queue *queue;       /* the service's queue; borrowed */
	const struct pages *pages; /* error pages; borrowed; NULL: none */
	const char *server_name;   /* for TLS; "": none; NULL without https */
	const struct route_auth *auth; /* NULL: none */
	const struct route *guarded;   /* of an auth->login: the route that it decides about */
};

/* The route as the user wrote it. */
static inline const struct route *route_base(const struct route *route)
{
	return route->base ? route->base : route;
}

/* The length of the prefix that strip_path removes. */
static inline size_t route_stripped_n(const struct route *route)
{
	return route->strip_path ? route_base(route)->path_n : 0;
}

/* The route to the login service of @route, or NULL. */
static inline struct route *route_login(const struct route *route)
{
	return route->auth ? route->auth->login : NULL;
}

/* Would a request for @route have to wake a service? */
static inline bool route_is_asleep(const struct route *route)
{
	const struct route *login = route_login(route);

	return route->sleep == ROUTE_ASLEEP || (login && login->sleep == ROUTE_ASLEEP);
}

/* Timeout for the response head; @is_stream is from http1_is_stream(). */
static inline uint32_t route_response_ms(const struct route *route, bool is_stream)
{
	return route->response_ms ? route->response_ms
	       : is_stream        ? ROUTE_STREAM_MS
				  : JACO_INGRESS_RESPONSE_MS;
}

/* Timeout for silence within a response; @is_stream is from http1_is_stream(), or a tunnel. */
static inline uint32_t route_idle_ms(const struct route *route, bool is_stream)
{
	return route->idle_ms ? route->idle_ms : is_stream ? ROUTE_STREAM_MS : ROUTE_IDLE_MS;
}

/* A published TCP or UDP port. */
struct route_l4 {
	uint64_t id;               /* of its listener */
	const char *service;
	uint16_t port;             /* of the replicas */
	const uint32_t *targets;
	uint32_t n_targets;
	uint32_t connect_ms, hold_ms, idle_ms;
	bool has_healthy; /* this and the next three: as in struct route */
	bool is_stopped;
	enum route_sleep sleep;
	struct queue *queue;
	struct outcome *outcome;   /* as in struct route */
	uint16_t reported_port;    /* the published TCP port; 0: nothing is reported */
	bool send_proxy;           /* PROXY version 2 to the replica */
	bool is_range;             /* a port range; targets are those of its first port */
};

struct route_host;

#define ROUTE_CHALLENGES "/.well-known/acme-challenge/"

/* An ACME HTTP-01 challenge (RFC 8555 section 8.3). */
struct route_challenge {
	const char *token, *answer;
};

/* A network of containers. */
struct route_subnet {
	struct jaco_netmatch net;
	const char *deployment;
};

struct route_table {
	uint64_t generation;
	atomic_uint refs;
	struct jaco_arena arena;
	const struct route **routes;
	uint32_t n_routes, n_parts; /* the second: those with a base */
	struct route_endpoint *endpoints;
	uint32_t n_endpoints;
	const struct jaco_netmatch *trusted;
	uint32_t n_trusted;
	const struct jaco_netmatch *inside; /* never get transparent connections */
	uint32_t n_inside;
	const struct jaco_netmatch *pools; /* the part of `inside` that containers use */
	const struct route_subnet *subnets; /* of this node */
	uint32_t n_pools, n_subnets;
	struct jaco_cidr substitutes; /* of this node (model/meshaddr.h); bits 0: none */
	uint64_t substitute_seed;
	struct route_challenge *challenges;
	size_t n_challenges;
	struct route_l4 *l4;       /* by id */
	uint32_t n_l4;
	/* builder and lookup state */
	size_t cap_routes, cap_endpoints, cap_l4, cap_challenges;
	struct route_host *hosts;
	size_t n_hosts, cap_hosts;
	struct slots by_endpoint, by_host, by_path, readings;
};

/* The caller owns the one reference. */
struct route_table *route_table_new(uint64_t generation);
struct route_table *route_table_ref(struct route_table *table);
void route_table_unref(struct route_table *take_table);

/* Find or add the endpoint with this address and port; returns its index. */
uint32_t route_table_endpoint(struct route_table *table, const struct jaco_netmatch_ip *ip,
			      uint16_t port, const char *name);

/*
 * Add a copy of @spec; its strings are copied, `path` and `domain` are normalised, `index` is set.
 * Of spec->auth->login, only the fields that describe its service are read.
 * Errors: VALIDATION_FAILED - domain or path malformed; ROUTE_CONFLICT - (domain, path) exists.
 */
int route_table_add(struct route_table *table, const struct route *spec, struct jaco_err *err);

void route_table_add_l4(struct route_table *table, const struct route_l4 *spec);

/* Respond to the challenge @token with @answer on every host; both are copied. */
void route_table_challenge(struct route_table *table, const char *token, const char *answer);

/* The challenge response for @path; NULL if @path is not a known challenge. */
const char *route_find_challenge(const struct route_table *table, struct http1_span path);

/* Returns NULL if the port is no longer published. */
const struct route_l4 *route_table_l4(const struct route_table *table, uint64_t id);

/* Set the networks of trusted proxies, whose forwarding fields and PROXY headers count; copied. */
void route_table_trust(struct route_table *table, const struct jaco_netmatch *nets, size_t n);

/* Finish building: lookups work only after this, and additions only before. */
void route_table_seal(struct route_table *table);

/* Host without port and trailing dot, lower case.  Returns the length, 0 when it does not fit. */
size_t route_host_normalise(struct http1_span authority, char out[static ROUTE_HOST_BYTES]);

/* Normalise a path for matching: decode unreserved octets, upper-case hex digits, and resolve empty
 * and dot segments (RFC 3986 sections 6.2.2 and 5.2.4); "%2F" stays.  @out has room for @n bytes.
 * Returns the length. */
size_t route_path_normalise(const char *path, size_t n, char *out);

struct route_match {
	const struct route *route; /* NULL: no route matches */
	bool is_host_known;
	const struct pages *pages; /* the host's, used if no path matches; or NULL */
	struct http1_span rest;    /* path for the replica, after strip_path */
	const struct route_host *mixed; /* its host, if the routes there differ in protection */
	struct http1_span normal;       /* with `mixed`: the normalised path */
};

/* @scratch has room for the path plus one byte; @out->rest may point into it. */
void route_find(const struct route_table *table, struct http1_span host, struct http1_span path,
		char *scratch, struct route_match *out);

/* readings_find() for the @path of a @match with a route and `mixed`; @out has route indexes. */
bool route_find_readings(const struct route_table *table, const struct route_match *match,
			 struct http1_span path, struct readings *out);

/* Find the route with the domain and path of @route, which may be from another table; or NULL. */
const struct route *route_find_same(const struct route_table *table, const struct route *route);

/* Parse a rate such as "20/s"; NULL means unlimited.  Returns false if it is malformed. */
bool route_rate(struct bucket_rule *rate, const char *text);

/* Is @text a valid health check path: an absolute path with an optional query? */
bool route_health_path(const char *text);

/* Parse healthy statuses: "200" or "200-399", the default for NULL.  False: malformed. */
bool route_health_expect(struct route_health *health, const char *text);

/* The "*" route that approves on-demand certificates (ask_path); NULL if there is none. */
const struct route *route_find_ask(const struct route_table *table);

/* The route that counts the handshakes for the server @name: its first one with TLS and a service.
 * NULL: there is none, other than "*". */
const struct route *route_find_secure(const struct route_table *table, const char *name);

/* Does a route other than "*" match the normalised @host, exactly or by wildcard? */
bool route_host_is_claimed(const struct route_table *table, struct http1_span host);
