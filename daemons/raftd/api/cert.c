/* SPDX-License-Identifier: Apache-2.0
 *
 * cert.c - serves the cert.* methods and hands out the keys that unseal certificate records.
 *
 * Only certd and proxyd may read these records.  They get keys derived from the cluster's key, so
 * neither can decrypt any other sealed data. */
#include "daemons/raftd/raftd.h"

#include <string.h>

#include <openssl/evp.h>

#include "daemons/raftd/api/certificate.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/crypto/chain.h"
#include "libjaco/crypto/seal.h"
#include "libjaco/crypto/ssl.h"
#include "libjaco/daemon/accounts.h"
#include "libjaco/daemon/authority.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/domain.h"
#include "libjaco/model/name.h"
#include "libjaco/model/txtproof.h"
#include "libjaco/wire/records.h"

#define PREFIX     "/cert/"
#define NODES      "/obs/node/"
#define ITEMS_MAX  JACO_REPLICAS_MAX
#define ROUTED_MAX 64 /* of cert_removed */

struct cert_lister {
	struct jaco_arena *arena;
	struct wire_cert_list list;
};

static struct wire_cert_row *cert_add_row(struct cert_lister *l, const char *domain)
{
	struct wire_cert_row *row;

	row = JACO_ARENA_APPEND(l->arena, l->list.items.v, l->list.items.n);
	*row = (struct wire_cert_row){.domain = jaco_arena_strdup(l->arena, domain)};
	return row;
}

static int cert_list_stored(struct raftd *raftd, struct cert_lister *l, struct jaco_err *err)
{
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	char key[JACO_KEY_MAX + 1] = "";

	while (l->list.items.n < ITEMS_MAX) {
		jaco_auto(jaco_arena) struct jaco_arena scratch = JACO_ARENA_INIT;
		struct wire_cert_row *row;
		struct wire_cert record;
		int rc = store_next(&raftd->node.store, PREFIX, key, &wire_cert_desc, &scratch,
				    &record, NULL, err);

		if (rc <= 0)
			return rc;
		row = cert_add_row(l, record.domain);
		row->not_after = record.not_after;
		row->issued = record.issued;
		row->environment =
			record.environment ? jaco_arena_strdup(l->arena, record.environment) : NULL;
		row->state = record.not_after > now ? "valid" : "expired";
	}
	return 0;
}

/* Decode @record if it is a report on @topic from a reachable node. */
static bool cert_read_report(struct raftd *raftd, struct jaco_arena *arena,
			     const struct record *record, const char *topic,
			     const struct jaco_desc *desc, void *out)
{
	const char *host = record->key + sizeof(NODES) - 1;
	struct wire_obs_liveness liveness;

	if (!jaco_str_ends(record->key, topic) || record->value.n == 0)
		return false;
	if (read_observed(&raftd->node.records, jaco_arena_strndup(arena, host, strcspn(host, "/")),
			  "liveness", &wire_obs_liveness_desc, arena, &liveness) &&
	    liveness.state == JACO_LIVENESS_UNREACHABLE)
		return false;
	return jaco_unpack(desc, record->value.data, record->value.n, arena, out, NULL) >= 0;
}

/* Find or add the row of @domain; NULL if the list is full. */
static struct wire_cert_row *cert_find_row(struct cert_lister *l, const char *domain)
{
	for (size_t i = 0; i < l->list.items.n; i++)
		if (strcmp(l->list.items.v[i].domain, domain) == 0)
			return &l->list.items.v[i];
	return l->list.items.n < ITEMS_MAX ? cert_add_row(l, domain) : NULL;
}

static void cert_add_pending(struct cert_lister *l, const struct wire_cert_wait *wait)
{
	struct wire_cert_row *row = cert_find_row(l, wait->domain);

	if (!row)
		return;
	if (!row->not_after)
		row->state = wait->state;
	row->message = wait->message;
}

