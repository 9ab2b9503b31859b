/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/dns/txt.h"

#include <string.h>

#include <ldns/ldns.h>

#include "daemons/certd/dns/exchange.h"
#include "daemons/certd/dns/query.h"
#include "libjaco/base/arena.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/io/life.h"

#define TEXTS_MAX      64
#define TEXT_BYTES_MAX 4096

struct txt_query {
	struct jaco_life life;
	struct exchange *exchange;
	struct jaco_arena arena;
	ldns_rr_type type;
	bool is_name_valid; /* false: the name is too long */
	txt_fn *fn;
	void *ctx;
};

/* Concatenate the strings of a record; NULL if the result is too long or contains a NUL. */
static const char *txt_join_strings(struct txt_query *lookup, const ldns_rr *rr)
{
	char text[TEXT_BYTES_MAX + 1];
	size_t n = 0;

	for (size_t i = 0; i < ldns_rr_rd_count(rr); i++) {
		const ldns_rdf *rdf = ldns_rr_rdf(rr, i);
		const uint8_t *data = ldns_rdf_data(rdf);
		size_t bytes = ldns_rdf_size(rdf);

		if (bytes == 0 || n + bytes > sizeof(text) || memchr(data + 1, '\0', bytes - 1))
			return NULL;
		memcpy(text + n, data + 1, bytes - 1);
		n += bytes - 1;
	}
	return jaco_arena_strndup(&lookup->arena, text, n);
}

static const char *txt_read_record(struct txt_query *lookup, const ldns_rr *rr)
{
	char name[NAME_BYTES];

	if (lookup->type == LDNS_RR_TYPE_TXT)
		return txt_join_strings(lookup, rr);
	return query_read_name(ldns_rr_rdf(rr, 0), name) ? jaco_arena_strdup(&lookup->arena, name)
							 : NULL;
}

/* Owner names are ignored, so the records of a CNAME target count too. */
static void txt_deliver(struct txt_query *lookup, const ldns_pkt *pkt)
{
	const ldns_rr_list *list = ldns_pkt_answer(pkt);
	const char *texts[TEXTS_MAX];
	size_t n = 0;

	for (size_t i = 0; i < ldns_rr_list_rr_count(list) && n < TEXTS_MAX; i++) {
		const ldns_rr *rr = ldns_rr_list_rr(list, i);

		if (ldns_rr_get_type(rr) == lookup->type &&
		    (texts[n] = txt_read_record(lookup, rr)))
			n++;
	}
	lookup->fn(lookup->ctx, texts, n, NULL);
}

static bool txt_on_response(void *ctx, const uint8_t *msg, size_t n)
{
	struct txt_query *lookup = ctx;
	struct jaco_err err = JACO_ERR_INIT;
	ldns_pkt *pkt = NULL;
	bool is_answer = msg && query_read(msg, n, &pkt);

	if (msg && !is_answer)
		return false;
	lookup->exchange = NULL;
	jaco_life_end(&lookup->life);
	if (is_answer) {
		txt_deliver(lookup, pkt);
		ldns_pkt_free(pkt);
		return true;
	}
	(void)jaco_err_set(&err, JACO_UNAVAILABLE,
			   lookup->is_name_valid
				   ? "no resolver in /etc/resolv.conf returned an answer"
				   : "the name is too long");
	lookup->fn(lookup->ctx, NULL, 0, &err);
	return true;
}

static void txt_free(struct jaco_life *life)
{
	struct txt_query *lookup = JACO_CONTAINER_OF(life, struct txt_query, life);

	jaco_arena_fini(&lookup->arena);
	jaco_free(lookup);
}

static struct txt_query *txt_start_type(struct jaco_loop *loop, const char *name, ldns_rr_type type,
					txt_fn *fn, void *ctx)
{
	struct txt_query *lookup = jaco_alloc(sizeof(*lookup));
	struct jaco_addr servers[EXCHANGE_SERVERS_MAX];
	uint8_t query[QUERY_BYTES];
	uint16_t id;
	size_t n;

	jaco_random_bytes(&id, sizeof(id));
	n = query_write(name, (int)type, id, query);
	lookup->type = type;
	lookup->arena = JACO_ARENA_INIT;
	lookup->is_name_valid = n > 0;
	lookup->fn = fn;
	lookup->ctx = ctx;
	jaco_life_begin(&lookup->life, loop, txt_free);
	lookup->exchange = exchange_start(loop, servers, exchange_resolvers(servers), query, n,
					  txt_on_response, lookup);
	return lookup;
}

struct txt_query *txt_start(struct jaco_loop *loop, const char *name, txt_fn *fn, void *ctx)
{
	return txt_start_type(loop, name, LDNS_RR_TYPE_TXT, fn, ctx);
}

struct txt_query *txt_start_cname(struct jaco_loop *loop, const char *name, txt_fn *fn, void *ctx)
{
	return txt_start_type(loop, name, LDNS_RR_TYPE_CNAME, fn, ctx);
}

void txt_cancel(struct txt_query *lookup)
{
	if (!lookup)
		return;
	exchange_cancel(lookup->exchange);
	jaco_life_end(&lookup->life);
}
