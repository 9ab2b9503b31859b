/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/renewal.h"

#include <string.h>

#include "daemons/certd/acme/jose.h"
#include "daemons/certd/acme/session.h"
#include "daemons/certd/certd.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/life.h"

#define HOUR_MS        INT64_C(3600000)
#define POLL_MIN_MS    INT64_C(60000) /* RFC 9773 section 4.3.2 */
#define POLL_MAX_MS    (24 * HOUR_MS)
#define FAILED_MS      (6 * HOUR_MS) /* RFC 9773 section 4.3.3 */
#define UNREACHABLE_MS (HOUR_MS / 2)
#define FETCHES_MAX    16 /* concurrent requests */

struct renewal {
	struct jaco_life life;
	TAILQ_ENTRY(renewal) link;
	struct certd *certd;
	char domain[JACO_DOMAIN_MAX + 1];
	uint64_t issued; /* identifies the certificate that this entry is for */
	char id[JOSE_CERT_ID_BYTES];
	struct session session; /* only to read the directory */
	struct jaco_http_call *call;
	bool is_fetching, is_answered;
	struct jaco_time next;
	struct answer_renewal answer;
};

static void renewal_free(struct jaco_life *life)
{
	struct renewal *renewal = JACO_CONTAINER_OF(life, struct renewal, life);

	session_fini(&renewal->session);
	jaco_free(renewal);
}

static void renewal_drop(struct renewal *renewal)
{
	struct renewals *renewals = &renewal->certd->renewals;

	renewals->n_fetching -= renewal->is_fetching;
	jaco_http_cancel(renewal->call);
	session_stop(&renewal->session);
	TAILQ_REMOVE(&renewals->list, renewal, link);
	jaco_life_end(&renewal->life);
}

/* --- requests --- */

static void renewal_finish(struct renewal *renewal, int64_t again_ms)
{
	renewal->is_fetching = false;
	renewal->is_answered = true;
	renewal->certd->renewals.n_fetching--;
	renewal->next = jaco_time_add_ms(jaco_time_now(), again_ms);
	certd_wake_soon(renewal->certd);
}

static void renewal_log_window(const struct renewal *renewal, const struct answer_renewal *answer)
{
	char when[JACO_RFC3339_BYTES], text[ANSWER_URL_BYTES + JACO_RFC3339_BYTES + 8];

	jaco_rfc3339_render(when, answer->end_ms);
	(void)jaco_str_format(text, sizeof(text), "by %s %s", when, answer->why);
	jaco_log_info("the authority suggested a renewal time", KV_STR(domain, renewal->domain),
		      KV_STR(reason, &text[0]));
}

static void renewal_on_response(void *ctx, const struct jaco_http_reply *reply,
				const struct jaco_err *err)
{
	struct renewal *renewal = ctx;
	struct jaco_err invalid = JACO_ERR_INIT;
	struct answer_renewal answer;
	int64_t again_s;

	renewal->call = NULL;
	if (!reply || reply->status != 200 ||
	    answer_read_renewal(reply->body, reply->body_bytes, &answer, &invalid) < 0) {
		jaco_log_debug("no renewal information", KV_STR(domain, renewal->domain),
			       KV_STR(reason, err ? err->text : invalid.text));
		renewal_finish(renewal, reply ? FAILED_MS : UNREACHABLE_MS);
		return;
	}
	if (answer.start_ms != renewal->answer.start_ms || answer.end_ms != renewal->answer.end_ms)
		renewal_log_window(renewal, &answer);
	renewal->answer = answer;
	again_s = jaco_retry_after_parse(jaco_http_header(reply->call, "Retry-After"),
					 jaco_time_wall_ms(), POLL_MAX_MS / 1000);
	renewal_finish(renewal, again_s ? JACO_MAX(again_s * 1000, POLL_MIN_MS) : FAILED_MS);
}