/* Add the pending certificates, as reported by certd on each reachable node. */
static void cert_list_pending(struct raftd *raftd, struct cert_lister *l)
{
	const struct record *record = NULL;
	struct wire_obs_certs certs;

	while ((record = records_next(&raftd->node.records, NODES, record ? record->key : NULL))) {
		if (!cert_read_report(raftd, l->arena, record, "/certs", &wire_obs_certs_desc,
				      &certs))
			continue;
		for (size_t i = 0; i < certs.waiting.n; i++)
			cert_add_pending(l, &certs.waiting.v[i]);
	}
}

/* Each node has its own copy of the files, so show the one that expires first. */
static void cert_add_file(struct cert_lister *l, const struct wire_cert_wait *file)
{
	struct wire_cert_row *row = cert_find_row(l, file->domain);

	if (!row || (jaco_str_eq(row->environment, "file") && row->not_after <= file->ends))
		return;
	row->environment = "file";
	row->issued = file->since;
	row->not_after = file->ends;
	row->state = file->ends > (uint64_t)jaco_time_wall_ms() ? "valid" : "expired";
}

static void cert_add_refused(struct cert_lister *l, const char *key,
			     const struct wire_cert_wait *refused)
{
	const char *host = key + sizeof(NODES) - 1;
	struct wire_cert_wait wait = {.domain = refused->domain, .state = "failed"};

	wait.message = jaco_arena_printf(l->arena, "%.*s: %.900s", (int)strcspn(host, "/"), host,
					 refused->message ? refused->message : refused->state);
	cert_add_pending(l, &wait);
}

/* Add the certificates that the ingress of each reachable node loads from files, or cannot load. */
static void cert_list_files(struct raftd *raftd, struct cert_lister *l)
{
	const struct record *record = NULL;
	struct wire_obs_ingress ingress;

	while ((record = records_next(&raftd->node.records, NODES, record ? record->key : NULL))) {
		if (!cert_read_report(raftd, l->arena, record, "/ingress", &wire_obs_ingress_desc,
				      &ingress))
			continue;
		for (size_t i = 0; i < ingress.files.n; i++)
			cert_add_file(l, &ingress.files.v[i]);
		for (size_t i = 0; i < ingress.refused.n; i++)
			cert_add_refused(l, record->key, &ingress.refused.v[i]);
	}
}

/* Add the routes that certd ignores.  They are no fault, so no node reports them. */
static int cert_list_ignored(struct raftd *raftd, struct cert_lister *l, struct jaco_err *err)
{
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_cert_wait wait = {.state = "none"};
	struct wire_route route;
	int rc;

	while ((rc = store_next(&raftd->node.store, jaco_keys_route(l->arena, ""), key,
				&wire_route_desc, l->arena, &route, NULL, err)) > 0) {
		wait.domain = route.domain;
		wait.message = jaco_authority_refusal(&raftd->node.daemon->config, route.domain);
		for (size_t i = 0; wait.message && i < l->list.items.n; i++)
			if (jaco_name_domains_overlap(l->list.items.v[i].domain, route.domain))
				wait.message = NULL;
		if (wait.message && route.tls == JACO_TLS_AUTO)
			cert_add_pending(l, &wait);
	}
	return rc;
}

/* Mark the stored certificates that serve no route and no mount.  A route for * may use any. */
static int cert_mark_unused(struct raftd *raftd, struct cert_lister *l, struct jaco_err *err)
{
	struct wire_cert_row *rows = l->list.items.v;
	int rc;

	for (size_t i = 0; i < l->list.items.n; i++)
		rows[i].message = "no route has this name, so it is not renewed";
	RAFTD_FOREACH(raftd, "/route/", wire_route, route, l->arena, rc, err)
		for (size_t i = 0; i < l->list.items.n; i++)
			if (jaco_str_eq(route.domain, "*") ||
			    jaco_name_domains_overlap(rows[i].domain, route.domain))
				rows[i].message = NULL;
	if (rc < 0)
		return rc;
	RAFTD_FOREACH(raftd, "/deployment/", wire_deployment, deployment, l->arena, rc, err)
		for (size_t i = 0; i < l->list.items.n && deployment.certificates.n > 0; i++)
			if (jaco_records_cert_use(&deployment, rows[i].domain))
				rows[i].message = NULL;
	return rc;
}

