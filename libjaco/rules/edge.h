/* SPDX-License-Identifier: Apache-2.0
 *
 * edge.h - decides which addresses the public zone has.  Pure over a view.
 *
 * The rule ranks the addresses and keeps the best ones, so the answer is never empty.  It uses only
 * what the nodes report to each other, and needs no majority. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

struct jaco_edge_node {
	const struct wire_node *node;
	const struct wire_obs_edge *report; /* its last one; NULL: none */
	bool is_lost;
	bool is_witness; /* its probes are current */
};

/* The members, oldest first. */
struct jaco_edge {
	struct jaco_edge_node v[JACO_NODES_MAX];
	size_t n;
};

enum jaco_edge_port {
	JACO_EDGE_UNKNOWN, /* not tried, or its failure proves nothing */
	JACO_EDGE_FAILING,
	JACO_EDGE_BLOCKED, /* it keeps failing while its node is up */
	JACO_EDGE_OPEN,
};

/* @out borrows from @view. */
void jaco_edge_read(const struct jaco_view *view, struct jaco_edge *out);

/* Is @node being drained, drained, or about to go down? */
bool jaco_edge_is_leaving(const struct wire_node *node);

/* What the witnesses say about a port of @address. */
enum jaco_edge_port jaco_edge_port(const struct jaco_edge *edge, const char *address, uint32_t port,
				   bool is_udp);

/* The addresses to answer with.  It has no IPv6 address if an IPv4 address is better than all. */
struct wire_strs jaco_edge_answer(const struct jaco_edge *edge, struct jaco_arena *arena);
