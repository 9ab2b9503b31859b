/* SPDX-License-Identifier: Apache-2.0
 *
 * tables.h - extracts the networks and certificates from raftd's view; published.h adds the ports.
 * routing.h builds the route table from the result.
 *
 * Pure: only reads the view.  A port that is published where the ingress listens receives the
 * traffic that no route matches. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "daemons/proxyd/control/backends.h"
#include "daemons/proxyd/decide/route.h"
#include "libjaco/base/arena.h"
#include "libjaco/base/digest.h"
#include "libjaco/daemon/config.h"
#include "libjaco/daemon/view.h"
#include "libjaco/rules/ways.h"

enum tables_protocol {
	TABLES_TCP,
	TABLES_UDP,
	TABLES_TLS, /* on an HTTPS address of the ingress, for names without a route */
};

struct tables_port {
	enum tables_protocol protocol;
	uint16_t port;
	uint16_t more;        /* further ports of a range, on the host and in the container */
	char address[72];     /* "0.0.0.0:6379", "[::]:10000-20000" */
	const char *host_ip;  /* as published; NULL: every address */
	const char *deployment, *service;
	uint16_t target_port;
	bool local_only;      /* host mode: replicas of this node only */
	bool send_proxy;      /* send a PROXY header */
};

struct tables_certificate {
	const char *cert, *key; /* absolute paths */
	uint64_t paths_hash;
};

/* A domain uses the certificate that its routes name, even if other certificates cover it too. */
struct tables_domain {
	const char *name;
	size_t certificate;
};

struct tables {
	const struct backends *backends;
	struct jaco_ways ways; /* this and the ports: set by the caller, only for a new table */
	struct tables_port *ports;       /* one per address: IPv4 and IPv6 */
	size_t n_ports;
	const struct wire_tcproute *default_http; /* published on the HTTP port, or NULL */
	struct tables_certificate *certificates;  /* without duplicates */
	size_t n_certificates;
	struct tables_domain *domains; /* unique, wildcards first */
	size_t n_domains;
	const struct wire_cert **stored; /* certificates from the cluster store, by domain */
	size_t n_stored;
	bool has_ask;       /* on-demand certificates are enabled */
	uint32_t *gateways; /* of this host's bridges, where jaco-dnsd listens */
	size_t n_gateways;
	struct jaco_netmatch *inside; /* loopback, link-local and container networks */
	size_t n_inside;
	size_t first_pool;            /* in `inside`: the container networks begin here */
	struct route_subnet *subnets; /* of this host */
	size_t n_subnets;
	struct jaco_cidr range;            /* the container address pool */
	const char *dashboard;             /* its unix socket; set by the caller */
	const struct page_store *pages;    /* set by the caller; NULL: none */
	uint8_t digest[JACO_SHA256_BYTES]; /* changes with the tables, except the gateways */
};

#define TABLES_CHALLENGES "/acme/challenge/"

/* The trim of the view (view.h). */
enum jaco_view_need tables_trim(const struct jaco_desc *desc, void *msg, const char *host);

/* Everything in @out lives in @arena and borrows from the view. */
void tables_read(const struct backends *backends, const struct backends_input *in,
		 const struct jaco_config *config, struct jaco_arena *arena, struct tables *out);