int raftd_on_cert_list(struct raftd *raftd, struct jaco_call *call, const struct wire_nothing *req,
		       struct jaco_err *err)
{
	struct cert_lister l = {.arena = call->arena};

	if (cert_list_stored(raftd, &l, err) < 0 || cert_mark_unused(raftd, &l, err) < 0)
		return -(int)err->code;
	cert_list_pending(raftd, &l);
	cert_list_files(raftd, &l);
	if (cert_list_ignored(raftd, &l, err) < 0)
		return jaco_err_pass(err);
	JACO_SORT(l.list.items.v, l.list.items.n, domain);
	jaco_call_reply(call, raftd_cert_list, &l.list);
	return 0;
}

/* --- renewal and import --- */

/* Find the deployment that mounts the certificate of @domain.  Returns 1, or 0 if there is none. */
static int cert_find_user(struct raftd *raftd, const char *domain, struct jaco_arena *arena,
			  struct wire_deployment *out, struct jaco_err *err)
{
	int rc;

	RAFTD_FOREACH(raftd, "/deployment/", wire_deployment, deployment, arena, rc, err)
		if (jaco_records_cert_use(&deployment, domain)) {
			*out = deployment;
			break;
		}
	return rc;
}

static int cert_check_route(struct raftd *raftd, const char *domain, struct jaco_arena *arena,
			    struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(arena, "/route/%s/", domain);
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_route route = {.tls = JACO_TLS_AUTO};
	struct wire_customer_domain customer;
	struct wire_deployment user;
	int rc = cert_find_user(raftd, domain, arena, &user, err);

	if (rc > 0 && !jaco_records_cert_use(&user, domain)->acme)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s has acme: off, so JACO does not renew its certificates",
				    user.name);
	if (rc == 0)
		rc = store_next(&raftd->node.store, prefix, key, &wire_route_desc, arena, &route,
				NULL, err);
	if (rc == 0) /* a customer domain, served by the catch-all route */
		rc = store_get(&raftd->node.store, jaco_arena_printf(arena, "/domain/%s/", domain),
			       &wire_customer_domain_desc, arena, &customer, NULL, err);
	if (rc < 0)
		return rc;
	if (rc == 0)
		return jaco_err_set(err, JACO_ROUTE_NOT_FOUND, "there is no route for %s", domain);
	if (route.tls != JACO_TLS_AUTO)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the routes of %s do not have tls: auto, so JACO does not "
				    "renew their certificate",
				    domain);
	return 0;
}

/* Refuse a request that certd would ignore. */
static int cert_check_authority(const struct jaco_config *config, const char *domain,
				struct jaco_err *err)
{
	const char *why = jaco_authority_refusal(config, domain);

	if (!why)
		return 0;
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "cannot request a certificate for %s: %s. To use your own certificate, "
			    "run: jaco cert import %s --cert fullchain.pem --key privkey.pem",
			    domain, why, domain);
}

/* Store the request in the domain's record, where certd on some node picks it up. */
int raftd_on_cert_renew(struct raftd *raftd, struct jaco_call *call,
			const struct wire_cert_renew *req, struct jaco_err *err)
{
	const char *key = jaco_keys_acme_domain(call->arena, req->domain);
	struct draft txn = api_begin(raftd, call);
	struct wire_acme_domain record = {.has = 0}, request;
	uint64_t revision = 0, now = (uint64_t)jaco_time_wall_ms();
	int rc;

	if (cert_check_route(raftd, req->domain, call->arena, err) < 0 ||
	    cert_check_authority(&raftd->node.daemon->config, req->domain, err) < 0)
		return -(int)err->code;
	rc = store_get(&raftd->node.store, key, &wire_acme_domain_desc, call->arena, &record,
		       &revision, err);
	if (rc < 0)
		return rc;
	if (rc > 0 && record.holder && record.until > now) { /* already being issued */
		api_reply_changed(raftd, call, raftd->node.store.machine.applied, NULL);
		return 0;
	}
	request =
		(struct wire_acme_domain){.domain = req->domain,
					  .failures = record.failures,
					  .directory = record.directory, /* keep a pending order */
					  .order = record.order,
					  .asked_by = call->identity};
	if (record.key.n)
		JACO_SET(&request, acme_domain, key, record.key);
	if (record.counted)
		JACO_SET(&request, acme_domain, counted, true);
	JACO_SET(&request, acme_domain, asked, now);
	JACO_SET(&request, acme_domain, forced, req->force);
	if (record.rehearse)
		JACO_SET(&request, acme_domain, rehearse, true);
	draft_replace(&txn, key, revision, &wire_acme_domain_desc, &request);
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}

