/* SPDX-License-Identifier: Apache-2.0
 *
 * pass.h - the state of one reconciliation pass, in which certd.c starts the orders that are due
 * and sweep.c deletes stale records. */
#pragma once

#include "daemons/certd/certd.h"

/* A domain whose certificate containers mount; it needs no route. */
struct pass_use {
	const char *key; /* "<domain>/", which sorts like the keys of routes */
	const char *deployment;
	const struct wire_cert_use *use;
};

struct pass {
	struct certd *certd;
	const struct jaco_view *view;
	struct jaco_arena arena;
	int64_t now_ms, next_ms;
	size_t n_started;
	const char **hosts; /* nodes with a live certd */
	size_t n_hosts;
	struct pass_use *uses; /* sorted by key */
	size_t n_uses;
	struct wire_obs_certs report;
};

/* List the nodes with a live certd; domains are distributed among them. */
void pass_find_hosts(struct pass *pass);

/* Fill in @pass->uses; pass_find_use() returns one of them, or NULL. */
void pass_find_uses(struct pass *pass);
const struct wire_cert_use *pass_find_use(const struct pass *pass, const char *domain);

/* Is @domain assigned to this node?  Also true while this node holds its lease, even from before a
 * restart of certd, because other nodes leave it alone then. */
bool pass_is_mine(const struct pass *pass, const char *domain);

/* The route that serves a customer domain; NULL if it no longer exists. */
const struct wire_route *pass_customer_route(const struct pass *pass,
					     const struct wire_customer_domain *customer);

/* Does the cluster serve @domain, through its own route or as a customer domain? */
bool pass_is_routed(const struct pass *pass, const char *domain);

/* --- sweep.c --- */

/* Delete stale records from the store, a batch at a time. */
void sweep_leftovers(struct pass *pass);

/* Start deleting the next TXT record whose order has ended. */
void sweep_record(struct pass *pass);
