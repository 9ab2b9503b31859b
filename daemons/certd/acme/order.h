/* SPDX-License-Identifier: Apache-2.0
 *
 * order.h - the state of one attempt to obtain a certificate for a domain (RFC 8555 section 7).
 *
 * The precheck (prepare.h) repeats until the name resolves to this cluster or a TXT record can
 * validate it; only then is the authority contacted.  From then on, the domain's record in the
 * store holds a lease, the order URL and the key, so another node can resume if this certd dies. */
#pragma once

#include <sys/queue.h>

#include "daemons/certd/acme/session.h"
#include "daemons/certd/certd.h"
#include "daemons/certd/dns/txt.h"
#include "daemons/certd/dns/update.h"
#include "daemons/certd/txn.h"
#include "libjaco/io/life.h"
#include "libjaco/model/txtproof.h"

#define CONTACT_BYTES 256 /* addresses separated by spaces */

enum order_state {
	ORDER_PRECHECK, /* running the precheck, or waiting to repeat it */
	ORDER_ORDERING, /* holds the lease and talks to the authority */
	ORDER_OVER,     /* no more callbacks; freed after this loop iteration */
};

/* Checks that the name resolves here or that a TXT record can validate it (prepare.h). */
struct order_precheck {
	unsigned n;
	struct jaco_http_call *http;
	struct txt_query *txt;
	struct jaco_err problem;             /* why http-01 or dns-01 cannot work */
	char uri[JACO_TXTPROOF_URI_MAX + 1]; /* account URI in the TXT record found */
	bool was_invalid;                    /* the last attempt failed validation */
};

/* The dns-01 TXT record that certd creates (record.h). */
struct order_record {
	struct updater *updater;
	struct update_place place;
	char text[UPDATE_TEXT_BYTES];
	void (*next)(struct order *order);
};

/* The lease on the domain's record in the store: only one certd may write it at a time. */
struct order_lease {
	struct jaco_pending *txn;
	uint64_t revision;
	uint64_t written; /* revision of the last transaction */
	int64_t until_ms;
};

/* The ACME account (account.h). */
struct order_account {
	char name[JACO_KEY_MAX]; /* key of its record in the store */
	char contacts[CONTACT_BYTES];
	struct evp_pkey_st *key;
	char uri[JACO_TXTPROOF_URI_MAX + 1]; /* account URI in TXT records; "": none */
	char issuer[JACO_DOMAIN_MAX + 1];    /* issuer name in TXT records */
	uint64_t looked;                     /* when both were learned; 0: not yet */
	bool is_registered_anew;
	void (*next)(struct order *order);
};

/* One ACME order (issue.h); zeroed for each new one. */
struct order_run {
	char url[ANSWER_URL_BYTES]; /* "": none yet */
	struct answer_order answer;
	struct answer_authorization authz;
	bool is_taken_over;
	bool has_replaces;                /* sent with "replaces" (RFC 9773) */
	bool omit_replaces;               /* retry without "replaces" */
	bool has_challenge;               /* the response for proxyd or dnsd is in the store */
	bool is_validating;               /* the authority was asked to validate */
	bool is_authorized, is_finalized; /* done, even if the order status lags */
	bool is_in_ledger;                /* the ledger already counts its certificate */
	bool is_validation_failed;        /* authorities allow only a few per hour */
	bool is_local_failure;            /* another authority would not help */
};

struct order {
	struct jaco_life life;
	TAILQ_ENTRY(order) link;
	struct certd *certd;
	enum order_state state;
	char domain[JACO_DOMAIN_MAX + 1];
	char record_key[JACO_KEY_MAX]; /* "/acme/domain/<domain>" */
	char contact[256];             /* "": none */
	bool is_wildcard;
	bool is_private_ca; /* the authority can reach private addresses */
	bool is_customer;   /* the first clients are waiting for the certificate */
	bool is_renewal;
	bool was_issued; /* an authority has issued a certificate for it before */
	bool was_forced; /* the current certificate needed --force */
	bool is_forced;  /* proceed although the precheck failed or was skipped */
	bool wants_dns;  /* a user wants to know which TXT record to create */
	uint64_t asked;  /* when a user requested it; 0: automatic */
	char asked_by[129];

	bool is_listed; /* include it in the published status */
	struct jaco_err obstacle;
	int64_t since_ms;
	struct jaco_timer timer;
	void (*next)(struct order *order);        /* called after the timer or the store's reply */
	void (*on_conflict)(struct order *order); /* called after a ledger write conflict */
	struct jaco_time deadline;
	uint32_t failures;   /* before this attempt */
	uint32_t turn;       /* index into acme_ca */
	bool is_staging;     /* at a staging directory; stops after validation */
	bool is_dns_persist; /* validate with dns-persist-01 */
	bool is_dns01;       /* validate with dns-01 */
	bool is_delegated;   /* with is_dns01: dnsd serves record.place.name */

	struct order_precheck precheck;
	struct order_record record;
	struct order_lease lease;
	struct session session;
	struct order_account account;
	struct evp_pkey_st *key; /* of the certificate */
	struct order_run run;
};

struct order_params {
	const char *domain;
	const char *contact; /* may be NULL */
	bool is_private_ca, is_customer;
	const struct wire_cert *cert; /* both from the view; NULL: none */
	const struct wire_acme_domain *record;
};

/* Create an idle order; prepare_begin() starts it.  @params is copied. */
struct order *order_new(struct certd *certd, const struct order_params *params);

/* --- for the stages of an order, from prepare.c to issue.c --- */

/* Append the certificate's key, sealed for the record @name. */
int order_seal_key(struct order *order, const char *name, struct jaco_buf *out,
		   struct jaco_err *err);

/* Add the domain's record to @txn, with a renewed lease and the order in progress. */
void order_put_lease(struct order *order, struct txn *txn);

/* Commit @take_txn if this certd still holds the lease, then call @next. */
void order_write(struct order *order, struct txn *take_txn, void (*next)(struct order *order));
void order_keep_lease(struct order *order, void (*next)(struct order *order));

/* Release the lease and end, so that the domain is checked again.  The ACME order stays stored. */
void order_release(struct order *order);

/* Does the lease have enough time left for a wait? */
bool order_has_lease(const struct order *order);
void order_wait(struct order *order, int64_t ms, void (*next)(struct order *order));

/* Delete the http-01 response from the store, if there is one. */
void order_drop_challenge(struct order *order, struct txn *txn);

/* Store the error and the time of the next attempt.
 * @is_counted: the authority failed or rejected the order, which counts against its limits.  If
 * not, or after a rate limit error, the next attempt resumes the same ACME order. */
void order_fail(struct order *order, const struct jaco_err *err, bool is_counted);
void order_fail_request(struct order *order, const struct jaco_err *err); /* from session.c */

/* End the order without writing to the store.  The domain's next owner resumes the ACME order. */
void order_end(struct order *order);