static int cert_seal_key(struct raftd *raftd, const char *name, const struct wire_bin *pem,
			 struct jaco_buf *out, struct jaco_err *err)
{
	uint8_t key[JACO_SEAL_KEY_BYTES];
	int rc;

	jaco_seal_derive(raftd->seal_key, CERTIFICATE_KEYS, key);
	rc = jaco_seal_close(key, name, pem->data, pem->n, out, err);
	jaco_wipe(key, sizeof(key));
	return rc;
}

static int cert_check_import(const struct wire_cert_import *req, struct jaco_chain_life *out_life,
			     struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf pem = JACO_BUF_SECRET(0);
	struct evp_pkey_st *key;
	int rc;

	jaco_buf_add(&pem, req->key.data, req->key.n);
	if (jaco_name_check_domain(req->domain, true, err) < 0)
		return -(int)err->code;
	key = jaco_ssl_key(jaco_buf_str(&pem));
	if (!key)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "cannot read the key; use PEM without a passphrase");
	rc = jaco_chain_check(req->chain, key, req->domain, jaco_time_wall_ms(), out_life, err);
	EVP_PKEY_free(key);
	return rc;
}

int raftd_on_cert_import(struct raftd *raftd, struct jaco_call *call,
			 const struct wire_cert_import *req, struct jaco_err *err)
{
	const char *key = jaco_arena_printf(call->arena, PREFIX "%s", req->domain);
	jaco_auto(jaco_buf) struct jaco_buf sealed = JACO_BUF_INIT;
	struct draft txn = api_begin(raftd, call);
	struct jaco_chain_life life = {.until_ms = 0};
	struct wire_cert record = {.domain = req->domain,
				   .chain = req->chain,
				   .issued = (uint64_t)jaco_time_wall_ms(),
				   .environment = "own"};

	if (cert_check_import(req, &life, err) < 0 ||
	    cert_seal_key(raftd, key, &req->key, &sealed, err) < 0)
		return -(int)err->code;
	record.key = (struct wire_bin){sealed.data, sealed.n};
	record.not_after = (uint64_t)life.until_ms;
	draft_put(&txn, key, &wire_cert_desc, &record);
	draft_audit(&txn, JACO_AUDIT_CERTIFICATE_ISSUED, call->identity,
		    (const char *const[]){"domain", req->domain, "environment", "own", NULL});
	return api_commit(&txn, call, NULL, api_reply_changed, NULL, err);
}

/* --- removal --- */

/* Does the ingress serve @route with the stored certificate of @domain? */
static bool cert_is_served(struct raftd *raftd, const char *domain, const struct wire_route *route,
			   struct jaco_arena *arena)
{
	const char *parent = strchr(route->domain, '.');
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_cert own;

	if (route->tls != JACO_TLS_AUTO)
		return false;
	return jaco_str_eq(route->domain, domain) ||
	       (*domain == '*' && jaco_str_eq(parent, domain + 1) &&
		store_get(&raftd->node.store, jaco_keys_cert(arena, route->domain), &wire_cert_desc,
			  arena, &own, NULL, &ignored) == 0);
}

