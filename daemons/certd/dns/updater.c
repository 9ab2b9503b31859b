/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/dns/updater.h"

#include <string.h>

#include <ldns/ldns.h>

#include "daemons/certd/dns/exchange.h"
#include "daemons/certd/dns/tsig.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/io/life.h"
#include "libjaco/model/faults.h"

#define SERVERS_MAX 13
#define ADDRS_MAX   2      /* per server: one IPv4, one IPv6 */
#define TRIAL       "jaco" /* never the value of a real challenge */

typedef void answer_fn(struct updater *u, const ldns_pkt *answer);

struct updater {
	struct jaco_life life;
	struct jaco_timer timer; /* defers the first step to the loop */
	struct jaco_loop *loop;
	updater_fn *fn;
	void *ctx;
	char server[JACO_CONFIG_TEXT], file[JACO_CONFIG_TEXT];
	struct tsig_key key;
	struct jaco_addr primary[ADDRS_MAX]; /* addresses of acme_dns_server */
	size_t n_primary;
	void (*work)(struct updater *u);

	struct exchange *exchange;
	ldns_rdf *mac; /* of the last request; NULL: unsigned */
	bool is_unsigned;
	answer_fn *on_response;

	char host[NAME_BYTES]; /* the name being resolved */
	struct jaco_addr found[ADDRS_MAX];
	size_t n_found;
	void (*on_resolved)(struct updater *u);

	struct update_place place;
	char text[UPDATE_TEXT_BYTES];
	bool is_added, is_private_ca;
	char names[SERVERS_MAX][NAME_BYTES]; /* the zone's name servers */
	size_t n_names, at, n_seen;
};

/* --- completion --- */

static void updater_finish(struct updater *u, const struct jaco_err *err)
{
	jaco_life_end(&u->life);
	u->fn(u->ctx, &u->place, err);
}

static void updater_free(struct jaco_life *life)
{
	struct updater *u = JACO_CONTAINER_OF(life, struct updater, life);

	ldns_rdf_deep_free(u->mac);
	jaco_wipe(&u->key, sizeof(u->key));
	jaco_free(u);
}

void updater_cancel(struct updater *u)
{
	if (!u)
		return;
	exchange_cancel(u->exchange);
	jaco_life_end(&u->life);
}

static struct update_peer updater_peer(const struct updater *u)
{
	return (struct update_peer){.server = u->server, .key = u->key.name, .file = u->file};
}

static void updater_fail_no_response(struct updater *u)
{
	struct jaco_err err = JACO_ERR_INIT;

	(void)jaco_faults_set(
		&err, u->is_unsigned ? JACO_FAULTS_UPDATE_UNSIGNED : JACO_FAULTS_UPDATE_SILENT,
		JACO_VALUES("server", u->server, "key", u->key.name, "path", u->file));
	updater_finish(u, &err);
}

/* --- one message --- */

/* Accept unsigned errors from acme_dns_server, since it cannot sign with a key that it lacks.  An
 * error from any other server counts as no response. */
static bool updater_is_usable(const struct updater *u, const uint8_t *msg, size_t n, ldns_pkt *pkt)
{
	bool is_refusal = query_is_refused(pkt);

	return u->mac ? is_refusal || tsig_verify(&u->key, pkt, msg, n, u->mac) : !is_refusal;
}

static bool updater_on_response(void *ctx, const uint8_t *msg, size_t n)
{
	struct updater *u = ctx;
	ldns_pkt *pkt = NULL;

	if (msg && ldns_wire2pkt(&pkt, msg, n) != LDNS_STATUS_OK)
		return false;
	if (pkt && !updater_is_usable(u, msg, n, pkt)) {
		u->is_unsigned = u->mac != NULL;
		ldns_pkt_free(pkt);
		return false;
	}
	u->exchange = NULL;
	u->on_response(u, pkt);
	ldns_pkt_free(pkt);
	return true;
}

/* If @take_pkt is NULL, the callback receives no response. */
static void updater_send(struct updater *u, const struct jaco_addr *servers, size_t n_servers,
			 ldns_pkt *take_pkt, bool with_key, answer_fn *on_response)
{
	uint8_t *wire = NULL;
	uint16_t id;
	size_t n = 0;

	jaco_random_bytes(&id, sizeof(id));
	if (take_pkt)
		ldns_pkt_set_id(take_pkt, id);
	ldns_rdf_deep_free(u->mac);
	u->mac = with_key && take_pkt ? tsig_sign(&u->key, take_pkt) : NULL;
	u->is_unsigned = false;
	u->on_response = on_response;
	if (!take_pkt || (with_key && !u->mac) ||
	    ldns_pkt2wire(&wire, take_pkt, &n) != LDNS_STATUS_OK)
		n = 0;
	u->exchange = exchange_start(u->loop, servers, n_servers, wire, n, updater_on_response, u);
	LDNS_FREE(wire);
	ldns_pkt_free(take_pkt);
}