static void renewal_on_directory(void *ctx, const struct session_answer *answer,
				 const struct jaco_err *err)
{
	struct renewal *renewal = ctx;
	const char *base = renewal->session.directory.renewal_info;
	char url[ANSWER_URL_BYTES + JOSE_CERT_ID_BYTES + 1];

	if (!answer || !*base) {
		renewal->answer = (struct answer_renewal){.start_ms = 0};
		renewal_finish(renewal, err ? UNREACHABLE_MS : POLL_MAX_MS);
		return;
	}
	(void)jaco_str_format(url, sizeof(url), "%s%s%s", base, jaco_str_ends(base, "/") ? "" : "/",
			      renewal->id);
	renewal->call = session_get(&renewal->session, url, renewal_on_response, renewal);
}

static void renewal_fetch(struct renewal *renewal, const struct wire_cert *cert)
{
	const char *bundle = renewal->certd->daemon->config.acme_ca_bundle;

	renewal->is_fetching = true;
	renewal->certd->renewals.n_fetching++;
	session_fini(&renewal->session);
	session_init(&renewal->session, renewal->certd->http, cert->authority, bundle);
	session_open(&renewal->session, renewal_on_directory, renewal);
}

/* --- one pass --- */

void renewals_init(struct renewals *renewals)
{
	TAILQ_INIT(&renewals->list);
}

void renewals_fini(struct renewals *renewals)
{
	struct renewal *renewal;

	while ((renewal = TAILQ_FIRST(&renewals->list)))
		renewal_drop(renewal);
}

void renewals_begin(struct renewals *renewals)
{
	renewals->at = TAILQ_FIRST(&renewals->list);
}

/* Compare domains in the order of their "/route/<domain>/" keys. */
static int renewal_compare(const char *a, const char *b)
{
	while (*a && *a == *b) {
		a++;
		b++;
	}
	return (*a ? *a : '/') - (*b ? *b : '/');
}

static struct renewal *renewal_get(struct certd *certd, const struct wire_cert *cert)
{
	struct renewals *renewals = &certd->renewals;
	struct renewal *renewal = renewals->at, *next;

	for (; renewal && renewal_compare(renewal->domain, cert->domain) < 0; renewal = next) {
		next = TAILQ_NEXT(renewal, link);
		renewal_drop(renewal);
	}
	renewals->at = renewal;
	if (renewal && strcmp(renewal->domain, cert->domain) == 0) {
		renewals->at = TAILQ_NEXT(renewal, link);
		if (renewal->issued == cert->issued)
			return renewal;
		renewal_drop(renewal);
	}
	renewal = jaco_alloc(sizeof(*renewal));
	renewal->certd = certd;
	renewal->issued = cert->issued;
	(void)jaco_str_copy(renewal->domain, sizeof(renewal->domain), cert->domain);
	jaco_life_begin(&renewal->life, &certd->daemon->loop, renewal_free);
	if (renewals->at)
		TAILQ_INSERT_BEFORE(renewals->at, renewal, link);
	else
		TAILQ_INSERT_TAIL(&renewals->list, renewal, link);
	return renewal;
}

bool renewals_visit(struct certd *certd, const struct wire_cert *cert, struct plan_domain *out,
		    const char **out_why)
{
	struct renewal *renewal;

	if (!cert->authority)
		return true;
	renewal = renewal_get(certd, cert);
	if (!renewal->id[0] && !jose_cert_id(cert->chain, renewal->id))
		return true;
	if (!renewal->is_fetching && !jaco_time_before(jaco_time_now(), renewal->next) &&
	    certd->renewals.n_fetching < FETCHES_MAX)
		renewal_fetch(renewal, cert);
	out->from_ms = renewal->answer.start_ms;
	out->until_ms = renewal->answer.end_ms;
	*out_why = renewal->answer.why;
	return renewal->is_answered;
}

void renewals_end(struct renewals *renewals)
{
	struct renewal *next;

	for (; renewals->at; renewals->at = next) {
		next = TAILQ_NEXT(renewals->at, link);
		renewal_drop(renewals->at);
	}
}