static int cert_describe_removal(struct raftd *raftd, const char *domain, struct jaco_arena *arena,
				 struct wire_cert_removed *out, struct jaco_err *err)
{
	const char **routed = jaco_arena_alloc_n(arena, ROUTED_MAX, sizeof(*routed));
	const struct jaco_config *config = &raftd->node.daemon->config;
	struct jaco_err why = JACO_ERR_INIT;
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_deployment user;
	struct wire_route route;
	int rc = cert_find_user(raftd, domain, arena, &user, err);

	out->mounted_by = rc > 0 ? user.name : NULL;
	out->routed.v = routed;
	while (rc >= 0 && out->routed.n < ROUTED_MAX &&
	       (rc = store_next(&raftd->node.store, jaco_keys_route(arena, ""), key,
				&wire_route_desc, arena, &route, NULL, err)) > 0)
		if (cert_is_served(raftd, domain, &route, arena) &&
		    !wire_strs_has(&out->routed, route.domain))
			routed[out->routed.n++] = route.domain;
	out->requested = cert_check_authority(config, domain, &why) >= 0 &&
			 (cert_check_route(raftd, domain, arena, &why) >= 0 ||
			  (out->routed.n > 0 && !out->mounted_by)); /* each name below a wildcard */
	return rc;
}

static void cert_on_removed(struct raftd *raftd, struct jaco_call *call, uint64_t revision,
			    void *ctx)
{
	struct wire_cert_removed *answer = ctx;

	answer->revision = revision;
	jaco_call_reply(call, raftd_cert_remove, answer);
}

