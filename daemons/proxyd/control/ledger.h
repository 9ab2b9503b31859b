/* SPDX-License-Identifier: Apache-2.0
 *
 * ledger.h - keeps the last minute of each route, published TCP port and replica port.
 *
 * Belongs to the control thread.  An entry keeps its numbers over table changes, and is freed when
 * no table that a request may still use has it. */
#pragma once

#include "daemons/proxyd/client/tls_store.h"
#include "daemons/proxyd/decide/route.h"
#include "daemons/proxyd/decide/tally.h"
#include "daemons/proxyd/replica/knock.h"
#include "daemons/proxyd/replica/outcome.h"

enum ledger_kind { LEDGER_ROUTE, LEDGER_PORT, LEDGER_REPLICA };

struct ledger_entry {
	char *key;
	enum ledger_kind kind;
	char *deployment, *service; /* NULL without a cluster */
	char *name;                 /* domain or replica id; NULL for a port */
	char *path;                 /* of a route */
	uint16_t port;              /* published, or in the container */
	uint32_t generation;        /* of a replica */
	uint64_t revision;
	uint64_t born;    /* generation of the first table that has it */
	uint64_t table;   /* generation of the last table that has it */
	uint64_t targets; /* hash of the healthy replicas of a route or port */
	int64_t since_ms; /* when it entered the table, or a replica became healthy */
	int64_t excused_ms; /* until then, its service is stopped or starts again; 0: it runs */
	struct bucket_rule rate; /* of a route */
	uintptr_t certificate;   /* identifies that of a route's domain; 0: none */
	bool is_healthy;
	bool has_served; /* a request or connection has ever succeeded */
	bool is_checked; /* a healthy replica of a route on this node */
	struct knock knock;
	struct outcome *outcome;
	uint32_t taken[OUTCOME_KINDS]; /* totals of the outcome that are in the tally */
	struct tally tally;
	struct sample sample; /* of a replica */
	bool is_joining;      /* the samples of its service have not restarted for it yet */
	bool is_flawless;     /* no request has regressed since it joined */
	bool is_unused;       /* it has had no traffic since it joined */
};

struct ledger {
	struct ledger_entry **v;
	size_t n, cap;
	unsigned n_workers;
	uint64_t table; /* generation of the current table */
};

/* Give the routes, ports and endpoints of @table their outcomes, before any worker has it. */
void ledger_attach(struct ledger *ledger, struct route_table *table, int64_t now_ms);

/* Forget the failed handshakes of each route that has another certificate in @store, which may be
 * NULL.  Returns whether there is such a route. */
bool ledger_follow_certificates(struct ledger *ledger, const struct tls_store *store,
				int64_t now_ms);

/* Free the entries that none of the @n_held tables with the generations @held has. */
void ledger_prune(struct ledger *ledger, const uint64_t *held, size_t n_held);
void ledger_fini(struct ledger *ledger);

/* Restart the samples of a service when a replica joins it, at its first request, and at its first
 * regression.  They then cover the seconds that matter.  Call this before ledger_collect(). */
void ledger_align_samples(struct ledger *ledger);

/* Move what the workers have counted into the tally and the sample, and return it. */
struct tally_counts ledger_collect(struct ledger_entry *entry, int64_t now_ms);