static void updater_query_primary(struct updater *u, ldns_pkt *take_pkt, answer_fn *on_response)
{
	updater_send(u, u->primary, u->n_primary, take_pkt, true, on_response);
}

static void updater_query_resolvers(struct updater *u, const char *name, int type,
				    answer_fn *on_response)
{
	struct jaco_addr servers[EXCHANGE_SERVERS_MAX];

	updater_send(u, servers, exchange_resolvers(servers), query_new(name, type, true), false,
		     on_response);
}

/* --- addresses --- */

static void updater_add_address(struct updater *u, const ldns_pkt *answer, int type)
{
	const ldns_rr *rr = answer ? query_find(ldns_pkt_answer(answer), NULL, type) : NULL;
	char *text = rr ? ldns_rdf2str(ldns_rr_rdf(rr, 0)) : NULL;

	if (text && jaco_addr_parse(&u->found[u->n_found], text, 53, NULL) >= 0)
		u->n_found++;
	LDNS_FREE(text);
}

static void updater_on_ipv6(struct updater *u, const ldns_pkt *answer)
{
	updater_add_address(u, answer, LDNS_RR_TYPE_AAAA);
	u->on_resolved(u);
}

static void updater_on_ipv4(struct updater *u, const ldns_pkt *answer)
{
	updater_add_address(u, answer, LDNS_RR_TYPE_A);
	updater_query_resolvers(u, u->host, LDNS_RR_TYPE_AAAA, updater_on_ipv6);
}

/* Resolve both A and AAAA: this node may be able to reach only one family. */
static void updater_resolve(struct updater *u, const char *host, void (*next)(struct updater *u))
{
	(void)jaco_str_copy(u->host, sizeof(u->host), host);
	u->on_resolved = next;
	u->n_found = 0;
	updater_query_resolvers(u, u->host, LDNS_RR_TYPE_A, updater_on_ipv4);
}

/* --- setup for every operation --- */

static void updater_on_primary_resolved(struct updater *u)
{
	uint16_t port = jaco_addr_port(&u->primary[0]);
	struct jaco_err err = JACO_ERR_INIT;

	if (!u->n_found) {
		(void)jaco_faults_set(&err, JACO_FAULTS_UPDATE_UNRESOLVED,
				      JACO_VALUES("server", u->server));
		updater_finish(u, &err);
		return;
	}
	for (u->n_primary = 0; u->n_primary < u->n_found; u->n_primary++) {
		u->primary[u->n_primary] = u->found[u->n_primary];
		jaco_addr_set_port(&u->primary[u->n_primary], port);
	}
	u->work(u);
}

static void updater_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct updater *u = ctx;
	struct jaco_err err = JACO_ERR_INIT;
	char host[NAME_BYTES];

	if (tsig_read(u->file, &u->key, &err) < 0 ||
	    jaco_config_server(u->server, 53, &u->primary[0], host, &err) < 0) {
		(void)jaco_err_wrap(&err, "acme_dns_key");
		updater_finish(u, &err);
	} else if (*host) {
		updater_resolve(u, host, updater_on_primary_resolved);
	} else {
		u->n_primary = 1;
		u->work(u);
	}
}

static struct updater *updater_new(struct jaco_daemon *daemon, void (*work)(struct updater *u),
				   updater_fn *fn, void *ctx)
{
	struct updater *u = jaco_alloc(sizeof(*u));

	u->loop = &daemon->loop;
	u->fn = fn;
	u->ctx = ctx;
	u->work = work;
	(void)jaco_str_copy(u->server, sizeof(u->server), daemon->config.acme_dns_server);
	(void)jaco_str_copy(u->file, sizeof(u->file), daemon->config.acme_dns_key);
	jaco_life_begin(&u->life, u->loop, updater_free);
	jaco_life_timer(&u->life, &u->timer, updater_on_timer, u);
	jaco_timer_arm(&u->timer, 0);
	return u;
}

/* --- updates --- */

static void updater_on_updated(struct updater *u, const ldns_pkt *answer)
{
	struct update_peer peer = updater_peer(u);
	struct jaco_err err = JACO_ERR_INIT;

	if (!answer)
		updater_fail_no_response(u);
	else
		updater_finish(u, update_check_response(answer, &peer, u->place.name, &err) < 0
					  ? &err
					  : NULL);
}

static void updater_send_update(struct updater *u)
{
	updater_query_primary(u, update_change(&u->place, u->text, u->is_added),
			      updater_on_updated);
}

struct updater *updater_change(struct jaco_daemon *daemon, const struct update_place *place,
			       const char *text, bool is_added, updater_fn *fn, void *ctx)
{
	struct updater *u = updater_new(daemon, updater_send_update, fn, ctx);

	u->place = *place;
	u->is_added = is_added;
	(void)jaco_str_copy(u->text, sizeof(u->text), text);
	return u;
}

/* --- finding the zone --- */