/* Only imported ones: certd would request an issued one again, within the authority's limits. */
int raftd_on_cert_remove(struct raftd *raftd, struct jaco_call *call,
			 const struct wire_cert_remove *req, struct jaco_err *err)
{
	struct wire_cert_removed *answer = jaco_arena_alloc(call->arena, sizeof(*answer));
	const char *key = jaco_keys_cert(call->arena, req->domain);
	struct draft txn = api_begin(raftd, call);
	struct wire_cert record;
	uint64_t revision;
	int rc;

	if (jaco_name_check_domain(req->domain, true, err) < 0)
		return jaco_err_pass(err);
	rc = store_get(&raftd->node.store, key, &wire_cert_desc, call->arena, &record, &revision,
		       err);
	if (rc < 0)
		return rc;
	if (rc == 0)
		return jaco_err_set(err, JACO_ROUTE_NOT_FOUND,
				    "%s has no imported certificate. To see all certificates, run: "
				    "jaco cert list",
				    req->domain);
	if (!jaco_str_eq(record.environment, "own"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "cannot remove the certificate of %s: it was not imported. To "
				    "replace it, run: jaco cert renew %s",
				    req->domain, req->domain);
	if (cert_describe_removal(raftd, req->domain, call->arena, answer, err) < 0)
		return jaco_err_pass(err);
	draft_compare(&txn, key, revision);
	draft_delete(&txn, key);
	draft_audit(&txn, JACO_AUDIT_CERTIFICATE_REMOVED, call->identity,
		    (const char *const[]){"domain", req->domain, NULL});
	return api_commit(&txn, call, req, cert_on_removed, answer, err);
}

/* --- the persistent TXT record that validates a domain (dns-persist-01) --- */

#define STALE_MS UINT64_C(3600000) /* after this, the CA may have added support */

struct txt_query {
	struct raftd *raftd;
	struct jaco_arena *arena;
	const char *domain, *contact; /* contact: the deployment's acme_email; "": none */
	struct wire_cert_records out;
	size_t n_unsupported; /* CAs that do not support dns-persist-01 */
};

static int cert_find_contact(struct txt_query *r, struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(r->arena, "/route/%s/", r->domain);
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_deployment deployment = {.acme_email = NULL};
	struct wire_route route;
	int rc = store_next(&r->raftd->node.store, prefix, key, &wire_route_desc, r->arena, &route,
			    NULL, err);

	if (rc > 0)
		rc = store_get(&r->raftd->node.store,
			       jaco_keys_deployment(r->arena, route.deployment),
			       &wire_deployment_desc, r->arena, &deployment, NULL, err);
	else if (rc == 0)
		rc = cert_find_user(r->raftd, r->domain, r->arena, &deployment, err);
	r->contact = deployment.acme_email ? deployment.acme_email
					   : r->raftd->node.daemon->config.acme_email;
	return rc;
}

static void cert_add_txt_record(struct txt_query *r, const struct wire_acme_account *account)
{
	uint64_t now = (uint64_t)jaco_time_wall_ms();

	if (!*account->uri && account->looked + STALE_MS > now) {
		r->n_unsupported++;
		r->out.message = jaco_arena_printf(r->arena, JACO_TXTPROOF_UNREAD,
						   account->directory, r->domain);
	}
	if (!*account->uri || !account->issuer)
		return;
	*JACO_ARENA_APPEND(r->arena, r->out.items.v, r->out.items.n) = (struct wire_cert_record){
		.authority = account->directory,
		.name = jaco_txtproof_name(r->domain, r->arena),
		.value = jaco_txtproof_value(r->domain, account->issuer, account->uri, r->arena)};
}

/* Find the ACME account that certd uses for the domain.  Returns 1, or 0 if there is none. */
static int cert_find_account(struct txt_query *r, const char *directory,
			     struct wire_acme_account *out, struct jaco_err *err)
{
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_acme_account account;
	unsigned highest = 0;
	int rc;

	while ((rc = store_next(&r->raftd->node.store, JACO_ACCOUNTS, key, &wire_acme_account_desc,
				r->arena, &account, NULL, err)) > 0) {
		unsigned rank = jaco_accounts_rank(key, &account, directory, r->contact);

		if (rank <= highest)
			continue;
		highest = rank;
		*out = account;
	}
	return rc < 0 ? rc : highest > 0;
}

static int cert_find_txt_records(struct txt_query *r, struct jaco_err *err)
{
	const struct jaco_config_list *list = &r->raftd->node.daemon->config.acme_ca;
	struct wire_acme_account account;

	for (size_t i = 0; i < list->n; i++) {
		int rc = cert_find_account(r, list->v[i], &account, err);

		if (rc < 0)
			return rc;
		if (rc > 0 && account.uri)
			cert_add_txt_record(r, &account);
	}
	if (r->out.items.n || r->n_unsupported < list->n)
		r->out.message = NULL;
	return 0;
}

/* Does certd set the TXT record itself (dns-01)?  Not if issuance is stuck or a persistent record
 * is available: that record may help, and it also validates zones that certd cannot update. */
static bool cert_uses_dns01(struct txt_query *r)
{
	struct cert_lister l = {.arena = r->arena};
	bool is_stuck = false;

	cert_list_pending(r->raftd, &l);
	for (size_t i = 0; i < l.list.items.n; i++)
		if (strcmp(l.list.items.v[i].domain, r->domain) == 0)
			is_stuck = jaco_str_eq(l.list.items.v[i].state, "waiting") ||
				   jaco_str_eq(l.list.items.v[i].state, "failed");
	return *r->raftd->node.daemon->config.acme_dns_server && !is_stuck && !r->out.items.n;
}

/* Find the CNAME into the public zone.  Returns 1, or 0 if the cluster has no such zone. */
static int cert_find_cname(struct txt_query *r, struct jaco_err *err)
{
	struct wire_dns_record *cname = jaco_arena_alloc(r->arena, sizeof(*cname));
	struct wire_cluster_domain zone;
	int rc = store_get(&r->raftd->node.store, jaco_keys_cluster_domain(r->arena, ""),
			   &wire_cluster_domain_desc, r->arena, &zone, NULL, err);

	if (rc <= 0)
		return rc;
	cname->name = jaco_domain_challenge_name(r->domain, r->arena);
	cname->type = "CNAME";
	cname->value = jaco_domain_challenge_target(zone.name, r->domain, r->arena);
	r->out = (struct wire_cert_records){.cname = cname};
	if (jaco_str_eq(cname->name, cname->value))
		r->out = (struct wire_cert_records){.server = zone.name};
	return 1;
}

static void cert_reply_no_records(struct raftd *raftd, struct jaco_call *call, uint64_t revision,
				  void *ctx)
{
	struct wire_cert_records none = {.has = 0};

	jaco_call_reply(call, raftd_cert_dns, &none);
}

/* There is no account to build the record from yet: request one from certd. */
static int cert_request_account(struct txt_query *r, struct jaco_call *call,
				const struct wire_cert_dns *req, struct jaco_err *err)
{
	const char *key = jaco_keys_acme_domain(r->arena, r->domain);
	struct draft txn = api_begin(r->raftd, call);
	struct wire_acme_domain record = {.domain = r->domain};
	uint64_t revision = 0;

	if (cert_check_route(r->raftd, r->domain, r->arena, err) < 0)
		return err->code == JACO_ROUTE_NOT_FOUND
			       ? jaco_err_set(err, JACO_ROUTE_NOT_FOUND,
					      "there is no account at an authority yet. JACO "
					      "creates it for the first route with tls: auto")
			       : -(int)err->code;
	if (cert_check_authority(&r->raftd->node.daemon->config, r->domain, err) < 0 ||
	    store_get(&r->raftd->node.store, key, &wire_acme_domain_desc, r->arena, &record,
		      &revision, err) < 0)
		return -(int)err->code;
	r->out.message = record.message;
	if (!req->ask || (record.holder && record.until > (uint64_t)jaco_time_wall_ms())) {
		jaco_call_reply(call, raftd_cert_dns, &r->out);
		return 0;
	}
	record.next_try = 0;
	record.message = record.holder = NULL;
	JACO_SET(&record, acme_domain, dns, true);
	draft_replace(&txn, key, revision, &wire_acme_domain_desc, &record);
	return api_commit(&txn, call, req, cert_reply_no_records, NULL, err);
}

int raftd_on_cert_dns(struct raftd *raftd, struct jaco_call *call, const struct wire_cert_dns *req,
		      struct jaco_err *err)
{
	struct txt_query r = {.raftd = raftd, .arena = call->arena, .domain = req->domain};
	const struct jaco_config *config = &raftd->node.daemon->config;

	if (jaco_name_check_domain(req->domain, true, err) < 0 || cert_find_contact(&r, err) < 0 ||
	    cert_find_txt_records(&r, err) < 0)
		return -(int)err->code;
	if (!config->acme_enabled)
		r.out.message = "acme_enabled is off: JACO requests no certificates";
	else if (cert_uses_dns01(&r))
		r.out = (struct wire_cert_records){.server = config->acme_dns_server};
	else if (cert_find_cname(&r, err) < 0)
		return jaco_err_pass(err);
	else if (!r.out.items.n && !r.out.message && !r.out.cname && !r.out.server)
		return cert_request_account(&r, call, req, err);
	jaco_call_reply(call, raftd_cert_dns, &r.out);
	return 0;
}

/* --- keys --- */

int raftd_on_seal_keys(struct raftd *raftd, struct jaco_call *call, const struct wire_nothing *req,
		       struct jaco_err *err)
{
	uint8_t cert[JACO_SEAL_KEY_BYTES], acme[JACO_SEAL_KEY_BYTES];
	struct wire_seal_keys keys = {.cert = {cert, sizeof(cert)}};

	jaco_seal_derive(raftd->seal_key, CERTIFICATE_KEYS, cert);
	jaco_seal_derive(raftd->seal_key, "jaco acme accounts", acme);
	if (call->role == ROLE_CERTD)
		JACO_SET(&keys, seal_keys, acme, ((struct wire_bin){acme, sizeof(acme)}));
	jaco_call_reply(call, raftd_seal_keys, &keys);
	jaco_wipe(cert, sizeof(cert));
	jaco_wipe(acme, sizeof(acme));
	return 0;
}