static void updater_search_zone(struct updater *u);

/* These errors mean that the server is failing, not that another server is authoritative. */
static bool updater_is_server_error(const ldns_pkt *answer)
{
	ldns_pkt_rcode rcode = ldns_pkt_get_rcode(answer);

	return rcode == LDNS_RCODE_NOTAUTH || rcode == LDNS_RCODE_SERVFAIL;
}

static void updater_on_soa(struct updater *u, const ldns_pkt *answer)
{
	struct update_peer peer = updater_peer(u);
	struct jaco_err err = JACO_ERR_INIT;

	if (!answer && !u->place.use_resolvers) {
		updater_fail_no_response(u);
	} else if (answer && !u->place.use_resolvers && updater_is_server_error(answer) &&
		   update_check_response(answer, &peer, u->place.name, &err) < 0) {
		updater_finish(u, &err);
	} else {
		update_advance(&u->place, answer);
		updater_search_zone(u);
	}
}

static void updater_search_zone(struct updater *u)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (u->place.step == UPDATE_FOUND) {
		updater_send_update(u); /* delete a nonexistent value, to test the permission */
	} else if (u->place.step == UPDATE_NO_ZONE) {
		(void)jaco_faults_set(&err, JACO_FAULTS_UPDATE_NO_ZONE,
				      JACO_VALUES("server", u->server, "name", u->place.name));
		jaco_err_detail(&err, "nowhere", "%s", u->place.name);
		updater_finish(u, &err);
	} else if (u->place.use_resolvers) {
		updater_query_resolvers(u, u->place.at, LDNS_RR_TYPE_SOA, updater_on_soa);
	} else {
		updater_query_primary(u, query_new(u->place.at, LDNS_RR_TYPE_SOA, false),
				      updater_on_soa);
	}
}

struct updater *updater_find(struct jaco_daemon *daemon, const char *domain, updater_fn *fn,
			     void *ctx)
{
	struct updater *u = updater_new(daemon, updater_search_zone, fn, ctx);

	if (!update_begin(&u->place, domain))
		u->place.step = UPDATE_NO_ZONE;
	(void)jaco_str_copy(u->text, sizeof(u->text), TRIAL);
	return u;
}

/* --- checking propagation --- */

static void updater_check_next_ns(struct updater *u);

static void updater_fail_missing(struct updater *u, const char *server)
{
	struct jaco_err err = JACO_ERR_INIT;

	(void)jaco_faults_set(&err, JACO_FAULTS_UPDATE_UNSYNCED,
			      JACO_VALUES("server", server, "name", u->place.name));
	updater_finish(u, &err);
}

static void updater_on_primary_txt(struct updater *u, const ldns_pkt *answer)
{
	if (!answer)
		updater_fail_no_response(u);
	else if (!update_has(answer, u->text))
		updater_fail_missing(u, u->server);
	else
		updater_finish(u, NULL);
}

static void updater_on_ns_txt(struct updater *u, const ldns_pkt *answer)
{
	if (answer && !update_has(answer, u->text)) {
		updater_fail_missing(u, u->host);
		return;
	}
	u->n_seen += answer != NULL;
	u->at++;
	updater_check_next_ns(u);
}

static void updater_on_ns_resolved(struct updater *u)
{
	size_t n = 0;

	for (size_t i = 0; i < u->n_found; i++)
		if (u->is_private_ca || jaco_addr_is_public(&u->found[i]))
			u->found[n++] = u->found[i];
	if (n) {
		updater_send(u, u->found, n, query_new(u->place.name, LDNS_RR_TYPE_TXT, false),
			     false, updater_on_ns_txt);
		return;
	}
	u->at++;
	updater_check_next_ns(u);
}

static void updater_check_next_ns(struct updater *u)
{
	if (u->at < u->n_names)
		updater_resolve(u, u->names[u->at], updater_on_ns_resolved);
	else if (u->n_seen)
		updater_finish(u, NULL);
	else
		updater_query_primary(u, query_new(u->place.name, LDNS_RR_TYPE_TXT, false),
				      updater_on_primary_txt);
}

static void updater_on_ns_list(struct updater *u, const ldns_pkt *answer)
{
	if (answer)
		u->n_names = update_servers(answer, u->place.zone, u->names, SERVERS_MAX);
	updater_check_next_ns(u);
}

static void updater_query_ns(struct updater *u)
{
	updater_query_primary(u, query_new(u->place.zone, LDNS_RR_TYPE_NS, false),
			      updater_on_ns_list);
}

struct updater *updater_verify(struct jaco_daemon *daemon, const struct update_place *place,
			       const char *text, bool is_private_ca, updater_fn *fn, void *ctx)
{
	struct updater *u = updater_new(daemon, updater_query_ns, fn, ctx);

	u->place = *place;
	u->is_private_ca = is_private_ca;
	(void)jaco_str_copy(u->text, sizeof(u->text), text);
	return u;
}
